/** Headings for long option lists. A flag has the same heading in the help of every command. */
import type { Command } from 'commander';

/** The common options of a command are not listed here, and stay first under "Options". */
const flagsByHeading: Readonly<Record<string, string>> = {
  'Scripts and production': '--expect --confirm',
  'Lock recognition': '--all --pattern --convention --conventions',
  'Protecting the resource': '--hold --fence-floor --notify',
  'Release log': '--audit-log --audit-copy',
  Repetition: '--seed --repeat --vary-seed --shrink --plan',
  'Permissions for live servers': '--allow --allow-writes',
  Limits: '--rate --limit --max-points --max-pairs --sample-time',
  'CI jobs': '--shard --fail-fast --deadline --out --junit --summary --fail-on --allow-unknown',
  Metrics: '--metrics --metrics-group --metrics-top --events',
  Connection:
    '--target --context --config --password-file --ask-password --connect-timeout --timeout',
};

const maxUngroupedOptions = 8;

export function groupOptions(command: Command): void {
  for (const subcommand of command.commands) groupOptions(subcommand);
  if (command.options.length <= maxUngroupedOptions) return;
  for (const [heading, flags] of Object.entries(flagsByHeading)) {
    const members = command.options.filter(({ long = '' }) => flags.split(' ').includes(long));
    if (members.length > 1) for (const option of members) option.helpGroup(`${heading}:`);
  }
}
