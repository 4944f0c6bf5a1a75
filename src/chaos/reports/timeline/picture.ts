/** Draws a timeline of `run` or `test`: a lane for each worker and for each service. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { lockChannel } from '../../model/app-report.ts';
import type {
  PictureBand,
  PictureBar,
  PictureLane,
  PictureLink,
  PictureMark,
  PictureTone,
  RunPicture,
} from '../../../base/domain/run-picture.ts';
import { mainTable, shortRequest } from '../../model/short-request.ts';
import { fitCells } from '../../../base/platform/terminal/width.ts';
import type { Picture } from '../../../base/reports/model.ts';

export interface PictureEvent {
  /** Undefined for an event on the servers. */
  readonly actor: string | undefined;
  readonly kind: 'acquire' | 'release' | 'expire' | 'pause' | 'resume' | 'request' | 'note';
  /** Short enough to stand beside a mark. */
  readonly label: string;
  readonly about: string;
  /** The service that got a request. */
  readonly channel?: string | undefined;
  readonly tone: PictureTone;
  readonly conflict?: boolean | undefined;
  readonly atMs?: number | undefined;
}

export interface PictureContent {
  readonly actors: readonly string[];
  readonly events: readonly PictureEvent[];
  readonly leftOut?: readonly string[];
}

const legend = [
  'events in order, not to scale',
  'bar: lock held',
  'hatched: paused, or a server fault',
  '● accepted',
  '✕ no effect',
  '△ not delivered or blocked',
  '◇ fault or end of lease',
  '! conflict',
];

const maxLabelCells = 28;
/** The share of the width that stays free for the label of the last event. */
const lastLabelShare = 0.12;

export function timelinePicture(label: string, content: () => PictureContent): Picture {
  return { kind: 'picture', label, legend, draw: () => drawEvents(content()) };
}

/** The verb of a request, and the table, key or path that it names. */
export function requestLabel(text: string): string {
  const table = mainTable(text);
  const [verb, next] = (table === undefined ? text : shortRequest(text)).split(' ', 2);
  return shortLabel([verb, table ?? next ?? []].flat().join(' '));
}

export function shortLabel(text: string): string {
  return fitCells(text, maxLabelCells);
}

/** Requests are milliseconds apart and a lease lasts seconds, so events are evenly spaced. */
function drawEvents({ actors, events, leftOut = [] }: PictureContent): RunPicture {
  const services = [...new Set(events.flatMap((event) => serviceOf(event) ?? []))];
  const lanes: PictureLane[] = [
    ...actors.map((title): PictureLane => ({ kind: 'worker', title })),
    ...services.map((title): PictureLane => ({
      kind: title === lockChannel ? 'service' : 'resource',
      title,
    })),
  ];
  const bars: PictureBar[] = [];
  const bands: PictureBand[] = [];
  const links: PictureLink[] = [];
  const marks: PictureMark[] = [];
  for (const [index, event] of events.entries()) {
    const { kind, actor, about, tone, conflict = false } = event;
    const text = captionOf(event);
    const service = serviceOf(event);
    const atMs = index + 1;
    const lane = actors.indexOf(actor ?? '');
    const to = {
      lane: service === undefined ? lane : actors.length + services.indexOf(service),
      atMs,
    };
    if (kind === 'acquire') {
      const held = span(events, index, ['release', 'expire']);
      bars.push({ ...held, lane, kind: 'held', grant: bars.length, text });
    } else if (kind === 'pause') {
      const paused = span(events, index, ['resume']);
      bands.push({ ...paused, lane, text: `${text} ${paused.about}`.trim() });
    } else if (actor === undefined) {
      bands.push({ lane: undefined, fromMs: atMs - 0.1, toMs: atMs + 0.1, text: '', about });
      marks.push({ ...to, tone, conflict, text, about });
    } else {
      if (service !== undefined) links.push({ from: { lane, atMs }, to, tone });
      marks.push({ ...to, tone, conflict, text, about });
    }
  }
  const durationMs = (events.length + 1) / (1 - lastLabelShare);
  return { ordinal: true, durationMs, lanes, bands, bars, links, marks, arrows: [], leftOut };
}

/** In the lane of a service, it names the worker too. */
function captionOf({ kind, actor, channel, label, conflict }: PictureEvent): string {
  const sign = conflict === true ? '! ' : '';
  if (actor !== undefined && channel !== undefined) return `${sign}${actor}: ${label}`;
  return sign + (kind === 'release' ? 'released' : label);
}

function serviceOf({ actor, channel }: PictureEvent): string | undefined {
  return actor === undefined ? lockChannel : channel;
}

/** From one event to the same actor's next event of one of these kinds. */
function span(
  events: readonly PictureEvent[],
  from: number,
  ends: readonly PictureEvent['kind'][],
): Pick<PictureBar, 'fromMs' | 'toMs' | 'about'> {
  const { actor: own, atMs: startMs } = events[from] ?? {};
  const to = events.findIndex(
    ({ actor = own, kind }, at) => at > from && actor === own && ends.includes(kind),
  );
  if (to === -1) return { fromMs: from + 1, toMs: events.length + 1, about: 'until the end' };
  const endMs = events[to]?.atMs;
  const about =
    startMs === undefined || endMs === undefined
      ? ''
      : `for ${formatDuration(Math.round(endMs - startMs))}`;
  return { fromMs: from + 1, toMs: to + 1, about };
}
