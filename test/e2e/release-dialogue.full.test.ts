import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { describe, expect, onTestFinished, test } from 'vitest';
import { until } from '../helpers/until.ts';
import {
  answer,
  areLocks,
  operatorOf,
  confirmStopped,
  spareLiveHolder,
} from './release-dialogue.ts';
import { nextToken, token, useReleaseStage } from './release-stage.ts';
import { refusingGuards } from '../helpers/refusals.ts';

const stage = useReleaseStage();
const operator = () => operatorOf(stage.lab.target);

describe('one lock', () => {
  test('a dead lock takes two commands, and the release plans at most 9 s of waiting', async () => {
    await stage.raw.set('lock:dead', token, 'EX', 86_400);
    const { terminal, log } = operator();
    const listing = terminal('ls', '--stuck', '--sample=off');
    await listing.ended();
    const name = /lock:\w+/.exec(listing.shown())?.[0] ?? '';
    const session = terminal('release', name, '--execute');
    await answer(session, name);
    expect(await session.ended()).toBe(0);
    const seconds = (pattern: RegExp) => Number(pattern.exec(session.shown())?.[1]);
    expect(seconds(/No renewal in (\d+)/) + seconds(/verified +(\d+)s/)).toBeLessThanOrEqual(9);
    expect(session.shown()).not.toMatch(/REFUSED|--override|--observe \d/);
    expect(await stage.raw.dbsize()).toBe(0);
    expect(await log()).toMatchObject([{ outcome: 'released', reason: 'INC-7' }]);
  });

  test('a lease of a few minutes is watched until its holder renews it', async () => {
    await stage.raw.set('lock:job', token, 'EX', 290);
    const session = operator().terminal('release', 'lock:job', '--execute');
    await session.shows('[y/N]');
    expect(session.shown()).not.toContain('REFUSED');
    session.type('w\r');
    await session.shows(' of 4m');
    await stage.raw.expire('lock:job', 900);
    expect(await spareLiveHolder(session)).toBe(5);
    expect(await stage.raw.get('lock:job')).toBe(token);
  });

  test('a long lease is not released without a yes, and the question comes within six lines', async () => {
    await stage.raw.set('lock:job', token, 'EX', 86_400);
    const session = operator().terminal('release', 'lock:job', '--execute', '--observe=50ms');
    await session.shows('[y/N]');
    const screen = session.shown().slice(session.shown().indexOf('Release lock:job'));
    expect(screen).toMatch(/may still be running.*can\s+undo/s);
    expect(screen.split('\n').length).toBeLessThanOrEqual(6);
    session.type('\r');
    expect([await session.ended(), await stage.raw.get('lock:job')]).toEqual([5, token]);
  });

  test('--holder-stopped is logged, and settles only what was not seen', async () => {
    await stage.raw.set('lock:job', token, 'EX', 600);
    await stage.raw.set('lock:dead', nextToken, 'EX', 600);
    const { script, log } = operator();
    const release = async (name: string, statement: string) => {
      const flags = ['--holder-stopped', statement, '--observe=50ms', '--verify=0s'];
      return (await script('release', name, ...(await stage.consent(name)), ...flags)).code;
    };
    // Each renewal moves the deadline as if the holder renewed once a minute.
    let ttlS = 600;
    const renewal = setInterval(() => void stage.raw.expire('lock:job', (ttlS += 60)), 200);
    const shown = await script('show', 'lock:job');
    clearInterval(renewal);
    expect(shown.stdout).toContain('UNDECIDED: renewed');
    await script('show', 'lock:dead', '--observe=50ms');
    expect(await release('lock:job', 'pod is gone')).toBe(5);
    expect(await release('lock:dead', '…')).toBe(2);
    expect(await release('lock:dead', 'pod is gone')).toBe(0);
    expect(await log()).toMatchObject([
      { lock: 'lock:dead', reason: 'pod is gone', holderStopped: 'pod is gone' },
    ]);
  });

  test('an empty listing names a lock in an unknown format', async () => {
    await stage.raw.hset('lock:job', 'index', 1);
    expect((await operator().script('ls')).stderr).toContain('lock:job');
  });

  test('a holder that renews takes one question, and a script its overrides', async () => {
    await stage.raw.set('lock:job', token, 'EX', 600);
    const renewal = setInterval(() => void stage.raw.expire('lock:job', 600), 100);
    onTestFinished(() => {
      clearInterval(renewal);
    });
    const { terminal, script, log } = operator();
    const { code, stdout } = await script(
      'release',
      'lock:job',
      ...(await stage.consent('lock:job')),
    );
    expect([code, stdout]).toEqual([5, expect.stringContaining('--override no-renewal=')]);
    const session = terminal('release', 'lock:job', '--execute', '--verify=0s');
    await session.shows('Why must it lose the lock?');
    session.type('it hangs, INC-7\r');
    await session.shows("Type the lock's name");
    session.type('lock:job\r');
    expect([await session.ended(), await stage.raw.exists('lock:job')]).toEqual([0, 0]);
    expect(session.shown()).not.toMatch(/REFUSED|--override|y\/N/);
    const reason = 'it hangs, INC-7';
    expect(await log()).toMatchObject([{ reason, overrides: { 'no-renewal': reason } }]);
  });

  test('a renewal during the dialog refuses the release', async () => {
    await stage.raw.set('lock:job', token, 'EX', 600);
    const session = operator().terminal('release', 'lock:job', '--execute', '--observe', '50ms');
    await session.shows('[y/N]');
    await stage.raw.expire('lock:job', 900);
    await answer(session, 'lock:job');
    expect(await session.ended()).toBe(5);
    expect(await stage.raw.get('lock:job')).toBe(token);
  });

  test('guards still refuse with an empty reason, --confirm or a production context', async () => {
    await stage.raw.set('lock:job', token);
    const { terminal, script } = operator();
    const release = ['release', 'lock:job', '--execute'];
    const silent = terminal(...release);
    await confirmStopped(silent);
    await silent.shows('Reason (');
    silent.type('\r');
    expect(await silent.ended()).toBe(5);
    expect(await terminal(...release, '--confirm', 'lock:job').ended()).toBe(5);
    await script('context', 'add', 'prod', stage.lab.target, '--production');
    const production = terminal(...release);
    expect(await production.ended()).toBe(5);
    expect(refusingGuards(production.shown())).toEqual(['same-grant', 'reason-given']);
  });
});

