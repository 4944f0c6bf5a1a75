/** Prints the name of every key, using SCAN with COUNT 1000. Argument: the port. */
import { Redis } from 'ioredis';

const client = new Redis(Number(process.argv[2]), '127.0.0.1', {
  protocol: 2,
  enableReadyCheck: false,
  disableClientInfo: true,
});
let cursor = '0';
do {
  const [next, keys] = await client.scan(cursor, 'COUNT', 1000);
  process.stdout.write(`${keys.join('\n')}\n`);
  cursor = next;
} while (cursor !== '0');
client.disconnect();
