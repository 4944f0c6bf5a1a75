/** The first text of a checklist, with comments: what usually answers each point, and what was given. */
import { stringify } from 'yaml';
import type { Answer, PointId } from '../../domain/audit/checklist.ts';
import type { LockSnapshot } from '../../domain/lock/lock.ts';
import { points, type Point } from './points.ts';
import type { TargetKind } from '../../domain/target.ts';
import type { AuditSuite } from '../suite.ts';

export interface Draft {
  readonly service: string;
  /** Undefined if neither a target nor `--for` was given. */
  readonly system: { readonly kind: TargetKind; readonly suite: AuditSuite } | undefined;
  readonly answers: ReadonlyMap<PointId, Answer>;
  /** What the target showed, a line each. */
  readonly seen: readonly string[];
}

/** A whole file, valid as it stands; what nobody answered stays unanswered. */
export function draftChecklist(draft: Draft): string {
  return [
    '# The pre-release checklist of the locks of this service: `fencepost checklist` judges it.',
    '# A point is answered by checks (of `fencepost audit -o json`), by scenarios (of `fencepost run`)',
    '# and by people. What is missing, too old or unknown leaves it open; one no fails it.',
    ...draft.seen.map((line) => `# Seen: ${line}`),
    'version: 1',
    `service: ${JSON.stringify(draft.service)}`,
    'maxAge: 7d # of audits and runs; a point may have its own',
    'points:',
    ...points.flatMap((point, at) => pointLines(point, at + 1, draft)),
    '',
  ].join('\n');
}

function pointLines(point: Point, number: number, draft: Draft): readonly string[] {
  const { id, question, person } = point;
  const scenarios = [...point.scenarios, ...failoverScenarios(id, draft)];
  const checks = [...(point.checks ?? []), ...systemChecks(id, draft)];
  const answer = draft.answers.get(id);
  const fields = [
    ...(checks.length === 0 ? [] : [`    checks: [${checks.join(', ')}]`]),
    ...(scenarios.length === 0 ? [] : [`    scenarios: [${scenarios.join(', ')}]`]),
    ...(answer === undefined ? [] : answerLines(answer)),
  ];
  return [
    `  # ${number}. ${question}`,
    ...(person === undefined ? [] : [`  #    A person must sign: ${person}.`]),
    ...(point.codeInvariants === undefined
      ? []
      : ['  #    Requires a scenario that runs your own worker, or a signed answer.']),
    fields.length === 0 ? `  ${id}: {} # the answer comes in place of {}` : `  ${id}:`,
    ...fields,
    ...(answer === undefined && person !== undefined ? exampleLines : []),
  ];
}

function systemChecks(point: PointId, { system }: Draft): readonly string[] {
  if (system === undefined) return [];
  const { kind, suite } = system;
  const applicable = suite.checks.filter(({ kinds = suite.kinds }) => kinds.includes(kind));
  return applicable.map(({ id }) => id).filter((id) => suite.checklist[point]?.includes(id));
}

function failoverScenarios(id: PointId, { system }: Draft): readonly string[] {
  const scenario = system?.suite.failoverScenarios?.[system.kind];
  return scenario !== undefined && (id === 'failover' || id === 'fault-tests') ? [scenario] : [];
}

const exampleLines = [
  '    # answer:',
  '    #   who: Ana Lima',
  '    #   when: "2026-12-01"',
  '    #   expires: "2027-06-01"',
  '    #   text: what you found out, in a sentence',
  '    #   link: https://tickets.example.com/OPS-88',
];

function answerLines({ satisfied, link, ...answer }: Answer): readonly string[] {
  const fields = {
    ...answer,
    ...(link === undefined ? {} : { link }),
    ...(satisfied ? {} : { satisfied }),
  };
  const lines = stringify(fields, { defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'PLAIN' });
  return [
    '    answer:',
    ...lines
      .trimEnd()
      .split('\n')
      .map((line) => `      ${line}`),
  ];
}

/** What the locks of a target look like, for the head of the file. */
export function seenOf(target: string, locks: readonly LockSnapshot[]): readonly string[] {
  const names = locks.slice(0, 5).map(({ ref }) => ref.name);
  const layouts = new Set(locks.map(({ recognition }) => recognition.title));
  const unfenced = locks.filter(({ fence }) => fence.kind === 'none').length;
  const immortal = locks.filter(({ state }) => state === 'no-ttl').length;
  if (locks.length === 0) return [`${target}: no lock at this moment`];
  return [
    `${target}: ${locks.length} locks, such as ${names.join(', ')}`,
    `layouts: ${[...layouts].join(', ')}; ${unfenced} without a fence, ${immortal} without an end`,
  ];
}
