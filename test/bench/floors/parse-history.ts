/** Parses a history like `fencepost check` but runs no checks, to isolate their cost. */
import { createReadStream } from 'node:fs';
import { HistoryParser } from '../../../src/locks/history/format/parse-history.ts';

const [file = ''] = process.argv.slice(2);
const parser = new HistoryParser(file);
for await (const piece of createReadStream(file, { highWaterMark: 2 ** 20 })) {
  parser.add(piece as Buffer);
}
process.stdout.write(`${parser.finish().events.length}\n`);
