/** Checks that both the command line and the target permit faults on live servers. */
import { type LivePermissions, workersOnly } from '../../chaos/drivers/live-permissions.ts';
import { liveGuards, type LiveFinding } from '../../chaos/live/permission.ts';
import { requestTimeoutMs } from '../../chaos/protocol/timing.ts';
import type { Target } from '../../base/domain/target.ts';
import { suggest } from '../../base/platform/files/schema-errors.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { padCells } from '../../base/platform/terminal/width.ts';
import { type ChosenTarget, rulingContext } from '../chosen-targets.ts';
import { contextsOf, requireCustomCommands } from '../contexts.ts';
import type { Io } from '../io.ts';
import { hangDiagnostic } from '../wrap-diagnostic.ts';
import type { TargetOptions } from '../target-options.ts';
import { usage } from './lab-options.ts';
import type { ChaosOptions } from './options.ts';
import { openBackend, openProtocol } from '../../systems/registry.ts';
import { resolve } from 'node:path';
import { urlWithoutPassword } from '../../base/domain/full-url.ts';

/**
 * Returns the actions that the command line and context allow. Does not query the target.
 * @throws {UsageError} `unknown-fault`, `exposed-config`
 */
export async function permissionsOf(
  catalog: { readonly faultNames: readonly string[] },
  { target, context }: ChosenTarget,
  options: TargetOptions & Pick<ChaosOptions, 'allow'>,
  io: Io,
): Promise<LivePermissions> {
  const allowed = options.allow ?? [];
  const faults = context?.faults ?? [];
  const known = [...catalog.faultNames, ...faults.map(({ name }) => name)];
  const unknown = allowed.find((name) => !known.includes(name));
  if (unknown !== undefined) {
    const hint = suggest(unknown, known);
    throw usage('unknown-fault', `--allow: unknown fault "${unknown}"`, hint);
  }
  const url = urlWithoutPassword(target);
  if (context === undefined) return { ...workersOnly, allowed, origin: { target: url } };
  const file = await contextsOf(options, io);
  const { name, destructive, recoveryMs, servers, failover } = context;
  const origin = { target: url, context: name, config: resolve(file.file), recoveryMs };
  if (!context.chaosAllowed) return { ...workersOnly, allowed, origin, faults };
  const production = await rulingContext({ target, context: undefined }, options, io);
  if (destructive && production !== undefined) {
    const message = `context "${name}" is destructive, but shares a server with the production context "${production.name}"`;
    throw usage('chaos-not-allowed', message, 'correct its target, or use `chaos: allowed`');
  }
  if (allowed.length > 0) requireCustomCommands(context, file);
  return { allowed, context: name, origin, destructive, recoveryMs, servers, failover, faults };
}

/**
 * Probes the target, so that an outage is reported as in other commands, before anything is written
 * or started.
 * @returns the servers that refuse to list their clients, although their system can
 * @throws {TargetError | PermissionError} the target is unreachable or denies access
 */
export async function requireAnswer(
  target: Target,
  options: TargetOptions,
  io: Io,
): Promise<readonly string[]> {
  const clientName = `fencepost-${process.pid}`;
  const backend = await openBackend(target, {
    connectTimeoutMs: options.connectTimeout,
    requestTimeoutMs: options.timeout,
    clientName,
  });
  try {
    await backend.probe(io.signal);
  } finally {
    await backend.close();
  }
  // A minority of Redlock servers can reply to a probe but cannot grant locks.
  const protocol = await openProtocol('unfenced', target.kind);
  const observer = await protocol.observe({ target, requestTimeoutMs, clientName });
  try {
    const servers = (await observer.connectionsOf?.(clientName)) ?? [];
    return servers.flatMap(({ server, addresses }) => (addresses === undefined ? server : []));
  } finally {
    await observer.close();
  }
}

/** The column in which the text of a finding begins. */
const textIndent = 31;

export function printFindings(findings: readonly LiveFinding[], io: Io): void {
  const columns = io.errIsTerminal ? io.columns : undefined;
  const rows = findings
    .flatMap(linesOf)
    .map((line) => io.redact?.(printable(line)) ?? printable(line))
    .flatMap((line) => hangDiagnostic(line, textIndent, columns));
  for (const row of rows) io.err(`${row}\n`);
}

function linesOf({ guard, state, text, reason, remedy }: LiveFinding): readonly string[] {
  const word = state === 'refused' || state === 'unknown' ? state.toUpperCase() : state;
  const why = reason === undefined ? '' : ` (${reason})`;
  const line = `  ${padCells(word, 10)}  ${padCells(guard, 15)}  ${text}${why}`;
  return remedy === undefined ? [line] : [line, `${' '.repeat(textIndent)}${remedy}`];
}

export function overridesOf(given: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    given.map((text) => {
      const at = text.indexOf('=');
      const [guard, reason] = [text.slice(0, at).trim(), text.slice(at + 1).trim()];
      if (at > 0 && reason !== '' && liveGuards.some((known) => known === guard)) {
        return [guard, reason];
      }
      const hint = `guards that can be overridden: ${liveGuards.join(', ')}`;
      const why =
        at > 0 && reason !== ''
          ? 'names no guard that can be overridden'
          : 'is not in the form GUARD=REASON';
      throw usage('bad-override', `--override "${text}" ${why}`, hint);
    }),
  );
}
