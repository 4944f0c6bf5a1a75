/** Renders the violations of a test as SARIF 2.1.0, with one result for each cause. */
import { createHash } from 'node:crypto';
import { basename, isAbsolute, normalize } from 'node:path';
import type { AppReport, ScheduleStep } from '../../chaos/model/app-report.ts';
import { isFailure } from '../../chaos/model/app-verdicts.ts';
import { stepSentence } from '../../chaos/model/schedule-words.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { toJsonText } from '../../base/platform/terminal/json.ts';
import { exhibitTitle, frameText, type Exhibit } from './exhibits.ts';
import { failedExhibits } from './findings.ts';

export function hasLocation({ findings }: AppReport): boolean {
  return findings.some(
    (one) => isFailure(one) && one.steps.some(({ frames }) => frames?.some(({ file }) => file)),
  );
}

/** It has no values of the program's data, because more people can read an alert than a run folder. */
export function appSarif(report: AppReport): string {
  const exhibits = failedExhibits(report);
  const rules = [...new Set(exhibits.map(ruleOf))].map((id) => ({
    id,
    shortDescription: { text: `Race condition: ${id.replaceAll('-', ' ')}` },
    help: {
      text: 'Each result has its fix and the trial to replay. See docs/reference/fixing-violations.md in fencepost.',
    },
    defaultConfiguration: { level: 'error' },
  }));
  const run = {
    tool: { driver: { name: 'fencepost', version: report.tool, rules } },
    // An upload replaces the alerts of its category, so each application has its own.
    automationDetails: { id: `fencepost/${report.name}/` },
    invocations: [{ executionSuccessful: ['passed', 'violated'].includes(report.outcome) }],
    ...(report.servers && { properties: { servers: report.servers } }),
    results: exhibits.map((exhibit) => resultOf(exhibit, report)),
  };
  const $schema = 'https://json.schemastore.org/sarif-2.1.0.json';
  return `${toJsonText({ $schema, version: '2.1.0', runs: [run] })}\n`;
}

function ruleOf({ main: { anomaly, cause } }: Exhibit): string {
  return anomaly?.code ?? cause?.code ?? 'violated-invariant';
}

function resultOf(exhibit: Exhibit, report: AppReport): object {
  const { invariant, fault, fix, isFixGeneral, trial, anomaly, steps } = exhibit.main;
  const marked = steps.filter(({ conflict }) => conflict);
  const places = marked.flatMap(placeOf);
  const title = exhibitTitle(exhibit);
  const lines = [
    `${title === undefined ? '' : `${title}. `}${invariant} is violated under ${fault}.`,
    ...marked.map((step) =>
      [stepSentence(step), ...(step.frames ?? []).slice(0, 1).map(frameText)].join(' at '),
    ),
    ...(isFixGeneral === true ? [] : [`Fix: ${fix}`]),
    `Replay with --only ${trial}`,
  ];
  const identity = [report.name, ruleOf(exhibit), fault, anomaly?.id ?? invariant].join('\n');
  const fingerprint = createHash('sha256').update(identity).digest('hex');
  return {
    ruleId: ruleOf(exhibit),
    level: 'error',
    message: { text: lines.map(messageText).join('\n') },
    // GitHub requires a file of the repository, and an installed package is not in it.
    locations: [places[0] ?? { physicalLocation: physical(applicationFile(report)) }],
    relatedLocations: places.map((place, index) => ({ id: index + 1, ...place })),
    // GitHub reads only the second. Without it, two results on one line become one alert.
    partialFingerprints: { 'cause/v1': fingerprint, primaryLocationLineHash: fingerprint },
  };
}

function placeOf(step: ScheduleStep): readonly object[] {
  const { repositoryPath, line } = step.frames?.find((frame) => frame.repositoryPath) ?? {};
  if (repositoryPath === undefined) return [];
  const message = { text: messageText(stepSentence(step)) };
  return [{ physicalLocation: physical(repositoryPath, line), message }];
}

/** Square brackets would begin a link. */
function messageText(text: string): string {
  return printable(text).replace(/[[\]]/g, '\\$&');
}

function physical(path: string, startLine = 1): object {
  const uri = path.split('/').map(encodeURIComponent).join('/');
  return { artifactLocation: { uri }, region: { startLine } };
}

/** From the root of its repository, if it is in one. */
function applicationFile({ origin }: AppReport): string {
  const paths = (origin?.source?.paths ?? []).map((path) => normalize(path));
  const inside = paths.findLast((path) => !isAbsolute(path) && !path.startsWith('../'));
  return inside ?? basename(paths[0] ?? 'fencepost.app.yaml');
}
