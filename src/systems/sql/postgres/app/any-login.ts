/** Lets a program log in to a temporary PostgreSQL server with the role and the database of its own server. */
import type { Socket } from 'node:net';
import pLimit from 'p-limit';
import { escapeIdentifier } from '../client/connection.ts';
import { acceptClient, readMessage } from '../client/handshake.ts';
import { isOwn, rowsOf, unrestricted, type UseDatabase } from './databases.ts';
import { erasePostgres } from './erase.ts';

/** The length and the protocol version of a startup message. */
const headBytes = 8;
const protocolMajor = 3;
const builtIn = /^(?:postgres|template[01])$/;
const anyRelation = `SELECT FROM pg_class WHERE ${isOwn('oid')} LIMIT 1`;

/**
 * An unknown role is created as a superuser, as in the official image. The first database that a program names
 * is another name for the one that SQL steps use, unless it has tables of its own. Later ones are created.
 */
export class PostgresLogins {
  readonly #use: UseDatabase;
  readonly #given: string;
  readonly #oneAtATime = pLimit(1);
  /** The database on the server, by login. */
  readonly #admitted = new Map<string, string>();
  /** The statements that have created roles and databases. */
  readonly #created = new Set<string>();
  #alias: string | undefined;

  /** @param given the database of the server's URL */
  constructor(use: UseDatabase, given: string) {
    this.#use = use;
    this.#given = given;
    // SQL scripts have selected the program's database.
    this.#alias = builtIn.test(given) ? undefined : given;
  }

  async adapt(socket: Socket): Promise<Socket> {
    const client = await acceptClient(socket);
    const message = await readMessage(client, 0);
    const isStartup = message.readInt16BE(4) === protocolMajor;
    client.unshift(isStartup ? await this.#adaptStartup(message) : message);
    return client;
  }

  /** Erases the server, and creates the roles and databases again, so that the next snapshot has them. */
  erase(): Promise<void> {
    return this.#oneAtATime(async () => {
      this.#admitted.clear();
      await erasePostgres(this.#use);
      for (const statement of this.#created) await this.#execute(statement);
    });
  }

  async #adaptStartup(message: Buffer): Promise<Buffer> {
    const fields = message.toString('utf8', headBytes).matchAll(/([^\0]+)\0([^\0]*)\0/g);
    const parameters = new Map([...fields].map(([, name = '', value = '']) => [name, value]));
    const user = parameters.get('user') ?? '';
    // The server says what is wrong with it.
    if (user === '' || user.startsWith('pg_')) return message;
    const database = parameters.get('database') ?? '';
    parameters.set('database', await this.#admit(user, database === '' ? user : database));
    const body = Buffer.from(`${[...parameters].flat().join('\0')}\0\0`);
    const adapted = Buffer.concat([message.subarray(0, headBytes), body]);
    adapted.writeInt32BE(adapted.length);
    return adapted;
  }

  #admit(user: string, database: string): Promise<string> {
    return this.#oneAtATime(async () => {
      const login = `${user}\0${database}`;
      const known = this.#admitted.get(login);
      if (known !== undefined) return known;
      if (!(await this.#exists('pg_roles WHERE rolname', user)))
        await this.#create(`CREATE ROLE ${escapeIdentifier(user)} LOGIN SUPERUSER`);
      const actual = await this.#databaseFor(database);
      this.#admitted.set(login, actual);
      return actual;
    });
  }

  async #databaseFor(name: string): Promise<string> {
    if (builtIn.test(name)) return name;
    const exists = await this.#exists('pg_database WHERE datname', name);
    if (this.#alias === undefined && !(exists && (await this.#hasRelations(name))))
      this.#alias = name;
    if (name === this.#alias) return this.#given;
    if (!exists) await this.#create(`CREATE DATABASE ${escapeIdentifier(name)}`);
    return name;
  }

  async #hasRelations(database: string): Promise<boolean> {
    return (await this.#use(database, (client) => rowsOf(client, anyRelation))).length > 0;
  }

  async #exists(column: string, name: string): Promise<boolean> {
    const query = `SELECT FROM ${column} = $1::text::name`;
    return (await this.#use(undefined, (client) => client.query(query, [name]))).rows.length > 0;
  }

  async #create(statement: string): Promise<void> {
    await this.#execute(statement);
    this.#created.add(statement);
  }

  #execute(statement: string): Promise<void> {
    return this.#use(undefined, async (client) => {
      await client.query(unrestricted);
      await client.query(statement);
      await client.query('RESET ROLE; RESET ALL');
    });
  }
}
