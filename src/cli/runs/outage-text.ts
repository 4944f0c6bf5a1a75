/** Shows which of the user's commands a run or a test will execute. */
import { serverCommand, type LivePermissions } from '../../chaos/drivers/live-permissions.ts';
import { redactCommand } from '../../chaos/drivers/server-command.ts';
import type { ServerSource } from '../../chaos/drivers/server-source.ts';
import type { OutagePlan, PlannedAction } from '../../chaos/server-faults/outage-plan.ts';
import { inCheckOrder, recoveryActions } from '../../chaos/server-faults/preflight.ts';
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { padCells } from '../../base/platform/terminal/width.ts';

type ShownCommand = PlannedAction & { readonly command: string };

/** `serverCommands` in the JSON of a dry run. It is never saved, because a command can hold a secret. */
export interface CommandPlan {
  readonly servers: number;
  readonly kills: number;
  readonly mostDown: number;
  /** The kill of a primary can lose what it acknowledged in this time before. 0 if no write can be lost. */
  readonly writeLossMs: number;
  /** A killed primary can restart before it is replaced. If it is then empty, its replicas copy that. */
  readonly mayLoseAllData: boolean;
  /** These run once against the healthy servers. */
  readonly checks: readonly ShownCommand[];
  readonly scripts: readonly {
    readonly name: string;
    readonly executions: number;
    readonly commands: readonly ShownCommand[];
  }[];
}

export function commandPlan(
  plan: OutagePlan,
  { members, target, trialReplica }: ServerSource,
  permissions: LivePermissions,
): CommandPlan {
  const shown = (planned: PlannedAction): ShownCommand => {
    const { action, server = '' } = planned;
    const command =
      action === 'failover' ? permissions.failover : serverCommand(permissions, action, server);
    return { ...planned, command: redactCommand(command ?? '', target.password).trim() };
  };
  const undoChecks = inCheckOrder(members, plan).flatMap(({ name }) =>
    recoveryActions(plan).map((action) => ({ action, server: name })),
  );
  const trial = (['freeze', 'thaw'] as const).flatMap((action) =>
    trialReplica ? { action, server: trialReplica.name } : [],
  );
  return {
    servers: members.length,
    kills: plan.kills,
    mostDown: plan.mostDown,
    writeLossMs: plan.writeLossMs,
    mayLoseAllData: plan.mayLoseAllData,
    checks: [...undoChecks, ...trial].map(shown),
    scripts: plan.sequences.map(({ name, executions, actions }) => ({
      name,
      executions,
      commands: actions.map(shown),
    })),
  };
}

/** @param unit `trial`: their number is known only after the program has run */
export function outageSummary(plan: CommandPlan, unit: 'execution' | 'trial'): string {
  const { kills, checks } = plan;
  const count =
    unit === 'trial'
      ? `at most ${amount(Math.min(1, kills), 'kill')} for each trial`
      : amount(kills, 'kill');
  const isSupervised = kills > 0 && !checks.some(({ action }) => action === 'start');
  const warning = isSupervised
    ? '; there is no "start" command, so a killed server must come back by itself'
    : '';
  return `${count}; ${downText(plan)}${costText(plan)}${warning}`;
}

/** The report of the run counts only the killed servers. */
function downText({ servers, mostDown, scripts }: CommandPlan): string {
  const counts = scripts.map(({ commands }) => mostKilledBy(commands));
  const mostKilled = Math.min(mostDown, Math.max(0, ...counts));
  const share = (count: number): string => `at most ${count} of ${amount(servers, 'server')}`;
  if (mostKilled === 0) return `${share(mostDown)} frozen or cut off at once`;
  const killed = `${share(mostKilled)} killed at a time`;
  return mostDown > mostKilled
    ? `${killed}, and ${mostDown - mostKilled} more frozen or cut off`
    : killed;
}

function mostKilledBy(commands: readonly ShownCommand[]): number {
  const killed = new Set<string | undefined>();
  let most = 0;
  for (const { action, server } of commands) {
    if (action === 'start') killed.delete(server);
    if (action === 'kill') most = Math.max(most, killed.add(server).size);
  }
  return most;
}

function costText({ writeLossMs, mayLoseAllData }: CommandPlan): string {
  if (mayLoseAllData)
    return '; all data can be lost, because a killed primary can restart empty before it is replaced';
  return writeLossMs > 0
    ? `; each kill of a primary can cost other clients up to ${formatDuration(writeLossMs)} of acknowledged writes`
    : '';
}

/** Ends with a line break, unless it is empty. */
export function renderCommands(plan: CommandPlan | undefined, unit: 'execution' | 'trial'): string {
  if (plan === undefined || plan.scripts.length === 0) return '';
  const line = ({ action, server = '', command }: ShownCommand): string =>
    `    ${padCells(`${action} ${server}`, 18)}  ${command}`;
  const lines = [
    'Your commands, in order. The servers are chosen by their roles, which can change.',
    ...(plan.checks.length === 0
      ? []
      : ['  once, on the healthy servers:', ...plan.checks.map(line)]),
    ...plan.scripts.flatMap(({ name, executions, commands }) => [
      `  ${name}, ${unit === 'trial' ? 'in each trial' : amount(executions, 'time')}:`,
      ...commands.map(line),
    ]),
    outageSummary(plan, unit),
  ];
  return `${lines.map(printable).join('\n')}\n\n`;
}
