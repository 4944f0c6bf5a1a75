/** Recognizes the protocol of a connection by its first bytes. */

const postgresRequests = [196_608, 196_610, 80_877_102, 80_877_103, 80_877_104];
const mongoOperations = [2004, 2013];

const databaseClients: Readonly<Record<string, (bytes: Buffer, text: string) => boolean>> = {
  redis: (_, text) =>
    /^\*\d+\r\n|^(?:PING|AUTH|SELECT|FLUSH\w+|[GS]ETNX|SET|DEL|EVAL)\b[^\n]*\n/.test(text),
  postgres: (bytes) => bytes.length >= 8 && postgresRequests.includes(bytes.readInt32BE(4)),
  // A request for a session: its length, and then the protocol version 0.
  zookeeper: (bytes) =>
    bytes.length >= 8 &&
    [28, 29, 44, 45].includes(bytes.readInt32BE(0)) &&
    bytes.readInt32BE(4) === 0,
  etcd: (_, text) =>
    /^POST \/v3\w*\/(?:kv|lease|lock|watch|auth|election|maintenance)\b/.test(text),
  mongodb: (bytes) => bytes.length >= 16 && mongoOperations.includes(bytes.readInt32LE(12)),
  sqlserver: (bytes) => bytes.length >= 8 && bytes.readUInt16BE(0) === 0x12_01,
};

/** The type of database to which a client sends these bytes first. */
export function databaseOfRequest(bytes: Buffer): string | undefined {
  const text = bytes.toString('latin1', 0, 512);
  return Object.entries(databaseClients).find(([, matches]) => matches(bytes, text))?.[0];
}

/** The type of database that greets its clients with these bytes. */
export function databaseOfGreeting(bytes: Buffer): string | undefined {
  // The first packet has the number 0, and the protocol version 10 before that of the server.
  const isMysql =
    bytes[3] === 0 && bytes[4] === 10 && /^\d+\./.test(bytes.toString('latin1', 5, 9));
  return isMysql ? 'mysql' : undefined;
}

/** A type of database, `http`, `http2` or `tls`. */
export function protocolOfRequest(bytes: Buffer): string | undefined {
  const text = bytes.toString('latin1', 0, 8192);
  if (text.startsWith('PRI * HTTP/2')) return 'http2';
  if (bytes[0] === 0x16 && bytes[1] === 3) return 'tls';
  return databaseOfRequest(bytes) ?? (/^[A-Z]+ \S+ HTTP\/1/.test(text) ? 'http' : undefined);
}
