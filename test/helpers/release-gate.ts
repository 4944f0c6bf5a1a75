/** Folders with a signed checklist, for a staging cluster. */
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { ChecklistReport } from '../../src/release-gate/model/checklist.ts';
import { inShell } from './fencepost.ts';
import { fixture, mailer } from './app-harness.ts';
import { appFile, stateOf } from './live-runs.ts';
import { withFaults } from './shipped-scenarios.ts';
import type { Staging } from './staging.ts';
import { pointIds } from '../../src/locks/model/audit/point-ids.ts';

/** Also waives R15, which fails because the cluster has an operator's account. */
export function writeWaivers(folder: string, ids: readonly string[] = []): void {
  const expires = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
  const waivers = ['R15', ...ids].map((id) => ({
    id,
    scope: '*',
    reason: 'see OPS-88',
    owner: 'Storage',
    expires,
  }));
  writeFileSync(join(folder, 'fencepost.waivers.yaml'), JSON.stringify({ version: 1, waivers }));
}

/** Adds a waiver for each open risk of a checklist that has not failed. */
export function waiveRisks(folder: string, { verdict, findings }: ChecklistReport): void {
  expect(verdict).not.toBe('failed');
  const file = join(folder, 'fencepost.waivers.yaml');
  const { waivers } = JSON.parse(readFileSync(file, 'utf8')) as { waivers: object[] };
  const added = findings
    .filter(({ waiver }) => waiver === undefined)
    .map(({ id, scope }) => ({ ...waivers[0], id, scope }));
  writeFileSync(file, JSON.stringify({ version: 1, waivers: [...waivers, ...added] }));
}

function gateFolder(staging: Staging) {
  const folder = mkdtempSync(join(staging.folder, 'gate-'));
  const env = { ...stateOf(staging), FENCEPOST_CONFIG: join(staging.folder, 'config.yaml') };
  const waive = (...ids: string[]) => {
    writeWaivers(folder, ids);
  };
  waive();
  let lastStderr = '';
  const expectExit = async (exitCode: number, args: string) => {
    const { code, stdout, stderr } = await inShell(`cd '${folder}' && fencepost ${args}`, env);
    lastStderr = stderr;
    expect(code, stderr + stdout).toBe(exitCode);
    expect(stdout + stderr).not.toContain(staging.env.FENCEPOST_PASSWORD);
    return stdout;
  };
  const checklist = async (exitCode: number, args = '') =>
    JSON.parse(await expectExit(exitCode, `checklist ${args} -o json`)) as ChecklistReport;
  return {
    folder,
    expectExit,
    waive,
    lastStderr: () => lastStderr,
    saved: () => readdirSync(join(folder, 'fencepost-runs')),
    checklist,
    /** Expects "Ship" once the risks have their waivers. */
    ships: async (args = '') => {
      const ran = await inShell(`cd '${folder}' && fencepost checklist ${args} -o json`, env);
      expect([0, 3], ran.stderr + ran.stdout).toContain(ran.code);
      waiveRisks(folder, JSON.parse(ran.stdout) as ChecklistReport);
      const report = await checklist(0);
      lastStderr = ran.stderr;
      return report;
    },
    sign: (points: readonly string[]) =>
      expectExit(
        0,
        `checklist init --service wallet --context staging --who Payments --expires 2099-01-01 ${points.map((id) => `--answer ${id}=reviewed`).join(' ')}`,
      ),
  };
}

/** The gate adds `pause` and a failover to these faults. */
export async function mailerGate(staging: Staging, faults: string[], env: object = {}) {
  const gate = gateFolder(staging);
  const app = { command: [process.execPath, fixture('sentinel-mailer.js')] };
  const account = { LOCK_USER: '${lock.user}', LOCK_PASSWORD: '${lock.password}', ...env };
  appFile(gate.folder, mailer('', { app, env: account, lock: {}, faults }));
  await gate.sign(pointIds);
  return gate;
}

export async function walletGate(staging: Staging, faults: string) {
  const gate = gateFolder(staging);
  await gate.expectExit(0, 'run init');
  const wallet = join(gate.folder, 'wallet.yaml');
  writeFileSync(wallet, withFaults(readFileSync(wallet, 'utf8'), faults));
  await gate.sign(pointIds.filter((id) => id !== 'fault-tests'));
  return {
    ...gate,
    fix: () => {
      const text = readFileSync(wallet, 'utf8')
        .replace(
          /SET fence = .*/,
          'SET fence = fence + 1 WHERE id = 1 RETURNING balance, fence AS token',
        )
        .replace('AND fence = ${fence}', 'AND fence = ${token}');
      writeFileSync(wallet, text);
    },
  };
}
