/** Faults with broken injectors, keyed by defect. */
import { rmSync, writeFileSync } from 'node:fs';
import {
  createClockJump,
  type ClockSetter,
} from '../../../../src/scenario-run/faults/clock-jump.ts';
import { createCut, type Cutter } from '../../../../src/scenario-run/faults/cut.ts';
import { createDelay, type Delayer } from '../../../../src/scenario-run/faults/delay.ts';
import { createExhaustPool } from '../../../../src/scenario-run/faults/exhaust-pool.ts';
import { createHalfOpen } from '../../../../src/scenario-run/faults/half-open.ts';
import type { Fault } from '../../../../src/scenario-run/faults/fault.ts';
import { createRetryHerd } from '../../../../src/scenario-run/faults/retry-herd.ts';
import { createStarve, type Starver } from '../../../../src/scenario-run/faults/starve.ts';
import type { FaultFacts } from './fault.contract.ts';

const halfMs = 400;
const nothing = (): void => undefined;

/** Short timeouts, because mutants are never proven. */
const impatient = { beginMs: 700, healMs: 1500 };
const badStarve = (broken: Partial<Starver>): Fault => createStarve(broken, impatient.beginMs);
const badClock = (broken: ClockSetter): Fault => createClockJump(broken, impatient.beginMs);
const badDelay = (broken: Delayer): Fault => createDelay(broken, impatient);
const badCut = (broken: Partial<Cutter>): Fault => createCut(broken, impatient);

export const starveMutants: FaultFacts['mutants'] = {
  'does nothing': badStarve({ begin: nothing }),
  'starves it half the time': badStarve({
    begin(worker, file, atMostMs) {
      writeFileSync(file, '');
      worker.starve(file, atMostMs);
      setTimeout(() => {
        rmSync(file);
      }, halfMs);
    },
  }),
  'stops the process instead': badStarve({
    begin: (worker) => void worker.signal('SIGSTOP'),
    end: nothing,
  }),
  'never lets it go': badStarve({ end: nothing }),
};

export const poolMutants: FaultFacts['mutants'] = {
  'does nothing': createExhaustPool(nothing),
  'uses it up half the time': createExhaustPool((worker, exhausted) => {
    worker.exhaustPool(exhausted);
    setTimeout(() => {
      worker.exhaustPool(false);
    }, halfMs);
  }),
  'never frees it': createExhaustPool((worker, exhausted) => {
    if (exhausted) worker.exhaustPool(true);
  }),
  'stops the process instead': createExhaustPool((worker, exhausted) => {
    // Let the worker reply first. It cannot reply once stopped.
    setTimeout(() => void worker.signal(exhausted ? 'SIGSTOP' : 'SIGCONT'), 50);
  }),
};

export const herdMutants: FaultFacts['mutants'] = {
  'does nothing': createRetryHerd(() => Promise.resolve(), impatient.beginMs),
  'tries once each': createRetryHerd(async (tryOnce) => {
    await tryOnce();
  }, impatient.beginMs),
  'tries half the time': createRetryHerd(async (tryOnce, stopped) => {
    const untilMs = performance.now() + halfMs;
    while (!stopped.aborted && performance.now() < untilMs) await tryOnce();
  }, impatient.beginMs),
  'never stops': createRetryHerd(async (tryOnce) => {
    for (;;) await tryOnce();
  }, impatient.beginMs),
};

/** These mutants end before the worker abandons the half-open connection. */
export const halfOpenMutants: FaultFacts['mutants'] = {
  'does nothing': createHalfOpen({ halve: nothing }),
  'tells the worker at once': createHalfOpen({
    halve(proxy) {
      proxy.halve();
      proxy.closeHalves();
    },
  }),
  'tells the worker half-way': createHalfOpen({
    halve(proxy) {
      proxy.halve();
      setTimeout(() => {
        proxy.closeHalves();
      }, 50);
    },
  }),
  'never ends': createHalfOpen({ close: nothing }),
};

export const clockMutants: FaultFacts['mutants'] = {
  'does nothing': badClock(nothing),
  'sets it the other way': badClock((worker, byMs) => {
    worker.setClock(-byMs);
  }),
  'sets it half as far': badClock((worker, byMs) => {
    worker.setClock(byMs / 2);
  }),
  'sets it half the time': badClock((worker, byMs) => {
    worker.setClock(byMs);
    setTimeout(() => {
      worker.setClock(0);
    }, halfMs);
  }),
  'never sets it right': badClock((worker, byMs) => {
    if (byMs !== 0) worker.setClock(byMs);
  }),
  'stops the process instead': badClock((worker, byMs) => {
    void worker.signal(byMs === 0 ? 'SIGCONT' : 'SIGSTOP');
  }),
};

export const oneWayMutants: FaultFacts['mutants'] = {
  'does nothing': badCut({ cut: nothing }),
  'cuts half the time': badCut({
    cut(proxy, way) {
      proxy.cut(way);
      setTimeout(() => {
        proxy.heal();
      }, halfMs);
    },
  }),
  'never heals': badCut({ heal: nothing }),
  'cuts both ways': badCut({
    cut(proxy) {
      proxy.cut('both');
    },
  }),
  'cuts the other way': badCut({
    cut(proxy, way) {
      proxy.cut(way === 'to-server' ? 'to-worker' : 'to-server');
    },
  }),
};

export const delayMutants: FaultFacts['mutants'] = {
  'does nothing': badDelay(nothing),
  'delays half the time': badDelay((proxy, way, delayMs) => {
    proxy.delay(way, delayMs);
    setTimeout(() => {
      proxy.delay(way, 0);
    }, halfMs / 2);
  }),
  'never ends': badDelay((proxy, way, delayMs) => {
    if (delayMs > 0) proxy.delay(way, delayMs);
  }),
  'delays both ways': badDelay((proxy, _, delayMs) => {
    for (const way of ['to-server', 'to-worker'] as const) proxy.delay(way, delayMs);
  }),
  'delays the other way': badDelay((proxy, way, delayMs) => {
    proxy.delay(way === 'to-server' ? 'to-worker' : 'to-server', delayMs);
  }),
};
