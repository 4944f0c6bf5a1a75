/** Writes application files for the programs in test/programs/apps, and tests them. */
import { mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import { stringify } from 'yaml';
import { Trace } from '../../src/app-test/traffic/trace.ts';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import { readProcesses } from '../../src/base/platform/processes/pause-evidence.ts';
import { startFencepost } from './fencepost.ts';
import { removeAfterCleanup } from './state-folder.ts';

export const fixture = (name: string) =>
  fileURLToPath(new URL(`../programs/apps/${name}`, import.meta.url));
export const example = (name: string) =>
  fileURLToPath(new URL(`../../scenarios/apps/${name}.yaml`, import.meta.url));

export function scratchFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-app-'));
  onTestFinished(() => removeAfterCleanup(folder));
  return folder;
}

/** A PID_FILE for mailer.js, and the instances in it that still exist. */
export function pidLog() {
  const file = join(scratchFolder(), 'pids');
  writeFileSync(file, '');
  const pids = () => readFileSync(file, 'utf8').match(/\d+/g) ?? [];
  return { file, alive: () => readProcesses(pids().map((pid) => ({ pid: Number(pid) }))) };
}

/** An application file for mailer.js, under `pause`. @param variants its arguments, separated by spaces */
export function mailer(
  variants: string,
  { app = {}, env = {}, ...rest }: Record<string, object> = {},
) {
  return {
    version: 1,
    name: 'mailer',
    app: {
      command: [process.execPath, fixture('mailer.js'), ...variants.split(' ')],
      env: {
        LOCK_URL: '${lock.url}',
        LOCK_HOSTS: '${lock.hosts}',
        MAIL_URL: '${mail.url}',
        PORT: '${port}',
        ...env,
      },
      ...app,
    },
    lock: { system: 'redis' },
    faults: ['pause'] as string[] | undefined,
    dependencies: { mail: { type: 'http' } },
    invariants: [
      {
        'at-most-once': {
          name: 'one-mail',
          on: 'mail',
          request: 'POST /send',
          idempotencyHeader: 'Idempotency-Key',
        },
      },
    ],
    ...rest,
  };
}

/** @param spec the content of an application file, or its path */
export function startTest(spec: object | string, ...args: string[]) {
  return start(['test', '--verbose'], spec, args);
}

/**
 * Switches off the `serial` that fencepost adds beside other invariants, whose serial runs would slow down every
 * test. A test that passes the path of a file keeps it.
 */
export function withOwnInvariantsOnly(spec: object): object {
  const { invariants = [] } = spec as { invariants?: readonly object[] };
  const isAdded =
    invariants.some((one) => !('no-errors' in one)) && !invariants.some((one) => 'serial' in one);
  const off = { serial: { name: 'no-serial', ignore: ['*'] } };
  return isAdded ? { ...spec, invariants: [...invariants, off] } : spec;
}

function start(command: readonly string[], spec: object | string, args: readonly string[]) {
  const folder = scratchFolder();
  const file = typeof spec === 'string' ? spec : join(folder, 'app.yaml');
  if (typeof spec !== 'string') writeFileSync(file, stringify(withOwnInvariantsOnly(spec)));
  const out = join(folder, 'runs');
  const lab = args.includes('--target') || args.includes('--context') ? [] : ['--lab'];
  const env = { XDG_STATE_HOME: join(folder, 'state') };
  return {
    out,
    ...startFencepost([...command, file, '--out', out, ...lab, ...args], env),
  };
}

/** Runs a test, requires this exit code, and returns the stored report. */
export function expectExit(exitCode: number, spec: object | string, ...args: string[]) {
  return expectEnd(exitCode, startTest(spec, ...args));
}

/** The same for `run core`. */
export function expectCoreExit(exitCode: number, spec: object | string, ...args: string[]) {
  return expectEnd(exitCode, start(['run', 'core'], spec, args));
}

/** The cells of an invariant's first row in the table. */
export function tableRow(stdout: string, invariant: string) {
  const line = stdout.split('\n').find((one) => one.startsWith(`${invariant} `)) ?? '';
  return line.split(/ {2,}/).slice(1);
}

async function expectEnd(exitCode: number, { out, ended }: ReturnType<typeof start>) {
  const { code, stdout, stderr } = await ended;
  expect(code, stdout + stderr).toBe(exitCode);
  const report = JSON.parse(readFileSync(join(out, 'latest/run.json'), 'utf8')) as AppReport;
  return {
    ...report,
    out,
    stdout,
    stderr,
    gapTexts: report.gaps.map(({ text }) => text),
    codes: [...new Set(report.problems.map((one) => one.code))],
  };
}

/** The ID of the trial that pauses A before the request that begins with `text`. */
export function trialBefore({ points }: AppReport, text: string) {
  return `pause:${points.find(({ request }) => request.startsWith(text))?.id ?? 'none'}`;
}

/** The ID of the first request with this text. */
export function pointId(text: string, channel = 'lock') {
  return new Trace().add('A', channel, { text, effect: 'write' }, true).signature;
}

export function allSavedText(out: string) {
  const paths = readdirSync(out, { recursive: true, encoding: 'utf8' }).map((name) =>
    join(out, name),
  );
  return paths
    .filter((path) => statSync(path).isFile())
    .map((path) => readFileSync(path, 'utf8'))
    .join('\n');
}

/** The invariants that the faulty version of each example violates. */
export const exampleViolations = {
  'order-service': ['stock-released-once', 'one-mail'],
  'interest-job': ['balance-matches-ledger'],
  'refund-job': ['paid-once'],
  'invoice-worker': ['unique-numbers'],
};

/** An application file for a service in test/programs/apps that has no trigger, under `pause`. */
export function service(
  program: string,
  variants = '',
  { app = {}, ...rest }: Record<string, object> = {},
) {
  const command = [process.execPath, fixture(program), ...variants.split(' ')];
  const setup = program === 'queue-worker.js' ? [{ command: [...command, 'add'] }] : [];
  return mailer('', { app: { command, mode: 'service', ...app }, setup, ...rest });
}

/** An application file for racer.js, with the default faults. */
export function racer(variants: string, { app = {}, ...rest }: Record<string, object> = {}) {
  const command = [process.execPath, fixture('racer.js'), ...variants.split(' ')];
  return { ...mailer('', { app: { command, ...app }, ...rest }), faults: undefined };
}

/** An application file for renewing-client.js, with the default faults. */
export function renewingClient(variants = '', isService = false) {
  return {
    version: 1,
    name: 'renewing-client',
    app: {
      command: [process.execPath, fixture('renewing-client.js'), ...variants.split(' ')],
      env: {
        LOCK_URL: '${lock.url}',
        DATA_URL: '${data.url}',
        ...(isService && { PORT: '${port}' }),
      },
      ...(isService && { mode: 'service', trigger: 'POST /' }),
      timeout: '10s',
    },
    lock: { system: 'redis' },
    dependencies: { data: { type: 'redis' } },
    invariants: [{ serial: { name: 'same-as-serial', under: ['overlap', 'pause'] } }],
    tolerate: [{ invariant: 'same-as-serial', fault: 'pause', reason: 'It has no fence.' }],
  };
}
