/** The list of lock systems. Only `cli/` imports it, and passes down what a command needs. */
import { InternalError } from '../base/domain/errors.ts';
import { loadFeature } from '../base/domain/feature.ts';
import { parseTargetUrl } from '../base/domain/parse-target.ts';
import { findScheme, type Target, type TargetKind, type UrlScheme } from '../base/domain/target.ts';
import type { Backend, BackendOptions } from '../locks/backend.ts';
import { etcd } from './etcd/system.ts';
import { redis } from './redis/system.ts';
import { mysql } from './sql/mysql/system.ts';
import { postgres } from './sql/postgres/system.ts';
import { runDatabase } from './sql/system.ts';
import type { LockSystem } from './system.ts';
import { zookeeper } from './zookeeper/system.ts';
import type { LabRecipe } from '../chaos/lab/recipe.ts';
import type { ConventionCatalog, ConventionCatalogs } from '../locks/conventions/catalog.ts';
import type { ServerLogFormat } from '../locks/server-log/server-log.ts';
import type { AuditSuite } from '../locks/audit/suite.ts';
import type { ChaosSystems } from '../chaos/protocol/systems.ts';
import type { ScenarioSupport } from '../chaos/services/scenario-support.ts';
import type { AppSystem, AppSystems } from '../chaos/services/services.ts';

export { checkResourceUrl, databaseOfUrl } from './sql/resource-url.ts';
export { resourceDatabase } from './sql/postgres/system.ts';

const registered: LockSystem[] = [redis, etcd, zookeeper, postgres, mysql, runDatabase];

export const systems: readonly LockSystem[] = registered;

/** Adds a system that is defined outside src/. Call it before the command line runs. */
export function registerSystem(system: LockSystem): void {
  registered.push(system);
}

/** Every topology of every system. */
export function targetKinds(): readonly TargetKind[] {
  return systems.flatMap(({ schemes }) => schemes.map(({ kind }) => kind));
}

export function systemOf(kind: TargetKind): LockSystem {
  const system = systems.find(({ schemes }) => schemes.some((scheme) => scheme.kind === kind));
  if (system !== undefined) return system;
  throw new InternalError(`no system has the topology "${kind}"`, { code: 'unknown-system' });
}

/** @throws {UsageError} `bad-target` */
export function parseTarget(url: string): Target {
  return parseTargetUrl(url, urlSchemes());
}

/** Parses a URL from a file. Up to 0.10.0, every scheme accepted `admin=`, and most ignored it. */
export function parseStoredTarget(url: string): Target {
  const found = findScheme(url.split('://', 1).join(), urlSchemes());
  const isIgnored = found?.scheme.options.includes('admin') === false;
  return parseTarget(isIgnored ? url.replace(/(?<=[?&])admin=[^&#@]*/g, '') : url);
}

export function urlSchemes(): readonly UrlScheme[] {
  return systems.flatMap(({ schemes }) => schemes);
}

export async function conventionCatalogs(): Promise<ConventionCatalogs> {
  const catalogs = new Map<string, ConventionCatalog>();
  for (const { id, conventions } of systems) {
    if ('load' in conventions) catalogs.set(id, await conventions.load());
  }
  return catalogs;
}

export function labRecipes(): Promise<readonly LabRecipe[]> {
  return Promise.all(systems.flatMap(({ lab }) => ('load' in lab ? [lab.load()] : [])));
}

/** @throws {UsageError} `unknown-system` */
export async function labRecipe(topology: string): Promise<LabRecipe> {
  const { recipeByTopology } = await import('../chaos/lab/lab-spec.ts');
  return recipeByTopology(await labRecipes(), topology);
}

export function serverLogFormats(): Promise<readonly ServerLogFormat[]> {
  return Promise.all(systems.flatMap(({ serverLog }) => serverLog?.load() ?? []));
}

export function auditSuites(): Promise<readonly AuditSuite[]> {
  return Promise.all(systems.flatMap(({ audit }) => ('load' in audit ? [audit.load()] : [])));
}

export function auditSuite(kind: TargetKind): Promise<AuditSuite> {
  const { audit, title } = systemOf(kind);
  return loadFeature(audit, `audit ${title}`);
}

/** Loads the client library that the target needs. Nothing is sent until the first request. */
export async function openBackend(target: Target, options: BackendOptions): Promise<Backend> {
  const { backend, title } = systemOf(target.kind);
  return (await loadFeature(backend, `inspect ${title}`))(target, options);
}

/** The systems that support scenarios. Loads no protocol and no fault. */
export async function chaosSystems(): Promise<ChaosSystems<ScenarioSupport>> {
  const supports = new Map<TargetKind, ScenarioSupport>();
  for (const { schemes, chaos } of systems) {
    if ('load' in chaos) for (const { kind } of schemes) supports.set(kind, await chaos.load());
  }
  return (await import('../chaos/protocol/systems.ts')).combineSystems(supports, parseStoredTarget);
}

export const openProtocol: ChaosSystems['openProtocol'] = async (name, kind) =>
  (await chaosSystems()).openProtocol(name, kind);

export async function appSystems(): Promise<AppSystems> {
  const found = new Map<string, AppSystem>();
  for (const { id, app, wire, schemes } of systems) {
    const kinds = schemes.map(({ kind }) => kind);
    if ('load' in app) found.set(id, { ...(await app.load()), wire, kinds });
  }
  return found;
}
