/** Keeps the score of each job in `build/`, so that a long comparison can continue after an interruption. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Comparison } from './compare.ts';

const pathTo = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

export class SavedScores {
  readonly folder: string;

  /** A score counts only for the same build, the same generator and the same model. */
  constructor(variant: string) {
    const digest = digestOf([pathTo('../../../../dist'), pathTo('.')]);
    this.folder = join(pathTo('../../../../build/generated-jobs'), `${digest}-${variant}`);
    mkdirSync(this.folder, { recursive: true });
  }

  find(seed: number): Comparison | undefined {
    const file = this.#fileOf(seed);
    return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Comparison) : undefined;
  }

  save(seed: number, comparison: Comparison): void {
    writeFileSync(this.#fileOf(seed), `${JSON.stringify(comparison, undefined, 2)}\n`);
  }

  #fileOf(seed: number): string {
    return join(this.folder, `${seed}.json`);
  }
}

function digestOf(folders: readonly string[]): string {
  const hash = createHash('sha256');
  for (const folder of folders) {
    const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
    for (const name of names.filter((one) => /\.(?:js|ts|pl)$/.test(one)).sort())
      hash.update(readFileSync(join(folder, name)));
  }
  return hash.digest('hex').slice(0, 12);
}
