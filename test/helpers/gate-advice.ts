/** A team that does what the checklist tells it to, and nothing else. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellQuote } from '../../src/base/platform/terminal/escape.ts';
import { withAnswers } from '../../src/release-gate/checklist/draft.ts';
import type { ChecklistReport } from '../../src/release-gate/model/checklist.ts';
import { waiverLines } from '../../src/release-gate/reports/decision.ts';
import { inShell } from './fencepost.ts';

export interface Decision {
  readonly command: string;
  readonly code: number | undefined;
  readonly stderr: string;
  readonly report: ChecklistReport;
}

export function teamIn(folder: string, env: Record<string, string> = {}) {
  const shell = (line: string) => inShell(`cd ${shellQuote(folder)} && ${line}`, env);
  const decide = async (command: string): Promise<Decision> => {
    const { code, stdout, stderr } = await shell(`${command} -o json`);
    if (stdout === '') throw new Error(`${command} exited ${String(code)}: ${stderr}`);
    return { command, code, stderr, report: JSON.parse(stdout) as ChecklistReport };
  };
  /** Signs each answer that is asked for, and pastes each waiver that is printed. */
  const comply = ({ report }: Decision) => {
    const file = join(folder, 'fencepost.checklist.yaml');
    const asked = report.points.filter(({ sources }) => sources.some((one) => one.needsAnswer));
    const texts = new Map(asked.map(({ id }) => [id, 'The write is conditional.']));
    const signer = { who: 'Payments', when: '2026-01-01', expires: '2099-01-01' };
    if (asked.length > 0)
      writeFileSync(file, withAnswers(readFileSync(file, 'utf8'), texts, signer));
    const waivers = waiverLines(report).map((line) => `${line.replaceAll('TODO', 'Payments')}\n`);
    if (waivers.length > 0)
      appendFileSync(join(folder, 'fencepost.waivers.yaml'), waivers.join(''));
  };
  /** @returns the decision of each command, up to the first that exits 0 */
  const follow = async (first: string, maxCommands = 3): Promise<readonly Decision[]> => {
    let last = await decide(first);
    const all = [last];
    while (last.code !== 0 && all.length < maxCommands) {
      comply(last);
      last = await decide(last.report.remedy ?? 'fencepost checklist');
      all.push(last);
    }
    return all;
  };
  return { shell, decide, comply, follow };
}

/** For the message of a failed assertion. */
export function transcript(decisions: readonly Decision[]): string {
  return decisions
    .flatMap(({ command, code, stderr, report }) => [
      `$ ${command}`,
      stderr.slice(-2500),
      ...report.points
        .filter(({ state }) => state !== 'answered')
        .flatMap(({ number, sources }) =>
          sources
            .filter(({ state }) => !['ok', 'idle', 'waived', 'risk'].includes(state))
            .map(({ state, source, text }) => `${number} ${state}: ${source}: ${text}`),
        ),
      `exit ${String(code)}`,
    ])
    .join('\n');
}
