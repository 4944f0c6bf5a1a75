/** Loads a target's TLS certificates and keys. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { systemCode, systemReason, UsageError } from '../domain/errors.ts';
import type { TlsOptions } from '../domain/target.ts';

/** In PEM form. */
export interface TlsFiles {
  readonly ca?: Buffer;
  readonly cert?: Buffer;
  readonly key?: Buffer;
}

/**
 * Reads and validates the files, so that an invalid one is reported before anything is sent.
 * @throws {UsageError} `bad-tls-file`, with the file and the reason
 */
export function readTlsFiles({ caFile, certFile, keyFile }: TlsOptions): TlsFiles {
  const ca = caFile === undefined ? {} : { ca: read('ca', caFile, toCertificate).bytes };
  if (certFile === undefined && keyFile === undefined) return ca;
  if (certFile === undefined || keyFile === undefined) {
    throw bad('a client certificate needs both cert= and key=');
  }
  const cert = read('cert', certFile, toCertificate);
  const key = read('key', keyFile, createPrivateKey);
  if (!cert.parsed.checkPrivateKey(key.parsed)) {
    throw bad(`the key in "${keyFile}" does not match the certificate in "${certFile}"`);
  }
  return { ...ca, cert: cert.bytes, key: key.bytes };
}

/** The common name of the client certificate, if there is one. */
export function clientCommonName(tls: TlsOptions | undefined): string | undefined {
  if (tls?.certFile === undefined) return undefined;
  const { subject } = read('cert', tls.certFile, toCertificate).parsed.toLegacyObject();
  // If the subject has several, etcd uses the last.
  return [subject.CN].flat().at(-1);
}

function read<T>(
  option: 'ca' | 'cert' | 'key',
  file: string,
  parse: (bytes: Buffer) => T,
): { readonly bytes: Buffer; readonly parsed: T } {
  const wrong = (why: string, cause: unknown) =>
    bad(`cannot use ${option}="${file}": ${why}`, cause);
  let bytes: Buffer;
  try {
    bytes = bytesOf(file);
  } catch (cause) {
    const missing = systemCode(cause, '') === 'ENOENT';
    throw wrong(missing ? 'there is no such file' : systemReason(cause), cause);
  }
  try {
    return { bytes, parsed: parse(bytes) };
  } catch (cause) {
    if (option !== 'key') throw wrong('it contains no PEM certificate', cause);
    const encrypted = bytes.includes('ENCRYPTED');
    throw wrong(encrypted ? 'its key needs a passphrase' : 'it contains no PEM key', cause);
  }
}

/** Rejects devices, because reading one may never finish. */
function bytesOf(file: string): Buffer {
  if (statSync(file).isCharacterDevice()) throw new Error('it is a device');
  return readFileSync(file);
}

/** Requires PEM, because Node's TLS silently ignores other formats. */
function toCertificate(bytes: Buffer): X509Certificate {
  if (!bytes.includes('-----BEGIN')) throw new Error('not in PEM format');
  return new X509Certificate(bytes);
}

function bad(message: string, cause?: unknown): UsageError {
  return new UsageError(message, {
    code: 'bad-tls-file',
    hint: 'check the ca=, cert= and key= files in the URL',
    cause,
  });
}
