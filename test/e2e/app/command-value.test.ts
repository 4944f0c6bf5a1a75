/** `value` in a command invariant. Each case fails before the program starts. */
import { expect, it } from 'vitest';
import { expectExit, mailer } from '../../helpers/app-harness.ts';

const check = (name: string, run: string, value: string | number) => ({
  command: { name, run, value, when: ['before', 'after'] },
});

it.for([
  ['echo 120', 110, 'the command printed "120", expected "110"'],
  ['echo 110 >&2', 110, 'the command printed nothing, expected "110"'],
  ['echo 110; exit 4', 110, 'exit code 4, output: ⟦110⟧'],
  [
    'printf %0900d 0; echo " $API_TOKEN"',
    `${'0'.repeat(900)} ok`,
    `the command printed ⟦"…${'0'.repeat(99)} ***"⟧, expected "…${'0'.repeat(99)} ok"`,
  ],
] as const)('reports the result of: %s', async ([run, value, detail]) => {
  const invariants = [
    check('trimmed', String.raw`printf ' a\r\nb\n\n'; echo warning >&2`, 'a\nb\n'),
    check('secret', 'echo $API_TOKEN', 'hunter2'),
    check('balance', run, value),
  ];
  const spec = mailer('', { env: { API_TOKEN: 'hunter2' }, invariants });
  const { problems, stdout } = await expectExit(3, spec, '-o', 'json');
  const message = `balance is violated before the program started: ${detail}`;
  expect(JSON.parse(stdout)).toMatchObject({ problems: [{ code: 'baseline-violation', message }] });
  expect(problems).toMatchObject([{ message: message.replace(/⟦.*⟧/, '⟦not saved⟧') }]);
});

it('gives a command a free port, unless it inherits the variable', async () => {
  const env = { LISTEN_PORT: '${port}', HOME: '${port}' };
  const invariants = [check('ports', 'echo "$LISTEN_PORT $HOME"', 'nothing')];
  const { stdout } = await expectExit(3, mailer('', { env, invariants }));
  expect(stdout).toMatch(/the command printed ⟦?"\d{5} \//);
});
