/** Renders the section on public software of docs/results/lock-libraries.md from the saved results. */
import { formatted } from '../../helpers/formatted.ts';
import type { Installed } from './packages.ts';
import { reproductions, type Reproduction } from './reproductions.ts';
import { rows, savedRow, savedScript, type Row, type RowResult } from './results.ts';
import type { FaultNeed } from '../../../src/chaos/fault-table/traits.ts';

const section = /(?<=<!-- public-software -->)[^]*(?=<!-- \/public-software -->)/;

const needTexts: Readonly<Record<FaultNeed, string>> = {
  'no-fault': 'no fault',
  wait: 'a wait for the lock',
  'failed-request': 'a failed request',
  crash: 'a crash',
  'lost-lease': 'a lost lease',
  failover: 'a failover',
};

const titleOf = ({ subject, versions }: Installed) => `${subject} ${versions[subject] ?? ''}`;
const list = (words: readonly string[]) => [...new Set(words)].join(', ');

function table(headings: readonly string[], lines: readonly (readonly string[])[]) {
  return [headings, headings.map(() => '---'), ...lines]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}

function verdictOf({ exitCode, violations, problems }: RowResult) {
  if (exitCode === 0) return 'passed';
  if (exitCode !== 1) return `inconclusive: ${list(problems)}`;
  return `violated ${list(violations.map(({ invariant }) => `\`${invariant}\``))}`;
}

function measuredLine(row: Row) {
  const result = savedRow(row);
  const needs = result.violations.map(
    ({ need, expiry }) =>
      needTexts[need] + (expiry === 'shortened' ? ' (fencepost ended the lease early)' : ''),
  );
  const test = [`${row.folder}/${row.file}`, ...row.args].join(' ');
  return [titleOf(result), `\`${test}\``, verdictOf(result), list(needs)];
}

function fixOf({ name, releases }: Reproduction) {
  if (releases === undefined) return 'No later version was tested';
  const { lastAffected, fixed } = releases;
  if (savedScript(name, fixed).reproduced) return `Also in ${fixed}`;
  return savedScript(name, lastAffected).reproduced
    ? `Fixed in ${fixed}; present in ${lastAffected}`
    : `Not in ${lastAffected} or ${fixed}`;
}

function render() {
  const shown = reproductions.filter(({ name }) => savedScript(name).reproduced);
  const bugs = shown
    .filter(({ intended }) => intended === undefined)
    .map((one) => [titleOf(savedScript(one.name)), one.text, fixOf(one)]);
  const notBugs = shown.flatMap(({ name, text, intended }) =>
    intended === undefined ? [] : `- ${titleOf(savedScript(name))}: ${text} ${intended}`,
  );
  return `## Queues, schedulers and leaders

These packages contain a lock. Each row is the result of \`fencepost test FILE --lab --fail-fast\` on a small driver in
\`test/programs/public-software/\`. The test stops at the first violation, so there may be others. \`npm run bench -- public-software --write\` runs
them again.

${table(['Package', 'File and options', 'Result', 'Requires'], rows.map(measuredLine))}

### Reproduced bugs

A violation is not always a bug in the package. This table lists only what \`reproduce.mjs\` in the driver's folder
reproduces without fencepost. The same script tests the other versions.

${table(['Package', 'Bug', 'Other versions'], bugs)}

### At-least-once delivery

A queue or scheduler that recovers the work of a failed worker can run that work twice. This is documented behavior, not a
bug. Make the job idempotent, as \`bullmq/idempotent.yaml\` does.

- BullMQ moves a job whose lock has expired back to the queue.
${notBugs.join('\n')}
`;
}

export async function withPublicSoftware(page: string) {
  if (!section.test(page)) throw new Error('the page has no <!-- public-software --> section');
  const text = await formatted('page.md', render());
  return page.replace(section, () => `\n\n${text}\n`);
}
