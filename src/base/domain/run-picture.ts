/**
 * A timeline of a history: lanes, holds, marks and links, in milliseconds since its first event. It
 * decouples the checker, which builds it, from the reports, which render it.
 */

export interface PictureLane {
  readonly kind: 'worker' | 'service' | 'resource';
  readonly title: string;
}

/**
 * - `asked`: an acquire waits for its reply
 * - `held`: the holder may trust its grant, until release, a loss notice or its own deadline
 * - `believed`: the deadline has passed, but the holder has not been notified
 * - `record`: the lock service showed this owner
 */
export interface PictureBar {
  readonly lane: number;
  readonly kind: 'asked' | 'held' | 'believed' | 'record';
  readonly fromMs: number;
  readonly toMs: number;
  /** The index of the grant within its lock, from 0. Bars of one grant share a color. */
  readonly grant: number;
  readonly text: string;
  readonly about: string;
}

export type PictureTone = 'ok' | 'refused' | 'unknown' | 'gone';

export interface PictureMark {
  readonly lane: number;
  readonly atMs: number;
  readonly tone: PictureTone;
  readonly text: string;
  readonly about: string;
  /** It is one of the steps that cause a violation, so its label is placed first. */
  readonly conflict?: boolean;
}

/** A fault, from begin to end, over one lane or, without `lane`, over all. */
export interface PictureBand {
  readonly lane: number | undefined;
  readonly fromMs: number;
  readonly toMs: number;
  readonly text: string;
  readonly about: string;
}

export interface PicturePoint {
  readonly lane: number;
  readonly atMs: number;
}

/** A request on its way to the resource. */
export interface PictureLink {
  readonly from: PicturePoint;
  readonly to: PicturePoint;
  readonly tone: PictureTone;
}

/** Joins the first and the last event that show a violation. */
export interface PictureArrow {
  readonly from: PicturePoint;
  readonly to: PicturePoint;
  readonly text: string;
  readonly about: string;
}

export interface RunPicture {
  /** Positions give the order of events and are not times, so the axis has no labels. */
  readonly ordinal?: boolean;
  readonly durationMs: number;
  readonly lanes: readonly PictureLane[];
  readonly bands: readonly PictureBand[];
  readonly bars: readonly PictureBar[];
  readonly links: readonly PictureLink[];
  readonly marks: readonly PictureMark[];
  readonly arrows: readonly PictureArrow[];
  /** Describes and counts the items that are not drawn. */
  readonly leftOut: readonly string[];
}
