/** Guesses from the source code whether a program can run without an environment variable. */
import { composeFile, type Project } from './project.ts';

export interface VariableReads {
  /** A read fails without the variable, or falls back to a default. */
  readonly needsValue: boolean;
  /** Some code runs only if it is set. */
  readonly isSwitch: boolean;
}

const nothing = String.raw`(?:""|''|None\b|null\b|nil\b|undefined\b|[Ff]alse\b)`;

/** @param variable a name that is no pattern, as in a shell */
export function readsOf(variable: string, { texts }: Project): VariableReads {
  const name = variable.replaceAll(/\W/g, '\\$&');
  const read = String.raw`(?:(?:[\w.:$]{1,40}[[(]\s*["']|[\w.]{1,40}\.|"?\$\{?)${name}\b|["']${name}["'] in\b)`;
  const fallback = new RegExp(
    String.raw`\b${name}(?:(?:["'][\])])?\s*(?:\|\||\?\?|\?:|or\b)|["']\s*,|["']\)\.(?:orElse|unwrap_or)\w*\()(?!\s*(?:default\s*=\s*)?${nothing})`,
  );
  const required = new RegExp(
    String.raw`(?:environ\[|(?:ENV\.fetch|(?<![\w.])(?:env(?:\.\w+)?|config))\()\s*["']${name}["']\s*[\])]|\$\{${name}:?\?|^ +${name}: \w+$|^ +${name.toLowerCase()}: \w+$`,
    'm',
  );
  const reads = [...texts]
    .filter(([path, text]) => !composeFile.test(path) && text.toUpperCase().includes(variable))
    .map(([path, text]): VariableReads => {
      const isSwitch = isTested(text, read);
      // Spring refuses to start if a placeholder has no default.
      const isPlaceholder = !/\.(?:sh|[cm]?[jt]s)$/.test(path) && text.includes(`\${${variable}}`);
      // Code that tests the variable may use an address of its own otherwise.
      const needsValue = isSwitch
        ? /["'`]https?:\/\/\w/.test(text) && /UR[LI]$|API$|ENDPOINT$/.test(variable)
        : required.test(text) || isPlaceholder;
      return { isSwitch, needsValue: needsValue || fallback.test(text) };
    });
  return {
    needsValue: reads.some(({ needsValue }) => needsValue),
    isSwitch: reads.some(({ isSwitch }) => isSwitch),
  };
}

/** Whether a positive condition has the read, or a name to which the read is assigned. */
function isTested(text: string, read: string): boolean {
  const assigned = [...text.matchAll(new RegExp(String.raw`\b(\w+) *:?= *${read}`, 'g'))].map(
    ([, local]) => String.raw`\$?${local}\b`,
  );
  const subject = `(?:${[read, ...assigned].join('|')})`;
  const isMissing = String.raw`["'\])]*\s*(?:==|is None|\.(?:nil|empty|blank)\?|\.is(?:Empty|Blank))`;
  return new RegExp(
    String.raw`(?:\bif[ (]+(?:\w+ *:= *)?|\[ -n )${subject}(?!${isMissing})|\bif \w+ := ${read}|\b${subject}["'\])]* *&&`,
  ).test(text);
}
