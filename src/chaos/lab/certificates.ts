/** A certificate authority of one lab, with one certificate that servers and clients share. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { issueCertificate } from '../../base/platform/files/certificates.ts';
import { makeFolder } from '../../base/platform/files/make-folder.ts';

/** PEM files. */
export interface LabCertificates {
  readonly caFile: string;
  /** Valid for 127.0.0.1, ::1 and localhost, as a server or client certificate. */
  readonly certFile: string;
  readonly keyFile: string;
}

export async function makeCertificates(folder: string): Promise<LabCertificates> {
  const { ca, cert, key } = await issueCertificate('fencepost lab');
  makeFolder(folder, 0o700);
  const write = (name: string, text: string): string => {
    const file = join(folder, name);
    writeFileSync(file, text, { mode: 0o600 });
    return file;
  };
  return {
    caFile: write('ca.pem', ca),
    certFile: write('cert.pem', cert),
    keyFile: write('key.pem', key),
  };
}
