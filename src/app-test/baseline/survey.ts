/** Runs each of the `operations` alone, in a new process, to see what it reads and writes. */
import { isOtherProgram } from '../file/schema.ts';
import { operationLabel } from '../../chaos/model/operation-pairs.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { firstDrainMs, firstIdleMs } from '../testbed/timing.ts';
import { varsOf, type CallerSteps } from '../file/actions.ts';
import type { AppFile } from '../file/read.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Exchange } from '../traffic/trace.ts';
import { workOf } from '../traffic/transactions.ts';
import { findIdleRun, profileWith, type SurveyRun, type IdleRun } from './idle-run.ts';
import { withoutTimers } from '../traffic/background.ts';
import { warmUp } from './warm-up.ts';
import { getOrInsert } from '../../base/domain/get-or-insert.ts';

/** An operation, performed by one of the callers. */
export interface CalledOperation {
  readonly label: string;
  readonly name: string;
  readonly steps: CallerSteps;
  readonly vars: AppFile['app']['vars'];
  readonly isSecondCaller: boolean;
}

export interface SurveyedOperation extends CalledOperation {
  readonly run: SurveyRun;
  /** Without what the service sends on its own. */
  readonly work: readonly Exchange[];
}

export function calledOperations({ app }: AppFile): readonly CalledOperation[] {
  return (app.b?.vars === undefined ? [false] : [false, true]).flatMap((isSecondCaller) =>
    Object.entries(app.operations ?? {}).map(([name, steps]) => ({
      name,
      steps,
      isSecondCaller,
      label: operationLabel(name, isSecondCaller),
      vars: varsOf(app, isSecondCaller ? 'B' : 'A'),
    })),
  );
}

/** The file that has these two as its triggers. */
export function withTriggers(file: AppFile, a: CalledOperation, b: CalledOperation): AppFile {
  const { app } = file;
  const trigger = a.name === b.name ? undefined : b.steps;
  const vars = a.isSecondCaller === b.isSecondCaller ? undefined : b.vars;
  const own = { env: {}, ...app.b, trigger, vars };
  const isDistinct = (trigger ?? vars) !== undefined || isOtherProgram(app);
  const first = { operations: undefined, trigger: a.steps, vars: a.vars };
  return { ...file, app: { ...app, ...first, b: isDistinct ? own : undefined } };
}

export class Survey {
  readonly testbed: Testbed;
  /** A run that has failed is not repeated either. */
  readonly #runs = new Map<string, Promise<SurveyedOperation>>();
  readonly #idleRuns: IdleRun[] = [];
  /** The service has sent nothing on its own, so no poll can pick up work long after an answer. */
  #isPassive = false;

  constructor(testbed: Testbed) {
    this.testbed = testbed;
  }

  /** @throws {Inconclusive} */
  of(operation: CalledOperation, role: InstanceName): Promise<SurveyedOperation> {
    const name = isOtherProgram(this.testbed.file.app) ? role : 'A';
    return getOrInsert(this.#runs, `${name} ${operation.label}`, () =>
      this.#run(operation, name).catch((error: unknown) => {
        if (!(error instanceof Inconclusive)) throw error;
        const { code, message, hint } = error.problem;
        throw new Inconclusive(code, `operation ${operation.label}: ${message}`, hint);
      }),
    );
  }

  async #run(operation: CalledOperation, name: InstanceName): Promise<SurveyedOperation> {
    const file = withTriggers(this.testbed.file, operation, operation);
    const testbed = { ...this.testbed, file };
    const patienceMs = this.#isPassive ? firstDrainMs : firstIdleMs;
    const run = await warmUp(testbed, name, { label: operation.label, patienceMs });
    const { valve, triggered } = run.instance;
    const { exchanges } = valve.trace;
    const isUnprompted = ({ arrivedMs, request }: Exchange): boolean =>
      arrivedMs > (triggered?.atMs ?? 0) || request.blocking === true;
    this.#isPassive =
      (this.#isPassive || this.#idleRuns.length === 0) &&
      testbed.file.app.companions === undefined &&
      !exchanges.some(isUnprompted);
    const earlier = isOtherProgram(file.app) ? [] : this.#idleRuns;
    const idleRun = await findIdleRun(testbed, run, run.scope, earlier);
    this.#idleRuns.push(idleRun);
    const { background = new Map() } = profileWith(idleRun, run, []);
    const work = withoutTimers(workOf(exchanges), idleRun.recurring, background);
    return { ...operation, run: { ...run, idleRun }, work };
  }
}
