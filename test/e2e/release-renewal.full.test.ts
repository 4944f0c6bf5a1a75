/** A release waits for a renewal that is due soon. */
import { describe, expect, test } from 'vitest';
import { answer, operatorOf, spareLiveHolder } from './release-dialogue.ts';
import { token, useReleaseStage } from './release-stage.ts';

const stage = useReleaseStage();

describe('a lease of two minutes', () => {
  async function prompted() {
    await stage.raw.set('lock:job', token, 'EX', 120);
    const session = operatorOf(stage.lab.target).terminal('release', 'lock:job', '--execute');
    await session.shows('[y/N]');
    return session;
  }

  test('is still watched after the last answer, and a renewal then asks again', async () => {
    const session = await prompted();
    await answer(session, 'lock:job');
    await session.shows('left of 3');
    await stage.raw.expire('lock:job', 120);
    expect([await spareLiveHolder(session), await stage.raw.get('lock:job')]).toEqual([5, token]);
  });

  test('a renewal ends the question about the holder', async () => {
    const session = await prompted();
    await stage.raw.expire('lock:job', 120);
    expect([await spareLiveHolder(session), await stage.raw.get('lock:job')]).toEqual([5, token]);
  });

  test('is watched for a third of its TTL with --holder-stopped', async () => {
    await stage.raw.set('lock:job', token, 'EX', 120);
    const consent = await stage.consent('lock:job');
    const session = stage.releaseOnTerminal('lock:job', ...consent, '--holder-stopped', 'checked');
    await session.shows('for a renewal, up to ');
    expect(Number(/up to (\d+)s/.exec(session.shown())?.[1])).toBeGreaterThan(30);
    await stage.raw.expire('lock:job', 130);
    expect([await session.ended(), await stage.raw.get('lock:job')]).toEqual([5, token]);
  });
});
