/** Answers a refused read command with an equivalent that the account may run. */
import pLimit from 'p-limit';
import type { Argument, Command, RequestOptions, Sender } from './connection.ts';
import { tolerated } from './errors.ts';
import { isCommandUnavailable } from './support.ts';
import { asArray, asBuffer, fieldsOf, toValue } from './replies.ts';

type Send = (...command: Command) => Promise<unknown>;
/** Returns the reply in the format of the refused command, or undefined if it cannot. */
type Equivalent = (send: Send, args: readonly Argument[]) => Promise<unknown>;

const maxInFlight = 32;

const get: Equivalent = async (send, [key = '']) => (await send('GET', key)) ?? Buffer.alloc(0);

/** One bounded scan. Undefined if the collection is larger than that. */
async function scanOnce(
  send: Send,
  command: string,
  key: Argument,
): Promise<readonly unknown[] | undefined> {
  const [cursor, page] = asArray(await send(command, key, 0, 'COUNT', 1000), command);
  return String(cursor) === '0' ? asArray(page, command) : undefined;
}

const fieldCount = (flat: unknown): number | undefined =>
  Array.isArray(flat) ? flat.length / 2 : undefined;

/** In order of preference. */
const equivalents: Readonly<Record<string, readonly Equivalent[]>> = {
  GETRANGE: [
    async (send, [key = '', , last]) => {
      // The reader uses only the length of a value that exceeds its range.
      const tooLong = Number(await send('STRLEN', key)) > Number(last);
      return tooLong ? Buffer.alloc(Number(last) + 1) : get(send, [key]);
    },
    get,
  ],
  STRLEN: [async (send, args) => asBuffer(await get(send, args), 'GET').length],
  HLEN: [
    async (send, [key = '']) => fieldCount(await scanOnce(send, 'HSCAN', key)),
    async (send, [key = '']) => fieldCount(await send('HGETALL', key)),
  ],
  HGETALL: [(send, [key = '']) => scanOnce(send, 'HSCAN', key)],
  SRANDMEMBER: [
    async (send, [key = '', count]) =>
      (await scanOnce(send, 'SSCAN', key))?.slice(0, Number(count)),
  ],
  ZCARD: [(send, [key = '']) => send('ZCOUNT', key, '-inf', '+inf')],
  ZRANGE: [
    (send, [key = '', , last]) =>
      send('ZRANGEBYSCORE', key, '-inf', '+inf', 'WITHSCORES', 'LIMIT', 0, Number(last) + 1),
  ],
  'CLUSTER SLOTS': [async (send) => slotsFromNodes(String(await send('CLUSTER', 'NODES')))],
  'SENTINEL MASTER': [
    async (send, [, name]) =>
      asArray(await send('SENTINEL', 'MASTERS'), 'SENTINEL MASTERS').find(
        (one) => String(fieldsOf(toValue(one)).get('name')) === name,
      ),
  ],
};

/** Lines of CLUSTER NODES are `id host:port@bus flags primary ping pong epoch link slots…`. */
function slotsFromNodes(text: string): unknown[] {
  const nodes = [...text.matchAll(/^(\w+) (\S*):(\d+)@\S+ (\S+) (\S+)(?: \S+){4}(.*)/gm)].map(
    ([, id = '', host = '', port, flags = '', primary, slots = '']) => ({
      id,
      slots,
      primary: flags.split(',').includes('fail') ? undefined : primary,
      address: [Buffer.from(host), Number(port), Buffer.from(id)],
    }),
  );
  return nodes.flatMap(({ id, slots, address }) =>
    [...slots.matchAll(/ (\d+)(?:-(\d+))?/g)].map(([, first, last = first]) => [
      Number(first),
      Number(last),
      address,
      ...nodes.filter(({ primary }) => primary === id).map((replica) => replica.address),
    ]),
  );
}

async function substitute(send: Send, [name, ...args]: Command): Promise<unknown> {
  for (const equivalent of equivalents[name] ?? equivalents[`${name} ${String(args[0])}`] ?? []) {
    const reply = await equivalent(send, args).catch(tolerated);
    if (!isCommandUnavailable(reply)) return reply;
  }
  return undefined;
}

/** Like `sendAll`. A command without a permitted equivalent keeps its original error. */
export async function sendWithEquivalents(
  sender: Sender,
  commands: readonly Command[],
  how: RequestOptions,
): Promise<unknown[]> {
  const replies = await sender.sendAll(commands, how);
  if (!replies.some(isCommandUnavailable)) return replies;
  const send: Send = (...command) => sender.send(command, how);
  return pLimit(maxInFlight).map(commands, async (command, at) =>
    isCommandUnavailable(replies[at])
      ? ((await substitute(send, command)) ?? replies[at])
      : replies[at],
  );
}
