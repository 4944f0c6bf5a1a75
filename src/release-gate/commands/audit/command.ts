/** `fencepost audit`: options and wiring. */
import { Option } from 'commander';
import { severities } from '../../../locks/model/audit/audit-report.ts';
import { durationValue, wordsValue } from '../../../cli/option-values.ts';
import { addOutputOption } from '../../../cli/output.ts';
import { addConventionsOption, addTargetOptions } from '../../../cli/target-options.ts';
import type { AuditOptions } from './run.ts';
import type { RegisterCommand } from '../../../cli/command.ts';

const details = `
Examples:
  fencepost audit --target redis://inspector@redis.example.com --ask-password
  fencepost audit --context prod-redis --fail-on high --allow-unknown R10,R13
  fencepost audit --context prod-redis --profile fencepost.profile.yaml
  fencepost audit --context prod-redis,prod-etcd --as orders
  fencepost audit explain R04

The audit is read-only. It reads server settings, status, permissions and a
sample of the locks. A check that the account cannot evaluate is unknown.

Exit codes: 1 a check at or above --fail-on failed; 3 such a check is unknown
and not in --allow-unknown; 4 a target could not be audited. With several
targets, the worst result applies.`;

const explainExamples = `
Examples:
  fencepost audit explain R04
  fencepost audit explain E08`;

export const registerAudit: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('audit')
    .description('Check the settings of a live lock server, and its locks, for lock safety.')
    .option('--verbose', 'show all checks, with their evidence and rationale')
    .option('--check <ids>', 'run only these checks, such as R04,R10', wordsValue)
    .option('--skip <ids>', 'skip these checks', wordsValue)
    .option('--keys', 'check only the names and scope of the current locks')
    .option('--as <user>', "also check this user's permissions")
    .option('--list', 'list the checks without running them')
    .option(
      '--profile <file>',
      'read audit thresholds and what each lock protects from this file (also: FENCEPOST_PROFILE)',
    )
    .option(
      '--waivers <file>',
      'file of accepted findings, each with an owner and expiry date (also: FENCEPOST_WAIVERS)',
    )
    .addOption(
      new Option(
        '--fail-on <severity>',
        'exit with code 1 if a check of this severity or higher fails',
      )
        .choices(severities)
        .default('med'),
    )
    .option(
      '--sample-time <duration>',
      'time limit for sampling locks (default: 5s)',
      durationValue,
    )
    .option('--allow-unknown <ids>', 'do not fail if these checks cannot be evaluated', wordsValue)
    .addOption(
      new Option(
        '--lease <duration>',
        'lease length to compare latencies with (default: from the profile, or 10s)',
      ).argParser(durationValue),
    );
  addOutputOption(command, ['table', 'json', 'md', 'junit', 'sarif']);
  addConventionsOption(command);
  addTargetOptions(command)
    .addHelpText('after', details)
    .action(async (options: AuditOptions) => {
      const { audit } = await import('./run.ts');
      setExit(await audit(options, io));
    });
  command
    .command('explain')
    .summary('explain one check and its fix')
    .description('Explain what a check reads, why it matters, and how to fix a failure.')
    .argument('<check>', 'check ID, such as R04')
    .addHelpText('after', explainExamples)
    .action(async (id: string) => {
      const { printCheck: explain } = await import('./run.ts');
      setExit(await explain(id, io));
    });
};
