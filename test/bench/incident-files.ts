/** The past grants of one lock, as a recording and as an application's events. */
import { writeFileSync } from 'node:fs';
import { WatchRecorder } from '../../src/on-call/recordings/recorder.ts';
import { applyPoll } from '../../src/on-call/watch/changes.ts';
import { copyMemory, nothingSeen } from '../../src/on-call/watch/observation.ts';
import { inspect, lockOf } from '../helpers/looks.ts';
import { clusterAt } from './recorded-listing.ts';
import { hex } from './redis-fill.ts';

export async function writeRecording(
  file: string,
  url: string,
  name: string,
  grants: number,
): Promise<void> {
  const { target } = await clusterAt(url);
  const onProblem = (problem: string | undefined): never => {
    throw new Error(`the recording cannot be written: ${problem}`);
  };
  const recorder = await WatchRecorder.open(
    file,
    { tool: 'bench', targets: [target] },
    { onProblem },
  );
  const memory = copyMemory(nothingSeen);
  for (let grant = 0; grant < grants; grant += 1) {
    const look = inspect(grant * 1000, [lockOf({ name, owners: [hex(grant)] })], { target });
    recorder.add(applyPoll(memory, look), look.at);
    if (grant % 1000 === 0) await recorder.flush();
  }
  await recorder.close();
}

/** Eight workers take the lock `r` in turn, and write once. */
export function writeEvents(file: string, grants: number): void {
  const events: object[] = [{ schemaVersion: 1, kind: 'header', clock: 'bench' }];
  for (let attempt = 1; attempt <= grants; attempt += 1) {
    const [worker, fence] = [`w${attempt % 8}`, String(attempt)];
    const steps = [
      ['acquire', { leaseMs: 2000 }, { fence }],
      ['write', { resource: 'orders', fence }, { accepted: true }],
      ['release', {}, {}],
    ] as const;
    for (const [action, asked, got] of steps) {
      const op = { process: worker, op: `${attempt}${action}` };
      const now = (): object => ({ atNs: `${events.length}000000` });
      events.push({
        kind: 'invoke',
        ...now(),
        ...op,
        worker,
        attempt,
        action,
        lock: 'r',
        ...asked,
      });
      events.push({ kind: 'complete', ...now(), ...op, outcome: 'ok', ...got });
    }
  }
  writeFileSync(file, events.map((event) => `${JSON.stringify(event)}\n`).join(''));
}
