/** Lower bound for checking a history: runs JSON.parse on every line and discards the result. */
import { createReadStream } from 'node:fs';

const [file = ''] = process.argv.slice(2);
let count = 0;
let rest = '';
for await (const piece of createReadStream(file, { encoding: 'utf8', highWaterMark: 2 ** 20 })) {
  const lines = (rest + (piece as string)).split('\n');
  rest = lines.pop() ?? '';
  for (const line of lines) JSON.parse(line);
  count += lines.length;
}
process.stdout.write(`${count}\n`);
