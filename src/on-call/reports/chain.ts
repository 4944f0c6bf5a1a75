/** Renders a chain of blocked sessions as a tree, with its root first. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { ChainLink } from '../../locks/model/holder.ts';

/** Of the sessions below one blocker that block nobody themselves. */
const maxLeaves = 3;
const maxLinks = 20;
const maxStatementChars = 120;

export function chainLines(chain: readonly ChainLink[]): readonly string[] {
  const leaves: number[] = [];
  const shown = chain
    .filter(({ depth }, index) => {
      leaves.length = depth + 1;
      if ((chain[index + 1]?.depth ?? 0) > depth) return true;
      leaves[depth] = (leaves[depth] ?? 0) + 1;
      return leaves[depth] <= maxLeaves;
    })
    .slice(0, maxLinks);
  const more = chain.length - shown.length;
  return [
    ...shown.flatMap(linkLines),
    ...(more > 0 ? [`… and ${amount(more, 'more session')} (-o json lists all)`] : []),
  ];
}

function linkLines(link: ChainLink): readonly string[] {
  const { session, depth, application, address, user, statement, transactionAgeMs } = link;
  const waited = link.waitedMs === undefined ? '' : ` ${formatDuration(link.waitedMs)}`;
  const client = [application, user && `user ${user}`, address && `from ${address}`].filter(
    Boolean,
  );
  const facts = [
    link.waitsFor === undefined ? link.state : `waits${waited} for ${link.waitsFor}`,
    transactionAgeMs !== undefined && `transaction age ${formatDuration(transactionAgeMs)}`,
  ].filter(Boolean);
  const indent = '   '.repeat(depth);
  const heading = [
    `${depth === 0 ? '' : `${indent.slice(3)}└─ `}session ${session}`,
    client.length === 0 ? '' : ` (${client.join(', ')})`,
    facts.length === 0 ? '' : `: ${facts.join(', ')}`,
  ].join('');
  if (statement === undefined) return [heading];
  const cut = statement.length > maxStatementChars ? '…' : '';
  return [heading, `${indent}  ${statement.slice(0, maxStatementChars)}${cut}`];
}
