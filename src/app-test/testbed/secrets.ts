/** Tells the redactor the credentials of a test: those of its file, captured values and cookies. */
import { maskName } from '../../chaos/proxy/mask.ts';
import { blot } from '../../base/domain/redact.ts';
import { mapFields, redactor } from '../../base/domain/redactor.ts';
import { actionLists } from '../file/actions.ts';
import type { AppFile } from '../file/read.ts';
import { allSteps } from '../file/schema.ts';
import { expandValues, type Variables } from '../file/templates.ts';

/** What the masking of a key leaves of a secret is hidden if it is this long. */
const minNameChars = 8;
/** The fields of reports and records that may quote a key or a path. */
const quotingFields =
  /^(?:request|text|table|names?|objects|conflicts|detail|message|note|fact|speedHints|background|ignore|busyLock|warnings|summary)$/;

/** @param others settings from elsewhere, such as a rendered file */
export function addFileSecrets(
  file: AppFile,
  variables: Variables,
  others: Readonly<Record<string, string>> = {},
): void {
  const { app } = file;
  const settings = [
    { ...app.env, ...others },
    app.b?.env ?? {},
    app.ready?.headers ?? {},
    ...actionLists(app).flatMap(([, steps]) => steps.map(({ headers }) => headers)),
  ];
  for (const map of [variables, ...settings.map((one) => expandValues(one, variables))])
    redactor.addSettings(map);
  for (const { sql } of allSteps(file)) redactor.addScript(sql?.query ?? '');
}

export class Secrets {
  /** Those that do not look random, so that they stay readable in a key such as `session:TOKEN`. */
  readonly #names = new Set<string>();

  add(value: string): void {
    if (maskName(value).replaceAll('*', '').length >= minNameChars)
      this.#names.add(maskName(value));
    redactor.add(value);
  }

  /** Redacts a report, a record or a line of text, including the keys and paths that it quotes. */
  hideInNames<T>(value: T): T {
    const hide = (text: string): string =>
      [...this.#names].reduce((rest, name) => rest.replaceAll(name, blot), text);
    const safe = redactor.report(value);
    return this.#names.size === 0 ? safe : mapFields(safe, quotingFields, hide, 'text');
  }
}
