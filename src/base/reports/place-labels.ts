/**
 * Places the labels of marks. The page's script embeds the function for zooming, so it must not
 * refer to anything outside itself.
 */

/** A mark of a lane, with the width of its label in pixels. */
export interface LabelledMark {
  readonly lane: number;
  readonly x: number;
  readonly width: number;
  /** If not all labels fit, those of a lower rank are placed first. */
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
  const spots = new Map<LabelledMark, LabelSpot>();

  /** @param isTidy a label stays clear of the lines that lead to the labels of earlier turns */
  function placeInTurn(turns: readonly LabelledMark[], isTidy: boolean): boolean {
    const taken = turns.map(({ x }) => ({ row: 0, from: x - half, to: x + half }));
    const isFree = (row: number, from: number, to: number): boolean =>
      taken.every((one) => one.row !== row || to + gap < one.from || from - gap > one.to);
    for (const mark of turns) {
      const { x, width, rows } = mark;
      const startOf = ({ anchor }: LabelSpot): number =>
        anchor === 'start' ? x + reach : x - reach - width;
      const spot = choicesFor(rows, isTidy).find((one) => {
        const from = startOf(one);
        return from >= left && from + width <= right && isFree(one.row, from, from + width);
      });
      spots.delete(mark);
      if (spot === undefined) continue;
      spots.set(mark, spot);
      taken.push({ row: spot.row, from: startOf(spot), to: startOf(spot) + width });
      for (let row = 1; isTidy && row <= spot.row; row += 1) taken.push({ row, from: x, to: x });
    }
    return turns.every((mark) => spots.has(mark));
  }

  function choicesFor(rows: number, isTidy: boolean): readonly LabelSpot[] {
    const choices = Array.from({ length: rows }, (_, row): LabelSpot[] => [
      { anchor: 'start', row },
      { anchor: 'end', row },
    ]).flat();
    // In a staircase of many rows, a label on the left would seem to belong to the previous mark.
    const onRight = choices.filter(({ anchor }) => anchor === 'start');
    if (isTidy) return onRight;
    return rows > 2 ? [...onRight, ...choices.filter(({ anchor }) => anchor === 'end')] : choices;
  }

  for (const lane of new Set(marks.map((mark) => mark.lane))) {
    const own = marks.filter((mark) => mark.lane === lane && mark.x >= left && mark.x <= right);
    // Many rows are filled from the right, so that the line to a lower label crosses no other label.
    const isStaircase = own.some(({ rows }) => rows > 2);
    own.sort((a, b) => (isStaircase ? b.x - a.x : a.x - b.x));
    if (isStaircase && placeInTurn(own, true)) continue;
    own.sort((a, b) => a.rank - b.rank);
    placeInTurn(own, false);
  }
  return marks.map((mark) => spots.get(mark));
}
