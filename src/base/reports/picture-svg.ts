/**
 * A picture of a run as SVG. Every element carries its axis position, so that the page's script can
 * move it when the reader zooms. Without the script it shows the whole run.
 */
import type {
  PictureArrow,
  PictureBand,
  PictureBar,
  PictureLane,
  PictureLink,
  PictureMark,
  RunPicture,
} from '../domain/run-picture.ts';
import { escapeXml } from '../platform/terminal/escape.ts';
import { placeLabels, type LabelledMark, type LabelSpot } from './place-labels.ts';
import { axisTicks, positionOf, timeAxis, type TimeAxis } from './time-axis.ts';
import { formatDuration } from '../domain/duration.ts';
import { displayWidth } from '../platform/terminal/width.ts';

const width = 1200;
/** Left and right edges of the plot. Keep in sync with page.js. */
const [left, right] = [170, 1190];
const top = 34;
const laneHeight = 76;
/** Rows of labels in a lane without bars. It grows beyond `laneHeight` for more than the fewest. */
const staircaseRows = { fewest: 4, most: 10 } as const;
/** Vertical distance between the rows of labels. */
const rowHeight = 15;
const charWidth = 6.6;
const boldCharWidth = 7.2;
const colours = 6;
const longestTitle = 22;

interface Place {
  readonly axis: TimeAxis;
  readonly x: (ms: number) => number;
  /** Top of a lane. */
  readonly y: (lane: number) => number;
  readonly heightOf: (lane: number) => number;
  /** A lane without bars has room for more rows of labels. */
  readonly labelRows: (lane: number) => number;
  readonly height: number;
}

const laneOrder: readonly PictureLane['kind'][] = ['worker', 'service', 'resource'];

/** Shared SVG definitions. Emit them once per page, outside any collapsible section. */
export const pictureDefinitions = `<svg width="0" height="0" style="position:absolute" aria-hidden="true"><defs>
<pattern id="hatch" width="8" height="8" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><line class="hatch" x1="0" y1="0" x2="0" y2="8"/></pattern>
<marker id="head" viewBox="0 0 10 10" refX="9" refY="5" markerWidth="7" markerHeight="7" orient="auto"><path class="head" d="M0 0L10 5L0 10z"/></marker>
<clipPath id="plot"><rect x="${left - 6}" y="0" width="${right - left + 12}" height="100000"/></clipPath>
</defs></svg>`;

export function renderPicture(picture: RunPicture, label: string): string {
  const place = placeOf(picture);
  const { length, segments } = place.axis;
  const parts = [
    picture.ordinal === true ? '' : ticks(place),
    ...picture.lanes.map((lane, at) => laneSvg(lane, place.y(at), place.heightOf(at))),
    '<g clip-path="url(#plot)">',
    // Lines come first, so that they pass behind every text.
    ...picture.links.map((link) => linkSvg(link, place)),
    ...picture.bands.map((band) => bandSvg(band, place)),
    ...picture.bars.map((bar) => barSvg(bar, place)),
    ...breaksSvg(place),
    // A label extends to the right, and so must be drawn over the lines of later marks.
    ...marksSvg(picture.marks, place).toReversed(),
    ...picture.arrows.map((arrow) => arrowSvg(arrow, place)),
    '</g>',
  ];
  const name = escapeXml(label);
  return `<svg viewBox="0 0 ${width} ${place.height}" data-length="${length}" data-segments="${escapeXml(JSON.stringify(segments))}" tabindex="0" role="img" aria-label="${name}">${parts.join('\n')}</svg>`;
}

function placeOf(picture: RunPicture): Place {
  const { lanes } = picture;
  const axis = timeAxis(picture);
  const rows = lanes
    .map(({ kind }, lane) => ({ lane, rank: laneOrder.indexOf(kind) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ lane }) => lane);
  const x = (ms: number): number => xOf(positionOf(axis, ms), axis);
  const rowCounts = lanes.map(({ kind }, lane) => {
    const marks = picture.marks.filter((mark) => mark.lane === lane);
    return picture.ordinal === true && kind !== 'worker' ? rowsNeeded(marks, x) : 2;
  });
  const labelRows = (lane: number): number => rowCounts[lane] ?? 2;
  const heightOf = (lane: number): number =>
    laneHeight + Math.max(0, labelRows(lane) - staircaseRows.fewest) * rowHeight;
  const below = (above: readonly number[]): number =>
    above.reduce((y, lane) => y + heightOf(lane), top);
  return {
    axis,
    x,
    y: (lane) => below(rows.slice(0, rows.indexOf(lane))),
    heightOf,
    labelRows,
    height: below(rows) + (axis.segments.length > 1 ? 22 : 8),
  };
}

