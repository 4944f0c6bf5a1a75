/** Records which servers a run, a test or an audit used, so that the checklist can tell whose they were. */
import { dirname, relative } from 'node:path';
import { testedFiles } from '../../chaos/store/tested-source.ts';
import type { Environment } from '../../base/domain/env.ts';
import { ignoreExpected } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { ComposeReport } from '../../chaos/model/compose-report.ts';
import { sharesServer, withoutAccount, type Provenance } from '../../base/domain/provenance.ts';
import type { Target } from '../../base/domain/target.ts';
import { listRecords } from '../../chaos/lab/records.ts';
import type { Backend } from '../../locks/backend.ts';
import { systemOf, targetKinds } from '../../systems/registry.ts';

/** @param url undefined for temporary servers. It can also lead to those of `lab up`. */
export function provenanceOf(
  url: string | undefined,
  env: Environment,
  compose?: ComposeReport,
): Provenance {
  const [file, ...others] = compose?.files ?? [];
  if (file !== undefined) {
    const names = others.map((other) => relative(dirname(file), other));
    return { place: 'compose', source: testedFiles(file, names) };
  }
  if (url === undefined) return { place: 'lab' };
  const lab = listRecords(env).find(({ target }) => sharesServer(target, url));
  const place = lab === undefined ? 'live' : lab.compose === undefined ? 'lab' : 'compose';
  return { place, target: withoutAccount(url) };
}

export function backendVersion(backend: Backend, signal: AbortSignal): Promise<string | undefined> {
  return backend.probe(signal).then(({ version }) => valueOf(version), ignoreExpected);
}

/** It asks less of the servers than a probe does. */
export async function targetVersion(target: Target): Promise<string | undefined> {
  const app = targetKinds().includes(target.kind) ? systemOf(target.kind).app : undefined;
  if (app === undefined || !('load' in app)) return undefined;
  const connection = await (await app.load()).openLock(target).catch(ignoreExpected);
  try {
    const server = await connection?.describe?.().catch(ignoreExpected);
    return server?.version && `${server.product} ${server.version}`;
  } finally {
    await connection?.close();
  }
}
