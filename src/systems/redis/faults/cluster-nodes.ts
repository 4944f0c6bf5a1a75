/** Reads what a node says about itself in its reply to CLUSTER NODES, whose line endings are escaped. */

export interface OpenSlot {
  readonly slot: string;
  /** The node is the source of the migration, and not its destination. */
  readonly isLeaving: boolean;
  /** The ID of the node at the other end. */
  readonly peerId: string;
}

function ownFields(nodes: string): readonly string[] {
  return (nodes.split('\\n').find((line) => line.includes(' myself,')) ?? '').split(' ');
}

export function ownIdIn(nodes: string): string | undefined {
  return ownFields(nodes)[0];
}

/** Whether a replica and its primary are both missing from the nodes that gave these replies. */
export function hasSilentReplicaSet(replies: readonly string[]): boolean {
  const answering = new Set(replies.map(ownIdIn));
  return replies
    .flatMap((nodes) => nodes.split('\\n'))
    .map((line) => line.split(' '))
    .some(
      ([id, , flags = '', primaryId]) =>
        flags.includes('slave') && !answering.has(id) && !answering.has(primaryId),
    );
}

export function countOwnSlots(nodes: string): number {
  const firstSlotField = 8;
  let count = 0;
  for (const field of ownFields(nodes).slice(firstSlotField)) {
    const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(field) ?? [];
    if (first !== undefined) count += Number(last) - Number(first) + 1;
  }
  return count;
}

/** Since Valkey 8, a replica repeats the open slots of its primary, but cannot close them. */
export function openSlotsIn(nodes: string): readonly OpenSlot[] {
  const fields = ownFields(nodes);
  if (fields[2]?.includes('slave') === true) return [];
  return fields.flatMap((field) => {
    const [, slot, direction, peerId] = /^\[(\d+)-([<>])-(\w+)\]$/.exec(field) ?? [];
    if (slot === undefined || peerId === undefined) return [];
    return { slot, isLeaving: direction === '>', peerId };
  });
}
