/** Reads the holds that a release compares with the inspected grant. */
import { expectedError } from '../../base/domain/errors.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { Text } from '../../base/domain/text.ts';
import type { Backend } from '../../locks/backend.ts';
import { identifyCluster } from '../../locks/lineage.ts';
import type { RecordedHold } from '../recordings/recorded-holds.ts';

/** The backend has already warned about a recording that cannot be used. It shows no holds. */
export async function readRecordedHolds(
  file: string,
  backend: Backend,
  names: readonly Text[],
  signal: AbortSignal,
): Promise<ReadonlyMap<Text, readonly RecordedHold[]>> {
  const [{ readRecording }, { ofCluster }, { recordedLock }] = await Promise.all([
    import('../recordings/read-recording.ts'),
    import('../recordings/of-cluster.ts'),
    import('../recordings/recorded-holds.ts'),
  ]);
  const wanted = new Set(names);
  const only = names.length === 1 ? names[0] : undefined;
  const read = await Promise.all([
    readRecording(file, ({ lock }) => wanted.has(lock), only),
    identifyCluster(backend, signal),
  ]).catch(expectedError);
  if (read instanceof Error) return new Map();
  return groupBy(recordedLock(ofCluster(...read)).holds, ({ lock }) => lock);
}
