/** The problems with an instance's traffic that end a run. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';

export function undecodableTraffic(
  name: InstanceName,
  channel: string,
  reason: string,
): Inconclusive {
  return new Inconclusive(
    'undecodable-traffic',
    `cannot decode what program instance ${name} sends to the dependency "${channel}": ${reason}`,
    'Check the dependency type, and connect to the proxy without TLS.',
  );
}

export function exceededLimit(name: InstanceName, limit: string): Inconclusive {
  return new Inconclusive(
    'not-finished',
    `program instance ${name} exceeded the limit of ${limit}`,
    'Give the program less data in "setup".',
  );
}
