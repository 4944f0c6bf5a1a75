import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { manPage } from '../../../../../src/main/commands/man/man-page.ts';
import { displayWidth } from '../../../../../src/base/platform/terminal/width.ts';
import { fullName, visibleCommands, wholeProgram } from '../../program-tree.ts';

const program = await wholeProgram();
const page = manPage(program);

/** Formats the page as `man` does at 80 columns. Returns the text and groff's warnings. */
function formatted(source: string): { text: string; complaints: string } {
  const { stdout, stderr, error } = spawnSync(
    'groff',
    ['-man', '-Kutf8', '-Tutf8', '-ww', '-P-cbou', '-rLL=80n'],
    { input: source, encoding: 'utf8' },
  );
  if (error !== undefined) throw error;
  return { text: stdout, complaints: stderr };
}

describe('the manual page', () => {
  const { text, complaints } = formatted(page);

  test('formats without warnings', () => {
    expect(complaints).toBe('');
    expect(formatted(`${page}\n.nosuchrequest\n`).complaints).not.toBe('');
  });

  test('fits a terminal of 80 columns', () => {
    expect(text.split('\n').filter((line) => displayWidth(line) > 80)).toEqual([]);
  });

  test('includes every command with its options and examples', () => {
    for (const command of visibleCommands(program)) {
      const name = fullName(command);
      const [, part = ''] = text.split(`\nFENCEPOST ${name.toUpperCase()}\n`);
      const [own = ''] = part.split(/\n(?=[A-Z][A-Z ]+\n)/);
      expect(own, name).toContain(`fencepost ${name}`);
      expect(own, name).toContain('Examples:');
      const shown = command.options.filter(({ hidden }) => !hidden);
      for (const { long } of shown) expect(own, name).toContain(long);
    }
  });

  test('preserves quotes, hyphens and backslashes in shell examples', () => {
    expect(text).toContain(
      `fencepost ls 'orders:*' --target redis://redis.example.com --state no-ttl`,
    );
    expect(text).toContain('  source <(fencepost completion bash)');
    expect(text).toContain('--password-env PROD_REDIS_PASSWORD --production\n');
    expect(text).toContain('prod redis://redis.example.com --username inspector \\\n');
  });

  test('names every variable that the program reads or sets', () => {
    const read = new Set(
      sources('src').flatMap((one) => one.match(/FENCEPOST_[A-Z_]*[A-Z]/g) ?? []),
    );
    const [, part = ''] = text.split('\nENVIRONMENT\n');
    const [own = ''] = part.split(/\n(?=[A-Z][A-Z ]+\n)/);
    expect(read.size).toBeGreaterThan(5);
    expect([...read].filter((name) => !own.includes(name))).toEqual([]);
  });
});

function sources(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => readFileSync(join(folder, name), 'utf8'));
}
