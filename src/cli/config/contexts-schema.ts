/** Schema and parser of `config.yaml`, which names targets. Unknown keys are rejected. */
import { dirname, join, resolve } from 'node:path';
import { z } from 'zod';
import { checkOwnerLink, type OwnerLink } from '../../locks/model/owner-link.ts';
import {
  type HookedServer,
  defaultRecoveryMs,
  aimedRoles,
  type CustomFault,
} from '../../chaos/fault-table/server-command.ts';
import type { Endpoint, Target } from '../../base/domain/target.ts';
import { checkShape, parseOrReject, reject, waitShape } from '../../base/platform/files/shapes.ts';
import {
  readYaml,
  throwProblems,
  type FileKind,
  type FileProblem,
} from '../../base/platform/files/yaml-source.ts';
import { problemOf, type LockNames } from './lock-names.ts';
import { parseStoredTarget } from '../../systems/registry.ts';
import { homeFolder } from '../../base/platform/user.ts';
import { jsonSchemaOf } from '../../base/platform/files/json-schema.ts';

/** The source of a password. The config file contains no passwords. */
export type PasswordPlace =
  | { readonly env: string }
  | { readonly file: string }
  /** Run by `sh -c`; the first line that it prints is the password. */
  | { readonly command: string };

/** Maps a glob over lock names to the key from which the resource reads the fence floor. */
export interface FenceKeyRule {
  readonly locks: string;
  /** `{name}` stands for the name of the lock. */
  readonly key: string;
}

/** One named target. */
export interface Context {
  readonly name: string;
  readonly target: Target;
  /** Undefined if no source is configured. */
  readonly password: PasswordPlace | undefined;
  /** An optional separate account for releases. */
  readonly release:
    | { readonly username: string; readonly password: PasswordPlace | undefined }
    | undefined;
  /** Globs over the IDs of the conventions to recognize. Undefined means all. */
  readonly conventions: readonly string[] | undefined;
  /** Name patterns that make a plain record a lock. Undefined means the defaults. */
  readonly patterns: readonly string[] | undefined;
  /** The first matching glob wins. */
  readonly fenceKeys: readonly FenceKeyRule[];
  readonly ownerLinks: readonly OwnerLink[];
  /** Maps resource names to lock names. The first matching glob wins. */
  readonly lockNames: readonly LockNames[];
  /** The file of `watch --record`. */
  readonly recording?: string | undefined;
  /** A release requires the expected grant, a reason and the typed name. */
  readonly production: boolean;
  readonly chaosAllowed: boolean;
  /** Faults may lose the latest writes of other clients. */
  readonly destructive: boolean;
  /** The longest wait for a failover or a restart. */
  readonly recoveryMs: number;
  /** The command that fails over a service whose servers cannot be reached one by one. */
  readonly failover: string | undefined;
  /** The commands with which faults act on each server. */
  readonly servers: readonly HookedServer[];
  readonly faults: readonly CustomFault[];
}

export interface Contexts {
  readonly byName: ReadonlyMap<string, Context>;
  /** Name of the default context. */
  readonly current: string | undefined;
}

const configFile: FileKind = { code: 'bad-config', consequence: 'no server was contacted' };

const placeHint = '{ env: NAME }, { file: PATH } or { command: COMMAND }';

const targetShape = z
  .string()
  .transform((url, context) => parseOrReject(context, () => parseStoredTarget(url)))
  .transform((target, context): Target => {
    if (target.password === undefined) return target;
    const message = 'the URL contains a password, which cannot be stored in the config file';
    return reject(context, { message, hint: `specify its source: password: ${placeHint}` });
  });

const word = z.string().min(1);
const name = z.string().min(1).max(200);

const placeShape = z.union([
  z.strictObject({ env: word }),
  z.strictObject({ file: word }),
  z.strictObject({ command: word }),
]);

/** An invalid value may be the password itself, so the error omits it. */
const passwordShape = z.unknown().transform((value, context): PasswordPlace => {
  const place = placeShape.safeParse(value);
  if (place.success) return place.data;
  const message = '"password" must name a source (env, file or command), not contain the password';
  return reject(context, { message, hint: placeHint });
});

const ownerLinksShape = z.record(name, word).transform((links, context): readonly OwnerLink[] => {
  const found = Object.entries(links).map(([key, template]) => ({ name: key, template }));
  for (const link of found) parseOrReject(context, checkOwnerLink.bind(null, link), [link.name]);
  return found;
});

const lockNamesShape = z.record(name, word).transform((found, context): readonly LockNames[] => {
  const names = Object.entries(found).map(([resources, lock]) => ({ resources, lock }));
  for (const one of names) {
    const message = problemOf(one);
    if (message === undefined) continue;
    const hint = "write 'order:*': 'lock:{sha256}', or {name}, {sha1}, {md5}";
    reject(context, { message, hint }, [one.resources]);
  }
  return names;
});

const globs = z.array(z.string().min(1).max(100)).min(1).max(200);

