/** The ways in which a setting spells a list of servers. */

export interface AddressList {
  /** Each is `HOST:PORT` or a URL. */
  readonly entries: readonly string[];
  /** A list of one server in the same spelling, with `<address>`, or with `<host>` and `<port>`. */
  readonly format: string;
}

const hostPattern = String.raw`(?:\[[\da-f:.]+\]|[\w.-]+)`;
const entryPattern = new RegExp(
  String.raw`^(?:[a-z][\w+:.-]*://\S+|${hostPattern}:\d{1,5}(?:/[\w/.-]*)?)$`,
  'i',
);

const hostKey = String.raw`["']?host["']?\s*:\s*["'](?<host>[\w.:-]+)["']`;
const portKey = String.raw`["']?port["']?\s*:\s*["']?(?<port>\d+)["']?`;
/** A host and a port as an object, or as a tuple. */
const pairPatterns = [
  String.raw`\{\s*${hostKey}\s*,\s*${portKey}\s*\}`,
  String.raw`\{\s*${portKey}\s*,\s*${hostKey}\s*\}`,
  String.raw`[[(]\s*["'](?<host>[\w.:-]+)["']\s*,\s*(?<port>\d+)\s*[\])]`,
].map((source) => new RegExp(source, 'gi'));

/** Reads `a:1, b:2`, `a:1;b:2`, `["a:1"]`, `[{"host":"a","port":1}]`, `[("a", 1)]` and the like. */
export function parseAddressList(value: string): AddressList | undefined {
  return parsePairs(value) ?? parseEntries(value);
}

function parsePairs(value: string): AddressList | undefined {
  const pattern = pairPatterns.find((one) => /^[[\]\s,]*$/.test(value.replaceAll(one, '')));
  const pairs = pattern === undefined ? [] : [...value.matchAll(pattern)];
  const [first] = pairs;
  if (first === undefined) return undefined;
  const { host = '', port = '' } = first.groups ?? {};
  const pair = first[0]
    .replace(new RegExp(`(?<=["'])${host}(?=["'](?!\\s*:))`), '<host>')
    .replace(port, '<port>');
  return {
    entries: pairs.map(({ groups = {} }) => entryOf(groups)),
    format: first.index > 0 ? `[${pair}]` : pair,
  };
}

function entryOf({ host = '', port = '' }: Readonly<Record<string, string>>): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

function parseEntries(value: string): AddressList | undefined {
  const [, quote, inner = value] = /^\[\s*(["']?)(.*)\]$/s.exec(value) ?? [];
  const entries = inner.split(/[\s,;|"']+/).filter(Boolean);
  if (entries.length === 0 || !entries.every((one) => entryPattern.test(one))) return undefined;
  return { entries, format: quote === undefined ? '<address>' : `[${quote}<address>${quote}]` };
}
