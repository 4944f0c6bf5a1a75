/** A dependency that receives no request is probably reached without its proxy. */
import type { AppFile } from '../file/read.ts';
import { Inconclusive } from '../../services/inconclusive.ts';
import type { WarmUp } from './warm-up.ts';

/** @throws {Inconclusive} */
export function requireDependenciesUsed({ dependencies }: AppFile, runs: readonly WarmUp[]): void {
  const exchanges = runs.flatMap(({ instance }) => instance.gate.trace.exchanges);
  for (const [name, { optional, type }] of Object.entries(dependencies)) {
    if (optional === true || type === 'process') continue;
    const sent = exchanges.filter(({ channel }) => channel === name);
    if (sent.length === 0) {
      throw new Inconclusive(
        'dependency-unused',
        `the program sent nothing to the dependency "${name}" (${runs[0]?.instance.summary ?? ''})`,
        `It may bypass the proxy. Pass \${${name}.url} in app.env, ${type === 'smtp' ? 'turn off TLS and STARTTLS in the program, ' : ''}and check that "setup" gives it work to do. If it needs no request, add "optional: true" to the dependency.`,
      );
    }
    if (sent.every(({ reply }) => reply === undefined)) {
      throw new Inconclusive(
        'service-failed',
        `the dependency "${name}" answered no request`,
        'Check its url, and that the server is running.',
      );
    }
  }
}
