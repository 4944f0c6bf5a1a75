/** The lock systems that support scenarios, and their protocols. The command line passes them in. */
import { UsageError } from '../../base/domain/errors.ts';
import type { LockProtocol } from './protocol.ts';
import type { ChaosSupport } from './support.ts';
import type { Target, TargetKind } from '../../base/domain/target.ts';

export interface ChaosSystems<Support extends ChaosSupport = ChaosSupport> {
  /** The topologies that can be columns of the matrix. */
  readonly kinds: readonly TargetKind[];
  readonly parseTarget: (url: string) => Target;
  supportOf(kind: TargetKind): Support;
  /** The protocols of one topology, or of all. */
  protocolIds(kind?: TargetKind): readonly string[];
  /**
   * @param name `fenced`, `unfenced` or a protocol ID
   * @throws {UsageError} `unknown-protocol`, or `protocol-target` if it does not run on `kind`
   */
  openProtocol(name: string, kind: TargetKind): Promise<LockProtocol>;
}

export function combineSystems<Support extends ChaosSupport>(
  supports: ReadonlyMap<TargetKind, Support>,
  parseTarget: ChaosSystems['parseTarget'],
): ChaosSystems<Support | ChaosSupport> {
  const all = [...new Set(supports.values())].flatMap(({ protocols }) => protocols);
  const entries = (kind?: TargetKind): typeof all =>
    all.filter(({ kinds }) => kind === undefined || kinds.includes(kind));
  const protocolIds = (kind?: TargetKind): string[] => entries(kind).map(({ id }) => id);
  return {
    kinds: [...supports.keys()],
    parseTarget,
    protocolIds,
    supportOf: (kind) => supports.get(kind) ?? { protocols: [] },
    async openProtocol(name, kind) {
      const entry = entries(kind).find(
        ({ id, fenced }) => name === id || name === (fenced ? 'fenced' : 'unfenced'),
      );
      if (entry !== undefined) return entry.load();
      const isAlias = name === 'fenced' || name === 'unfenced';
      if (!isAlias && !protocolIds().includes(name)) {
        throw new UsageError(`unknown protocol "${name}"`, {
          code: 'unknown-protocol',
          hint: `known: fenced, unfenced, ${protocolIds().join(', ')}`,
        });
      }
      const message = isAlias
        ? `there is no ${name} protocol for ${kind}`
        : `protocol "${name}" does not run on ${kind}`;
      const supported = `supported protocols: ${protocolIds(kind).join(', ') || 'none'}`;
      const [other] = all.find(({ id }) => id === name)?.kinds ?? [];
      const hint =
        other === undefined ? supported : `${supported}; in the lab, add --matrix ${other}`;
      throw new UsageError(message, { code: 'protocol-target', hint });
    },
  };
}
