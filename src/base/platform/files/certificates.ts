/** A certificate authority for one lab or one command. Its key cannot leave this process. */
import { KeyObject, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import * as x509 from '@peculiar/x509';

/** PEM. */
export interface IssuedCertificate {
  readonly ca: string;
  /** Valid as a server or client certificate. */
  readonly cert: string;
  readonly key: string;
}

export interface Authority {
  /** PEM. */
  readonly ca: string;
  /** @param hosts names and IP addresses, in addition to those of the loopback interface */
  issue(...hosts: readonly string[]): Promise<IssuedCertificate>;
}

const dayMs = 24 * 60 * 60 * 1000;
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const loopbackHosts = ['localhost', '127.0.0.1', '::1'];
const { keyCertSign, cRLSign, digitalSignature } = x509.KeyUsageFlags;
const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;

/** The certificates are valid for 30 days, longer than any lab or run. */
export async function createAuthority(name: string): Promise<Authority> {
  const own = await webcrypto.subtle.generateKey(algorithm, false, ['sign', 'verify']);
  // Python 3.13 requires the identifiers of the keys.
  const sign = async (
    subject: string,
    publicKey: webcrypto.CryptoKey,
    extensions: readonly x509.Extension[],
  ): Promise<string> => {
    const certificate = await x509.X509CertificateGenerator.create({
      subject: [{ CN: [subject] }],
      issuer: [{ CN: [`${name} CA`] }],
      // Backdated to allow for clock skew between containers and hosts.
      notBefore: new Date(Date.now() - dayMs),
      notAfter: new Date(Date.now() + 30 * dayMs),
      publicKey,
      signingKey: own.privateKey,
      signingAlgorithm: algorithm,
      extensions: [
        ...extensions,
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
        await x509.AuthorityKeyIdentifierExtension.create(own.publicKey),
      ],
    });
    return `${certificate.toString('pem')}\n`;
  };
  const ca = await sign(`${name} CA`, own.publicKey, [
    new x509.BasicConstraintsExtension(true, undefined, true),
    new x509.KeyUsagesExtension(keyCertSign | cRLSign, true),
  ]);
  return {
    ca,
    async issue(...hosts) {
      const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
      const cert = await sign(name, keys.publicKey, leafExtensions([...hosts, ...loopbackHosts]));
      const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' });
      return { ca, cert, key: key.toString() };
    },
  };
}

function leafExtensions(hosts: readonly string[]): readonly x509.Extension[] {
  return [
    new x509.BasicConstraintsExtension(false),
    new x509.KeyUsagesExtension(digitalSignature, true),
    new x509.ExtendedKeyUsageExtension([serverAuth, clientAuth]),
    new x509.SubjectAlternativeNameExtension(
      [...new Set(hosts)].map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value })),
    ),
  ];
}

/** One certificate for this machine, from an authority of that name. */
export async function issueCertificate(name: string): Promise<IssuedCertificate> {
  return (await createAuthority(name)).issue();
}
