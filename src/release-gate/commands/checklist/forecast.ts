/** What a release will need whatever the tests show. `--collect` says that before it starts them. */
import { listOf } from '../../../base/domain/amount.ts';
import { traitsOf } from '../../../chaos/fault-table/table.ts';
import { coreSituationsOn } from '../../../chaos/model/core.ts';
import { serverLayoutOf } from '../../../chaos/protocol/system-traits.ts';
import { chaosSystems } from '../../../systems/registry.ts';
import { newestAudits, standingOf } from '../../checklist/evidence.ts';
import { judgeChecklist } from '../../checklist/judge.ts';
import { gatedTracks } from '../../checklist/tracks.ts';
import { finding, waiverOf } from '../../checklist/waivers.ts';
import type { ChecklistReport } from '../../model/checklist.ts';
import { pointsText } from '../../reports/decision.ts';
import { subjectsOf, type Collection } from './collect-plan.ts';

export async function forecastLines(collection: Collection): Promise<readonly string[]> {
  const { checklist, evidence, options } = collection;
  const report = judgeChecklist(checklist, evidence, options.testsOnly);
  const ofDeployment = options.testsOnly ? [] : [...answers(report), ...checks(report, collection)];
  return [...ofDeployment, ...(await failover(collection))];
}

/** Without the answers that depend on what the audit finds in the locks of the tests. */
function answers({ points, file }: ChecklistReport): readonly string[] {
  const open = points.filter(({ sources }) =>
    sources.some(({ needsAnswer, source }) => needsAnswer && source !== 'evidence'),
  );
  if (open.length === 0) return [];
  return [`signed answers to ${pointsText(open.map(({ number }) => number))}, in ${file}`];
}

function checks({ findings }: ChecklistReport, { evidence }: Collection): readonly string[] {
  const settled = newestAudits(evidence.audits)
    .flatMap((audit) => audit.checks)
    .filter(({ sawNoLock, assumesLease }) => (sawNoLock ?? assumesLease) === undefined);
  const open = settled.filter(({ id }) => findings.some((one) => one.id === id && !one.waiver));
  const names = [...new Set(open.map(({ id, title }) => (title ? `${id} (${title})` : id)))];
  return names.length === 0 ? [] : [`a fix or a waiver for ${listOf(names)}`];
}

async function failover(collection: Collection): Promise<readonly string[]> {
  const { servers, options, evidence } = collection;
  const { kind = '', place } = servers;
  const needsWaiver = (id: 'untested-fault' | 'untested-deployment', ...of: string[]): boolean =>
    subjectsOf(collection).some(({ name }) => !waiverOf(finding(id, name, ...of), evidence));
  const support = (await chaosSystems()).supportOf(kind);
  if (support.cluster === undefined)
    return needsWaiver('untested-fault', 'failover')
      ? [`a waiver for untested-fault, because fencepost cannot test a failover of ${kind}`]
      : [];
  if (options.testsOnly === true || place === 'compose' || !needsWaiver('untested-deployment'))
    return [];
  return hasFailoverOnDeployment(collection)
    ? []
    : [deploymentLine(coreSituationsOn(serverLayoutOf(support, kind)).at(-1)?.fault ?? '')];
}

function hasFailoverOnDeployment({ servers, options, evidence }: Collection): boolean {
  const isAllowed = options.allow?.some((one) => traitsOf(one).standsFor.includes('failover'));
  if (isAllowed === true && standingOf(servers, evidence) === 'deployment') return true;
  return gatedTracks(evidence, Infinity).some(
    ({ standing, circumstances, outdated }) =>
      standing === 'deployment' && outdated === undefined && circumstances.includes('failover'),
  );
}

function deploymentLine(fault: string): string {
  const needs = traitsOf(fault).servers?.live({
    hasFailoverCommand: false,
    movesLeaderByRequest: false,
  });
  return typeof needs === 'string'
    ? `a waiver for untested-deployment, because ${fault} runs only in the lab`
    : `a failover of your own servers (--context with --allow ${fault}, or --compose), or a waiver for untested-deployment`;
}
