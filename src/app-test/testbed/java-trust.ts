/** The trust stores of Java. A JVM prints a line if a variable selects another one, so they are replaced by mounts. */
import { createHash, X509Certificate } from 'node:crypto';
import { homedir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Environment } from '../../base/domain/env.ts';
import { findOnPath, folderEntries } from '../../chaos/lab/programs.ts';
import { realPath } from '../../chaos/network/host-sockets.ts';

const storesInHome = [
  'lib/security/cacerts',
  'lib/security/jssecacerts',
  'jre/lib/security/cacerts',
];
const userInstallations = [
  '.sdkman/candidates/java',
  '.gradle/jdks',
  '.jdks',
  '.asdf/installs/java',
];
/** The first bytes of a certificate in DER: two sequences, and then a version or a serial number. */
// oxlint-disable-next-line no-control-regex -- DER is binary
const certificateStart = /0\x82(?=..0(?:\x82..|\x81.)(?:\xa0\x03\x02\x01|\x02))/gs;
const jks = { magic: 'feedfeed', version: 2, trustedEntry: 2 };
const defaultPassword = 'changeit';

/** Paths that may exist. @param executable may be a `java` that is not on PATH */
export function javaStorePaths(env: Environment, executable: string): readonly string[] {
  const home = env['HOME'] ?? homedir();
  const parents = ['/usr/lib/jvm', '/opt/java', ...userInstallations.map((one) => join(home, one))];
  const programs = [findOnPath(env, 'java') ?? [], executable].flat();
  return [
    ...programs.map((path) => dirname(dirname(realPath(path)))),
    ...[env['JAVA_HOME'] ?? []].flat(),
    ...parents.flatMap((parent) => folderEntries(parent).map((name) => join(parent, name))),
  ].flatMap((javaHome) => storesInHome.map((store) => join(javaHome, store)));
}

/** JKS, and the PKCS #12 of a JDK, hold their certificates unencrypted. */
export function certificatesInStore(store: Buffer): readonly Buffer[] {
  return [...store.toString('latin1').matchAll(certificateStart)].flatMap(({ index }) => {
    try {
      return new X509Certificate(store.subarray(index, index + 4 + store.readUInt16BE(index + 2)))
        .raw;
    } catch {
      // Other bytes only began as a certificate does.
      return [];
    }
  });
}

/** A store in the format JKS, which every version of Java reads. @param certificates in DER */
export function javaStore(certificates: readonly Buffer[]): Buffer {
  const entries = certificates.flatMap((certificate, index) => [
    integer(jks.trustedEntry, 4),
    text(`root-${index}`),
    // The time at which it was added.
    Buffer.alloc(8),
    text('X.509'),
    integer(certificate.length, 4),
    certificate,
  ]);
  const head = [Buffer.from(jks.magic, 'hex'), integer(jks.version, 4)];
  const body = Buffer.concat([...head, integer(certificates.length, 4), ...entries]);
  const digest = createHash('sha1')
    .update(Buffer.from(defaultPassword, 'utf16le').swap16())
    .update('Mighty Aphrodite')
    .update(body);
  return Buffer.concat([body, digest.digest()]);
}

function integer(value: number, bytes: number): Buffer {
  const buffer = Buffer.alloc(bytes);
  buffer.writeUIntBE(value, 0, bytes);
  return buffer;
}

function text(value: string): Buffer {
  return Buffer.concat([integer(value.length, 2), Buffer.from(value)]);
}
