/**
 * Edits one entry or the current context for the `context` command. The rest of the config file is
 * preserved, including comments.
 */
import { isCollection, isMap, parseDocument, YAMLMap, type Document } from 'yaml';
import {
  FencepostError,
  systemCode,
  systemReason,
  UsageError,
} from '../../../base/domain/errors.ts';
import type { FileProblem } from '../../../base/platform/files/yaml-source.ts';
import { replaceFile } from '../../../base/platform/files/replace-file.ts';
import {
  checkContext,
  parseContexts,
  type PasswordPlace,
} from '../../../cli/config/contexts-schema.ts';
import { schemaComment } from '../../../base/platform/package-files.ts';

/** An entry to write. Undefined fields are omitted. */
export interface ContextEntry {
  readonly target: string;
  readonly username?: string | undefined;
  readonly password?: PasswordPlace | undefined;
  readonly release?:
    | { readonly username: string; readonly password?: PasswordPlace | undefined }
    | undefined;
  readonly conventions?: readonly string[] | undefined;
  readonly patterns?: readonly string[] | undefined;
  readonly fenceKeys?: Readonly<Record<string, string>> | undefined;
  readonly ownerLinks?: Readonly<Record<string, string>> | undefined;
  readonly recording?: string | undefined;
  readonly production?: true | undefined;
  readonly chaos?: 'allowed' | undefined;
}

/**
 * Adds or replaces a context. It becomes current only on request, even if it is the first.
 * @throws {UsageError} `bad-context`, `context-exists`, `unwritable-config`
 * @throws {InputFileError} the existing file is invalid
 */
export async function addContext(
  file: string,
  name: string,
  entry: ContextEntry,
  how: { readonly replace: boolean; readonly use: boolean },
): Promise<void> {
  checkEntry(name, entry);
  await edit(file, (document, known) => {
    if (known.includes(name) && !how.replace) {
      throw new UsageError(`context "${name}" already exists`, {
        code: 'context-exists',
        hint: 'add --force to replace it, or choose another name',
      });
    }
    contextsIn(document).set(name, entryNode(document, entry));
    if (how.use) setCurrent(document, name);
  });
}

/**
 * Removes a context. Returns true if it was current, which leaves no current context.
 * @throws {UsageError} `unknown-context`, `unwritable-config`
 * @throws {InputFileError} the existing file is invalid
 */
export async function removeContext(file: string, name: string): Promise<boolean> {
  let wasCurrent = false;
  await edit(file, (document, known) => {
    requireKnown(name, known);
    contextsIn(document).delete(name);
    wasCurrent = document.get('current') === name;
    if (wasCurrent) document.delete('current');
  });
  return wasCurrent;
}

/** @throws {UsageError} `unknown-context`, `unwritable-config` @throws {InputFileError} as `addContext` */
export async function useContext(file: string, name: string): Promise<void> {
  await edit(file, (document, known) => {
    requireKnown(name, known);
    setCurrent(document, name);
  });
}

/** Checks again, because another process may have changed the file since it was read. */
function requireKnown(name: string, known: readonly string[]): void {
  if (known.includes(name)) return;
  throw new UsageError(`context "${name}" no longer exists`, {
    code: 'unknown-context',
    hint: '`fencepost context ls` lists the contexts',
  });
}

function checkEntry(name: string, entry: ContextEntry): void {
  const problems: FileProblem[] = [];
  checkContext(name, plain(entry), problems);
  const [first] = problems;
  if (first === undefined) return;
  throw new UsageError(first.message, {
    code: 'bad-context',
    hint: first.hint,
  });
}

/** Removes undefined fields. */
function plain(entry: ContextEntry): unknown {
  return JSON.parse(JSON.stringify(entry));
}

function emptyFile(file: string): string {
  return `${schemaComment(file, 'schemas/contexts.schema.json')}version: 1\ncontexts:\n`;
}

async function edit(
  file: string,
  change: (document: Document, known: readonly string[]) => void,
): Promise<void> {
  try {
    await replaceFile(file, (before = emptyFile(file)) => {
      const known = [...parseContexts(before, file).byName.keys()];
      const document = parseDocument(before, { version: '1.2' });
      change(document, known);
      const after = document.toString({ lineWidth: 0 });
      // Never write a file that cannot be parsed.
      parseContexts(after, file);
      return after;
    });
  } catch (error) {
    if (error instanceof FencepostError || systemCode(error, '') === '') throw error;
    throw new UsageError(`cannot change the config file "${file}": ${systemReason(error)}`, {
      code: 'unwritable-config',
      hint: 'nothing was changed; choose another file with --config',
      cause: error,
    });
  }
}

function contextsIn(document: Document): YAMLMap {
  const found = document.get('contexts');
  if (isMap(found) && found.items.length > 0) return found;
  const made = new YAMLMap();
  // Preserve the comments of an empty map.
  if (isMap(found) && found.commentBefore != null) made.commentBefore = found.commentBefore;
  document.set('contexts', made);
  return made;
}

/** Writes short fields on one line, in flow style. */
function entryNode(document: Document, entry: ContextEntry): YAMLMap {
  const node = document.createNode(plain(entry));
  if (!isMap(node)) throw new TypeError('an entry must be a mapping');
  for (const short of ['password', 'release', 'conventions', 'patterns']) {
    const field: unknown = node.get(short, true);
    if (isCollection(field)) field.flow = true;
  }
  return node;
}

/** Places `current` before the contexts, for readability. */
function setCurrent(document: Document, name: string): void {
  if (document.has('current') || !isMap(document.contents)) {
    document.set('current', name);
    return;
  }
  const pair = document.createPair('current', name);
  document.contents.items.splice(1, 0, pair);
}