/** Enough for a staircase in which no line crosses a label, up to a limit. */
function rowsNeeded(marks: readonly PictureMark[], x: Place['x']): number {
  const { fewest, most } = staircaseRows;
  const spots = placeLabels(
    marks.map((mark) => labelledMark(mark, x, most)),
    left - 6,
    right + 6,
  );
  return Math.max(fewest, ...spots.map((spot) => (spot?.row ?? 0) + 1));
}

function xOf(position: number, { length }: TimeAxis): number {
  return round(left + (position / length) * (right - left));
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}

function ticks({ axis, height }: Place): string {
  const all = axisTicks(axis.segments, 0, axis.length).map(
    ({ position, text }) =>
      `<g class="tick" transform="translate(${xOf(position, axis)} 0)"><line y1="20" y2="${height}"/><text y="14" text-anchor="middle">${text}</text></g>`,
  );
  return `<g class="ticks">${all.join('')}</g>`;
}

function breaksSvg(place: Place): readonly string[] {
  const { segments } = place.axis;
  return segments.slice(1).map(({ fromMs: toMs }, index) => {
    const fromMs = segments[index]?.toMs ?? 0;
    const [from, to] = [place.x(fromMs), place.x(toMs)];
    const idle = formatDuration(Math.round(toMs - fromMs));
    return `<g class="break" ${span(fromMs, toMs, place)}><rect x="${from}" y="20" width="${round(to - from)}" height="${place.height}"/><text x="${(from + to) / 2}" y="${place.height - 6}">// ${idle}</text>${tip(`${idle} without events, not to scale`)}</g>`;
  });
}

const kindWords = { worker: 'worker', service: 'lock service', resource: 'resource' } as const;

function laneSvg({ kind, title }: PictureLane, y: number, height: number): string {
  const name = escapeXml(shortened(title));
  return `<line class="lane" x1="0" y1="${y + height}" x2="${width}" y2="${y + height}"/><text class="title" x="10" y="${y + 26}">${name}<title>${escapeXml(title)}</title></text><text class="kind" x="10" y="${y + 42}">${kindWords[kind]}</text>`;
}

/** Keeps the end, because long names often share a prefix. */
function shortened(title: string): string {
  return title.length <= longestTitle ? title : `…${title.slice(1 - longestTitle)}`;
}

function bandSvg({ lane, fromMs, toMs, text, about }: PictureBand, place: Place): string {
  const [y, height] =
    lane === undefined
      ? [top - 12, place.height - top + 4]
      : [place.y(lane) + 2, place.heightOf(lane) - 4];
  const [from, to] = [place.x(fromMs), place.x(toMs)];
  const label = fits(text, to - from) ? '' : ' style="display:none"';
  return `<g class="band" ${span(fromMs, toMs, place)}><rect x="${from}" y="${y}" width="${Math.max(to - from, 1)}" height="${height}"/><text x="${from + 4}" y="${y + 12}"${label}>${escapeXml(text)}</text>${tip(about)}</g>`;
}

function barSvg(
  { lane, kind, fromMs, toMs, grant, text, about }: PictureBar,
  place: Place,
): string {
  const y = place.y(lane) + 18;
  const [from, to] = [place.x(fromMs), place.x(toMs)];
  const shown = text !== '' && fits(text, to - from) ? '' : ' style="display:none"';
  return `<g class="bar ${kind} g${grant % colours}" ${span(fromMs, toMs, place)}><rect x="${from}" y="${y}" width="${Math.max(to - from, 1)}" height="18" rx="3"/><text x="${(from + to) / 2}" y="${y + 13}"${shown}>${escapeXml(text)}</text>${tip(about)}</g>`;
}

