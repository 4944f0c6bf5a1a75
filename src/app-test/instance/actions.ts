/** Runs the `ready` and `trigger` actions of a service, and other short commands. */
import { stringToText } from '../../base/domain/text.ts';
import type { AppAction } from '../file/actions.ts';
import { requestOf, type ActionRequest } from './http-request.ts';
import { within } from '../../base/domain/deferred.ts';
import type { Endpoint } from '../../base/domain/target.ts';
import { once } from 'node:events';
import * as http from 'node:http';
import * as https from 'node:https';
import { connect, isIP, type Socket } from 'node:net';
import * as tls from 'node:tls';
import { systemCode } from '../../base/domain/errors.ts';
import { timeoutSignal, Wakeable } from '../../base/domain/waiting.ts';
import { untilEvent, untilTrue } from '../../base/platform/until-true.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { CommandLine } from '../file/shapes.ts';
import { expand, type Variables } from '../file/templates.ts';
import { endpointOf } from '../../chaos/services/services.ts';
import { inheritedEnv } from '../file/read.ts';
import { Program } from './program.ts';
import { instanceTestbed } from './settings.ts';
import { reactionMs, outputEndMs, readyPollMs } from '../testbed/timing.ts';
import type { Proxies } from '../network/routes.ts';
import type { Container } from './container.ts';
import { withStepWorkspace } from './step-workspace.ts';
import { quoteOutput } from '../../base/domain/quoted-output.ts';

/** The exit codes of a shell and of `env` for a command that is not executable, or is missing. */
const launchFailures = [126, 127];

export interface CommandResult {
  /** Undefined if the command did not start, was killed, or timed out. */
  readonly exitCode: number | undefined;
  readonly summary: string;
  /** The end of both streams, without credentials. */
  readonly output: string;
  /** It may contain credentials, which `testbed.redact` removes. */
  readonly stdout: string;
}

/** Runs a setup step or an invariant, with its own copy of `app.files`. */
export function runCommand(
  shared: Testbed,
  command: CommandLine,
  { timeoutMs, variables = shared.variables, proxies }: StepSettings,
): Promise<CommandResult> {
  return withStepWorkspace(shared, command, { variables, proxies }, (testbed, own, container) =>
    // The command is not an instance, so `app.env` gives it no name.
    runToEnd(stepTestbed(testbed), command, { ...own, instance: undefined }, timeoutMs, container),
  );
}

interface StepSettings {
  readonly timeoutMs: number;
  /** Default: the direct addresses. */
  readonly variables?: Variables;
  /** Those that `variables` name. */
  readonly proxies?: Proxies | undefined;
}

/** A migration often validates the service's settings, so a step gets a port unless it inherits one. */
function stepTestbed(testbed: Testbed): Testbed {
  const { file } = testbed;
  const inherited = inheritedEnv(file, testbed.env);
  const settings = Object.entries(file.app.env).filter(
    ([name, value]) => value !== '${port}' || inherited[name] === undefined,
  );
  return { ...testbed, file: { ...file, app: { ...file.app, env: Object.fromEntries(settings) } } };
}

/** Kills whatever the command left running. */
export async function runToEnd(
  testbed: Testbed,
  command: CommandLine,
  variables: Variables,
  timeoutMs = Infinity,
  container?: Container,
): Promise<CommandResult> {
  const program = new Program(testbed, command, variables, container);
  const changed = new Wakeable(testbed.signal);
  program.onChange = () => {
    changed.up();
  };
  try {
    await untilEvent(() => program.ended !== undefined, timeoutMs, changed);
    await untilEvent(() => program.closed, outputEndMs, changed);
    const { exitCode, summary, output, stdout } = program;
    // A launcher or a shell has started in its place, and has not found it.
    const isMissing = program.couldNotRun && launchFailures.includes(exitCode ?? 0);
    return { exitCode: isMissing ? undefined : exitCode, summary, output, stdout };
  } finally {
    await program.kill();
  }
}

/**
 * Runs a service with direct addresses until it is ready, and `work` has ended.
 * @param request without `app.ready`, the service is ready once this address accepts connections
 * @returns why it did not become ready
 */
export async function withReadyService(
  shared: Testbed,
  request: AppAction | undefined,
  work?: (testbed: Testbed, variables: Variables) => Promise<void>,
): Promise<string | undefined> {
  const own = await instanceTestbed(shared, 'A');
  const { command } = own.file.app;
  const given = { variables: own.variables };
  return withStepWorkspace(own, command, given, async (testbed, variables, container) => {
    const program = new Program(testbed, command, variables, container);
    try {
      if (!(await becomesReady(testbed, program, request, variables))) return program.summary;
      await work?.(testbed, variables);
      return undefined;
    } finally {
      await program.kill();
    }
  });
}

