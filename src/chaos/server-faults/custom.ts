/** A fault that a context defines with three commands. Its `proof` is its only evidence. */
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { exactDuration, parseDuration } from '../../base/domain/duration.ts';
import { notApplied } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import { aimedRoles, type AimedRole, type CustomFault } from '../fault-table/server-command.ts';
import { waitShape } from '../../base/platform/files/shapes.ts';
import { memberInRole, observeAgain, wholeEvidence, wholeServers } from './effects.ts';
import {
  endOnce,
  type ActiveFault,
  type FaultOptions,
  type ServerFault,
  type ServerFaultContext,
} from './fault.ts';
import { customFaultRow } from '../fault-table/server-faults.ts';

export function customFault({ name, server }: CustomFault): ServerFault {
  const roleOf = (options: FaultOptions): AimedRole =>
    aimedRoles.find((role) => role === options['server']) ?? server;
  return {
    name,
    ...customFaultRow(name).servers,
    title: `run the commands of the context's fault ${name}`,
    options: z.strictObject({
      server: z.enum(aimedRoles).optional(),
      for: waitShape.transform(exactDuration).optional(),
    }),
    actions(_kind, options) {
      const steps = [
        'begin',
        'proof',
        ...(options['for'] === undefined ? [] : ['end' as const]),
      ] as const;
      return steps.map((step) => [`${step} ${name}`, roleOf(options)]);
    },
    undo: 'run its `end` command, and wait until its `proof` fails',
    begin: (context) => beginCustom(name, roleOf(context.options), context),
  };
}

async function beginCustom(
  fault: string,
  role: AimedRole,
  context: ServerFaultContext,
): Promise<ActiveFault> {
  const { nowNs, options, signal } = context;
  const servers = await wholeServers(context);
  const { name } = await memberInRole(servers, role, context);
  const action = `begin ${fault}` as const;
  const proof = (outcome: string, proves: string, holds = true): Evidence => {
    return { source: name, atNs: nowNs(), fact: `"proof" on ${name} ${outcome}`, proves, holds };
  };
  if ((await servers.shows(action, name)) !== false)
    throw notApplied(`the "proof" of ${fault} must fail on ${name} before the fault begins`);
  const before = proof('failed before "begin"', 'the proof can fail');
  const lift = endOnce(async () => {
    const hasLasted = (await servers.shows(action, name)) === true;
    const outcome = hasLasted
      ? 'still succeeded before "end"'
      : 'failed before "end": the fault must last until then';
    const lasted = proof(outcome, 'the fault lasted', hasLasted);
    await servers.recover([name]);
    return [
      lasted,
      proof('failed after "end"', 'the fault has ended'),
      await wholeEvidence(servers, context),
    ];
  });
  await context.willDo(`${fault} on ${name}`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    if (!(await servers.disturb(action, name))) {
      const reason = `the "proof" of ${fault} never succeeded on ${name} after "begin"`;
      servers.distrust(action, reason);
      throw notApplied(reason);
    }
    const during = proof(`succeeded (${name} was the ${role})`, 'the fault took effect');
    const isDue = options['for'] !== undefined;
    if (isDue) {
      await delay(parseDuration(String(options['for'])), undefined, { signal });
      await lift();
    }
    await observeAgain(context, servers.source.recoveryMs);
    return {
      target: name,
      evidence: [before, during],
      isDue,
      end: () => context.withoutPolling(lift),
    };
  });
}
