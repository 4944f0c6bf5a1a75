/** Uses test titles to verify that each fault has a contract test on every supported backend. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { whyUnavailable } from '../../../src/chaos/server-faults/fault.ts';
import type { TargetKind } from '../../../src/domain/target.ts';
import { openProtocol } from '../../../src/systems/registry.ts';
import { catalog } from '../../helpers/chaos.ts';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const vitest = fileURLToPath(new URL('../../../node_modules/vitest/vitest.mjs', import.meta.url));
const titles = z.array(z.object({ name: z.string() }));

/** Returns the `FAULT on BACKEND` prefixes of the suite titles. */
async function tested(): Promise<ReadonlySet<string>> {
  const which = ['worker-faults', 'server-faults'].map((name) => `test/soak/faults/${name}`);
  const args = [vitest, 'list', '--config', 'test/vitest.config.ts', ...which, '--json'];
  const run = promisify(execFile);
  const { stdout } = await run(process.execPath, args, { cwd: root, maxBuffer: 2 ** 24 });
  const found = titles.parse(JSON.parse(stdout.slice(stdout.indexOf('['))));
  return new Set(found.flatMap(({ name }) => /(?<= > )[\w-]+ on [\w-]+/.exec(name)?.[0] ?? []));
}

/** Reports whether the fault is available on the backend with some valid options. */
async function isHad(name: string, kind: TargetKind): Promise<boolean> {
  const fault = catalog.findFault(name);
  const protocols = [await openProtocol('fenced', kind), await openProtocol('unfenced', kind)];
  const options = [{}, { server: 1 }].filter(
    (one) => fault?.options.partial().safeParse(one).success,
  );
  return protocols.some((protocol) =>
    options.some(
      (one) =>
        fault !== undefined &&
        whyUnavailable(
          fault,
          { support: catalog.supportOf(kind), protocol, kind, live: undefined },
          one,
        ) === undefined,
    ),
  );
}

test('every fault has a contract test on every backend that supports it', async () => {
  const had: string[] = [];
  for (const name of catalog.faultNames) {
    for (const kind of catalog.kinds.filter((one) => one !== 'sql'))
      if (await isHad(name, kind)) had.push(`${name} on ${kind}`);
  }
  expect(had.length).toBeGreaterThan(100);
  const found = await tested();
  expect(had.filter((title) => !found.has(title))).toEqual([]);
});