function linkSvg({ from, to, tone }: PictureLink, place: Place): string {
  const [y1, y2] = [place.y(from.lane) + 36, markY(to.lane, place) - 6];
  return `<path class="link ${tone}" ${span(from.atMs, to.atMs, place)} data-c="${y1}" data-d="${y2}" d="M${place.x(from.atMs)} ${y1}L${place.x(to.atMs)} ${y2}"/>`;
}

function markY(lane: number, { y, heightOf, labelRows }: Place): number {
  return y(lane) + heightOf(lane) - 11 - (labelRows(lane) - 1) * rowHeight;
}

const shapes: Readonly<Record<PictureMark['tone'], string>> = {
  ok: 'M-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0',
  refused: 'M-4 -4L4 4M-4 4L4 -4',
  unknown: 'M0 -5L5 4L-5 4z',
  gone: 'M0 -5L5 0L0 5L-5 0z',
};

const rank: Readonly<Record<PictureMark['tone'], number>> = {
  refused: 0,
  unknown: 0,
  gone: 1,
  ok: 2,
};

function labelledMark(mark: PictureMark, x: Place['x'], rows: number): LabelledMark {
  const { lane, atMs, tone, text, conflict } = mark;
  const isBold = conflict === true || tone === 'refused';
  return {
    lane,
    x: x(atMs),
    width: round(displayWidth(text) * (isBold ? boldCharWidth : charWidth)),
    rank: conflict === true ? -1 : rank[tone],
    rows,
  };
}

function marksSvg(marks: readonly PictureMark[], place: Place): readonly string[] {
  const labelled = marks.map((mark) => labelledMark(mark, place.x, place.labelRows(mark.lane)));
  const spots = placeLabels(labelled, left - 6, right + 6);
  return labelled.map(({ lane, x, width: labelWidth, rank: labelRank, rows }, at) => {
    const { atMs = 0, tone = 'ok', text = '', about = '', conflict } = marks[at] ?? {};
    const y = markY(lane, place);
    const label = `<line y2="${(spots[at]?.row ?? 0) * rowHeight}"/><text ${labelAttributes(spots[at])}>${escapeXml(text)}</text>`;
    const data = `data-a="${positionOf(place.axis, atMs).toFixed(3)}" data-y="${y}" data-lane="${lane}" data-width="${labelWidth}" data-rank="${labelRank}" data-rows="${rows}"`;
    return `<g class="mark ${tone}${conflict === true ? ' conflict' : ''}" ${data} transform="translate(${x} ${y})"><path d="${shapes[tone]}"/>${label}${tip(about)}</g>`;
  });
}

function labelAttributes(spot: LabelSpot | undefined): string {
  if (spot === undefined) return 'style="display:none"';
  const x = spot.anchor === 'start' ? 7 : -7;
  return `x="${x}" y="${4 + spot.row * rowHeight}" text-anchor="${spot.anchor}"`;
}

function arrowSvg({ from, to, text, about }: PictureArrow, place: Place): string {
  const [y1, y2] = [markY(from.lane, place) - 6, markY(to.lane, place) - 6];
  const [x1, x2] = [place.x(from.atMs), place.x(to.atMs)];
  // An arrow within one lane arches over the marks in between.
  const middle = y1 === y2 ? y1 - 34 : (y1 + y2) / 2;
  const x = round((x1 + x2) / 2);
  const anchor = x > (left + right) / 2 ? 'end' : 'start';
  const times = span(from.atMs, to.atMs, place);
  return `<g class="arrow"><path ${times} data-c="${y1}" data-d="${y2}" marker-end="url(#head)" d="M${x1} ${y1}C${x1 + 24} ${middle} ${x2 - 24} ${middle} ${x2} ${y2}"/><text ${times} x="${x}" y="${middle + 4}" text-anchor="${anchor}">${escapeXml(text)}</text>${tip(about)}</g>`;
}

function span(fromMs: number, toMs: number, { axis }: Place): string {
  return `data-a="${positionOf(axis, fromMs).toFixed(3)}" data-b="${positionOf(axis, toMs).toFixed(3)}"`;
}

function tip(about: string): string {
  return `<title>${escapeXml(about)}</title>`;
}

function fits(text: string, room: number): boolean {
  return displayWidth(text) * charWidth + 4 <= room;
}
