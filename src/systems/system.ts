/**
 * A lock system is a product that stores locks, such as Redis or etcd. Everything that fencepost
 * knows about one is in `systems/<id>/`, and the other folders reach it only through `LockSystem`.
 *
 * Importing a system loads no client library. Each ability is a `Feature`: it is either loaded on
 * first use, or declared unsupported with a reason that the user sees.
 */
import type { Feature } from '../base/domain/feature.ts';
import type { UrlScheme } from '../base/domain/target.ts';
import type { Backend, OpenBackend } from '../locks/backend.ts';
import type { LabRecipe } from '../chaos/lab/recipe.ts';
import type { ConventionCatalog } from '../locks/conventions/catalog.ts';
import type { ServerLogFormat } from '../locks/server-log/server-log.ts';
import type { AuditSuite } from '../locks/audit/suite.ts';
import type { ScenarioSupport } from '../chaos/services/scenario-support.ts';
import type { AppSupport } from '../chaos/services/services.ts';
import type { OpenWireProxy } from '../chaos/proxy/wire.ts';
import type { WorkSystem } from '../chaos/services/work-database.ts';

/** `B` is the system's backend type. It can expose connections to the system's audit suite. */
export interface LockSystem<B extends Backend = Backend> {
  /** The name in files and options, such as `zookeeper`. */
  readonly id: string;
  /** The name in messages, such as `ZooKeeper`. */
  readonly title: string;
  /** The target URLs that select this system, one for each topology. */
  readonly schemes: readonly UrlScheme[];
  /** The formats of lock libraries: the built-in ones, and the syntax of custom ones. */
  readonly conventions: Feature<ConventionCatalog>;
  /** Lock protocols, faults and undo handlers, for `run` and `heal`. */
  readonly chaos: Feature<ScenarioSupport>;
  /** A proxy that decodes the requests of any client library. `app` requires it. */
  readonly wire: Feature<OpenWireProxy>;
  /** The system as the lock service or a dependency of a program, for `test`. */
  readonly app: Feature<AppSupport>;
  /** Only in an SQL database: runs the user's own statements, for `run`. */
  readonly work?: Feature<WorkSystem>;
  /** Installs and starts throwaway servers, for `lab` and `--lab`. */
  readonly lab: Feature<LabRecipe>;
  /** Reads and releases locks, for `ls`, `show`, `history`, `watch`, `release` and `clean`. */
  readonly backend: Feature<OpenBackend<B>>;
  /** Only if the server logs every write to files: reads them, for `history --server-log`. */
  readonly serverLog?: {
    /** Where a packaged server keeps them. */
    readonly usualPath: string;
    load(): Promise<ServerLogFormat>;
  };
  /** Reads and checks the server configuration, for `audit` and `checklist`. */
  readonly audit: Feature<AuditSuite<B>>;
}
