/** The driver's rules, on sockets that a fake source silences. The soak group `live-safety` uses real servers. */
import { createServer } from 'node:net';
import fc from 'fast-check';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { redactCommand } from '../../../../src/chaos/drivers/server-command.ts';
import * as owedRestoration from '../../../../src/base/platform/owed-restoration.ts';
import { ServerDriver } from '../../../../src/chaos/drivers/server-driver.ts';
import type { ServerSource } from '../../../../src/chaos/drivers/server-source.ts';
import type { Undo } from '../../../../src/chaos/recovery/undo-journal.ts';
import { Secret } from '../../../../src/base/domain/target.ts';
import { listenOn } from '../../../../src/chaos/proxy/listen.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { until } from '../../../helpers/until.ts';
import { known } from '../../../../src/base/domain/known.ts';
import { deferred } from '../../../../src/base/domain/deferred.ts';

const down = new Set<string>();
const members = await Promise.all(
  ['a', 'b', 'c'].map(async (name) => {
    const server = createServer((socket) => {
      socket
        .on('error', () => undefined)
        .end(down.has(name) ? '' : 'hello')
        .resume();
    });
    return { name, ...(await listenOn(server, '127.0.0.1', 0)) };
  }),
);
afterAll(() => Promise.all(members.map((member) => member.close())));

/** @param behave runs before each command, and returns its failure */
function openDriver(
  behave: (action: string, name: string) => Promise<string | undefined>,
  voters: string[] = [],
) {
  down.clear();
  const entries: (Undo | undefined)[] = [];
  const journal = {
    will: (_: string, undo: Undo) => entries.push(undo) - 1,
    did: (_: string, undo: Undo) => entries.push(undo) - 1,
    failure: undefined,
    flush: () => Promise.resolve(),
    done: (id: number) => (entries[id] = undefined),
  };
  const source: ServerSource = {
    target: parseTarget('redis://127.0.0.1:1'),
    members,
    recoveryMs: 0,
    protectsData: false,
    mostDown: 2,
    can: () => true,
    access: {
      greeting: 'hello',
      witnesses: {
        write: () => Promise.resolve(),
        read: () => Promise.resolve('1'),
        remove: () => Promise.resolve(),
      },
      missingGrants: () => Promise.resolve([]),
      discover: () => Promise.resolve([]),
      entryPoints: () => Promise.resolve([]),
      isCutOff: () => Promise.resolve(undefined),
      openLeaseProbe: () => Promise.reject(new Error('no test partitions these servers')),
      health: () =>
        Promise.resolve({
          problems: [...down].map((subject) => ({ subject, text: 'is down' })),
          replicaSet: undefined,
          voters: known(voters),
        }),
    },
    async act(action, { name }) {
      const failure = await behave(action, name);
      if (failure === undefined) down[['kill', 'freeze'].includes(action) ? 'add' : 'delete'](name);
      return failure;
    },
    undoOf: (action, { name, endpoint }) => ({
      type: action === 'start' ? 'start-server' : 'thaw-server',
      name,
      command: '',
      folder: '',
      ...endpoint,
    }),
  };
  const ctrlC = new AbortController();
  const pending = () => entries.flatMap((undo) => (undo && 'name' in undo ? undo.name : []));
  const notes: string[] = [];
  const onNote = (note: string) => void notes.push(note);
  return {
    driver: new ServerDriver(source, { journal, signal: ctrlC.signal, onNote }),
    ctrlC,
    pending,
    notes,
  };
}

test('whatever fails, few servers are down, and the journal and the report name them', async () => {
  const behaviors = fc.array(fc.constantFrom('works', 'works', 'works', 'fails', 'ctrl-c'), {
    minLength: 10,
  });
  await fc.assert(
    fc.asyncProperty(behaviors, async ([...left]) => {
      const forbidden: string[] = [];
      let isOver = false;
      const { driver, ctrlC, pending } = openDriver((action, name) => {
        const behavior = left.shift();
        const isUndo = ['start', 'thaw'].includes(action);
        if (!isUndo && (isOver || down.size >= 2 || !pending().includes(name)))
          forbidden.push(`${action} ${name}`);
        isOver ||= behavior === 'ctrl-c' || (behavior === 'fails' && isUndo && down.has(name));
        if (behavior === 'ctrl-c') ctrlC.abort();
        return Promise.resolve(behavior === 'fails' ? 'exit code 1' : undefined);
      });
      const execute = async () => {
        await driver.admit(ctrlC.signal);
        await driver.freeze(['b']);
        await driver.kill('a');
        await driver.kill('c');
      };
      for (let round = 0; round < 2; round += 1) {
        await expect(execute()).rejects.toThrow();
        await driver.restore().catch(() => undefined);
      }
      expect(forbidden).toEqual([]);
      expect(pending().sort()).toEqual([...down].sort());
      expect(driver.report()?.problems).toEqual([...down].map((name) => `${name} is down`));
    }),
    { numRuns: 20 },
  );
});

