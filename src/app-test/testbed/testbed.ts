/**
 * A testbed is one set of servers, with all that is needed to start the program's processes on them.
 * It serves one run at a time. It is plain data, so a copy with another `file` or `signal` uses the same servers.
 */
import { markTarget } from '../../chaos/live/run-marker.ts';
import { UndoJournal } from '../../chaos/recovery/undo-journal.ts';
import { signalTagged } from '../../base/platform/processes/tagged-processes.ts';
import type { CommandLine } from '../file/shapes.ts';
import { provideTrust } from './trust.ts';
import type { AddressGuard } from './address-guard.ts';
import { KnownEnds } from './known-ends.ts';
import { NamedRecords } from './named-records.ts';
import { addFileSecrets, addInheritedSecrets, Secrets } from './secrets.ts';
import { openServers, type Servers, type TestbedRequest } from './servers.ts';
import type { NetworkLease } from '../../chaos/network/lease.ts';
import { tryFreeze } from '../../chaos/drivers/freeze-trial.ts';
import { ServerDriver } from '../../chaos/drivers/server-driver.ts';
import { Undoing } from '../../chaos/recovery/undoing.ts';
import { startWatchdog } from '../../chaos/recovery/watchdog.ts';
import type { AppProblem } from '../../chaos/model/app-report.ts';
import { redactor } from '../../base/domain/redactor.ts';

export interface LoginFacts {
  /** A login is valid only in the process that received it. */
  readonly isLocal: boolean;
  /** A process remembers the operations of a login, so each run needs a new one. */
  readonly isUsedUp: boolean;
}

/** Adds options to the command of a program that runs on a JVM. */
export interface JvmLauncher {
  commandFor(command: CommandLine): CommandLine;
  /** The processes that `work` starts get options that shorten their start. */
  withQuickStart<T>(testbed: Testbed, work: () => Promise<T>): Promise<T>;
}

export interface Testbed extends Servers, Omit<TestbedRequest, 'servers'> {
  readonly journal: UndoJournal;
  /** Removes credentials from the output of the user's programs and queries. */
  readonly redact: (text: string) => string;
  /** `redact` removes them too. */
  readonly secrets: Secrets;
  readonly knownEnds: KnownEnds;
  readonly namedRecords: NamedRecords;
  readonly addresses: AddressGuard;
  /** That of the program or step to which this copy belongs. Undefined without isolation. */
  readonly network?: NetworkLease | undefined;
  /** The addresses that an instance has reached without a proxy. */
  readonly direct: Set<string>;
  /** Set once `before` has been tried. */
  readonly logins?: LoginFacts | undefined;
  readonly jvm?: JvmLauncher | undefined;
  /** For trials side by side. It has its own temporary servers, and shares `secrets` and `knownEnds`. */
  readonly openAnother: () => Promise<Testbed>;
}

/** Starts the servers. Run `cleanup` afterwards, even if this fails. */
export async function openTestbed(
  request: TestbedRequest & Pick<Testbed, 'addresses'>,
  cleanup: Cleanup,
  secrets = new Secrets(),
): Promise<Testbed> {
  const { journal, undoing, liveServers } = cleanup;
  const onProgress = (text: string): void => {
    request.onProgress(secrets.hideInNames(text));
  };
  const shared = { ...request, journal, secrets, knownEnds: new KnownEnds(), onProgress };
  const open = async (onStart: Testbed['onProgress']): Promise<Testbed> => {
    const servers = await openServers({ ...request, liveServers, onProgress: onStart }, undoing);
    addFileSecrets(request.file, servers.variables);
    return {
      ...shared,
      ...servers,
      direct: new Set(),
      namedRecords: new NamedRecords(),
      redact: (text) => redactor.text(text),
      // Further servers start while the trials run, and must not replace their count.
      openAnother: () => open(() => undefined),
    };
  };
  addInheritedSecrets(request.file, request.env);
  request.addresses.prepare(undoing);
  request.addresses.trust = await provideTrust(request, undoing);
  await markServers(request, cleanup);
  const testbed = await open(request.onProgress);
  await request.addresses.watch?.open(testbed);
  const tag = `${request.runId}/`;
  // Undo runs in reverse, so the program ends before its first servers.
  undoing.announce('processes of the program', { type: 'kill-tagged', tag }, () => {
    signalTagged(tag, 'SIGKILL');
    return Promise.resolve();
  });
  return testbed;
}

/** The path of a file in the run folder. Each pair of operations has a folder of its own. */
export function runPath({ file: { pair } }: Pick<Testbed, 'file'>, path: string): string {
  return pair === undefined ? path : `pairs/${pair.A}+${pair.B}/${path}`;
}

/** Two runs that each take one server down could leave the cluster without a quorum. */
async function markServers(
  { chaos, servers, runId, onNote }: TestbedRequest,
  { journal, undoing, liveServers }: Cleanup,
): Promise<void> {
  if (servers === undefined) return;
  const marker = await markTarget(chaos, servers.target, runId, journal, liveServers);
  undoing.push('the marker of the test', async () => {
    await marker.release();
    if (marker.doubt !== undefined) onNote?.(marker.doubt);
  });
  await tryFreeze(liveServers, onNote);
}

/** Undoes what the testbeds of a test have done. If fencepost is killed, a watchdog does that. */
export interface Cleanup {
  readonly journal: UndoJournal;
  readonly undoing: Undoing;
  /** The user's lock servers, if a fault acts on them. */
  readonly liveServers: ServerDriver | undefined;
  /** @returns a problem for each change that was not undone */
  run(): Promise<readonly AppProblem[]>;
}

export async function openCleanup(request: TestbedRequest): Promise<Cleanup> {
  const { env, runId, folder, permissions, target, servers, signal, onProgress } = request;
  const journal = await UndoJournal.open(env, runId, folder, permissions?.origin);
  const watchdog = startWatchdog(journal, {
    password: target?.password,
    resourceUrl: undefined,
  });
  const undoing = new Undoing(journal);
  const liveServers = servers && new ServerDriver(servers, { journal, signal, onNote: onProgress });
  const run = async (): Promise<readonly AppProblem[]> => {
    const failures = await undoing.run();
    if (journal.close() || liveServers?.hasGivenUp === true) watchdog.stop();
    return failures.map((failure) => ({
      code: 'not-finished',
      message: `cleanup failed: ${failure}`,
      hint: 'Run: fencepost heal',
    }));
  };
  return { journal, undoing, liveServers, run };
}
