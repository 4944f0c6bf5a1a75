/** Reads audits saved with `fencepost audit -o json`, for the checklist. */
import { z } from 'zod';
import { noteOwnFile } from '../../chaos/store/own-files.ts';
import { parseJson } from '../../base/domain/json.ts';
import { type Judgement, severities } from '../../locks/model/audit/audit-report.ts';
import type { SavedAudit } from '../model/checklist.ts';
import { systemReason, UsageError } from '../../base/domain/errors.ts';
import { readText, writtenByPrograms } from '../../base/platform/files/bounded-text.ts';
import { serverPlaces } from '../../base/domain/provenance.ts';

const provenanceShape = z.object({
  place: z.enum(serverPlaces),
  target: z.string().optional(),
  versions: z.record(z.string(), z.string()).optional(),
  source: z
    .object({ paths: z.array(z.string()), files: z.record(z.string(), z.string()) })
    .optional(),
});

const checkShape = z.object({
  id: z.string(),
  title: z.string().optional(),
  severity: z.enum(severities),
  state: z.enum(['pass', 'fail', 'unknown', 'not-applicable', 'waived']),
  was: z.enum(['fail', 'unknown']).default('fail'),
  found: z.string().optional(),
  wanted: z.string().optional(),
  reason: z.string().optional(),
  assumesLease: z.boolean().optional(),
  sawNoLock: z.boolean().optional(),
  waiver: z.object({ owner: z.string(), expires: z.string(), reason: z.string() }).optional(),
});

const auditShape = z.object({
  target: z.string(),
  deployment: provenanceShape.optional(),
  at: z.iso.datetime(),
  failOn: z.enum(severities),
  checks: z.array(checkShape),
  profileChecks: z.array(checkShape).optional(),
});

/** Accepts the output of `audit` for one target or for several. */
const fileShape = z.union([
  auditShape.extend({ schemaVersion: z.literal(1) }).transform((audit) => [audit]),
  z
    .object({ schemaVersion: z.literal(1), audits: z.array(auditShape) })
    .transform(({ audits }) => audits),
]);

/**
 * Reads the audits in one file.
 * @throws {UsageError} `audit-file` if it is unreadable or not an audit report
 */
export async function readSavedAudits(file: string): Promise<readonly SavedAudit[]> {
  const text = await readText(file, writtenByPrograms).catch((cause: unknown) => {
    throw wrong(`cannot read the audit "${file}": ${systemReason(cause)}`, cause);
  });
  const parsed = fileShape.safeParse(parseJson(text));
  if (!parsed.success) throw wrong(`"${file}" is not a JSON audit report`, parsed.error);
  noteOwnFile(file);
  return parsed.data.map(({ checks, profileChecks = checks, ...audit }) => ({
    ...audit,
    // The checklist applies the waiver itself, because it may have ended since the audit.
    checks: profileChecks.map((check) => {
      const state = stateOf(check, (audit.deployment?.place ?? 'live') === 'live');
      return { ...check, state, text: words({ ...check, state }) };
    }),
    otherFindings: checks
      .filter(
        ({ id, state }) =>
          state === 'fail' && profileChecks.some((own) => own.id === id && own.state !== 'fail'),
      )
      .map(words),
  }));
}

/** No application uses temporary servers during an audit, so no audit of them can see a lock. */
function stateOf(
  { state, was, sawNoLock }: z.output<typeof checkShape>,
  isLive: boolean,
): Judgement['state'] {
  if (sawNoLock === true) return isLive ? 'unknown' : 'not-applicable';
  return state === 'waived' ? was : state;
}

function words({ state, found, wanted, reason }: z.output<typeof checkShape>): string {
  const seen = found ?? reason ?? '';
  return state === 'fail' ? `${seen}; expected ${wanted ?? '?'}` : seen;
}

function wrong(message: string, cause: unknown): UsageError {
  const hint = 'Create one with: fencepost audit -o json > audit.json';
  return new UsageError(message, { code: 'audit-file', hint, cause });
}
