/** The certificate that proxies present to a program under test. Its key is never written to disk. */
import type { IssuedCertificate } from '../../base/platform/files/certificates.ts';

let issued: Promise<IssuedCertificate> | undefined;

export function proxyCertificate(): Promise<IssuedCertificate> {
  // The library is slow to load, and most tests do not need it.
  issued ??= import('../../base/platform/files/certificates.ts').then(({ issueCertificate }) =>
    issueCertificate('fencepost proxy'),
  );
  return issued;
}