const addressShape = z.string().transform((text, context): Endpoint => {
  const [, bracketed, plain, digits] =
    /^(?:\[([^\]\s]+)\]|([^:[\]\s]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = bracketed ?? plain;
  const port = Number(digits);
  if (host !== undefined && port >= 1 && port <= 65_535) return { host, port };
  const hint = 'write HOST:PORT, as the target or its Sentinel or Cluster names it';
  return reject(context, { message: `"${text}" is not a server address`, hint });
});

const command = z.string().min(1).max(4000).optional();

const serverShape = z.strictObject({
  address: addressShape,
  kill: command,
  stop: command,
  start: command,
  freeze: command,
  thaw: command,
  isolate: command,
  rejoin: command,
  promote: command,
});

const faultsShape = z
  .record(
    z.string(),
    z.strictObject({
      begin: command.unwrap(),
      end: command.unwrap(),
      proof: command.unwrap(),
      server: z.enum(aimedRoles).default('primary'),
    }),
  )
  .transform((faults, context): readonly CustomFault[] => {
    for (const key of Object.keys(faults).filter((one) => !/^[a-z][\w-]{0,39}$/i.test(one))) {
      const hint = 'begin with a letter, and use at most 40 letters, digits, "-" and "_"';
      reject(context, { message: `"${key}" is not a valid name for a fault`, hint }, [key]);
    }
    return Object.entries(faults).map(([key, fault]) => ({ name: key, ...fault }));
  });

const contextShape = z.strictObject({
  target: targetShape,
  username: name.optional(),
  password: passwordShape.optional(),
  release: z.strictObject({ username: name, password: passwordShape.optional() }).optional(),
  conventions: globs.optional(),
  patterns: globs.optional(),
  fenceKeys: z.record(name, word).optional(),
  ownerLinks: ownerLinksShape.optional(),
  lockNames: lockNamesShape.optional(),
  recording: word.optional(),
  production: z.boolean().optional(),
  chaos: z.enum(['allowed', 'destructive', 'forbidden']).optional(),
  recovery: waitShape
    .refine((ms) => ms >= 1000 && ms <= 3_600_000, 'use a duration from 1s to 1h')
    .optional(),
  failover: command,
  servers: z.record(name, serverShape).optional(),
  faults: faultsShape.optional(),
});

const fileShape = z.strictObject({
  version: z.literal(1),
  current: z.string().optional(),
  contexts: z.record(z.string(), z.unknown()).nullable(),
});
const contextName = /^[A-Za-z0-9][A-Za-z0-9._-]{0,60}$/;

/**
 * Parses and validates a config file.
 * @param file the name to use in errors
 * @throws {InputFileError} with every error found, each with line and column
 */
export function parseContexts(text: string, file: string): Contexts {
  const source = readYaml(text, file, configFile);
  const problems: FileProblem[] = [];
  const parsed = checkShape(fileShape, source.value, [], problems);
  const byName = new Map<string, Context>();
  for (const [key, value] of Object.entries(parsed?.contexts ?? {})) {
    const found = checkContext(key, value, problems);
    if (found === undefined) continue;
    byName.set(key, { ...found, recording: found.recording && pathFrom(file, found.recording) });
  }
  const current = parsed?.current;
  if (current !== undefined && parsed?.contexts?.[current] === undefined) {
    const message = `the current context "${current}" is not defined`;
    problems.push({
      path: ['current'],
      message,
      hint: 'choose a defined context, or remove the line',
    });
  }
  throwProblems(problems, source, configFile);
  return { byName, current };
}

/** The recorder and the other commands run in different folders. */
function pathFrom(file: string, path: string): string {
  return path.startsWith('~/') ? join(homeFolder(), path.slice(2)) : resolve(dirname(file), path);
}

/** Validates one parsed YAML entry and adds its errors to `problems`. */
export function checkContext(
  key: string,
  value: unknown,
  problems: FileProblem[],
): Context | undefined {
  const path = ['contexts', key];
  if (!contextName.test(key)) {
    const message = `"${key}" is not a valid context name`;
    problems.push({
      path,
      atKey: true,
      message,
      hint: 'use only letters, digits, ".", "_" and "-"',
    });
  }
  const found = checkShape(contextShape, value, path, problems);
  if (found?.production === true && found.chaos === 'destructive') {
    const message = 'a production context cannot be destructive';
    problems.push({
      path: [...path, 'chaos'],
      message,
      hint: 'use `chaos: allowed`, or a test cluster',
    });
  }
  return found === undefined ? undefined : toContext(key, found);
}

function toContext(key: string, found: z.output<typeof contextShape>): Context {
  const { target, username, release } = found;
  return {
    name: key,
    target: username === undefined ? target : { ...target, username },
    password: found.password,
    release: release && { username: release.username, password: release.password },
    conventions: found.conventions,
    patterns: found.patterns,
    fenceKeys: Object.entries(found.fenceKeys ?? {}).map(([locks, at]) => ({ locks, key: at })),
    ownerLinks: found.ownerLinks ?? [],
    lockNames: found.lockNames ?? [],
    recording: found.recording,
    production: found.production ?? false,
    chaosAllowed: found.chaos === 'allowed' || found.chaos === 'destructive',
    destructive: found.chaos === 'destructive',
    recoveryMs: Math.round(found.recovery ?? defaultRecoveryMs),
    failover: found.failover,
    faults: found.faults ?? [],
    servers: Object.entries(found.servers ?? {}).map(([server, { address, ...hooks }]) => ({
      name: server,
      endpoint: address,
      hooks,
    })),
  };
}

export function contextsJsonSchema(): object {
  const password = placeShape.optional();
  const release = contextShape.shape.release.unwrap().extend({ password }).optional();
  const contexts = z.record(
    z.string().regex(contextName),
    contextShape.extend({ password, release }),
  );
  return jsonSchemaOf('fencepost contexts', fileShape.extend({ contexts: contexts.nullable() }));
}
