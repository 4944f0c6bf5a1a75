/** Shortened sweeps of the Node.js examples. The soak tests run the whole of every example, ten times. */
import { describe, expect, it } from 'vitest';
import { example, exampleViolations, expectExit } from './harness.ts';

describe.each(Object.entries(exampleViolations).slice(0, 2))('%s', (name, invariants) => {
  it('fails, and its fixed version passes', async () => {
    const faulty = await expectExit(
      1,
      example(`${name}/faulty`),
      ...['--fault', 'pause', '--fail-fast'],
      '--max-pairs',
      '4',
    );
    expect(faulty.findings.map(({ invariant }) => invariant)).toEqual(invariants);
    await expectExit(0, example(`${name}/fixed`), '--fault', 'pause', '--max-pairs', '1');
  });
});
