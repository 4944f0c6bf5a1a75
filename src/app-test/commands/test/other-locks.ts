/** Looks for other clients' locks on a live lock service before `setup` can delete them. */
import { resolve } from 'node:path';
import { everyLock } from '../../../locks/backend.ts';
import type { AppFile } from '../../file/read.ts';
import { allSteps } from '../../file/schema.ts';
import { scriptText } from '../../../chaos/store/fingerprint.ts';
import { FencepostError, Interrupted } from '../../../base/domain/errors.ts';
import { isOtherRecord } from '../../../locks/model/lock.ts';
import type { Target } from '../../../base/domain/target.ts';
import type { CustomConventions } from '../../../locks/conventions/convention-set.ts';
import { FileEntry } from '../../../locks/conventions/custom/entry.ts';
import { conventionCatalogs, openBackend, systemOf } from '../../../systems/registry.ts';
import { loadConventions } from '../../../cli/config/conventions-file.ts';
import type { Io } from '../../../cli/io.ts';
import type { TestOptions } from './options.ts';

export interface OtherLocks {
  /** The first few. */
  readonly names: readonly string[];
  /** The tables that contain them, if they are rows. */
  readonly tables: readonly string[];
  /** Why the search may have missed some. */
  readonly gap: string | undefined;
}

const maxNames = 5;
const maxSearchMs = 5000;
const maxRecordsPerSecond = 50_000;

/** No instance has started yet, so every held lock belongs to another client. */
export async function findOtherLocks(
  target: Target,
  file: AppFile,
  options: TestOptions,
  io: Io,
): Promise<OtherLocks> {
  const backend = await openBackend(target, {
    connectTimeoutMs: options.connectTimeout,
    requestTimeoutMs: options.timeout,
    clientName: `fencepost-${process.pid}`,
    conventions: [
      ...(await conventionsOf(file, target)),
      ...(await loadConventions(undefined, io.env)),
    ],
  });
  const deadline = AbortSignal.timeout(maxSearchMs);
  const signal = AbortSignal.any([io.signal, deadline]);
  const found = { names: [] as string[], tables: [] as string[] };
  try {
    const { locks, tally } = backend.list(
      { ...everyLock, ratePerSecond: maxRecordsPerSecond, readableOnly: true },
      signal,
    );
    for await (const lock of locks) {
      if (lock.state === 'free' || isOtherRecord(lock)) continue;
      const grant = lock.identity && (await backend.inspect(lock.ref, signal));
      if (grant?.facts['table'] !== undefined) found.tables.push(grant.facts['table']);
      if (found.names.push(lock.ref.name) === maxNames) break;
    }
    return { ...found, gap: tally.holes[0] };
  } catch (error) {
    if (io.signal.aborted) throw new Interrupted({ definite: true });
    if (deadline.aborted) return { ...found, gap: 'the server has too many records' };
    // If the server is unusable, the test reports that itself.
    if (error instanceof FencepostError) return { ...found, gap: error.message };
    throw error;
  } finally {
    await backend.close();
  }
}

async function conventionsOf({ lock }: AppFile, { kind }: Target): Promise<CustomConventions> {
  if (lock.convention === undefined) return [];
  const system = systemOf(kind).id;
  const convention = (await conventionCatalogs())
    .get(system)
    ?.parseCustom({ name: 'lock', system, ...lock.convention }, new FileEntry([], []));
  return convention === undefined ? [] : [convention];
}

/** The commands, scripts and SQL of the setup steps that can reach the lock service. */
export function stepsOnLockService(file: AppFile, target: Target): string[] {
  const { dependencies, folder } = file;
  return allSteps(file).flatMap(({ command, sql }) => {
    if (sql === undefined) {
      const words = [command ?? []].flat();
      const paths = words.flatMap((word) => [word, ...word.split(/\s+/)]);
      return [words.join(' '), ...paths.flatMap((path) => scriptText(resolve(folder, path)) ?? [])];
    }
    const dependency = dependencies[sql.on];
    const reaches =
      dependency === undefined || (dependency.url !== undefined && dependency.type === target.kind);
    return reaches ? (sql.query ?? '') : [];
  });
}

const erasesServer =
  /\bflush(?:db|all)\b|\bdel\b.*--from-key|\bdrop\s+(?:database|schema)\b|\bdel\s+(?:--prefix\s+(?:''|"")|(?:''|"")\s+--prefix)/i;
/** The group is a key prefix, a path, or a list of tables. */
const erasesPart =
  /\b(?:deleteall|rmr|del\s+--prefix|del(?=\s+\S+\s+--prefix)|drop\s+table(?:\s+if\s+exists)?|truncate(?:\s+table)?|delete\s+from(?![^;]*\bwhere\b))\s+([^\s;,]+(?:\s*,\s*[^\s;,]+)*)/gi;

/** Whether the text of a step shows that it deletes one of these locks or tables. A script that it calls may do so unseen. */
export function erasesLocks(step: string, names: readonly string[]): boolean {
  const prefixes = [...step.matchAll(erasesPart)].flatMap(([, list = '']) =>
    list.replaceAll(/["'`\s]/g, '').split(','),
  );
  // A table may be written with or without its schema.
  const forms = (name: string): string[] => [name, name.replace(/^\w+\./, '')];
  return (
    erasesServer.test(step) ||
    prefixes
      .flatMap(forms)
      .some((prefix) =>
        names.flatMap(forms).some((name) => name.toLowerCase().startsWith(prefix.toLowerCase())),
      )
  );
}
