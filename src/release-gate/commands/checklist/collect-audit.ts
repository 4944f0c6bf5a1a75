/** The first step of `checklist --collect`: identifies the chosen servers, and audits them. */
import { standingOf, type ServiceEvidence } from '../../checklist/evidence.ts';
import { observedLeaseMs, observedLocks } from '../../checklist/observed.ts';
import type { GatedService } from '../../model/checklist.ts';
import type { CaseServers } from '../../../chaos/result/result.ts';
import { lockChannel } from '../../../chaos/model/app-report.ts';
import { ignoreExpected } from '../../../base/domain/errors.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { labPrimaryName } from '../../../app-test/testbed/temporary-servers.ts';
import { parseTarget, targetKinds } from '../../../systems/registry.ts';
import { planCompose, withCopy } from '../../../cli/runs/compose.ts';
import type { Io } from '../../../cli/io.ts';
import { provenanceOf } from '../../../cli/runs/provenance.ts';
import { namedTarget } from '../../../cli/target-options.ts';
import { audit } from '../audit/run.ts';
import { refuseLiveServerOptions, usage } from '../../../cli/runs/lab-options.ts';
import type { ChecklistOptions } from './options.ts';
import { collectedAuditFile, saveInRuns } from './saved-runs.ts';
import { printable } from '../../../base/platform/terminal/escape.ts';
import { lockIn } from '../../../scenario-run/commands/run/compose.ts';
import { faultsWhere } from '../../../chaos/fault-table/table.ts';
import { permissionsOf } from '../../../cli/runs/permission.ts';

export type CollectingServers = Pick<CaseServers, 'kind' | 'place' | 'target'> & {
  readonly primaryName?: string | undefined;
};

/** A saved audit can have a URL that this version does not accept. */
function targetOf({ target }: GatedService): Target | undefined {
  try {
    return target === undefined ? undefined : parseTarget(target);
  } catch (error) {
    ignoreExpected(error);
    return undefined;
  }
}

/** Undefined unless the application files name one system. */
function serviceOfPrograms({ files, identify }: ServiceEvidence): GatedService | undefined {
  const named = files.flatMap(({ isApplication, kinds }) => (isApplication ? kinds : []));
  const [system, other] = new Set(named.map((word) => identify(word.toLowerCase())?.kind));
  return system === undefined || other !== undefined ? undefined : { system };
}

/** @throws {UsageError} `which-target` if nothing from these servers could count */
export async function auditChosenServers(
  options: ChecklistOptions,
  evidence: ServiceEvidence,
  io: Io,
): Promise<CollectingServers> {
  const { services } = evidence;
  if (options.lab === true || options.compose !== undefined) {
    refuseLiveServerOptions(options);
    const service = services[0] ?? serviceOfPrograms(evidence);
    if (service === undefined)
      throw usage(
        'which-target',
        'the checklist does not name its lock system',
        'Add `lock: { system: redis }` with your system, or pass its audit with --audit.',
      );
    if (options.compose !== undefined) return auditCopy(options, evidence, io);
    if (evidence.audits.length === 0 && options.testsOnly !== true)
      io.err(
        'fencepost: the lab is not audited; to audit your lock service, use --target or --context instead of --lab\n',
      );
    return { kind: service.system, place: 'lab', primaryName: labPrimaryName(targetOf(service)) };
  }
  const chosen = await namedTarget(options, io);
  const { target } = chosen;
  // A mistyped fault must not wait until the lab has finished.
  await permissionsOf({ faultNames: faultsWhere(() => true) }, chosen, options, io);
  const servers = { kind: target.kind, ...provenanceOf(displayTarget(target), io.env) };
  if (standingOf(servers, evidence) === 'other-system') {
    const message = `the checklist is for ${services.map(({ system }) => system).join(' and ')}, but the target is ${target.kind}`;
    throw usage(
      'which-target',
      message,
      'Choose the servers of that system, or correct `lock` in the checklist.',
    );
  }
  await saveAudit(options, evidence, io);
  return { ...servers, primaryName: labPrimaryName(target) };
}

async function auditCopy(
  options: ChecklistOptions,
  evidence: ServiceEvidence,
  io: Io,
): Promise<CollectingServers> {
  const place = 'compose';
  const kinds = targetKinds().filter(
    (kind) => standingOf({ kind, place }, evidence) !== 'other-system',
  );
  const plan = await planCompose(options, [{ name: lockChannel, kinds }], io);
  return withCopy(plan, options, io, async ({ deployments }) => {
    const lock = lockIn(deployments);
    await saveAudit({ ...options, target: [lock.secretUrl] }, evidence, io);
    return { kind: lock.kind, place };
  });
}

async function saveAudit(
  options: ChecklistOptions,
  evidence: ServiceEvidence,
  io: Io,
): Promise<void> {
  const file = collectedAuditFile(options.runs);
  const out = (text: string): Promise<void> => {
    saveInRuns(file, text, io);
    return Promise.resolve();
  };
  // The checklist applies the waivers, so that a deleted one stops counting at once.
  await audit(
    {
      ...options,
      waivers: undefined,
      observedLeaseMs: observedLeaseMs(evidence),
      testedLocks: observedLocks(evidence),
      failOn: 'med',
      output: 'json',
    },
    { ...io, out, env: { ...io.env, FENCEPOST_WAIVERS: undefined } },
  );
  const profile = options.profile === undefined ? '' : `, with ${options.profile}`;
  io.err(`fencepost: audit in ${printable(file + profile)}\n`);
}
