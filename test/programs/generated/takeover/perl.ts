/** Prints a job as a Perl script. A test starts it hundreds of times, and Perl starts in a few milliseconds. */
import {
  claimKey,
  counterKey,
  leaseMs,
  lockKey,
  type Job,
  type Request,
  type Step,
} from './job.ts';
import { statementText } from './sql.ts';

const acquireWithToken =
  "return redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) and redis.call('INCR', KEYS[2])";
const release =
  "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

export function perlScript({ traits, steps, grantsToken }: Job): string {
  const acquire = grantsToken
    ? `$token = redis('EVAL', "${acquireWithToken}", 2, '${lockKey}', '${counterKey}', $$, ${leaseMs})`
    : `redis('SET', '${lockKey}', $$, 'NX', 'PX', ${leaseMs})`;
  return [
    ...traits.map((trait) => `# ${trait}`),
    "require './clients.pl';",
    '',
    'sub work {',
    ...indented([...steps.flatMap(stepLines), 'return 0;']),
    '}',
    '',
    `${acquire} // exit 1;`,
    '$code = work();',
    `redis('EVAL', "${release}", 1, '${lockKey}', $$);`,
    'exit $code;',
    '',
  ].join('\n');
}

function stepLines(step: Step): readonly string[] {
  if ('ifPositive' in step)
    return [`if ($${step.ifPositive} > 0) {`, ...indented(step.steps.flatMap(stepLines)), '}'];
  const assignment = step.as === undefined ? '' : `$${step.as} = `;
  const exit = step.orExit === undefined ? '' : ` // return ${step.orExit}`;
  return [`${assignment}${call(step.send)}${exit};`];
}

function call(request: Request): string {
  switch (request.kind) {
    case 'nextval':
      return `sql("SELECT nextval('token')")`;
    case 'incr':
      return `redis('INCR', '${counterKey}')`;
    case 'claim-key': {
      const expiry = request.ttlMs === undefined ? '' : `, 'PX', ${request.ttlMs}`;
      return `redis('SET', '${claimKey}', 1, 'NX'${expiry})`;
    }
    case 'select':
    case 'update':
      return `sql("${statementText(request)}")`;
  }
}

function indented(lines: readonly string[]): readonly string[] {
  return lines.map((line) => `  ${line}`);
}
