/** What `test init --detect` prints about the program that it has run. */
import { unproxiedLimits } from '../../baseline/limits.ts';
import type { Verified } from '../../detect/detect.ts';
import { candidatesText, channelsOf, redirected } from '../../detect/draft.ts';
import { envFileText } from '../../detect/env-file.ts';
import type { ProbeResult } from '../../detect/probe.ts';
import { timerText } from '../../detect/timer.ts';
import type { TimingProfile } from '../../instance/profile.ts';
import { formatDuration } from '../../../base/domain/duration.ts';

export function summaryLines(
  { draft, baseline, unproxied = new Set() }: Verified,
  seen: ProbeResult,
): readonly string[] {
  const channels = channelsOf(draft);
  const { leaseMs } = baseline?.profile ?? {};
  const lease = leaseMs === undefined ? '' : `, with a lease of ${formatDuration(leaseMs)}`;
  const variablesOf = (isWanted: (server: string) => boolean): string =>
    redirected(draft)
      .flatMap(({ server, variable }) => (isWanted(server) ? variable : []))
      .join(', ');
  const rows: readonly (readonly [string, string])[] = [
    ['Program', kindOf(seen, baseline?.profile.cycle)],
    ['Enqueue', draft.enqueue ?? ''],
    ['Timer', seen.periodMs === undefined ? '' : timerText(seen.periodMs)],
    ...[...(seen.operations ?? [])].map(([name, { failure, answer = '', fullAnswer = '' }]) =>
      failure === undefined
        ? (['Operation', `${name} got ${answer}`] as const)
        : (['Warning', `${name} fails when it runs alone: ${fullAnswer}`] as const),
    ),
    [
      'Lock',
      seen.lockNames.length === 0
        ? 'none was recognized, so only overlapping requests are tested'
        : `${seen.lockNames.join(', ')} on ${draft.lockSystem ?? ''}${lease}`,
    ],
    ['Candidates', candidatesText(draft)],
    ...[...channels].map(([server, channel]) => {
      const what = server.startsWith('http:') ? `HTTP stub "${channel}"` : `temporary ${server}`;
      const at = draft.at.get(server)?.join(', ');
      const way = at === undefined ? `through ${variablesOf((one) => one === server)}` : `at ${at}`;
      return ['Server', `${what}, ${way}`] as const;
    }),
    ['Refused', draft.refused.join(', ')],
    [
      'Unused',
      variablesOf((server) => !channels.has(server)).replace(/.$/, '$& (pointed at nothing)'),
    ],
    ['Variables', draft.envFile === undefined ? '' : envFileText(draft.envFile)],
    ['Ignored', ignoredText(draft)],
    [
      'Invariants',
      ['same-as-serial', 'no-new-errors', ...draft.atMostOnce.map(({ name }) => name)].join(', '),
    ],
    ...[...unproxiedLimits(unproxied)].map((text) => ['Warning', text] as const),
  ];
  return rows
    .filter(([, text]) => text !== '')
    .map(([label, text]) => `${`${label}:`.padEnd(12)}${text}`);
}

function ignoredText({ ignore }: Verified['draft']): string {
  const names = [...(ignore?.keys() ?? [])];
  return names.length === 0 ? '' : `${names.join(', ')} (review the reasons in the file)`;
}

function kindOf({ isJob, answer, operations }: ProbeResult, cycle: TimingProfile['cycle']): string {
  if (isJob) return 'a job';
  if (cycle?.kind === 'task') return `a worker that takes its tasks from ${cycle.source}`;
  if (answer === undefined) return 'a service that works on its own';
  return operations === undefined ? `a service; the request got ${answer}` : 'a service';
}
