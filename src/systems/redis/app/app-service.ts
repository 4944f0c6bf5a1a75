/** A single Redis server in an application test, as the lock service or as a dependency. */
import { serviceTimeoutMs, type LockConnection } from '../../../chaos/app/services.ts';
import { TargetError } from '../../../domain/errors.ts';
import { displayEndpoint, displayTarget, type Target } from '../../../domain/target.ts';
import { tlsOptions } from '../../../platform/tls-options.ts';
import { RedisLockStore, type SendCommand } from './lock-store.ts';
import { serverConnection } from '../client/outcomes.ts';

export async function openRedis(target: Target): Promise<LockConnection> {
  const [endpoint] = target.endpoints;
  const tls = target.tls === undefined ? undefined : tlsOptions(target.tls);
  const connection = serverConnection(
    { target, requestTimeoutMs: serviceTimeoutMs, clientName: 'fencepost-test' },
    endpoint,
  );
  const failure = await connection.open();
  if (failure !== undefined) throw failure;
  const send: SendCommand = async (...command) => {
    const reply = await connection.send(...command);
    if (reply.outcome === 'ok') return reply.value;
    throw new TargetError(
      `${command[0]} failed on ${displayTarget(target)}: ${reply.detail ?? reply.code}`,
      {
        code: 'observation-failed',
      },
    );
  };
  return {
    endpoint,
    url(proxy) {
      const scheme = proxy === undefined && tls !== undefined ? 'rediss' : 'redis';
      const url = new URL(`${scheme}://${displayEndpoint(proxy ?? endpoint)}`);
      url.username = encodeURIComponent(target.username ?? '');
      url.password = encodeURIComponent(target.password?.reveal() ?? '');
      return target.path === '' ? url.href : `${url.href}/${target.path}`;
    },
    tls,
    store: new RedisLockStore(send, Number(target.path)),
    async erase() {
      await send('FLUSHALL');
    },
    close() {
      connection.close();
      return Promise.resolve();
    },
  };
}
