/** What detection cannot guess: the data and the request. They come from options or from questions. */
import { existsSync } from 'node:fs';
import { literal } from '../../detect/commands.ts';
import type { WrittenStep } from '../../detect/draft.ts';
import type { RecordingInput } from '../../detect/har/learn.ts';
import { readRecording } from '../../detect/har/select.ts';
import type { Project } from '../../detect/project.ts';
import { isSqlFile } from '../../file/spellings.ts';
import { isSecretName } from '../../../base/domain/secret-values.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';
import { askLine } from '../../../cli/prompts.ts';
import { canAsk } from '../../../cli/runs/live-servers.ts';
import type { InitOptions } from './options.ts';

export interface DetectInput {
  /** SQL files and shell commands. */
  readonly steps: readonly string[];
  readonly triggers: readonly WrittenStep[];
  readonly recorded?: RecordingInput;
  /** That of a trigger that was given as a URL of the user's own instance. */
  readonly port?: number | undefined;
}

type Request = Pick<InitOptions, 'trigger' | 'body' | 'header'>;

/** @throws {UsageError} */
export async function askForInput(
  options: InitOptions,
  suggestions: readonly string[],
  project: Project,
  io: Io,
): Promise<DetectInput> {
  const { har, harHost, header = [] } = options;
  if (har === undefined && harHost !== undefined)
    throw badInput('--har-host requires --har', 'Add --har FILE.');
  const recording = har === undefined ? undefined : readRecording(har, harHost);
  const steps = options.setup ?? (canAsk(io) ? await askForSteps(suggestions, io) : []);
  const missing = steps.find(
    (step) => step.trim() === '' || (isSqlFile(step) && !existsSync(step)),
  );
  if (missing !== undefined)
    throw badInput(`--setup: there is no file "${missing}"`, 'Give an SQL file or a command.');
  const secrets = secretsOf(project, io);
  if (recording !== undefined)
    return {
      steps,
      triggers: [],
      recorded: { recording, headers: headersOf(header, '', secrets) },
    };
  const asks = options.trigger === undefined && canAsk(io);
  const request = asks ? await askForRequest(options, io) : options;
  return { steps, triggers: triggersOf(request, secrets), port: portOf(request) };
}

function portOf({ trigger: [first = ''] = [] }: Request): number | undefined {
  return Number(/^[^/]*(?:\/\/)?[\w.-]+:(\d+)\//.exec(first)?.[1]) || undefined;
}

async function askForSteps(suggestions: readonly string[], io: Io): Promise<readonly string[]> {
  io.err(
    'The program runs on empty temporary servers. Setup creates its tables and one item of work.\n',
  );
  const steps: string[] = [];
  for (const step of suggestions) {
    const answer = await askLine(`Set up with "${printable(step)}"? [Y/n] `, io);
    if (!/^n/i.test(answer.trim())) steps.push(step);
  }
  return [
    ...steps,
    ...(await askForList('Add an SQL file or a command (Enter to continue): ', io)),
  ];
}

async function askForRequest({ body, header }: Request, io: Io): Promise<Request> {
  io.err('If the program works on request, give the request, such as POST /orders/1/pay.\n');
  const trigger = (await askLine('Request (Enter for a job or a worker): ', io)).trim();
  if (trigger === '') return {};
  triggerOf(trigger, '', [], []);
  return {
    trigger: [trigger],
    body: body ?? [
      { text: (await askLine('Body (Enter for none): ', io)).trim(), triggerCount: 1 },
    ],
    header: header ?? (await askForList('Add a header as NAME: VALUE (Enter to continue): ', io)),
  };
}

async function askForList(question: string, io: Io): Promise<readonly string[]> {
  const answer = (await askLine(question, io)).trim();
  return answer === '' ? [] : [answer, ...(await askForList(question, io))];
}

type Secrets = readonly { readonly name: string; readonly value: string }[];

/** Those that the application file can refer to as `${env.NAME}`. */
function secretsOf({ settings, envFile }: Project, { env }: Io): Secrets {
  return [
    ...settings.filter(({ name, source }) => source === envFile && env[name] === undefined),
    ...Object.entries(env).map(([name, value = '']) => ({ name, value })),
  ].filter(({ name, value }) => isSecretName(name) && value !== '');
}

/** With one trigger, the position of `--body` does not matter. */
function triggersOf(
  { trigger = [], body = [], header = [] }: Request,
  secrets: Secrets,
): readonly WrittenStep[] {
  if (trigger.length === 0 && (body.some(({ text }) => text !== '') || header.length > 0))
    throw badInput('--body and --header require --trigger', "Add --trigger 'POST /path'.");
  if (trigger.length === 1)
    return trigger.map((one) => triggerOf(one, body.at(-1)?.text ?? '', header, secrets));
  const counts = body.map(({ triggerCount }) => triggerCount);
  if (trigger.length > 1 && new Set([0, ...counts]).size <= counts.length) {
    const hint = "Write --trigger 'POST /a' --body '{…}' --trigger 'POST /b' --body '{…}'.";
    throw badInput('with several triggers, each --body must follow its own --trigger', hint);
  }
  return trigger.map((one, index) =>
    triggerOf(one, body[counts.indexOf(index + 1)]?.text ?? '', header, secrets),
  );
}

function triggerOf(
  trigger: string,
  body: string,
  header: readonly string[],
  secrets: Secrets,
): WrittenStep {
  // A pasted URL names the user's own instance, so only its path is kept.
  const [, method = body === '' ? 'GET' : 'POST', path] =
    /^(?:([a-z]+) +)?(?:(?:https?:\/\/[^/\s]+|[\w.]+:\d+))?(\/\S*)$/i.exec(trigger.trim()) ?? [];
  if (path === undefined)
    throw badInput('the trigger is not a method and a path', "Write it as 'POST /orders/1/pay'.");
  const headers = headersOf(header, body, secrets);
  return {
    http: `http://127.0.0.1:\${port}${literal(path)}`,
    method: method.toUpperCase(),
    headers,
    body: body === '' ? undefined : literal(body),
  };
}

function headersOf(
  lines: readonly string[],
  body: string,
  secrets: Secrets,
): WrittenStep['headers'] {
  const headers = lines.map((line): [string, string] => {
    const [, name, value = ''] = /^\s*([\w-]+)\s*[:=]\s*([ -~]*?)\s*$/.exec(line) ?? [];
    if (name === undefined)
      throw badInput('a header is not a name and a value', "Write it as 'X-Api-Key: VALUE'.");
    const secret = secrets.find((one) => value === one.value || value.endsWith(` ${one.value}`));
    if (secret === undefined) return [name, literal(value)];
    return [name, `${value.slice(0, -secret.value.length)}\${env.${secret.name}}`];
  });
  if (/^[\w.%-]+=/.test(body) && !headers.some(([name]) => /^content-type$/i.test(name)))
    headers.push(['content-type', 'application/x-www-form-urlencoded']);
  return headers.length === 0 ? undefined : Object.fromEntries(headers);
}

function badInput(message: string, hint: string): UsageError {
  return new UsageError(message, { code: 'bad-option', hint });
}
