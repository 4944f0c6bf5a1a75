/** The SCRAM client of pg, which @types/pg does not describe. */
declare module 'pg/lib/crypto/sasl.js' {
  import type { TLSSocket } from 'node:tls';

  interface Session {
    readonly mechanism: string;
    readonly response: string;
  }
  const sasl: {
    startSession(mechanisms: readonly string[], stream: TLSSocket): Session;
    continueSession(
      session: Session,
      password: string,
      data: string,
      stream: TLSSocket,
    ): Promise<void>;
    finalizeSession(session: Session, data: string): void;
  };
  export default sasl;
}
