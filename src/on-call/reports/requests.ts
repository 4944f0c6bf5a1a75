/** Describes the clients that a sample has seen. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { Text } from '../../base/domain/text.ts';
import {
  isContested,
  retryingClients,
  type LockRequests,
  type SampledClient,
} from '../../locks/model/requests.ts';

const roleWords: Readonly<Record<SampledClient['role'], string>> = {
  attempts: 'retries',
  reads: 'reads it with',
  renews: 'renews it with',
  writes: 'writes it with',
};

/** For example, `10.0.0.7:51234 (billing)`. */
export function clientWords({ address, name, session, connections }: SampledClient): string {
  const details = [
    session === undefined ? [] : `session ${session}`,
    name ?? [],
    connections === undefined ? [] : amount(connections, 'connection'),
  ].flat();
  return details.length === 0 ? address : `${address} (${details.join(', ')})`;
}

function rateWords(count: number, sampledMs: number): string {
  const perSecond = (1000 * count) / Math.max(1, sampledMs);
  if (count === 1) return `once in ${formatDuration(sampledMs)}`;
  return `${perSecond < 10 ? perSecond.toFixed(1) : Math.round(perSecond)}/s`;
}

/** For example, `10.0.0.7:51234 retries SET NX, 3.2/s`. */
export function clientSentence(client: SampledClient, sampledMs: number): string {
  const { role, command, count, resetsTtl, isAmbiguous } = client;
  return [
    `${clientWords(client)} ${roleWords[role]} ${command}`,
    rateWords(count, sampledMs),
    ...(resetsTtl === true ? ['and resets the TTL each time'] : []),
    ...(isAmbiguous === true ? ['perhaps for another lock'] : []),
  ].join(', ');
}

/** The client that renews comes first, so that a limit does not hide it. */
export function requestLines(
  requests: LockRequests | undefined,
  maxClients = Infinity,
): readonly string[] {
  if (requests === undefined) return [];
  const { clients, takers = [], sampledMs } = requests;
  const ordered = (['renews', 'attempts', 'writes', 'reads'] as const).flatMap((role) =>
    clients.filter((one) => one.role === role),
  );
  const more = ordered.length - maxClients;
  return [
    ...(takers.length === 0 ? [] : [`it was freed, and taken by ${takersWords(takers)}`]),
    ...ordered.slice(0, maxClients).map((one) => clientSentence(one, sampledMs)),
    ...(more > 0 ? [`${amount(more, 'more client')}; -o json lists all`] : []),
  ];
}

function takersWords([first = '', ...others]: readonly string[]): string {
  return others.length === 0 ? first : `${first} and ${amount(others.length, 'other')}`;
}

/** For a table, as in `2 retrying, 6.4/s`. Undefined unless clients were seen to fail. */
export function retryCell(requests: LockRequests | undefined): string | undefined {
  if (requests === undefined || !isContested({ requests })) return undefined;
  const failing = retryingClients(requests).filter(({ role }) => role === 'attempts');
  if (failing.some(({ resetsTtl }) => resetsTtl)) return 'retries reset TTL';
  const count = failing.reduce((sum, one) => sum + one.count, 0);
  return `${failing.length} retrying, ${rateWords(count, requests.sampledMs)}`;
}

export interface SampledRecord {
  readonly name: Text;
  readonly requests: LockRequests | undefined;
}

/** Names the clients of several locks, in their order. */
export function sampleLines(
  records: readonly SampledRecord[],
  sampledMs: number,
  isBrief = false,
): readonly string[] {
  const limits = isBrief ? { records: 3, clients: 3 } : { records: Infinity, clients: Infinity };
  const seen = records.filter(({ requests }) => (requests?.clients.length ?? 0) > 0);
  const heading = `In a sample of ${formatDuration(sampledMs)}`;
  if (seen.length === 0)
    return [
      `${heading}, no client retried or renewed these locks. A blocked client sends nothing.`,
    ];
  const more = seen.length - limits.records;
  return [
    `${heading}:`,
    ...seen
      .slice(0, limits.records)
      .flatMap(({ name, requests }) =>
        requestLines(requests, limits.clients).map((line) => `  ${name}: ${line}`),
      ),
    ...(more > 0 ? [`  ${amount(more, 'more lock')}: --verbose`] : []),
  ];
}
