import { expect, it } from 'vitest';
import { causeLine, lacksPackage } from '../../../src/app-test/instance/failure-output.ts';

const root = 'Caused by: org.redisson.client.RedisException: refused';
const trace = `org.example.BeanCreationException: cannot create "redisson"
Caused by: org.example.BeanInstantiationException: the factory failed
${root}
${'\tat org.example.Main.run(Main.java:1)\n'.repeat(80)}\t... 4 common frames omitted
`;

it.each([
  ['a long Java trace', trace, root],
  ['a trace that Maven follows', `${trace}[ERROR] Failed to execute goal`, root],
  ['a later exception', `${trace}java.io.IOException: full\n\tat A.b`, 'java.io.IOException: full'],
  [
    'a Ruby trace',
    `seed.rb:3: no role (KeyError)\n${'\tfrom a.rb:1\n'.repeat(80)}`,
    'seed.rb:3: no role (KeyError)',
  ],
])('quotes the cause of %s', (_, output, line) => {
  expect(causeLine(output)).toBe(line);
});

it.each([
  [
    `Traceback (most recent call last):\n  File "a.py"\nModuleNotFoundError: No module named 'x'`,
    true,
  ],
  [`Error: Cannot find module 'x'\n    at load (loader.js:1)`, true],
  [`warning: No module named 'x'\nError: connection refused`, false],
])('tells a missing package from another failure: %s', (output, isMissing) => {
  expect(lacksPackage(output)).toBe(isMissing);
});
