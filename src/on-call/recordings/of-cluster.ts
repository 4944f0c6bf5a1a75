/** Selects the part of a recording that describes one cluster, under any of its addresses. */
import { parseText, type Text } from '../../base/domain/text.ts';
import { isSameLineage, isSameTarget, type ClusterIdentity } from '../../locks/lineage.ts';
import type { RecorderLines, Recording } from './read-recording.ts';

/**
 * The lines get the address of `cluster`, so that the holds of several recorders are merged.
 * @param orAddress also select what was recorded at the same address, as before a restart of Redis
 */
export function ofCluster(
  recording: Recording,
  cluster: ClusterIdentity,
  orAddress = false,
): Recording {
  const target = parseText(cluster.target);
  const recorders = recording.recorders.flatMap((recorder): RecorderLines[] => {
    const own = recorder.header.targets.filter(
      (one) => isOf(recorder, one, cluster) || (orAddress && isSameTarget(one, target)),
    );
    const [first] = own;
    if (first === undefined) return [];
    const select = <Line extends { readonly target: Text }>(lines: readonly Line[]): Line[] =>
      lines.filter((line) => line.target === first).map((line) => ({ ...line, target }));
    return [
      {
        ...recorder,
        header: { ...recorder.header, targets: [target] },
        locks: select(recorder.locks),
        gaps: select(recorder.gaps),
        tracking: select(recorder.tracking),
      },
    ];
  });
  return { ...recording, recorders };
}

function isOf({ clusters }: RecorderLines, target: Text, cluster: ClusterIdentity): boolean {
  const lineage = clusters.filter((line) => line.target === target).flatMap((line) => line.lineage);
  return isSameLineage({ target, lineage }, cluster);
}
