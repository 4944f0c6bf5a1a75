/** The certificates that proxies present to a program under test. No key is ever written to disk. */
import { createSecureContext, type SecureContext, type TlsOptions } from 'node:tls';
import type { Authority } from '../../base/platform/files/certificates.ts';

let authority: Promise<Authority> | undefined;
/** A program may connect for each of its requests. */
const contexts = new Map<string, Promise<SecureContext>>();

export function proxyAuthority(): Promise<Authority> {
  // The library is slow to load, and most tests do not need it.
  authority ??= import('../../base/platform/files/certificates.ts').then(({ createAuthority }) =>
    createAuthority('fencepost proxy'),
  );
  return authority;
}

function contextFor(host: string): Promise<SecureContext> {
  const context =
    contexts.get(host) ??
    proxyAuthority()
      .then((one) => one.issue(host))
      .then(({ cert, key }) => createSecureContext({ cert, key }));
  contexts.set(host, context);
  return context;
}

/** Presents a certificate for the name that the client asks for, or else for `host`. */
export async function serverIdentity(
  host = 'localhost',
): Promise<Pick<TlsOptions, 'secureContext' | 'SNICallback'>> {
  return {
    secureContext: await contextFor(host),
    SNICallback(name, done) {
      contextFor(name).then((context) => {
        done(null, context);
      }, done);
    },
  };
}
