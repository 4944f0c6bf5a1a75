/** Turns the options of `release` into a request, for one lock or for each lock of a capture. */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { UsageError } from '../../../base/domain/errors.ts';
import { globMatcher } from '../../../base/domain/glob.ts';
import { operatorHoldPrefix } from '../../../locks/model/release.ts';
import type { RowEdit } from '../../../locks/model/row.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { ExecuteOptions } from '../../release/execute.ts';
import { soonMs } from '../../release/guards/owner.ts';
import type { PlanRequest } from '../../release/plan.ts';
import type { ChosenTarget } from '../../../cli/chosen-targets.ts';
import type { FenceKeyRule } from '../../../cli/config/contexts-schema.ts';
import type { Io } from '../../../cli/io.ts';
import { operator, requestedAction, userName, requireReason } from '../common/release-consent.ts';
import type { ReleaseCommandOptions } from './options.ts';
import { Sightings } from '../../sightings/sightings.ts';

/** The `--notify` command may have to reach several resources. */
const notifyMs = 30_000;
const defaultVerifyMs = 10_000;
const dialogueVerifyMs = 3_000;

type ContextRules = Pick<PlanRequest, 'context' | 'production'>;
type RequestedRelease = Omit<PlanRequest, keyof ContextRules>;

/** Adds the rules and the fence key of the target's context. */
export function underContext(
  requested: RequestedRelease,
  { context }: ChosenTarget,
  rules: ContextRules,
  { confirm, output, from }: ReleaseCommandOptions,
): PlanRequest {
  // With --confirm or JSON output, the user does not read the plan before the release.
  const planIsRead = requested.interactive && confirm === undefined && output === 'text';
  return {
    ...requested,
    ...rules,
    dialogue: planIsRead && (rules.production === undefined || from === undefined),
    fenceFloor: requested.fenceFloor ?? fenceKeyOf(requested.ref.name, context?.fenceKeys ?? []),
  };
}

export function executeOptions(
  { dialogue, production }: PlanRequest,
  { timeout, verify }: ReleaseCommandOptions,
): ExecuteOptions {
  const verifyMs =
    verify ?? (dialogue === true && production === undefined ? dialogueVerifyMs : defaultVerifyMs);
  return { operator: operator(), timeoutMs: timeout, verifyMs, notifyMs };
}

/** Returns the fence key that the context configures for this lock name. */
function fenceKeyOf(name: Text, keys: readonly FenceKeyRule[]): Text | undefined {
  const found = keys.find(({ locks }) => globMatcher([locks], 'exact')(name));
  return found === undefined ? undefined : parseText(found.key.replaceAll('{name}', () => name));
}

export function toRequest(name: string, options: ReleaseCommandOptions, io: Io): RequestedRelease {
  const action = requestedAction(name, options, io);
  const holderStopped = requireReason('--holder-stopped', options.holderStopped, options);
  return {
    ...action,
    reason: action.reason ?? holderStopped,
    holderStopped,
    holdMs: options.hold,
    edit: editOf(options),
    endSession: options.endSession === true,
    fenceFloor: options.fenceFloor === undefined ? undefined : parseText(options.fenceFloor),
    notify: options.notify,
    observe: options.observe,
    sample: options.sample,
    sightings: new Sightings(io.env),
    holdOwner: stringToText(
      `${operatorHoldPrefix}${userName()}@${hostname()}:${randomBytes(8).toString('hex')}`,
    ),
    soonMs,
  };
}

/** @throws {UsageError} `bad-set` */
function editOf({ set = [], deleteRow }: ReleaseCommandOptions): RowEdit | undefined {
  const bad = set.find((one) => one.indexOf('=') < 1);
  if (bad !== undefined)
    throw new UsageError(`--set "${stringToText(bad)}" is not in the form COLUMN=VALUE`, {
      code: 'bad-set',
      hint: 'write --set status=queued or --set locked_by=NULL',
    });
  return set.length > 0 || deleteRow ? { set, deletes: deleteRow === true } : undefined;
}
