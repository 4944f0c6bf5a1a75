/** `fencepost audit`: options and wiring. */
import { Option } from 'commander';
import { severities } from '../../../domain/audit/audit-report.ts';
import { durationValue, wordsValue } from '../../option-values.ts';
import { addOutputOption } from '../../output.ts';
import { addConventionsOption, addTargetOptions } from '../../target-options.ts';
import type { AuditOptions } from './run.ts';
import type { RegisterCommand } from '../command.ts';

const details = `
Examples:
  fencepost audit --target redis://inspector@10.0.0.4:6379 --ask-password
  fencepost audit --context prod-redis --fail-on high --allow-unknown R10,R13
  fencepost audit --context prod-redis --profile fencepost.profile.yaml
  fencepost audit --context prod-redis,prod-etcd --as orders
  fencepost audit explain R04

Reads only: a bounded sample of the locks, then of Redis INFO, CONFIG GET,
ROLE, the slow log and the ACL; of etcd the status, metrics and leases of every
member named, alarms and roles. What this account may not read is unknown, with
the permission that would answer it, and never a pass. The first failure at or
above --fail-on makes the exit code 1; else an unknown there that is not
allowed makes it 3. Of several targets the worst counts; one that cannot be
audited makes it 4.`;

const explainExamples = `
Examples:
  fencepost audit explain R04
  fencepost audit explain E08`;

export const registerAudit: RegisterCommand = (program, io, setExit) => {
  const command = program
    .command('audit')
    .description('Check the settings of a live lock server, and its locks, for lock safety.')
    .option('--verbose', 'why each check matters and what it saw, of those that pass too')
    .option('--check <ids>', 'only these checks, as R04,R10', wordsValue)
    .option('--skip <ids>', 'all but these checks', wordsValue)
    .option('--keys', 'judge how the live locks are named and scoped, nothing else')
    .option('--as <user>', 'judge too what this account of an application may do')
    .option('--list', 'list the checks, and do nothing else')
    .option(
      '--profile <file>',
      'what the locks are for, and moved thresholds (also: FENCEPOST_PROFILE)',
    )
    .option(
      '--waivers <file>',
      'findings that somebody answers for until a day (also: FENCEPOST_WAIVERS)',
    )
    .addOption(
      new Option('--fail-on <severity>', 'exit 1 from this severity upward')
        .choices(severities)
        .default('med'),
    )
    .option(
      '--sample-time <duration>',
      'time limit for sampling locks (default: 5s)',
      durationValue,
    )
    .option('--allow-unknown <ids>', 'their being unknown is no reason for exit 3', wordsValue)
    .addOption(
      new Option(
        '--lease <duration>',
        'lease of your locks: pauses are measured against it (default: the profile, else 10s)',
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
    .summary('say what one check reads, why, and what to do')
    .description('Say what one check reads, why it matters, and what to do. Asks no server.')
    .argument('<check>', 'its id, such as R04')
    .addHelpText('after', explainExamples)
    .action(async (id: string) => {
      const { explain } = await import('./run.ts');
      setExit(await explain(id, io));
    });
};
