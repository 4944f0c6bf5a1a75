/** The format of an undo journal: one JSON object on each line. */
import { z } from 'zod';
import { containerCommandShape } from './container-command.ts';

const identity = z.object({ pid: z.int().positive(), startTime: z.string() });

/** A user command that disturbs a cluster. */
const commandFields = {
  action: z.union([
    z.literal(['kill', 'freeze', 'isolate', 'promote', 'failover']),
    z.templateLiteral(['begin ', z.string()]),
  ]),
  server: z.string().optional(),
  /** What shows its effect: the ID of the server's process, or those of the primaries. */
  idBefore: z.string().optional(),
};

const undoShape = z.discriminatedUnion('type', [
  /** A worker's group: killed, never resumed, because a resumed orphan would write. */
  z.object({ type: z.literal('kill-group'), group: identity }),
  /** Every process whose environment has this tag: the user's program and its descendants. */
  z.object({ type: z.literal('kill-tagged'), tag: z.string().min(1) }),
  /** The temporary folder of a program. The processes with this tag are killed first. */
  z.object({
    type: z.literal('remove-folder'),
    path: z.string().regex(/^\/(?:.*\/)?fencepost-files-[\da-f]{16}$/),
    tag: z.string().min(1),
  }),
  /** The user's program in a container. Like a worker, it is never resumed. */
  z.object({ type: z.literal('stop-container'), stop: containerCommandShape }),
  /** The resource process exits with its run. It is killed if it is suspended or stuck. */
  z.object({ type: z.literal('end-resource'), group: identity }),
  z.object({
    type: z.literal('remove-keys'),
    protocol: z.string(),
    /** The URL without its password. */
    target: z.string(),
    prefix: z.string(),
    /** The server stops with the run, so an unreachable server needs no cleanup. */
    throwaway: z.boolean(),
  }),
  /** The keys that a test has created, and that `file` lists. `target` has no password. */
  z.object({
    type: z.literal('delete-test-keys'),
    target: z.string(),
    file: z.string().regex(/\/test-keys\/[^/]+\.json$/),
  }),
  /** The run marker, removed only if it has this owner. `target` has no password. */
  z.object({ type: z.literal('release-marker'), target: z.string(), owner: z.string() }),
  /** `url` has no password. `run` determines the schema name. */
  z.object({ type: z.literal('drop-schema'), url: z.string(), run: z.string() }),
  /** Brings back a live server that the user's command killed, froze, isolated or otherwise disturbed. */
  z.object({
    type: z.literal(['start-server', 'thaw-server', 'rejoin-server', 'end-fault']),
    /** For `end-fault`: the name of the custom fault, and its `proof` command. */
    fault: z.string().optional(),
    proof: z.string().optional(),
    /** For `start-server`: a primary that reported a log on disk, and whose plan said that all data can be lost. */
    restartsFromLog: z.boolean().optional(),
    name: z.string(),
    command: z.string(),
    /** The command's working directory. */
    folder: z.string(),
    host: z.string(),
    port: z.int(),
  }),
  /** A fault may have begun on this cluster. `target` has every entry point, and no password. */
  z.object({
    type: z.literal('restore-cluster'),
    target: z.string(),
    servers: z.array(
      z.object({
        name: z.string(),
        host: z.string(),
        port: z.int(),
        promote: z.string().optional(),
      }),
    ),
    /** The working directory of the `promote` commands. */
    folder: z.string(),
    isDestructive: z.boolean(),
  }),
  /** Every server had these keys before the fault. */
  z.object({ type: z.literal('check-witness'), keys: z.array(z.string()) }),
  /** Waits for a user command that may still be running, before its effect is undone. */
  z.object({
    type: z.literal('await-command'),
    /** The wall clock time by which the command has finished. */
    endsMs: z.number(),
    /** The command is complete once its effect on this server is seen. */
    down: z.object({ host: z.string(), port: z.int() }).optional(),
    /** `tag` marks its processes. Absent in the journal of an earlier version. */
    running: z.object({ ...commandFields, tag: z.string() }).optional(),
  }),
  /** A user command that timed out. It may take effect at any time, until that has been seen. */
  z.object({
    type: z.literal('late-command'),
    ...commandFields,
    /** The wall clock time until which its effect is awaited. */
    awaitedUntilMs: z.number(),
  }),
  /** A change to one server, reverted by an undo handler of its system. `target` has no password. */
  z.object({
    type: z.literal(['server-change', 'unpause-writes']),
    /** Defaults to `type`. */
    handler: z.string().optional(),
    details: z.array(z.string()).optional(),
    target: z.string(),
    host: z.string(),
    port: z.int(),
  }),
  /** A change to the run's proxies or lab servers, which stop with the run. */
  z.object({ type: z.literal('ends-with-run') }),
  /** An entry written by another version of fencepost. */
  z.object({ type: z.literal('not-known') }),
]);
export type Undo = z.infer<typeof undoShape>;

const originShape = z.object({
  /** The URL without its password. */
  target: z.string(),
  context: z.string().optional(),
  /** The absolute path of the file with that context. */
  config: z.string().optional(),
  recoveryMs: z.number().optional(),
});

/** The live target of a run. */
export type LiveOrigin = z.infer<typeof originShape>;

export const lineShape = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('run'),
    schemaVersion: z.literal(1),
    runId: z.string(),
    owner: identity,
    startedAt: z.string(),
    live: originShape.optional(),
  }),
  z.object({
    kind: z.literal('will'),
    id: z.int(),
    what: z.string(),
    // Keep an unrecognized entry pending instead of dropping it.
    undo: undoShape.catch({ type: 'not-known' }),
  }),
  z.object({ kind: z.literal('done'), id: z.int() }),
]);
export type JournalLine = z.infer<typeof lineShape>;
