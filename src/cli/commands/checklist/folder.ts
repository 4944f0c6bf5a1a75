/** Finds the scenarios and application files of the current folder that test the team's code. */
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join, parse, resolve } from 'node:path';
import { parse as parseYaml } from 'yaml';
import { z } from 'zod';
import type { SubjectFile } from '../../../audit/checklist/evidence.ts';
import { scriptText } from '../../../chaos/store/fingerprint.ts';
import { kindOfTestFile } from '../../../domain/run/file-kinds.ts';
import { defaultAppFile } from '../test/options.ts';
import { usesCustomWorker } from './saved-runs.ts';
import { isTestedFile } from '../../../chaos/store/tested-source.ts';

/** `run` and `test` validate the rest. */
const headShape = z.object({
  version: z.literal(1),
  name: z.string(),
  app: z.object({ command: z.unknown().optional() }).optional(),
  lock: z.object({ system: z.string().optional() }).optional().catch(undefined),
  worker: z
    .object({ targets: z.array(z.string()).optional() })
    .optional()
    .catch({}),
  resource: z.object({ work: z.unknown().optional() }).optional(),
  faults: z.array(z.string()).optional().catch(undefined),
});

export function folderFiles(): readonly SubjectFile[] {
  return ['.', 'scenarios']
    .filter((folder) => existsSync(`${folder}/.`))
    .flatMap((folder) => readdirSync(folder).map((name) => join(folder, name)))
    .filter((file) => /\.ya?ml$/.test(file))
    .sort()
    .flatMap((file) => describeFile(file, scriptText(file) ?? '') ?? [])
    .map((one) => ({ ...one, isSource: (source) => isTestedFile(source, one.file) }));
}

type FileHead = Omit<SubjectFile, 'isSource'>;

function describeFile(file: string, text: string): FileHead | undefined {
  const head = readHead(text);
  if (head === undefined) return invalidFile(file, text);
  const { name, app, lock, worker, resource, faults } = head;
  const isApplication = app?.command !== undefined;
  if (!isApplication && resource === undefined) return invalidFile(file, text);
  const hasWorker = usesCustomWorker({ name, text, folder: worker && resolve(dirname(file)) });
  if (!isApplication && !hasWorker && resource?.work === undefined) return undefined;
  const kinds = [lock?.system, worker?.targets].flatMap((one) => one ?? []);
  return { name, file, isApplication, faults, kinds };
}

function readHead(text: string): z.output<typeof headShape> | undefined {
  try {
    return headShape.safeParse(parseYaml(text, { merge: true, logLevel: 'error' })).data;
  } catch {
    // The folder also has the files of other tools, and templates that are not YAML.
    return undefined;
  }
}

/** A file of ours with an error must not drop out of the gate. */
function invalidFile(file: string, text: string): FileHead | undefined {
  if (file !== defaultAppFile && !/^invariants:/m.test(text)) return undefined;
  const isApplication = kindOfTestFile(text) !== 'scenario';
  return { name: parse(file).name, file, isApplication, kinds: [], faults: undefined };
}
