/** Every page of the manual. The result of a soak test that imports this file depends on all of them. */
import { readdirSync } from 'node:fs';
import { textOf } from './documents.ts';

export interface Page {
  /** Path relative to the repository root, such as `docs/reference/redis.md`. */
  readonly name: string;
  readonly text: string;
}

export const pages: readonly Page[] = [
  'README.md',
  'scenarios/apps/spring-orders/README.md',
  ...readdirSync(new URL('../../docs/', import.meta.url), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
].map((name) => ({ name, text: textOf(name) }));
