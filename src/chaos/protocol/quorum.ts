/** The rule that keeps a majority of a cluster's voters together. */
import { amount } from '../../domain/amount.ts';

export function isMajority(count: number, total: number): boolean {
  return 2 * count > total;
}

/** Says why the cluster has no quorum without the `absent` servers. Undefined if it has one. */
export function quorumLoss(
  voters: readonly string[],
  absent: readonly string[],
): string | undefined {
  const lost = voters.filter((name) => absent.includes(name));
  const left = voters.length - lost.length;
  if (lost.length === 0 || isMajority(left, voters.length)) return undefined;
  return `without ${lost.join(' and ')}, ${left} of ${amount(voters.length, 'voter')} would remain, which is no majority`;
}
