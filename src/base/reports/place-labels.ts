/**
 * Places the labels of marks. The page's script embeds the function for zooming, so it must not
 * refer to anything outside itself.
 */

/** A mark of a lane, with the width of its label in pixels. */
export interface LabelledMark {
  readonly lane: number;
  readonly x: number;
  readonly width: number;
  /** Labels of a lower rank are placed first. */
  readonly rank: number;
  /** The number of lines that its lane has for labels. */
  readonly rows: number;
}

/** A position beside the mark, on its line (`row` 0) or a line below. */
export interface LabelSpot {
  readonly anchor: 'start' | 'end';
  readonly row: number;
}

/**
 * Returns a spot for each label, or undefined if it would overlap another label or mark, or cross
 * `left` or `right`.
 */
export function placeLabels(
  marks: readonly LabelledMark[],
  left: number,
  right: number,
): readonly (LabelSpot | undefined)[] {
  const [half, reach, gap] = [2, 7, 4];
  const taken = new Map<string, [number, number][]>();
  const at = (lane: number, row: number): [number, number][] => {
    const key = `${lane} ${row}`;
    const known = taken.get(key) ?? [];
    taken.set(key, known);
    return known;
  };
  for (const { lane, x } of marks) at(lane, 0).push([x - half, x + half]);
  const spots: (LabelSpot | undefined)[] = marks.map(() => undefined);
  // Many rows are filled from the right, so that the line to a lower label crosses no other label.
  const turnOf = ({ x, rows }: LabelledMark): number => (rows > 2 ? -x : x);
  const order = marks
    .map((mark, index) => ({ mark, index }))
    .sort((a, b) => a.mark.rank - b.mark.rank || turnOf(a.mark) - turnOf(b.mark));
  for (const { mark, index } of order) {
    const { lane, x, width, rows } = mark;
    if (x < left || x > right) continue;
    const choices = Array.from({ length: rows }, (_, row): LabelSpot[] => [
      { anchor: 'start', row },
      { anchor: 'end', row },
    ]).flat();
    // In a staircase of many rows, a label on the left would seem to belong to the previous mark.
    if (rows > 2) choices.sort((a, b) => Number(a.anchor === 'end') - Number(b.anchor === 'end'));
    for (const { anchor, row } of choices) {
      const from = anchor === 'start' ? x + reach : x - reach - width;
      const to = from + width;
      const free = at(lane, row).every(([a, b]) => to + gap < a || from - gap > b);
      if (!free || from < left || to > right) continue;
      spots[index] = { anchor, row };
      at(lane, row).push([from, to]);
      break;
    }
  }
  return spots;
}
