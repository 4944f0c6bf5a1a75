/** A user of the service. It keeps its cookies and its variables from one action to the next. */
import { Cookie, CookieJar } from 'tough-cookie';
import { parseJson } from '../../base/domain/json.ts';
import type { CallerState, CallerVariable } from '../testbed/caller-state.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { isSecretName } from '../../base/domain/secret-values.ts';
import type { Secrets } from '../testbed/secrets.ts';
import type { AppAction, CallerSteps } from '../file/actions.ts';
import { expand, type Variables } from '../file/templates.ts';
import { runAction, send, type ActionResult, type HttpResponse } from './actions.ts';
import { captured, fromJson } from './capture.ts';
import { requestOf, type ActionRequest } from './http-request.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import { unescape } from 'node:querystring';
import { redactor } from '../../base/domain/redactor.ts';

/** The result of the last action that was performed. */
export interface StepsResult extends ActionResult {
  readonly index: number;
  /** The name of a `capture` that found nothing. */
  readonly uncaptured?: string;
}

/** Equal for results that differ only in their bodies and IDs. */
export function answerOf({ index, ok, exitCode, response }: StepsResult): string {
  const target = response?.headers.location?.replace(/\w*\d\w*|\?.*/g, '');
  return [index, ok, exitCode, response?.status, target].join();
}

/** A command may print the ID of its task, which must not make each run look different. */
export function maskedAnswer({ exitCode, response, text = '' }: Partial<StepsResult> = {}): string {
  return [exitCode, response?.status, maskName(text)].join();
}

/** @param vars as JSON texts @param variables for their templates */
export function initialState(
  vars: Readonly<Record<string, string>>,
  variables: Variables,
): CallerState {
  const entries = Object.entries(vars).map(([name, json]) => {
    const { text = '', isJson = false } = fromJson(json) ?? {};
    return [`vars.${name}`, { text: expand(text, variables), isJson }] as const;
  });
  return { variables: new Map(entries) };
}

export class Caller {
  readonly #variables: Map<string, CallerVariable>;
  readonly #jar: CookieJar;
  readonly #secrets: Secrets;

  constructor({ variables, cookies }: CallerState, secrets: Secrets) {
    this.#variables = new Map(variables);
    this.#jar = cookies
      ? CookieJar.deserializeSync(cookies)
      : new CookieJar(undefined, { looseMode: true });
    this.#secrets = secrets;
    for (const [name, { text }] of variables) if (isSecretName(name)) secrets.add(text);
  }

  get state(): CallerState {
    return { variables: new Map(this.#variables), cookies: this.#jar.serializeSync() };
  }

  /** Stops at the first action that fails. */
  async perform(testbed: Testbed, steps: CallerSteps, variables: Variables): Promise<StepsResult> {
    let last: StepsResult = { ok: true, text: 'no action', index: 0 };
    for (const [index, step] of steps.entries()) {
      last = { ...(await this.#run(testbed, step, variables)), index };
      if (!last.ok) break;
    }
    return last;
  }

  async #run(
    testbed: Testbed,
    step: AppAction,
    given: Variables,
  ): Promise<Omit<StepsResult, 'index'>> {
    const own = [...this.#variables].map(([name, { text }]) => [name, text] as const);
    const variables = { ...given, ...Object.fromEntries(own) };
    const result = await runAction(testbed, step, variables, async () => {
      const request = this.#withCookies(requestOf(step, variables, this.#variables));
      const response = await send(testbed, request);
      this.#storeCookies(request, response);
      return response;
    });
    const uncaptured = result.ok ? this.#capture(step, result) : undefined;
    // The text of a command quotes its output.
    const text = redactor.hide(result.text);
    if (uncaptured === undefined) return step.command === undefined ? result : { ...result, text };
    return {
      ...result,
      ok: false,
      uncaptured,
      text: `${text}, in which "capture" found nothing for "${uncaptured}"`,
    };
  }

  #capture(
    { capture = {} }: AppAction,
    { response, stdout = '' }: ActionResult,
  ): string | undefined {
    for (const [name, rule] of Object.entries(capture)) {
      const cookies = this.state.cookies?.cookies ?? [];
      const values = new Map(cookies.map(({ key = '', value = '' }) => [key, cookieText(value)]));
      const value = captured(rule, response ?? { headers: {}, body: stdout.trim() }, values);
      if (value === undefined) return name;
      this.#variables.set(`vars.${name}`, value);
      this.#secrets.add(value.text);
    }
    return undefined;
  }

  #withCookies(request: ActionRequest): ActionRequest {
    const { url, headers } = request;
    for (const [name, value] of namedValues(request))
      if (isSecretName(name)) this.#secrets.add(value.replace(/^(?:Bearer|Basic|Token) /i, ''));
    const kept = this.#jar.getCookieStringSync(secureUrl(url));
    const [name = 'cookie', given] =
      Object.entries(headers).find(([one]) => /^cookie$/i.test(one)) ?? [];
    return kept === ''
      ? request
      : { ...request, headers: { ...headers, [name]: given ? `${given}; ${kept}` : kept } };
  }

  #storeCookies({ url }: ActionRequest, { headers }: HttpResponse): void {
    for (const line of headers['set-cookie'] ?? []) {
      const cookie = Cookie.parse(line, { loose: true });
      if (cookie === undefined) continue;
      // The service names the domain of its deployment.
      cookie.domain = null;
      this.#jar.setCookieSync(cookie, secureUrl(url), { ignoreError: true });
      for (const value of [cookie.value, cookieText(cookie.value)]) this.#secrets.add(value);
    }
  }
}

/** In production, a proxy in front of the service would provide TLS. */
function secureUrl({ hostname, pathname }: URL): string {
  return `https://${hostname}${pathname}`;
}

/** As a script in a page reads a cookie. */
export function cookieText(value: string): string {
  return unescape(value.replace(/^"(.*)"$/, '$1'));
}

/** The headers, the parameters and the fields of a request. */
function namedValues({
  url,
  headers,
  body,
}: ActionRequest): readonly (readonly [string, string])[] {
  const members: [string, string][] = [];
  const json = parseJson(body, (name, value) => {
    if (typeof value === 'string' || typeof value === 'number') members.push([name, String(value)]);
    return value;
  });
  return [
    ...Object.entries(headers),
    ...url.searchParams,
    ...(json === undefined ? new URLSearchParams(body) : members),
  ];
}