async function becomesReady(
  testbed: Testbed,
  program: Program,
  request: AppAction | undefined,
  variables: Variables,
): Promise<boolean> {
  const { ready, timeout } = testbed.file.app;
  const signal = AbortSignal.any([testbed.signal, timeoutSignal(timeout)]);
  const isSettled = async (): Promise<boolean> => program.closed || (await checkReady()).ok;
  const checkReady = (): Promise<ActionResult> =>
    ready
      ? runAction({ ...testbed, signal }, ready, variables)
      : canConnect(testbed, request, variables);
  try {
    return (await untilTrue(isSettled, timeout, testbed.signal, readyPollMs)) && !program.closed;
  } catch (error) {
    if (testbed.signal.aborted || !signal.aborted) throw error;
    return false;
  }
}

export interface ActionResult {
  readonly ok: boolean;
  /** Such as `status 503`, `ECONNREFUSED` or `exit code 1`. */
  readonly text: string;
  readonly exitCode?: number | undefined;
  /** These two may contain credentials. */
  readonly response?: HttpResponse;
  readonly stdout?: string;
}

/** It may contain credentials. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  /** At most `maxBodyChars`. */
  readonly body: string;
  /** `body` is the whole body. */
  readonly isComplete?: boolean;
}

export const maxBodyChars = 1024 ** 2;

/** Has no timeout, because the service may be paused for a whole lease. `testbed.signal` ends it. */
export async function runAction(
  testbed: Testbed,
  action: AppAction,
  variables: Variables,
  exchange = (): Promise<HttpResponse> => send(testbed, requestOf(action, variables)),
): Promise<ActionResult> {
  if (action.command !== undefined) {
    const { exitCode, summary, stdout } = await runToEnd(testbed, action.command, variables);
    return { ok: exitCode === 0, text: summary, exitCode, stdout };
  }
  try {
    const response = await exchange();
    return { ok: response.status < 400, text: `status ${response.status}`, response };
  } catch (error) {
    return { ok: false, text: systemCode(error, 'request failed') };
  }
}

/** Whether the server of an HTTP action accepts connections. It sends no request. */
export async function canConnect(
  testbed: Testbed,
  action: AppAction | undefined,
  variables: Variables,
): Promise<ActionResult> {
  const address = expand(action?.http ?? '', variables);
  if (!URL.canParse(address)) return { ok: true, text: 'not checked' };
  const text = await tryConnect(testbed, serverOf(new URL(address)));
  // The action itself reports any other error.
  return { ok: text !== 'ECONNREFUSED', text };
}

/** @returns `connected`, `timeout` or the code of an error */
export async function tryConnect({ network }: Testbed, endpoint: Endpoint): Promise<string> {
  let socket: Socket | undefined;
  try {
    socket = await network?.connect(endpoint);
    if (socket !== undefined) return 'connected';
    socket = connect(endpoint);
    return (await within(once(socket, 'connect'), reactionMs)) ? 'connected' : 'timeout';
  } catch (error) {
    return systemCode(error, 'request failed');
  } finally {
    socket?.destroy();
  }
}

function serverOf(url: URL): Endpoint {
  return endpointOf(url, url.protocol === 'https:' ? 443 : 80);
}

/** A request for the loopback address goes to the program's own network. */
export async function send(
  { network, signal }: Testbed,
  { url, method, headers, body }: ActionRequest,
): Promise<HttpResponse> {
  const server = serverOf(url);
  const socket = await network?.connect(server);
  const isSecure = url.protocol === 'https:';
  const servername = isIP(server.host) === 0 ? server.host : '';
  const createConnection =
    socket && (() => (isSecure ? tls.connect({ socket, host: server.host, servername }) : socket));
  const way = createConnection === undefined ? { agent: false } : { createConnection };
  return new Promise((resolve, reject) => {
    (isSecure ? https : http)
      .request(
        url,
        { method, headers, signal, defaultPort: isSecure ? 443 : 80, ...way },
        (response) => {
          let start = '';
          response.setEncoding('utf8').on('data', (text: string) => {
            if (start.length < maxBodyChars) start = (start + text).slice(0, maxBodyChars);
          });
          response.on('close', () => {
            const { statusCode: status = 0, complete } = response;
            const isComplete = complete && start.length < maxBodyChars;
            resolve({ status, headers: response.headers, body: start, isComplete });
          });
        },
      )
      .on('error', reject)
      .end(body);
  });
}

/** The result of an action with the beginning of its response, for an error message. */
export function resultText({ text, response }: ActionResult, redact: Testbed['redact']): string {
  const { body = '', headers: { location } = {} } = response ?? {};
  const start = redact(/<title>([^<]*)/.exec(body)?.[1] ?? body)
    .replaceAll(/\s+/g, ' ')
    .trim()
    .slice(0, 200);
  const detail = location === undefined ? start : `to ${redact(location.replace(/[?#].*/s, ''))}`;
  return stringToText(detail === '' ? text : `${text}: ${quoteOutput(detail)}`);
}
