/** Recognizes text that stands where a person was asked to write something. */

const placeholders = [
  /^[\p{P}\p{S}\s]*(?:todo|tbd|tbc|fixme|wip|xxx+|to be (?:done|determined|confirmed))\b/iu,
  /^(?:to do|pending|later|fill (?:me |this )?in|not (?:yet )?(?:checked|done|reviewed)(?: yet)?|<[^>:@]*>)\.?$/i,
  // The words that fencepost prints in place of a value, and their like.
  /^(?:why|who|reason|owner|name|text|placeholder|change ?me)[.?]?$/i,
  /^\P{L}*$/u,
];

export function isPlaceholder(text: string): boolean {
  return placeholders.some((pattern) => pattern.test(text.trim()));
}
