/**
 * Lets a program log in to a temporary MySQL or MariaDB server with the account and the database of its own server.
 * @see https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_connection_phase_packets.html
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { readStructure } from '../../../../base/domain/sql/reader.ts';
import { tokenize } from '../../../../base/domain/sql/tokens.ts';
import { splitterBy } from '../../../../chaos/proxy/framing.ts';
import { editedConnection } from '../../../../chaos/proxy/relay.ts';
import { withNumberedValues } from '../../statements/statement.ts';
import type { MainDatabase } from './main-database.ts';
import {
  capability,
  command,
  fastAuthSuccess,
  headerBytes,
  packetEnd,
  packetOf,
  protocolVersion,
  readLength,
  restrictGreeting,
  skipAttributes,
} from './packets.ts';

export interface MysqlLogins {
  /** fencepost's own account. It has no password. */
  readonly user: string;
  /** Whether a step has created this account. Its password and privileges then apply. */
  readonly hasAccount: (user: string) => Promise<boolean>;
  readonly database: MainDatabase;
}

/** The capabilities, the size of packets, the character set and a filler. */
const loginHeadBytes = 32;
const sha2ProofBytes = 32;
const okMarker = 0;
const lastSequence = 255;
const empty = Buffer.alloc(0);
const useStatement = /^(\s*use\s*)(?:`([^`]+)`|([\w$]+))(?=[\s;]*$)/i;
/** A longer statement is not searched for the name of a database. */
const maxSearchedBytes = 20_000;

/** @returns the client's connection, as it would be with a login that the server accepts */
export function adaptLogin(client: Socket, logins: MysqlLogins): Duplex {
  const session = new ClientSession(logins);
  const splitter = splitterBy(packetEnd);
  return editedConnection(client, {
    async fromClient(chunk) {
      const packets: Buffer[] = [];
      for (const packet of splitter.push(chunk)) packets.push(await session.adapt(packet));
      return Buffer.concat(packets);
    },
    toClient: (chunk) => session.adaptReply(chunk),
  });
}

class ClientSession {
  readonly #logins: MysqlLogins;
  /** Undefined before the login. */
  #capabilities: number | undefined;
  #previousSequence = 0;
  /** The login has been replaced, so the answer to a further challenge must be empty too. */
  #omitsPassword = false;
  /** The client has sent a proof for caching_sha2_password, and expects a verdict before the OK. */
  #awaitsVerdict = false;
  #hasDatabase = false;

  constructor(logins: MysqlLogins) {
    this.#logins = logins;
  }

  async adapt(packet: Buffer): Promise<Buffer> {
    const [sequence, payload] = [packet.readUInt8(3), packet.subarray(headerBytes)];
    // The packets of an upload are numbered modulo 256.
    const isCommand = sequence === 0 && this.#previousSequence !== lastSequence;
    this.#previousSequence = sequence;
    if (this.#capabilities === undefined) {
      this.#capabilities = payload.readUInt32LE(0);
      return packetOf(sequence, await this.#login(payload, loginHeadBytes));
    }
    if (!isCommand) {
      this.#awaitsVerdict = this.#omitsPassword && payload.length === sha2ProofBytes;
      return this.#omitsPassword ? packetOf(sequence, empty) : packet;
    }
    this.#omitsPassword = false;
    const adapted = await this.#command(payload);
    return adapted === undefined ? packet : packetOf(0, adapted);
  }

  /** During a login, the server sends one packet at a time. */
  adaptReply(chunk: Buffer): Buffer {
    if (this.#capabilities !== undefined && !this.#awaitsVerdict) return chunk;
    const [sequence = 0, payload] = [chunk[3], chunk.subarray(headerBytes)];
    // TLS and compression would hide the packets.
    if (this.#capabilities === undefined && payload[0] === protocolVersion)
      restrictGreeting(payload);
    const needsVerdict = this.#awaitsVerdict && payload[0] === okMarker;
    this.#awaitsVerdict = false;
    return needsVerdict
      ? Buffer.concat([packetOf(sequence, fastAuthSuccess), packetOf(sequence + 1, payload)])
      : chunk;
  }

  #has(flag: number): boolean {
    return ((this.#capabilities ?? 0) & flag) !== 0;
  }

  /** Both the first login and COM_CHANGE_USER have a user, a proof of the password and a database at `start`. */
  async #login(payload: Buffer, start: number): Promise<Buffer> {
    const userEnd = payload.indexOf(0, start);
    const proof = readLength(payload, userEnd + 1);
    const proofEnd = proof.end + proof.value;
    this.#omitsPassword = !(await this.#logins.hasAccount(
      payload.toString('utf8', start, userEnd),
    ));
    this.#awaitsVerdict = this.#omitsPassword && proof.value === sha2ProofBytes;
    const account = this.#omitsPassword
      ? Buffer.from(`${this.#logins.user}\0\0`)
      : payload.subarray(start, proofEnd);
    const namesDatabase = start !== loginHeadBytes || this.#has(capability.connectWithDatabase);
    const end = namesDatabase ? Math.max(payload.indexOf(0, proofEnd), proofEnd) : proofEnd;
    const database = await this.#select(payload.toString('utf8', proofEnd, end));
    const parts = [account, Buffer.from(database), payload.subarray(end)];
    return Buffer.concat([payload.subarray(0, start), ...parts]);
  }

  /** @returns undefined if it needs no change */
  async #command(payload: Buffer): Promise<Buffer | undefined> {
    const [code] = payload;
    if (code === command.changeUser) return this.#login(payload, 1);
    if (code === command.selectDatabase)
      return Buffer.of(code, ...Buffer.from(await this.#select(payload.toString('utf8', 1))));
    if (code !== command.query && code !== command.prepare) return undefined;
    if (payload.length > maxSearchedBytes) return undefined;
    const hasAttributes = code === command.query && this.#has(capability.queryAttributes);
    const start = hasAttributes ? skipAttributes(payload) : 1;
    const statement = await this.#statement(payload.toString('utf8', start));
    return statement && Buffer.concat([payload.subarray(0, start), statement]);
  }

  async #statement(sql: string): Promise<Buffer | undefined> {
    const [, verb, quoted, bare = ''] = useStatement.exec(sql) ?? [];
    if (verb !== undefined) return Buffer.from(`${verb}\`${await this.#select(quoted ?? bare)}\``);
    if (!this.#hasDatabase)
      for (const name of databasesIn(sql)) await this.#logins.database.use(name);
    return undefined;
  }

  async #select(name: string): Promise<string> {
    this.#hasDatabase = name !== '';
    return this.#hasDatabase ? this.#logins.database.use(name) : name;
  }
}

/** Those that qualify the names of its tables, or that it selects before other statements. */
function databasesIn(sql: string): readonly string[] {
  const used = /^\s*use\s*(?:`([^`]+)`|([\w$]+))\s*;/i.exec(sql);
  const defined =
    /^\s*(?:create|alter)\s+table\s+(?:if\s+not\s+exists\s+)?(?:`([^`]+)`|([\w$]+))\s*\./i.exec(
      sql,
    );
  const { statements } = tokenize(withNumberedValues(sql, 'mysql').text);
  return [
    ...[used, defined].flatMap((found) => found?.[1] ?? found?.[2] ?? []),
    ...statements
      .flatMap((tokens) => readStructure(tokens).tables)
      .flatMap(({ name }) => name.qualifier ?? []),
  ];
}
