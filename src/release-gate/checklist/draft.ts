/** Generates a commented checklist file with the default evidence for each point. */
import { exampleAnswer } from '../model/signed-text.ts';
import { isMap, parseDocument } from 'yaml';
import type { Answer } from '../model/checklist.ts';
import { points, type Point } from './points.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import type { AuditSuite } from '../../locks/audit/suite.ts';
import { ruleOf } from './rules.ts';
import type { PointId } from '../../locks/model/audit/point-ids.ts';

export interface ChecklistDraft {
  readonly service: string;
  /** Undefined if neither a target nor `--for` was given. */
  readonly system: { readonly kind: TargetKind; readonly suite: AuditSuite } | undefined;
  /** The URL of the target, without its account. Undefined for the lab, whose address is temporary. */
  readonly target?: string | undefined;
}

/** Returns a complete, valid file. */
export function draftChecklist(draft: ChecklistDraft): string {
  return [
    '# Pre-deployment checklist for the locks of a service. Evaluate it with `fencepost checklist`.',
    '# The evidence is audit checks, scenario runs, application tests and signed answers.',
    '# Missing, stale or unknown evidence leaves a question open. Any failure fails the question.',
    ...exampleLines,
    'version: 1',
    `service: ${JSON.stringify(draft.service)}`,
    ...lockLines(draft),
    'maxAge: 7d # Maximum age of audits and runs. A question can override it.',
    'points:',
    ...points.flatMap((point, at) => pointLines(point, at + 1, draft)),
    '',
  ].join('\n');
}

function pointLines(point: Point, number: number, draft: ChecklistDraft): readonly string[] {
  const { id, question, person } = point;
  const checks = [...(point.checks ?? []), ...systemChecks(id, draft)];
  return [
    `  # ${number}. ${question}`,
    ...(person === undefined ? [] : [`  #    Manual sign-off required: ${person}.`]),
    ...(ruleOf(id).requires === undefined
      ? []
      : ['  #    Requires `fencepost test`, or a scenario with your own code.']),
    checks.length === 0 ? `  ${id}: {}` : `  ${id}:\n    checks: [${checks.join(', ')}]`,
  ];
}

function systemChecks(point: PointId, { system }: ChecklistDraft): readonly string[] {
  if (system === undefined) return [];
  const { kind, suite } = system;
  const applicable = suite.checks.filter(({ kinds = suite.kinds }) => kinds.includes(kind));
  return applicable.map(({ id }) => id).filter((id) => suite.checklist[point]?.includes(id));
}

function lockLines({ system, target }: ChecklistDraft): readonly string[] {
  if (system === undefined) return [];
  return [
    'lock: # Evidence from another system does not count.',
    `  system: ${system.kind}`,
    ...(target === undefined ? [] : [`  target: ${JSON.stringify(target)}`]),
  ];
}

const exampleLines = [
  '# On a terminal, `fencepost checklist --collect` asks for the answers. To write one yourself:',
  '#   writers:',
  '#     answer:',
  `#       who: ${exampleAnswer.who}`,
  '#       when: 2026-12-01',
  '#       expires: 2027-06-01',
  `#       text: ${exampleAnswer.text}`,
  '#       link: https://tickets.example.com/OPS-88',
];

/** Adds answers to the text of a checklist, and keeps its comments. */
export function withAnswers(
  checklist: string,
  texts: ReadonlyMap<PointId, string>,
  signer: Pick<Answer, 'who' | 'when' | 'expires'>,
): string {
  const document = parseDocument(checklist);
  for (const [id, text] of texts) {
    document.setIn(['points', id, 'answer'], { ...signer, text });
    const point = document.getIn(['points', id]);
    if (isMap(point)) point.flow = false;
  }
  return document.toString({ lineWidth: 0, flowCollectionPadding: false });
}
