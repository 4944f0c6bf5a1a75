/** Makes the programs in a private network trust the proxies' authority, in addition to their usual roots. */
import { X509Certificate } from 'node:crypto';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { rootCertificates } from 'node:tls';
import type { Environment } from '../../base/domain/env.ts';
import { realPath, statOf } from '../../chaos/network/host-sockets.ts';
import type { BindMount } from '../../chaos/network/messages.ts';
import { proxyAuthority } from '../../chaos/proxy/certificate.ts';
import { newFolderPath, removeFolder } from '../../chaos/recovery/remove-folder.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import { fixedAddresses } from '../file/fixed-addresses.ts';
import { inheritedEnv } from '../file/read.ts';
import type { TestbedRequest } from './servers.ts';
import { certificatesInStore, javaStore, javaStorePaths } from './java-trust.ts';

export interface Trust {
  /** The variables to add. */
  readonly env: Readonly<Record<string, string>>;
  /** They show a longer list in the place of each list of roots. No file of the machine changes. */
  readonly mounts: readonly BindMount[];
}

interface TrustingPrograms {
  /** What they would get otherwise. */
  readonly env: Environment;
  readonly cwd: string;
  /** The first word of the program's command. */
  readonly executable: string;
}

/** Of Debian, Fedora, openSUSE and Alpine. The libcurl of PHP reads no variable, and uses only these. */
const systemBundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const nodeVariable = 'NODE_EXTRA_CA_CERTS';
/** For requests, curl, and everything that uses OpenSSL or Go. They replace the roots that a library brings along. */
const bundleVariables = ['REQUESTS_CA_BUNDLE', 'CURL_CA_BUNDLE', 'SSL_CERT_FILE'];
/** Some SDKs fail if it is set and they cannot apply it, so it is never added. */
const awsVariable = 'AWS_CA_BUNDLE';

/** @returns undefined if the file has no address with TLS */
export async function provideTrust(
  { file, env, runId, isIsolated }: TestbedRequest,
  undoing: Undoing,
): Promise<Trust | undefined> {
  const addresses = [...fixedAddresses(file).values()].flat();
  if (!isIsolated || !addresses.some(({ isTls }) => isTls)) return undefined;
  const path = newFolderPath();
  undoing.announce(`folder ${path}`, { type: 'remove-folder', path, tag: `${runId}/` }, () =>
    removeFolder(path),
  );
  return writeTrust(path, {
    env: { ...inheritedEnv(file, env), ...file.app.env },
    cwd: file.folder,
    executable: [file.app.command].flat()[0]?.split(' ')[0] ?? '',
  });
}

/** @param folder is created. It gets only certificates, so a program that changes its user may read it. */
async function writeTrust(folder: string, programs: TrustingPrograms): Promise<Trust> {
  const { env, cwd, executable } = programs;
  const { ca } = await proxyAuthority();
  mkdirSync(folder);
  chmodSync(folder, 0o755);
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content);
    chmodSync(join(folder, name), 0o644);
    return join(folder, name);
  };
  const named = (...variables: readonly string[]): readonly string[] =>
    existingFiles(variables.map((name) => resolve(cwd, env[name] ?? '')));
  const withAuthority = (path: string | undefined): string =>
    `${path === undefined ? rootCertificates.join('\n') : readFileSync(path, 'utf8')}\n${ca}`;

  const bundles = existingFiles([...named(...bundleVariables), ...systemBundles]);
  const usual = withAuthority(bundles[0]);
  const replacements = [
    ...[...new Set([...bundles, ...named(nodeVariable, awsVariable)])].map(
      (path) => [path, withAuthority(path)] as const,
    ),
    ...existingFiles(javaStorePaths(env, resolve(cwd, executable))).map(
      (path) => [path, extendedStore(readFileSync(path), ca, usual)] as const,
    ),
  ];
  const bundle = write('bundle.pem', usual);
  const variables = [
    [nodeVariable, write('authority.pem', ca)] as const,
    ...bundleVariables.map((name) => [name, bundle] as const),
  ];
  return {
    env: Object.fromEntries(variables.filter(([name]) => named(name).length === 0)),
    mounts: replacements.map(([target, content], index) => ({
      source: write(`roots-${index}`, content),
      target,
      isRequired: false,
    })),
  };
}

function existingFiles(paths: readonly string[]): readonly string[] {
  return [...new Set(paths.filter((path) => statOf(path)?.isFile() === true).map(realPath))];
}

/** @param bundle stands in for a store that is encrypted */
function extendedStore(store: Buffer, ca: string, bundle: string): Buffer {
  const roots = certificatesInStore(store);
  const added = (roots.length > 0 ? ca : bundle).match(
    /-+BEGIN CERTIFICATE-[^]+?END CERTIFICATE-+/g,
  );
  return javaStore([...roots, ...(added ?? []).map((pem) => new X509Certificate(pem).raw)]);
}
