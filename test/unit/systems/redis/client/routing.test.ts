/** What a worker is told when its sentinels do not lead it to a primary. */
import { expect, test } from 'vitest';
import { TargetError } from '../../../../../src/domain/errors.ts';
import { deadPort } from '../../../../helpers/tcp.ts';
import { parseTarget } from '../../../../../src/systems/registry.ts';
import { connectToTarget } from '../../../../../src/systems/redis/client/routing.ts';

test('sentinels that cannot be reached are not said to know no primary', async () => {
  const target = parseTarget(`redis+sentinel://127.0.0.1:${deadPort}/mymaster`);
  const options = { target, requestTimeoutMs: 2000, clientName: 'test' };
  const failure: unknown = await connectToTarget(options).catch((error: unknown) => error);
  expect(failure).toBeInstanceOf(TargetError);
  expect(String(failure)).toMatch(/no sentinel of .* answers: .*ECONNREFUSED/);
});
