/** Application files for wallet.js and slots.js. */
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { fixture, pidLog } from '../../helpers/app-harness.ts';

interface Wallet {
  readonly app: { readonly env: object };
  readonly prepare: readonly object[];
}

/** @param variants its arguments, separated by spaces */
export const wallet = (variants: string, changes?: Record<string, object>) =>
  variantOf('wallet', variants, changes);
export const slots = (variants: string, changes?: Record<string, object>) =>
  variantOf('slots', variants, changes);

function variantOf(
  name: string,
  variants: string,
  { app = {}, ...rest }: Record<string, object> = {},
) {
  const base = parse(readFileSync(fixture(`${name}.yaml`), 'utf8')) as Wallet;
  const pids = pidLog();
  const command = [process.execPath, fixture(`${name}.js`), ...variants.split(' ')];
  const env = { ...base.app.env, PID_FILE: pids.file };
  const spec = { ...base, app: { ...base.app, command, env, ...app }, ...rest };
  const starts = () => readFileSync(pids.file, 'utf8').trim().split('\n').length;
  return { spec, starts, alive: pids.alive };
}

/** Leaves enough in the wallet for one request. */
export const lastTen = { setup: [{ sql: { on: 'db', query: 'UPDATE wallet SET balance = 10' } }] };