describe('a capture', () => {
  async function captured(count: number) {
    const names = Array.from({ length: count }, (_, index) => `lock:job:${index}`);
    await stage.raw.mset(...names.flatMap((name) => [name, randomUUID()]));
    const user = operator();
    await user.save();
    return { ...user, names };
  }

  test('200 locks take two commands and one verification, and new owners keep theirs', async () => {
    const { bulk, log, names } = await captured(200);
    const taken = names.slice(0, 50);
    await stage.raw.set('lock:job:0', nextToken);
    const session = bulk();
    await session.shows('[y/N]');
    await stage.raw.set('lock:job:1', nextToken);
    await answer(session, '199');
    for (const [index, name] of taken.slice(2).entries()) {
      await until(
        'the release advances',
        async () => (await stage.raw.dbsize()) < 200 - index * 2,
        30_000,
      );
      await stage.raw.set(name, nextToken);
    }
    expect(await session.ended()).toBe(6);
    expect(await stage.raw.mget(taken)).toEqual(taken.map(() => nextToken));
    expect(await stage.raw.dbsize()).toBe(50);
    expect(session.shown()).toMatch(/changed-hands +lock:job:1 /);
    expect(session.shown()).not.toContain('observing');
    expect(session.shown()).toContain('Verified after 3s');
    const released = (await log()).filter(({ outcome }) => outcome === 'released');
    expect(released.map(({ lock }) => lock)).toEqual(expect.arrayContaining(names.slice(50)));
  });

  test('the locks of one worker are saved as listed, and their plan fits a screen', async () => {
    const own = Array.from({ length: 300 }, (_, at) => [
      `lock:a:${at}`,
      `worker-1:${randomUUID()}`,
    ]);
    const pipeline = stage.raw.pipeline().set('lock:b', `worker-10:${token}`, 'EX', 86_400);
    for (const [name = '', owner = ''] of own) pipeline.set(name, owner, 'EX', 86_400);
    await pipeline.exec();
    const { script, capture } = operator();
    const flags = ['--observe=off', '--save', capture, '--force'];
    expect((await script('ls')).stderr).toContain('300 locks have one owner: add --owner worker-1');
    for (const selection of [['CK:A'], ['--owner', 'worker-1']]) {
      const listed = await script('ls', '--stuck', ...selection, ...flags);
      expect(listed.stdout.match(/^lock:a/gm)).toHaveLength(300);
      expect(listed.stderr).toContain('saved 300 locks');
    }
    expect((await script('ls', '--diff', capture)).code).toBe(2);
    const release = ['release', '--from', capture, '--observe=50ms', areLocks];
    expect((await script(...release)).code).toBe(5);
    const plan = (await script(...release, '--holder-stopped=checked')).stdout.split('\n');
    expect(plan[1]).toBe('  worker-1: 300 ready');
    expect(plan.length).toBeLessThan(22);
    expect(plan.join()).toMatch(/not proven stuck.*may be application data/);
  });

  test.each([
    ['y', 0, 0],
    ['n', 5, 2],
  ])('a terminal asks whether plain keys with a name are locks: %s', async (reply, code, left) => {
    await stage.raw.mset('lock:a', '1@worker-6d5f7', 'lock:b', '1@worker-6d5f7');
    const user = operator();
    await user.save('--owner', 'worker-6d5f7');
    const session = user.terminal('release', '--from', user.capture, '--execute', '--verify=0s');
    await session.shows('not application data? [y/N]');
    session.type(`${reply}\r`);
    if (reply === 'y') {
      await session.shows('has stopped? [y/N]');
      await answer(session, '2');
    }
    expect([await session.ended(), await stage.raw.dbsize()]).toEqual([code, left]);
  });

  test('another number than that of the plan releases nothing', async () => {
    const session = (await captured(3)).bulk();
    await answer(session, '2');
    expect([await session.ended(), await stage.raw.dbsize()]).toEqual([5, 3]);
  });

  test('an interrupted release is completed by repeating it', async () => {
    const { bulk, log, names, capture } = await captured(10);
    // The copy command blocks from the third outcome until Ctrl-C has been typed.
    const copy = `cat >> ${capture}.copy; until [ $(wc -l < ${capture}.copy) -lt 6 -o -e ${capture}.go ]; do sleep 0.05; done`;
    const first = bulk('--audit-copy', copy);
    await answer(first, '10');
    await until('three are released', async () => (await stage.raw.dbsize()) === 7);
    first.type('\u0003');
    await first.shows('^C');
    await writeFile(`${capture}.go`, '');
    expect(await first.ended()).toBe(130);
    expect(first.shown()).toContain('7 not-attempted');
    const second = bulk('--verify', '0s');
    await answer(second, '7');
    expect(await second.ended()).toBe(0);
    expect(await stage.raw.dbsize()).toBe(0);
    expect((await log()).map(({ lock }) => lock).sort()).toEqual(names);
  });

  test('a holder that comes back during the verification is reported and logged', async () => {
    const { bulk, log } = await captured(1);
    const owner = (await stage.raw.get('lock:job:0')) ?? '';
    const session = bulk();
    await answer(session, '1');
    await session.shows('verifying for');
    await stage.raw.set('lock:job:0', owner);
    expect(await session.ended()).toBe(3);
    expect(await log()).toMatchObject([{ outcome: 'came-back' }]);
  });

  test('a script requires the count, the same database and overrides; renewed locks and data remain', async () => {
    await stage.raw.mset('lock:dead', token, 'release:current', token);
    await stage.raw.set('lock:live', nextToken, 'EX', 600);
    const user = operator();
    await user.save('--all');
    await stage.raw.expire('lock:live', 900);
    const release = (...flags: string[]) =>
      user.script(
        'release',
        '--from',
        user.capture,
        '--execute',
        '--observe',
        '50ms',
        '--verify',
        '0s',
        ...flags,
      );
    const count = ['--confirm', '3'];
    const override = ['--holder-stopped', 'checked', areLocks];
    const elsewhere = [...count, ...override, '--target', `${stage.lab.target}/3`];
    for (const flags of [count, override]) expect((await release(...flags)).code).toBe(5);
    const { code, stderr } = await release(...elsewhere);
    expect([code, stderr]).toEqual([5, expect.stringContaining('a different server or database')]);
    expect(await stage.raw.dbsize()).toBe(3);
    const { stdout } = await release(...count, ...override, '-o', 'json');
    expect(JSON.parse(stdout)).toMatchObject({
      observeMs: 50,
      summary: { released: 1, refused: 2 },
    });
    expect(stdout).toContain('the lease was renewed after the capture');
    expect(await stage.raw.exists('lock:live', 'release:current')).toBe(2);
  });
});
