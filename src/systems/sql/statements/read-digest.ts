/** Digests a query and the rows that it returns, so that two runs can show that they read the same. */
import { createHash } from 'node:crypto';
import type { ReadContent } from '../../../chaos/proxy/facts.ts';
import { maxKeptBytes } from '../../../chaos/proxy/size-limits.ts';
import type { WireRequest } from '../../../chaos/proxy/wire.ts';

/** With the byte before it, which is its length or its quote. A whole second cannot show who wrote it. */
const preciseTime = /.(\d{4}-\d\d-\d\d)[ T](\d\d:\d\d:\d\d\.\d+)/gs;
const query = /^[( ]*(?:select|with)\b/i;
/** These leave a part of the result in the session, where the reply does not show it. */
const hiddenResult = /:=|sql_calc_found_rows|last_insert_id|set_config/i;

export class ReadDigest {
  readonly #parts: Buffer[] = [];
  #bytes = 0;
  #queryBytes = 0;

  /** @returns undefined unless the reply is all that the request yields */
  static of(
    { effect, text, statements = [] }: WireRequest,
    parameters: readonly Buffer[] = [],
  ): ReadDigest | undefined {
    const [sql, other] = statements;
    if (effect !== 'read' || sql === undefined || other !== undefined) return undefined;
    if (!query.test(text) || hiddenResult.test(sql)) return undefined;
    const digest = new ReadDigest().add(Buffer.from(sql), ...parameters);
    digest.#queryBytes = digest.#bytes;
    return digest;
  }

  /** @param parts rows without the header that has their length */
  add(...parts: readonly Buffer[]): this {
    for (const part of parts)
      if ((this.#bytes += part.length) <= maxKeptBytes) this.#parts.push(part);
    return this;
  }

  /** Undefined for a large result. */
  content(): ReadContent | undefined {
    if (this.#bytes > maxKeptBytes) return undefined;
    const times: string[] = [];
    const bytes = Buffer.concat(this.#parts);
    const rest = bytes.toString('latin1').replace(preciseTime, (_, day: string, time: string) => {
      times.push(`${day}T${time}Z`);
      return '\0time';
    });
    return {
      digest: createHash('sha256').update(rest, 'latin1').digest('base64'),
      times: times.join(),
      rows: createHash('sha256').update(bytes.subarray(this.#queryBytes)).digest('base64'),
    };
  }
}
