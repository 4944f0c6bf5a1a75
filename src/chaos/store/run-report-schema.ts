/** The shape of `run.json`, checked when a finished run is read again. */
import { z } from 'zod';
import { reasonCodes, type ExecutionReport, type RunReport } from '../model/run-report.ts';
import {
  statementOutcomes,
  confirmations,
  holderRelations,
  rejectionKinds,
} from '../model/sql-work.ts';
import { runEventKinds } from '../model/run-event.ts';
import { serverPlaces } from '../../base/domain/provenance.ts';

const verdict = z.enum(['held', 'violated', 'not-exercised', 'inconclusive']);
const outcome = z.enum(['passed', 'failed', 'inconclusive', 'interrupted', 'unreachable']);
/** No default: it would change the digest of an older report. */
const reasons = z.array(z.enum(reasonCodes));
/** JSON has no undefined: a field that was not known is left out. */
const maybeNumber = z.number().optional();

const evidence = z.object({
  source: z.string(),
  atMs: maybeNumber,
  fact: z.string(),
  proves: z.string(),
  holds: z.boolean(),
});

const step = z.object({
  id: z.string(),
  line: z.number(),
  text: z.string(),
  status: z.enum(['done', 'mismatch', 'failed', 'not-reached']),
  atMs: maybeNumber,
  note: z.string(),
});

const fault = z.object({
  id: z.string(),
  fault: z.string(),
  target: z.string(),
  beganAtMs: z.number(),
  endedAtMs: maybeNumber,
  proven: z.boolean(),
  isolation: z
    .object({
      server: z.string(),
      served: z.enum(['grants', 'renewals']),
      servedMs: z.number(),
      lastedMs: z.number(),
      hasStopped: z.boolean(),
    })
    .optional(),
  evidence: z.array(evidence),
});

const invariant = z.object({
  invariant: z.string(),
  bound: z.string().optional(),
  verdict,
  expected: verdict,
  because: z.string().optional(),
  reportOnly: z.boolean(),
  origin: z.enum(['custom', 'added']).optional(),
  exercised: z.number(),
  note: z.string(),
  witness: z.array(z.number()),
  witnessLines: z.array(z.string()),
  rows: z.array(z.record(z.string(), z.string().nullable())).optional(),
});

const statement = z.object({
  worker: z.string(),
  fence: z.string().nullable(),
  statement: z.string(),
  text: z.string(),
  outcome: z.enum(statementOutcomes),
  result: z.string(),
  rowCount: maybeNumber,
  error: z.enum(rejectionKinds).optional(),
  waited: z.boolean().optional(),
  values: z.record(z.string(), z.string()).optional(),
  writes: z.boolean().optional(),
  commitPosition: maybeNumber,
});

const event = z.object({
  kind: z.enum(runEventKinds),
  worker: z.string().optional(),
  text: z.string(),
  subject: z.string().optional(),
  fence: z.string().optional(),
  channel: z.enum(['lock', 'resource']).optional(),
  reply: z.string().optional(),
  outcome: z.enum(['ok', 'fail', 'unknown']).optional(),
  evidence: z.string().optional(),
  conflict: z.literal(true).optional(),
  atMs: maybeNumber,
  position: z.number(),
});

const orders = z.object({
  relation: z.enum(holderRelations),
  tokens: z.array(z.string()),
  count: z.number(),
  violated: z.number(),
  ran: maybeNumber,
  skipped: maybeNumber,
  errors: z.partialRecord(z.enum(rejectionKinds), z.number()).optional(),
  retries: maybeNumber,
  sessionsEnded: maybeNumber,
  maxPauseMs: maybeNumber,
  leftOut: z.array(z.string()).optional(),
  isExhaustive: z.boolean(),
  guards: z.array(z.string()),
  dependent: z.array(z.string()),
  elapsedMs: maybeNumber,
  firstViolation: z
    .object({
      title: z.string(),
      order: z.string(),
      pauseMs: maybeNumber,
      confirmation: z.enum(confirmations),
    })
    .optional(),
});

