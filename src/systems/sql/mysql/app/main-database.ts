/**
 * The database of a temporary MySQL or MariaDB server that SQL steps use. It takes the first name that a program
 * selects. An alias would not do, because statements and queries of the information schema contain that name.
 */
import pLimit from 'p-limit';
import type { Endpoint, Target } from '../../../../base/domain/target.ts';
import type { SendSql } from '../../app/read-tables.ts';
import { announceRename, forgetRename, renamedDatabase } from '../../app/renamed-databases.ts';
import { syntax } from '../backend/syntax.ts';
import type { Sessions } from '../client/sessions.ts';
import { labDatabase } from '../target.ts';
import { copyPrefix, reservedDatabase } from './catalog.ts';
import { eraseMysql } from './erase.ts';
import { moveDatabase } from './move-database.ts';

/** This table has the name, so that it is saved with the data of `prepare`. An erase drops it. */
const record = `${copyPrefix}main_database`;

/** Its `path` is always the current name of the main database. */
export function followingTarget(given: Target): Target {
  return {
    ...given,
    get path() {
      return renamedDatabase(given.endpoints[0]) ?? given.path;
    },
  };
}

export class MainDatabase {
  readonly #server: Endpoint;
  readonly #given: string;
  readonly #withSession: Sessions['withSession'];
  readonly #oneAtATime = pLimit(1);
  readonly #provided = new Set<string>();
  /** Those that a program has selected before any step created them. */
  readonly #created = new Set<string>();
  /** The name that it takes again after an erase. */
  #chosen: string | undefined;

  /** @param withSession connects to a `followingTarget` */
  constructor({ endpoints, path }: Target, withSession: Sessions['withSession']) {
    this.#server = endpoints[0];
    this.#given = path;
    this.#withSession = withSession;
  }

  get #name(): string {
    return renamedDatabase(this.#server) ?? this.#given;
  }

  /** Provides a database that a program selects. @returns its name on the server */
  use(name: string): Promise<string> {
    return this.#oneAtATime(async () => {
      // The templates keep the original name.
      if (name === this.#given) return this.#name;
      if (!this.#provided.has(name) && !reservedDatabase.test(name)) await this.#provide(name);
      return name;
    });
  }

  /** Returns to the original name. */
  forget(): void {
    this.#provided.clear();
    forgetRename(this.#server);
  }

  /** Erases the server, and creates the program's databases again, so that the next snapshot has them. */
  erase(): Promise<void> {
    return this.#oneAtATime(async () => {
      this.forget();
      await this.#withSession((send) => eraseMysql(send, this.#given));
      for (const name of this.#created) await this.#provide(name);
    });
  }

  /** Takes the name from the server, which may have loaded saved data. */
  async reload(): Promise<void> {
    const name = await this.#withSession(readRecord).catch(() => {
      // That data may lack the database that sessions select now.
      this.forget();
      return this.#withSession(readRecord);
    });
    this.#provided.clear();
    this.#chosen ??= name;
    if (name === undefined) this.forget();
    else if (name !== this.#name) await announceRename(this.#server, name);
  }

  async #provide(name: string): Promise<void> {
    await this.#withSession(async (send) => {
      if (!(await has(send, 'SCHEMATA WHERE SCHEMA_NAME', name))) {
        await send(`CREATE DATABASE ${syntax.quote(name)}`);
        this.#created.add(name);
      }
      // It keeps a name that a program or a script has chosen, and never joins other tables.
      if (this.#name !== labDatabase || (this.#chosen ?? name) !== name) return;
      if (await has(send, 'TABLES WHERE TABLE_SCHEMA', name)) return;
      this.#chosen = name;
      await moveDatabase(send, labDatabase, name);
      await send(`CREATE TABLE mysql.${record} AS SELECT ${syntax.literal(name)} AS name`);
      await announceRename(this.#server, name);
    });
    this.#provided.add(name);
  }
}

async function readRecord(send: SendSql): Promise<string | undefined> {
  if ((await send(`SHOW TABLES FROM mysql LIKE '${record}'`)).length === 0) return undefined;
  return (await send(`SELECT name FROM mysql.${record}`))[0]?.['name'] ?? undefined;
}

async function has(send: SendSql, column: string, name: string): Promise<boolean> {
  const query = `SELECT 1 FROM information_schema.${column} = CAST(${syntax.literal(name)} AS BINARY) LIMIT 1`;
  return (await send(query)).length > 0;
}
