import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { markerName, markTarget, removeMarker } from '../../../src/chaos/live/run-marker.ts';
import type { OwnerToken } from '../../../src/locks/model/holder.ts';
import type { Target } from '../../../src/base/domain/target.ts';
import { stringToText } from '../../../src/base/domain/text.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';
import { parseTarget, openProtocol } from '../../../src/systems/registry.ts';
import { catalog } from '../../helpers/chaos.ts';

const journal = { will: () => 1, flush: () => Promise.resolve(), done: () => undefined };

/** Leaves a marker behind, as a killed run would. */
async function left(target: Target, owner: OwnerToken): Promise<void> {
  const protocol = await openProtocol('unfenced', target.kind);
  const context = { target, requestTimeoutMs: 2000, clientName: 'test', mutation: undefined };
  const client = await protocol.connect(context);
  const taken = await client.acquire({ lock: markerName, owner, leaseMs: 15_000, waitMs: 0 });
  expect(taken.outcome).toBe('ok');
  await client.close();
}

describe.each(['redis', 'etcd', 'zookeeper'] as const)('the run marker on %s', (system) => {
  const lab = useLab({ system });
  const target = () => parseTarget(lab.target);

  test('blocks other runs and names its owner until it is released or removed', async () => {
    const first = await markTarget(catalog, target(), '20260101-120000-aaaa', journal);
    await expect(
      markTarget(catalog, target(), '20260101-120000-bbbb', journal),
    ).rejects.toMatchObject({
      code: 'target-in-use',
      message: expect.stringMatching(
        /^run 20260101-120000-aaaa on .*, pid \d+, .* is active on /,
      ) as string,
    });
    await first.release();
    await first.release();
    expect(first.doubt).toBeUndefined();
    const owner = stringToText(`left ${system}`);
    await left(target(), owner);
    await expect(
      removeMarker(catalog, target(), stringToText('of another')),
    ).resolves.toBeUndefined();
    await expect(markTarget(catalog, target(), 'r', journal)).rejects.toThrow(/^run left/);
    await removeMarker(catalog, target(), owner);
    const next = await markTarget(catalog, target(), '20260101-120000-cccc', journal);
    await next.release();
    const protocol = await openProtocol('unfenced', target().kind);
    const observer = await protocol.observe({
      target: target(),
      requestTimeoutMs: 2000,
      clientName: 'test',
    });
    expect(await observer.state(markerName)).toMatchObject({ kind: 'absent' });
    await observer.close();
  });
});

describe('a run on a target', () => {
  const lab = useLab({ system: 'redis' });
  let folder: string;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'fencepost-marker-'));
  });
  afterAll(() => {
    rmSync(folder, { recursive: true });
  });

  test('that is in use by another run exits with code 4', async () => {
    const marker = await markTarget(
      catalog,
      parseTarget(lab.target),
      '20260101-120000-dddd',
      journal,
    );
    const scenario = new URL('../../../scenarios/paused-holder-resumes.yaml', import.meta.url);
    const ran = await fencepost(
      ['run', fileURLToPath(scenario), '--target', lab.target, '--out', folder],
      { XDG_STATE_HOME: folder },
    );
    await marker.release();
    expect(ran.stderr).toMatch(/run 20260101-120000-dddd on .* is active on redis:/);
    expect(ran.code).toBe(4);
    expect(ran.stdout).toBe('');
  });

  test('that is unreachable warns that concurrent runs cannot be detected', async () => {
    const marker = await markTarget(catalog, parseTarget('redis://127.0.0.1:1'), 'r', journal);
    expect(marker.doubt).toContain('cannot detect other fencepost runs on this target');
    await marker.release();
  });
});
