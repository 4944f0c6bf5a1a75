/** Checks an `http` invariant: it asks a new instance of the service, or the server at a URL. */
import { isDeepStrictEqual } from 'node:util';
import { systemCode } from '../../base/domain/errors.ts';
import { parseJsonExactly } from '../../base/domain/json.ts';
import { timeoutSignal } from '../../base/domain/waiting.ts';
import { checkOutput, checkTimeoutMs, type CheckFailure } from '../../chaos/custom-checks.ts';
import { actionText } from '../file/actions.ts';
import { urlOutsideNetwork } from '../file/fixed-addresses.ts';
import { requestActionOf, type HttpInvariant } from '../file/http-invariant.ts';
import { expand, type Variables } from '../file/templates.ts';
import { maxBodyChars, send, withReadyService, type HttpResponse } from '../instance/actions.ts';
import { fromJson } from '../instance/capture.ts';
import { requestOf } from '../instance/http-request.ts';
import type { Testbed } from '../testbed/testbed.ts';

export function checkUrl(testbed: Testbed, spec: HttpInvariant): Promise<CheckFailure> {
  const { file, variables } = testbed;
  const url = urlOutsideNetwork(expand(spec.url ?? '', variables), file, variables);
  const own = { ...spec, request: '${url}' };
  return check(testbed, own, { ...variables, url }, checkTimeoutMs);
}

/** One instance answers them all. It has no proxies, so its requests are no part of the run. */
export async function checkRequests(
  shared: Testbed,
  specs: readonly HttpInvariant[],
): Promise<readonly CheckFailure[]> {
  const [first] = specs;
  if (first === undefined) return [];
  const failures: CheckFailure[] = [];
  const cause = await withReadyService(shared, requestActionOf(first), async (own, variables) => {
    for (const spec of specs)
      failures.push(await check(own, spec, variables, own.file.app.timeout));
  });
  if (cause === undefined) return failures;
  return [
    { verdict: 'inconclusive', note: `the instance for its request did not start: ${cause}` },
  ];
}

async function check(
  testbed: Testbed,
  spec: HttpInvariant,
  variables: Variables,
  timeoutMs: number,
): Promise<CheckFailure> {
  const action = requestActionOf(spec);
  const signal = AbortSignal.any([testbed.signal, timeoutSignal(timeoutMs)]);
  let response: HttpResponse;
  try {
    response = await send({ ...testbed, signal }, requestOf(action, variables));
    signal.throwIfAborted();
  } catch (error) {
    testbed.signal.throwIfAborted();
    const cause = signal.aborted ? 'no answer in time' : systemCode(error, 'request failed');
    const text = actionText({ ...action, http: expand(action.http ?? '', variables) });
    return { verdict: 'inconclusive', note: `${testbed.redact(text)}: ${cause}` };
  }
  if (response.status !== spec.status)
    return { verdict: 'violated', note: `status ${response.status}, not ${spec.status}` };
  return spec.body === undefined
    ? undefined
    : checkBody(response, spec.json, expand(spec.body, variables), testbed.redact);
}

/** Two JSON texts are equal whatever their spaces and the order of their keys. */
function checkBody(
  { body, isComplete }: HttpResponse,
  path: string | undefined,
  expected: string,
  redact: Testbed['redact'],
): CheckFailure {
  if (!isComplete) {
    const note = `the response was cut off, or has more than ${maxBodyChars} characters`;
    return { verdict: 'inconclusive', note };
  }
  const actual = path === undefined ? body : (fromJson(body, path)?.text ?? '');
  if (isSameJson(actual, expected)) return undefined;
  return checkOutput(actual, expected, redact, path === undefined ? 'the body was' : `${path} was`);
}

function isSameJson(a: string, b: string): boolean {
  // A long integer must not be rounded.
  const [first, second] = [a, b].map((text) => parseJsonExactly(text, exactNumber));
  return first !== undefined && isDeepStrictEqual(first, second);
}

function exactNumber(number: string): string {
  return /^-?\d{16,}$/.test(number) ? `{"\\u0000":"${number}"}` : number;
}
