/**
 * A witness is a key on each replica set, replicated before a fault. If it is still there afterwards,
 * so is the data that is older. Its names are unique, so only the run that wrote it ever removes it.
 */
import { randomBytes } from 'node:crypto';
import { expectedError } from '../../base/domain/errors.ts';
import {
  runKeyPrefix,
  witnessKey,
  type HealthProblem,
  type Member,
} from '../protocol/cluster-access.ts';
import type { ServerSource } from './server-source.ts';

type Cluster = Pick<ServerSource, 'access' | 'target'>;

/** The names of the keys. */
export type Witness = readonly string[];

/** Its value lists the servers that a run has killed, until the cluster is whole again. */
const stoppedKey = `${runKeyPrefix}stopped`;

export const dataLoss: HealthProblem = {
  subject: 'data',
  text: 'was lost: a key that every server had before the fault is gone',
};

/** @throws {FencepostError} */
export async function writeWitness({ access: { witnesses }, target }: Cluster): Promise<Witness> {
  const prefix = `${witnessKey}-${randomBytes(5).toString('hex')}-`;
  const keys = (await witnesses.spread?.(target, prefix)) ?? [`${prefix}0`];
  await Promise.all(keys.map((key) => witnesses.write(target, key, '1')));
  // A `heal` without the journal finds the keys through this one.
  await witnesses.write(target, witnessKey, keys.join(' '));
  return keys;
}

/** Whether the witness of a run whose journal is elsewhere is kept. Undefined without one. @throws {FencepostError} */
export async function checkAnyWitness(cluster: Cluster): Promise<boolean | undefined> {
  const readList = (): Promise<string | undefined> =>
    cluster.access.witnesses.read(cluster.target, witnessKey);
  const list = await readList();
  if (list === undefined) return undefined;
  if (await isWitnessKept(cluster, list.split(' '))) return true;
  // An active run removes the list before the keys.
  return (await readList()) === list ? false : undefined;
}

/** @throws {FencepostError} */
export async function isWitnessKept({ access, target }: Cluster, keys: Witness): Promise<boolean> {
  const values = await Promise.all(keys.map((key) => access.witnesses.read(target, key)));
  return !values.includes(undefined);
}

/** A key that is left behind does no harm, so a failure is ignored. */
export async function removeWitness({ access, target }: Cluster, keys: Witness): Promise<void> {
  const remove = async (): Promise<void> => {
    await access.witnesses.remove(target, stoppedKey);
    await access.witnesses.remove(target, witnessKey);
    await Promise.all(keys.map((key) => access.witnesses.remove(target, key)));
  };
  await remove().catch(expectedError);
}

/**
 * Every run replicates a witness of its own before its first fault. So if a server still lists this
 * one, no other run has begun a fault since, and that shows even while the cluster has no primary.
 */
export async function isLatestWitness(
  { access, target }: Cluster,
  members: readonly Member[],
  keys: Witness,
): Promise<boolean> {
  const lists = await Promise.all(
    members.map(async ({ endpoint }) => access.witnesses.readAt?.(target, endpoint, witnessKey)),
  );
  const found = lists.filter((list) => list !== undefined);
  return found.length > 0 && found.every((list) => list === keys.join(' '));
}

/** Tells a `heal` without the journal which servers it may start. After a failure, it asks the user. */
export async function recordStopped(
  { access: { witnesses }, target }: Cluster,
  names: readonly string[],
): Promise<void> {
  const list = names.map(encodeURIComponent).join(' ');
  await (
    list === '' ? witnesses.remove(target, stoppedKey) : witnesses.write(target, stoppedKey, list)
  ).catch(expectedError);
}

/** Those of these servers that a run has killed. Undefined if the cluster cannot be read. */
export async function readStopped(
  { access, target }: Cluster,
  members: readonly Member[],
): Promise<readonly Member[] | undefined> {
  const list = await access.witnesses.read(target, stoppedKey).catch(expectedError);
  if (list instanceof Error) return undefined;
  return members.filter(({ name }) => list?.split(' ').includes(encodeURIComponent(name)));
}
