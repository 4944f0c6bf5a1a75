/** Checks the `serial` invariants at the end of a trial. */
import { Inconclusive } from '../inconclusive.ts';
import { changedData } from '../baseline-checks.ts';
import type { InstanceName, Violation } from '../../domain/run/app-report.ts';
import type { Exchange } from '../instance/trace.ts';
import { ignoreMatcher, serialInvariants } from '../serial/data-state.ts';
import { checkSerial, type Participation } from '../serial/invariant.ts';
import { gaveUp } from '../strategies/gave-up.ts';
import type { RecordedViolation } from './record.ts';
import type { Scene } from './scene.ts';
import type { WorldState } from './state.ts';

type Participations = Readonly<Record<InstanceName, Participation>>;

/** @param state from before the instances were stopped @throws {Inconclusive} */
export async function serialViolations(
  scene: Scene,
  state: WorldState,
): Promise<readonly RecordedViolation[]> {
  const { context, baseline, execution } = scene;
  const { serialRuns } = baseline;
  const specs = serialInvariants(context).filter(
    ({ under, ignore }) =>
      under.includes(scene.fault) && serialRuns.seesWork(ignoreMatcher(ignore)),
  );
  if (specs.length === 0) return [];
  const data = await execution.readData();
  const participation = {
    A: participationOf(scene, state, 'A'),
    B: participationOf(scene, state, 'B'),
  };
  const check = (how: Participations): readonly Violation[] =>
    specs.flatMap(
      (spec) => checkSerial(spec, data, { serialRuns, participation: how }, context.redact) ?? [],
    );
  const violations = check(participation);
  const [undecided] = violations.length > 0 ? [] : check(byWrites(scene, participation));
  // Only the program's caller knows whether work that was reported as failed may be lost.
  if (undecided !== undefined) {
    throw new Inconclusive(
      'invariant-unchecked',
      `cannot decide invariant ${undecided.invariant}: an instance made all its writes and then reported a failure, and its work is missing from the data`,
      `This is a lost update unless its caller repeats the work. Make the write conditional, or remove ${scene.fault} from "under" and add an invariant of your own.`,
    );
  }
  for (const { name } of specs) scene.checked.add(name);
  return violations.map((violation) => ({
    ...violation,
    requestsMs: requestsBehind(violation, execution.exchanges),
  }));
}

/** Counts a failed instance as having worked if it made exactly the writes of a successful run, outside a transaction. */
function byWrites({ execution, baseline }: Scene, participation: Participations): Participations {
  const writesIn = (exchanges: readonly Exchange[]): readonly Exchange[] =>
    exchanges.filter(
      (one) => one.ordinal > 0 && changedData(one, baseline.scope) && !one.lockEffect,
    );
  const signaturesOf = (writes: readonly Exchange[]): string =>
    String(writes.map(({ signature }) => signature).sort());
  const of = (name: InstanceName): Participation => {
    const writes = writesIn(execution.exchanges.filter(({ actor }) => actor === name));
    const isComplete =
      writes.length > 0 &&
      !writes.some(({ request }) => request.transactional) &&
      baseline.aloneRuns[name].some((run) => signaturesOf(writesIn(run)) === signaturesOf(writes));
    return participation[name] === 'failed' && isComplete ? 'worked' : participation[name];
  };
  return { A: of('A'), B: of('B') };
}

/** The times of the HTTP writes that differ. */
function requestsBehind(
  { differences = [] }: Violation,
  exchanges: readonly Exchange[],
): readonly (number | undefined)[] {
  return exchanges
    .filter(({ channel, request }) =>
      differences.some(({ on, table }) => on === channel && table === request.text),
    )
    .map(({ repliedMs }) => repliedMs);
}

function participationOf(scene: Scene, state: WorldState, name: InstanceName): Participation {
  const own = state[name];
  if (gaveUp(name, own, scene.baseline)) return 'idle';
  const { program, triggers } = scene.instance(name);
  // A rejected login may be the very work that is tested.
  const answer = triggers.get(name)?.text;
  const isUsual = answer !== undefined && answer === scene.baseline.aloneAnswers[name];
  const wasKilled = program.ended?.startsWith('signal') === true;
  return (own.failed && !isUsual) || wasKilled ? 'failed' : 'worked';
}
