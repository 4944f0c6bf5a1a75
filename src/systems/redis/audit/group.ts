/** Applies checks to the Redis topologies, and combines the results of several servers. */
import type { Judgement } from '../../../locks/model/audit/audit-report.ts';
import { groupBy } from '../../../base/domain/group-by.ts';
import type { RedisFacts } from './facts.ts';
import { serverMode } from '../client/info.ts';
import type { RedisGroupFacts, RedisNode, TopologyFacts } from './group-facts.ts';
import type { AuditFacts, Check, Limits } from '../../../locks/audit/check.ts';
import { UsageError } from '../../../base/domain/errors.ts';
import { valueOf } from '../../../base/domain/known.ts';

export function onlyFor<F extends RedisGroupFacts>(
  kind: F['kind'],
  checks: readonly Check<F>[],
): readonly Check<F>[] {
  return checks.map((check) => ({ ...check, kinds: [kind] }));
}

/** @param includesStandbys the check also applies to the replicas that can become a primary */
export function onEveryNode(
  check: Check<RedisFacts>,
  includesStandbys = false,
): Check<TopologyFacts> {
  return {
    ...check,
    judge({ server, locks }, limits) {
      if (server.kind === 'redis') return check.judge({ server, locks }, limits);
      const standbys = includesStandbys && server.kind !== 'redlock' ? (server.standbys ?? []) : [];
      return judgeEveryNode(check, [...server.nodes, ...standbys], locks, limits);
    },
  };
}

/** Rejects a `redis://` target that is a cluster node or a sentinel. */
export function requireWholeDeployment(facts: TopologyFacts, target: string): void {
  const mode = facts.kind === 'redis' ? serverMode(valueOf(facts.info)) : undefined;
  if (mode === undefined || mode === 'standalone') return;
  const hint =
    mode === 'cluster'
      ? 'audit the whole cluster: --target redis+cluster://HOST:PORT'
      : 'specify the monitored primary: --target redis+sentinel://HOST:PORT/PRIMARY_NAME';
  const message = `${target} runs in ${mode} mode, and is only one server of a group`;
  throw new UsageError(message, { code: 'audit-target', hint });
}

interface OnNode {
  readonly endpoint: string;
  readonly judgement: Judgement;
}

/** Fails if any server fails. Otherwise, the result is unknown if any server is unknown. */
function judgeEveryNode(
  check: Pick<Check<RedisFacts>, 'judge'>,
  nodes: readonly RedisNode[],
  locks: AuditFacts['locks'],
  limits: Limits,
): Judgement {
  const judged = nodes.map(({ endpoint, facts }): OnNode => {
    const judgement: Judgement =
      facts.kind === 'unknown'
        ? {
            state: 'unknown',
            reason: facts.reason,
            remedy: facts.remedy ?? 'check that the server is running',
            evidence: [],
          }
        : check.judge({ server: facts.value, locks }, limits);
    return { endpoint, judgement };
  });
  const [first] = judged;
  const same = new Set(judged.map(({ judgement }) => JSON.stringify(judgement))).size === 1;
  if (first !== undefined && same) return first.judgement;
  for (const state of ['fail', 'unknown', 'pass'] as const) {
    const those = judged.filter(({ judgement }) => judgement.state === state);
    if (those.length > 0) return joined(those);
  }
  return joined(judged);
}

/** Merges results that have the same state. For a pass, only the first server's text is shown. */
function joined(nodes: readonly OnNode[]): Judgement {
  const evidence = nodes.flatMap(({ endpoint, judgement }) =>
    judgement.evidence.map(({ command, value }) => ({ command: `${endpoint} ${command}`, value })),
  );
  const [first] = nodes;
  if (first === undefined)
    return {
      state: 'unknown',
      reason: 'the target has no data server to check',
      remedy: 'audit one server directly: --target redis://HOST:PORT',
      evidence,
    };
  const { judgement } = first;
  const words = (of: (one: Judgement) => string): string => byServers(nodes, of);
  switch (judgement.state) {
    case 'pass': {
      const more =
        nodes.length > 1 ? ` (${first.endpoint}; ${nodes.length - 1} more also passed)` : '';
      return { ...judgement, found: `${judgement.found}${more}`, evidence };
    }
    case 'fail':
      return { ...judgement, found: words((one) => ('found' in one ? one.found : '')), evidence };
    case 'unknown':
    case 'not-applicable':
      return {
        ...judgement,
        reason: words((one) => ('reason' in one ? one.reason : '')),
        evidence,
      };
  }
}

/** `10.0.0.1:6379 and 2 more: appendfsync no; 10.0.0.4:6379: no append-only file`. */
function byServers(nodes: readonly OnNode[], of: (one: Judgement) => string): string {
  return [...groupBy(nodes, ({ judgement }) => of(judgement))]
    .map(
      ([words, [first, ...more]]) =>
        `${first?.endpoint ?? ''}${more.length === 0 ? '' : ` and ${more.length} more`}: ${words}`,
    )
    .join('; ');
}
