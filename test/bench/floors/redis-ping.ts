/** Sends one PING. Argument: the port. */
import { Redis } from 'ioredis';

const client = new Redis(Number(process.argv[2]), '127.0.0.1');
process.stdout.write(`${await client.ping()}\n`);
client.disconnect();
