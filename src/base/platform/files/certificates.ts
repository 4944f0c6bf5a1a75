/** A certificate authority for one lab or one run, with one certificate for this machine. */
import { generate } from 'selfsigned';

/** PEM. */
export interface IssuedCertificate {
  readonly ca: string;
  /** Valid for 127.0.0.1, ::1 and localhost, as a server or client certificate. */
  readonly cert: string;
  readonly key: string;
}

const day = 24 * 60 * 60 * 1000;

/**
 * The certificates are valid for 30 days, longer than any lab or run.
 * @param name the authority's name
 */
export async function issueCertificate(name: string): Promise<IssuedCertificate> {
  const shared = {
    keyType: 'ec',
    algorithm: 'sha256',
    // Backdated to allow for clock skew between containers and hosts.
    notBeforeDate: new Date(Date.now() - day),
    notAfterDate: new Date(Date.now() + 30 * day),
  } as const;
  const ca = await generate([{ name: 'commonName', value: `${name} CA` }], {
    ...shared,
    extensions: [
      { name: 'basicConstraints', cA: true, critical: true },
      { name: 'keyUsage', keyCertSign: true, cRLSign: true, critical: true },
    ],
  });
  const leaf = await generate([{ name: 'commonName', value: name }], {
    ...shared,
    ca: { key: ca.private, cert: ca.cert },
    extensions: [
      { name: 'basicConstraints', cA: false },
      { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
      {
        name: 'subjectAltName',
        altNames: [
          { type: 2, value: 'localhost' },
          { type: 7, ip: '127.0.0.1' },
          { type: 7, ip: '::1' },
        ],
      },
    ],
  });
  return { ca: ca.cert, cert: leaf.cert, key: leaf.private };
}
