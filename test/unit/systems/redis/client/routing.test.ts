/** Tests the error that a worker gets when Sentinel discovery fails. */
import { expect, test } from 'vitest';
import { TargetError } from '../../../../../src/base/domain/errors.ts';
import { deadPort } from '../../../../helpers/tcp.ts';
import { parseTarget } from '../../../../../src/systems/registry.ts';
import { connectToTarget } from '../../../../../src/systems/redis/client/routing.ts';

test('reports unreachable sentinels as a connection error', async () => {
  const target = parseTarget(`redis+sentinel://127.0.0.1:${deadPort}/mymaster`);
  const options = { target, requestTimeoutMs: 2000, clientName: 'test' };
  const failure: unknown = await connectToTarget(options).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(TargetError);
  expect(String(failure)).toMatch(/no sentinel of .* answers: .*ECONNREFUSED/);
});
