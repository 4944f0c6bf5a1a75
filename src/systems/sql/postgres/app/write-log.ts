/** Follows the write-ahead log of a temporary PostgreSQL server, which has every write of every session. */
import { DatabaseError, type PostgresConnection } from '../client/connection.ts';
import { rowsOf } from './databases.ts';
import { WalParser, walVersions } from './wal-records.ts';

const start = `SELECT pg_current_wal_insert_lsn() - '0/0' AS lsn, current_setting('wal_block_size') AS page,
  pg_size_bytes(current_setting('wal_segment_size')) AS segment,
  current_setting('server_version_num')::int / 10000 AS major`;
/** Such a transaction may commit what it wrote before the start. */
const writers = `SELECT FROM pg_stat_activity WHERE backend_xid IS NOT NULL AND backend_type <> 'autovacuum worker'
  UNION ALL SELECT FROM pg_prepared_xacts`;
/** A commit writes everything before it to the file. */
const flush = `SELECT set_config('synchronous_commit', 'local', true), pg_logical_emit_message(true, 'fencepost', '')
  WHERE pg_current_wal_insert_lsn() > pg_current_wal_lsn()`;
const end = `SELECT pg_current_wal_lsn() - '0/0' AS lsn, pg_current_wal_insert_lsn() - '0/0' AS inserted`;
const maxReadBytes = 1024 ** 2;
const noPages: ReadonlySet<number> = new Set();

/**
 * A page stays listed once it was written, because its transaction may commit at any later time.
 * If a part of the log is missed, every page may have changed.
 */
export class WriteLog {
  readonly #pages = new Map<string, Set<number>>();
  readonly #unlogged = new Set<string>();
  #parser: WalParser | undefined;
  #segmentBytes = 0;

  async start(client: PostgresConnection): Promise<void> {
    const [{ lsn, page, segment, major } = {}] = await rowsOf(client, start);
    const layout = {
      pageBytes: Number(page),
      segmentBytes: Number(segment),
      majorVersion: Number(major),
    };
    if (layout.majorVersion < walVersions.min || layout.majorVersion > walVersions.max) return;
    if ((await rowsOf(client, writers)).length > 0) return;
    this.#segmentBytes = layout.segmentBytes;
    this.#parser = new WalParser(layout, Number(lsn), (file, written) => {
      this.#pages.set(file, (this.#pages.get(file) ?? new Set<number>()).add(written));
    });
  }

  /** Declares that a file can change without a record. */
  distrust(file: string): void {
    this.#unlogged.add(file);
  }

  /** @returns the pages that were written since the start, or undefined if they are unknown */
  pagesOf(file: string | undefined): ReadonlySet<number> | undefined {
    if (this.#parser === undefined || file === undefined || this.#unlogged.has(file))
      return undefined;
    return this.#pages.get(file) ?? noPages;
  }

  mayHaveChanged(file: string | undefined): boolean {
    return this.pagesOf(file)?.size !== 0;
  }

  /** Reads everything that was written before this call. */
  async catchUp(client: PostgresConnection): Promise<void> {
    const parser = this.#parser;
    if (parser === undefined) return;
    await client.sendAhead(flush);
    const [{ lsn, inserted } = {}] = await rowsOf(client, end);
    let isFollowed = Number(inserted) >= parser.lsn;
    while (isFollowed && parser.lsn < Number(lsn)) {
      const bytes = await this.#read(client, parser.lsn, Number(lsn));
      isFollowed = bytes.length > 0 && parser.push(bytes);
    }
    if (!isFollowed) this.#parser = undefined;
  }

  /** @returns nothing if the server has removed that segment */
  async #read(client: PostgresConnection, fromLsn: number, toLsn: number): Promise<Buffer> {
    const offset = fromLsn % this.#segmentBytes;
    const length = Math.min(toLsn - fromLsn, maxReadBytes - (offset % maxReadBytes));
    // The first position of a segment would name the one before.
    const inside = [Math.floor(fromLsn / 2 ** 32), (fromLsn % 2 ** 32) + 1];
    const path = `'pg_wal/' || pg_walfile_name('${inside.map((part) => part.toString(16)).join('/')}')`;
    const rows = await rowsOf(
      client,
      `SELECT encode(pg_read_binary_file(${path}, ${offset}, ${length}), 'hex') AS bytes`,
    ).catch((error: unknown) => {
      if (error instanceof DatabaseError) return [];
      throw error;
    });
    return Buffer.from(rows[0]?.['bytes'] ?? '', 'hex');
  }
}
