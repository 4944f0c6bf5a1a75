/** Implements `context ls`, `use` and `rm`. */
import { contextNamed } from '../../../cli/config/contexts-file.ts';
import { contextColumns, contextJson } from '../../../cli/contexts-list.ts';
import { urlsOfEnvironment } from '../../../cli/chosen-targets.ts';
import { contextsOf, listedContext, type ConfigOption } from '../../../cli/contexts.ts';
import type { Io } from '../../../cli/io.ts';
import { writeRows } from '../../../on-call/commands/common/listed-rows.ts';

export type ContextOptions = ConfigOption;

export interface ListContextsOptions extends ConfigOption {
  readonly headers: boolean;
  readonly output: string;
}

/** @throws {UsageError} the file cannot be read @throws {InputFileError} it has errors */
export async function listContexts(options: ListContextsOptions, io: Io): Promise<void> {
  const { byName, current, file, exists } = await contextsOf(options, io);
  const listed = [...byName.values()].map((one) => listedContext(one, current));
  await writeRows(
    {
      rows: listed,
      columns: contextColumns,
      json: contextJson,
      name: ({ name }) => name,
      key: 'contexts',
      document: { file },
    },
    options,
    io,
  );
  if (listed.length > 0) return;
  const where = exists ? `no contexts in ${file}` : `no contexts: ${file} does not exist`;
  io.err(`${where}; \`fencepost context add NAME URL\` creates one\n`);
}

/**
 * Makes a context the current one.
 * @throws {UsageError} there is no such context, or the file cannot be written
 */
export async function chooseContext(name: string, options: ContextOptions, io: Io): Promise<void> {
  const contexts = await contextsOf(options, io);
  const { target, production } = listedContext(contextNamed(name, contexts), name);
  const { useContext } = await import('./edit-contexts.ts');
  await useContext(contexts.file, name);
  const mark = production ? ', production' : '';
  io.err(`fencepost: now using context ${name} (${target}${mark})\n`);
  const others = urlsOfEnvironment(io);
  if (others === undefined) return;
  io.err('fencepost: FENCEPOST_TARGET is set and takes precedence: unset it, or use --context\n');
}

/**
 * Removes a context.
 * @throws {UsageError} if the context does not exist or the file cannot be written
 */
export async function dropContext(name: string, options: ContextOptions, io: Io): Promise<void> {
  const contexts = await contextsOf(options, io);
  contextNamed(name, contexts);
  const { removeContext } = await import('./edit-contexts.ts');
  const wasCurrent = await removeContext(contexts.file, name);
  const next = wasCurrent ? '; it was the current one: choose another with `context use`' : '';
  io.err(`fencepost: removed context ${name} from ${contexts.file}${next}\n`);
}
