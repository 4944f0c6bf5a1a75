/** Turns the records on a server into the `setup` of a fixture, and stores fixtures. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { Redis } from 'ioredis';

export interface Captured {
  readonly library: string;
  readonly version: string;
  readonly variant: string;
  readonly backend: string;
  readonly setup: readonly unknown[];
  readonly expect: object;
  readonly recognised?: object;
}

const offset = (epochMs: number): string => {
  const ms = epochMs - Date.now();
  return ms < 0 ? String(ms) : `+${ms}`;
};

/** Makes the times in a value relative to now. `resolveTime` is the inverse. */
export function relativeTimes(text: string): string {
  if (/^\d{13}$/.test(text)) return `{nowMs${offset(Number(text))}}`;
  return text.replace(/\d{4}-\d\d-\d\d([T ])\d\d:\d\d:\d\d(?:\.\d+)?Z?/g, (time, separator) =>
    separator === 'T'
      ? `{nowIso${offset(Date.parse(time))}}`
      : `{nowSql${offset(Date.parse(`${time}Z`))}}`,
  );
}

function toWord(bytes: Buffer): string {
  const text = bytes.toString('latin1');
  return /^[ -~]*$/.test(text) ? relativeTimes(text) : `{hex:${bytes.toString('hex')}}`;
}

async function writeCommand(raw: Redis, key: string): Promise<string[]> {
  const words = async (command: string, ...args: readonly string[]): Promise<string[]> =>
    ([await raw.callBuffer(command, key, ...args)].flat(2) as Buffer[]).map(toWord);
  switch (await raw.type(key)) {
    case 'string':
      return ['SET', key, ...(await words('GET'))];
    case 'list':
      return ['RPUSH', key, ...(await words('LRANGE', '0', '-1'))];
    case 'hash':
      return [
        'HSET',
        key,
        ...Object.entries(await raw.hgetallBuffer(key))
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .flatMap(([field, value]) => [field, toWord(value)]),
      ];
    default: {
      const pairs = [];
      for (const member of await raw.zrangeBuffer(key, '0', '-1'))
        pairs.push(relativeTimes((await raw.zscore(key, member)) ?? ''), toWord(member));
      return ['ZADD', key, ...pairs];
    }
  }
}

/** The commands that recreate the whole database. */
export async function captureRedis(raw: Redis): Promise<string[][]> {
  const commands: string[][] = [];
  for (const key of (await raw.keys('*')).sort()) {
    commands.push(await writeCommand(raw, key));
    const ttlMs = await raw.pttl(key);
    if (ttlMs > 0) commands.push(['PEXPIRE', key, String(ttlMs)]);
  }
  return commands;
}

function fileOf(backend: string): URL {
  return new URL(`../../../fixtures/lock-fixtures/${backend}.jsonl`, import.meta.url);
}

function linesOf(backend: string): string[] {
  return readFileSync(fileOf(backend), 'utf8').trimEnd().split('\n');
}

function isSame(line: string, { library, variant }: Captured): boolean {
  const stored = JSON.parse(line) as Captured;
  return stored.library === library && stored.variant === variant;
}

export function storedFixture(fixture: Captured): Captured | undefined {
  const line = linesOf(fixture.backend).find((one) => isSame(one, fixture));
  return line === undefined ? undefined : (JSON.parse(line) as Captured);
}

/** Replaces the fixture with the same library and variant, or appends it. */
export function storeFixture(fixture: Captured): void {
  const lines = linesOf(fixture.backend);
  const index = lines.findIndex((line) => isSame(line, fixture));
  lines[index === -1 ? lines.length : index] = JSON.stringify(fixture);
  writeFileSync(fileOf(fixture.backend), `${lines.join('\n')}\n`);
}

/** The records without what differs between runs: IDs, times and TTLs. */
export function shapeOf({ setup }: Captured): string[] {
  return setup
    .map((step) =>
      JSON.stringify(step)
        .replace(/[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}(:\d+)?/g, (_, thread) =>
          thread === undefined ? 'UUID' : 'UUID:THREAD',
        )
        .replace(/\{(now[A-Za-z]+|hex)[^}]*\}/g, '{$1}')
        .replace(/"\d{4,}"/g, '"NUMBER"'),
    )
    .sort();
}
