/**
 * TLS between workers and their proxies, where the service has it: a worker speaks to its proxies as it
 * would to the service, and trusts the authority of its run.
 */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Target } from '../domain/target.ts';
import { makeFolder } from '../platform/files/make-folder.ts';

export interface WorkerTls {
  /** PEM file of the authority, for the workers. */
  readonly caFile: string;
  /** What the proxies show; the key is on no disk. */
  readonly cert: string;
  readonly key: string;
}

/** @param folder takes the file @returns undefined where the service speaks clear text */
export async function issueWorkerTls(
  { tls }: Target,
  folder: string,
): Promise<WorkerTls | undefined> {
  if (tls === undefined) return undefined;
  // Loaded only here: few runs need it.
  const { issueCertificate } = await import('../platform/files/certificates.ts');
  const { ca, cert, key } = await issueCertificate('fencepost run');
  const caFile = join(resolve(folder), 'workers-ca.pem');
  makeFolder(folder);
  writeFileSync(caFile, ca);
  return { caFile, cert, key };
}