const execution: z.ZodType<ExecutionReport> = z.object({
  arm: z.string(),
  folder: z.string(),
  tookMs: z.number(),
  steps: z.array(step),
  faults: z.array(fault),
  invariants: z.array(invariant),
  timeline: z.array(
    z.object({
      atMs: z.number(),
      text: z.string(),
      result: z.string(),
      tone: z.enum(['plain', 'fault', 'refused', 'bad']),
    }),
  ),
  events: z.array(event).optional(),
  problems: z.array(z.string()),
  reasons: reasons.optional(),
  firstAttempt: z.object({ folder: z.string(), reasons, problems: z.array(z.string()) }).optional(),
  cutShort: z.string().optional(),
  protection: z.string().optional(),
  schedulerLagMs: z.number(),
  clockStepMs: maybeNumber,
  shortfalls: maybeNumber,
  statements: z.array(statement).optional(),
  grants: z.array(statement.pick({ worker: true, fence: true })).optional(),
  advice: z.string().optional(),
});
const maybeArm = execution.optional();

export const shardShape = z.object({ index: z.int().positive(), count: z.int().positive() });

const source = z.object({
  paths: z.array(z.string()),
  files: z.record(z.string(), z.string()),
  commit: z.string().optional(),
  tree: z.string().optional(),
  named: z.array(z.string()).optional(),
});

export const provenanceShape = z.object({
  place: z.enum(serverPlaces),
  target: z.string().optional(),
  versions: z.record(z.string(), z.string()).optional(),
  source: source.optional(),
});

export const runReportShape: z.ZodType<RunReport> = z.object({
  schemaVersion: z.literal(1),
  runId: z.string(),
  tool: z.string(),
  startedAt: z.string(),
  tookMs: z.number(),
  seed: z.string(),
  planHash: z.string(),
  outcome: outcome.or(z.literal('empty')),
  exitCode: z.number(),
  undoFailed: z.boolean(),
  isCore: z.literal(true).optional(),
  deployment: provenanceShape.optional(),
  compose: z
    .object({
      files: z.array(z.string()),
      services: z.array(z.string()),
      deployments: z.array(
        z.object({
          name: z.string(),
          kind: z.string(),
          servers: z.array(
            z.object({ name: z.string(), role: z.string(), product: z.string().optional() }),
          ),
        }),
      ),
      notes: z.array(z.string()),
    })
    .optional(),
  cluster: z
    .object({
      servers: z.int(),
      healthy: z.int(),
      problems: z.array(z.string()),
      kills: z.int(),
      mostKilledAtOnce: z.int(),
      longestOutageMs: maybeNumber,
      commandFailures: z.array(z.string()).optional(),
      lostData: z.boolean().optional(),
      repairs: z.array(z.string()).optional(),
      safeSteps: z.array(z.string()).optional(),
    })
    .optional(),
  cells: z.array(
    z.object({
      scenario: z.string(),
      title: z.string(),
      column: z.string(),
      protocol: z.string(),
      kind: z.string().optional(),
      hasLeader: z.boolean().optional(),
      target: z.string(),
      situation: z.object({ scenario: z.string(), fault: z.string().optional() }).optional(),
      orders: orders.optional(),
      replayOf: z.string().optional(),
      round: z.number(),
      seed: z.string().optional(),
      outcome,
      problems: z.array(z.string()),
      reasons: reasons.optional(),
      errorCode: z.string().optional(),
      main: maybeArm,
      controls: z.array(
        z.object({
          mutate: z.string(),
          result: z.enum([
            'went-red',
            'not-needed',
            'stayed-green',
            'prevented',
            'not-run',
            'inconclusive',
          ]),
          note: z.string(),
          arm: maybeArm,
          neverFailed: z.array(z.string()).optional(),
        }),
      ),
    }),
  ),
  notApplicable: z
    .array(
      z.object({
        scenario: z.string(),
        title: z.string(),
        column: z.string(),
        reason: z.string(),
        requested: z.literal(true).optional(),
        lacksPermission: z.boolean().optional(),
      }),
    ),
  shard: shardShape
    .extend({
      fingerprint: z.string(),
      planned: z.array(
        z.object({
          scenario: z.string(),
          title: z.string(),
          column: z.string(),
          protocol: z.string(),
        }),
      ),
    })
    .optional(),
  merged: z
    .object({
      lastStartedAt: z.string(),
      shards: z.array(shardShape.extend({ runId: z.string() })),
      problems: z.array(
        z.object({
          code: z.enum(['shard-missing', 'shard-duplicated', 'shard-mismatched']),
          message: z.string(),
          hint: z.string(),
        }),
      ),
    })
    .optional(),
  sources: z.record(z.string(), source).optional(),
  seal: z
    .object({
      files: z.array(z.object({ path: z.string(), bytes: z.number(), sha256: z.string() })),
      report: z.string(),
    })
    .optional(),
});