test.each([
  ['another server', 'exit code 1'],
  ['two servers', undefined],
])('a kill that hits %s is undone, and is the last fault', async (_, failure) => {
  const { driver, ctrlC, pending } = openDriver((action) => {
    if (action === 'kill') down.add('a');
    return Promise.resolve(action === 'kill' ? failure : undefined);
  });
  await driver.admit(ctrlC.signal);
  await expect(driver.kill('b')).rejects.toThrow('a stopped answering');
  expect(pending()).toEqual(['b', 'a']);
  await driver.restore();
  expect([...down, ...pending()]).toEqual([]);
  await expect(driver.admit(ctrlC.signal)).rejects.toThrow('no further fault');
});

test('the report names no server as back before the cluster has been read again', async () => {
  // Other files of this worker simulate killed runs, whose restorations stay owed.
  const onRestored = vi.fn();
  const owe = vi.spyOn(owedRestoration, 'oweRestoration').mockReturnValue(onRestored);
  onTestFinished(() => {
    owe.mockRestore();
  });
  const { driver, ctrlC } = openDriver(() => Promise.resolve(undefined));
  await driver.admit(ctrlC.signal);
  await driver.prepareFault(ctrlC.signal);
  await driver.kill('a');
  expect(driver.report()).toMatchObject({ healthy: 2, problems: { length: 2 } });
  expect(driver.hasGivenUp).toBe(false);
  expect(owe).toHaveBeenCalledOnce();
  expect(onRestored).not.toHaveBeenCalled();
  await driver.restore();
  expect(driver.report()).toMatchObject({ healthy: 3, problems: [] });
  expect(onRestored).toHaveBeenCalledOnce();
});

test('an unexpected error at one server does not keep another down', async () => {
  const { driver, ctrlC } = openDriver((action) =>
    action === 'thaw' ? Promise.reject(new Error('a bug')) : Promise.resolve(undefined),
  );
  await driver.admit(ctrlC.signal);
  await driver.freeze(['b']);
  await driver.kill('a');
  await expect(driver.restore()).rejects.toMatchObject({ exitCode: 7 });
  expect([...down]).toEqual(['b']);
});

test('only a fault that is meant to may leave the voters without a majority', async () => {
  const { driver, ctrlC } = openDriver(() => Promise.resolve(undefined), ['a', 'b']);
  await driver.admit(ctrlC.signal);
  await expect(driver.kill('a')).rejects.toThrow('no majority');
  await expect(driver.freeze(['b'])).rejects.toThrow('no majority');
  await expect(driver.disturb('isolate', 'b')).rejects.toThrow('no majority');
  await driver.kill('c');
  await driver.kill('a', { losesQuorum: true });
  expect([...down]).toEqual(['c', 'a']);
});

test('a command that times out after its effect is reported, and a stop is announced meanwhile', async () => {
  const hung = deferred<string>();
  const { driver, ctrlC, notes } = openDriver((action, name) => {
    if (action !== 'kill') return Promise.resolve(undefined);
    down.add(name);
    return hung.promise;
  });
  await driver.admit(ctrlC.signal);
  const kill = driver.kill('a');
  await until('a is down', () => down.has('a'));
  ctrlC.abort();
  expect(notes).toEqual([expect.stringContaining('a is killed')]);
  hung.resolve('it took longer than 1m');
  await kill;
  await driver.restore();
  expect(driver.report()).toMatchObject({
    problems: [],
    commandFailures: ['"kill" command for server a failed: it took longer than 1m'],
  });
});

test('Ctrl-C restarts a server while the kill of another is still running', async () => {
  let finishKill: ((failure: undefined) => void) | undefined;
  const { driver, ctrlC, pending } = openDriver((action, name) =>
    action === 'kill' && name === 'b'
      ? new Promise((resolve) => (finishKill = resolve))
      : Promise.resolve(undefined),
  );
  await driver.kill('a');
  const slowKill = driver.kill('b');
  await until('the second kill runs', () => finishKill !== undefined);
  ctrlC.abort();
  await until('a is back', () => !down.has('a'));
  finishKill?.(undefined);
  await slowKill;
  await until('b is back', () => pending().length === 0);
  expect([...down]).toEqual([]);
});

test.each([
  'redis-cli -a hunter2 SHUTDOWN',
  "redis-cli --pass 'hunter2 too' SHUTDOWN",
  'REDISCLI_AUTH=hunter2 redis-cli SHUTDOWN',
  'redis-cli -u redis://admin:hunter2@host SHUTDOWN',
  'etcdctl --user root:hunter2 member list',
  'kubectl --token=hunter2 delete pod x',
  'curl -H "Authorization: Bearer hunter2" host',
  'sshpass -p hunter2 ssh host',
  './fault kill of-the-target',
])('a plan shows no secret of: %s', (command) => {
  expect(redactCommand(command, new Secret('of-the-target'))).not.toMatch(/hunter2|of-the-target/);
});

test('a plan shows variables and ordinary options', () => {
  const command = 'ssh -p 22 host redis-cli -a "$PASSWORD" --no-auth-warning -p 6379 SHUTDOWN';
  expect(redactCommand(command, undefined)).toBe(command);
});
