#!/usr/bin/env node
import * as nodeModule from 'node:module';
import { fileURLToPath } from 'node:url';

// Importing node:fs would also load its streams and its promise API.
const require = nodeModule.createRequire(import.meta.url);
const { existsSync, readFileSync } = require('node:fs');

// The build keeps the answer to `--help` as a file: it needs neither the parser nor our modules.
const help = fileURLToPath(import.meta.resolve('../dist/help.txt'));
const [argument, ...others] = process.argv.slice(2);
const asksForHelp = ['--help', '-h', 'help'].includes(argument) && others.length === 0;

if (asksForHelp && existsSync(help)) {
  process.stdout.on('error', ({ code, errno }) => {
    if (code !== 'EPIPE') {
      const [, reason = code] = require('node:util').getSystemErrorMap().get(errno) ?? [];
      process.stderr.write(`fencepost: standard output could not be written: ${reason}\n`);
    }
    process.exit(code === 'EPIPE' ? 0 : 3);
  });
  process.stdout.write(readFileSync(help));
} else {
  // Node 22 and newer keep compiled code between runs; it must be on before our modules load.
  nodeModule.enableCompileCache?.();
  const program = import.meta.resolve('../dist/main/main.js');
  if (existsSync(fileURLToPath(program))) {
    const { main } = await import(program);
    await main(process.argv);
  } else {
    process.stderr.write('fencepost: this checkout is not built\n  run: npm ci && npm run build\n');
    process.exitCode = 2;
  }
}
