/** Decides whether the program answered a replayed request as it answered the recorded one. */
import { parseJson } from '../../../base/domain/json.ts';
import { memberOf } from '../../../base/platform/files/shapes.ts';
import { headerIn, type HarRequest, type HarResponse } from './read.ts';
import { isIdSegment, locationOf } from './sources.ts';

/** @returns what the recording has instead, or undefined if the request was accepted */
export function expectedInstead(request: HarRequest, replayed: HarResponse): string | undefined {
  const recorded = request.response;
  const status = `status ${recorded.status}`;
  if (replayed.status === 0 || replayed.status >= 400) return status;
  // A form with an error is shown again, and a caller without a session is sent to the login.
  if (isRedirect(recorded) !== isRedirect(replayed)) return status;
  if (isRedirect(recorded))
    return leadsElsewhere(request, replayed) ? 'a redirect to another page' : undefined;
  return reportsFailure(recorded, replayed) ? 'a body that reports another result' : undefined;
}

function isRedirect({ status }: HarResponse): boolean {
  return status >= 300 && status < 400 && status !== 304;
}

function leadsElsewhere(request: HarRequest, replayed: HarResponse): boolean {
  const [recorded = '', actual = ''] = [request.response, replayed].map((one) =>
    locationOf(one, request),
  );
  if (pathShape(recorded) === pathShape(actual)) return false;
  // A step has no Referer, so a redirect back to the previous page leads to a default.
  const leadsBack = headerIn(request, 'referer')?.replace(/^\w+:\/\/[^/]*/, '') === recorded;
  return !leadsBack || /log-?in|sign[_-]?in/i.test(actual);
}

export function pathShape(location: string): string {
  return location
    .replace(/[?;].*/s, '')
    .split('/')
    .map((segment) => (isIdSegment(segment) || /\d/.test(segment) ? '*' : segment))
    .join('/');
}

/** Some APIs refuse with status 200. */
function reportsFailure(recorded: HarResponse, replayed: HarResponse): boolean {
  const [before, now] = [recorded, replayed].map(({ body = '' }) => parseJson(body));
  if (before === undefined) return false;
  const hasError = (body: unknown): boolean =>
    ['error', 'errors'].some(
      (key) => !/^(?:null|false|0|""|\[\]|\{\})$/.test(JSON.stringify(memberOf(body, key) ?? null)),
    );
  const differs = (key: string): boolean =>
    /^(?:boolean|number)$/.test(typeof memberOf(before, key)) &&
    memberOf(before, key) !== memberOf(now, key);
  const isSuccessCode = [0, 1, 200].includes(Number(memberOf(before, 'code')));
  const keys = ['ok', 'success', ...(isSuccessCode ? ['code'] : [])];
  return (hasError(now) && !hasError(before)) || keys.some(differs);
}
