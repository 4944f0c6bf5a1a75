/** Counts the HTTP requests and e-mails that an `at-most-once` invariant names. */
import { globMatcher } from '../../base/domain/glob.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { RequestCount } from '../record/observation.ts';
import type { Invariant } from '../file/schema.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Exchange } from '../traffic/trace.ts';

export type AtMostOnce = NonNullable<Invariant['at-most-once']>;

export interface UsualRequests {
  /** The requests of A and B when they ran one after the other. */
  readonly faultFree: readonly Exchange[];
  /** The invariants over periodic work, whose number of requests depends on the time. */
  readonly periodic: readonly string[];
}

/** The matching requests, and their repetitions after a redirect. */
function matching(
  { on, request }: AtMostOnce,
  exchanges: readonly Exchange[],
): readonly Exchange[] {
  if (request === undefined) return exchanges.filter(({ channel }) => channel === on);
  const [method = '', path = ''] = request.split(/ +/);
  const matchesPath = globMatcher([path], 'exact');
  /** Each entry is an instance, and a path to which a reply redirected it. */
  const moved = new Set<string>();
  return exchanges.filter(({ channel, instance, request: { http }, reply }) => {
    if (channel !== on || http?.method !== method.toUpperCase()) return false;
    if (!matchesPath(stringToText(http.path)) && !moved.has(instance + http.path)) return false;
    if (reply?.movedTo !== undefined) moved.add(instance + reply.movedTo);
    return true;
  });
}

/** The digest of each matching request that took effect. Retries with one idempotency key count once. */
function effects(spec: AtMostOnce, exchanges: readonly Exchange[]): readonly string[] {
  const { idempotencyHeader = '' } = spec;
  const digests = new Map<string | Exchange, string>();
  for (const exchange of matching(spec, exchanges)) {
    const { http } = exchange.request;
    if (http === undefined || exchange.reply?.status !== 'accepted') continue;
    const key = String(http.headers[idempotencyHeader.toLowerCase()] ?? '');
    digests.set(key === '' ? exchange : `${http.digest} ${key}`, http.digest);
  }
  return [...digests.values()];
}

export function isSentBy(spec: AtMostOnce, exchanges: readonly Exchange[]): boolean {
  return effects(spec, exchanges).length > 0;
}

export function countRequests(
  spec: AtMostOnce,
  exchanges: readonly Exchange[],
  { faultFree, periodic }: UsualRequests,
): RequestCount {
  const digests = effects(spec, exchanges);
  return {
    invariant: spec.name,
    channel: spec.on,
    request: spec.request,
    count: digests.length,
    duplicates: digests.length - new Set(digests).size,
    usualCount: periodic.includes(spec.name) ? undefined : effects(spec, faultFree).length,
    requestsMs: matching(spec, exchanges)
      .filter(({ reply }) => reply?.status === 'accepted')
      .map(({ repliedMs }) => repliedMs),
  };
}

/**
 * @param alone the requests of a baseline with one instance
 * @param recurring for a service without a trigger, the signatures that it keeps sending
 * @returns whether the requests are periodic work
 * @throws {Inconclusive} the invariant could not detect a duplicate
 */
export function requireDetectable(
  spec: AtMostOnce,
  faultFree: readonly Exchange[],
  alone: readonly Exchange[],
  recurring: readonly string[] | undefined,
): boolean {
  const both = effects(spec, faultFree);
  if (both.length === 0) throw neverSent(spec, faultFree);
  const ofA = faultFree.filter(({ instance }) => instance === 'A');
  const first = effects(spec, ofA);
  const differs =
    both.length > first.length && !effects(spec, alone).every((digest) => first.includes(digest));
  if (recurring !== undefined)
    return differs || matching(spec, faultFree).some((one) => recurring.includes(one.signature));
  if (differs) {
    throw new Inconclusive(
      'baseline-violation',
      `cannot check invariant ${spec.name}: even without a fault, both program instances send ${spec.request ?? 'a message'}, with different content each time`,
      'Give the program one item of work in "setup", so that a second request is a duplicate.',
    );
  }
  return false;
}

export function neverSent({ name, on, request }: AtMostOnce, sent: readonly Exchange[]): Error {
  const seen = sent
    .filter(({ channel }) => channel === on)
    .map((one) => `${one.request.text} (${one.reply?.text ?? 'no reply'})`);
  return new Inconclusive(
    'invariant-unchecked',
    `cannot check invariant ${name}: the dependency "${on}" ${request ? `accepted no ${request} request` : 'received no message'}`,
    request
      ? `Correct "request" in the invariant. The program sent: ${[...new Set(seen)].slice(0, 5).join(', ')}.`
      : `Pass \${${on}.host} and \${${on}.port} in app.env, turn off TLS in the program, and give it work to do in "prepare" or "setup".`,
  );
}
