/** Runs fencepost and docker beside the engine of one test file. */
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect } from 'vitest';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import { allSavedText } from './app-harness.ts';
import { composeFile, startEngine, type Engine } from './container-engine.ts';
import { program, start } from './fencepost.ts';

export const compose = (...names: string[]) =>
  names.flatMap((name) => ['--compose', name.replace(/^[\w-]+/, composeFile)]);

/** Every test must leave the engine as it found it. */
export function useEngine({ withAllServers = true } = {}) {
  let engine: Engine;
  let before: string[];
  const spawn = (...words: string[]) => {
    const { file, args, env } = engine.command(...words);
    return start(file, args, env);
  };
  const docker = async (...args: string[]) => {
    const { code, stdout, stderr } = await spawn('docker', ...args).ended;
    expect(code, stderr).toBe(0);
    return stdout.trim();
  };
  const contents = async () => {
    const lists = [
      'ps -aq',
      'network ls -q',
      'volume ls -q',
      'images --format {{.Repository}}',
    ].map((line) => docker(...line.split(' ')));
    return (await Promise.all(lists)).join('\n').split('\n').filter(Boolean).sort();
  };
  /** @param args may begin with NAME=VALUE */
  const startIn = (folder: string, ...args: string[]) => {
    const at = args.findIndex((word) => !word.includes('='));
    return spawn(
      'env',
      '-C',
      folder,
      ...args.slice(0, at),
      process.execPath,
      program,
      ...args.slice(at),
    );
  };
  const newFolder = () => mkdtempSync(join(engine.folder, 'work-'));
  const expectIn = async (folder: string, exitCode: number, ...args: string[]) => {
    const { code, stdout, stderr } = await startIn(folder, ...args).ended;
    const output = stderr + stdout;
    expect(code, output).toBe(exitCode);
    const file = join(folder, 'fencepost-runs/latest/run.json');
    // Every password in the Compose files begins so.
    expect(output + (existsSync(file) ? allSavedText(join(file, '..')) : '')).not.toContain(
      'hunter2',
    );
    const report = JSON.parse(existsSync(file) ? readFileSync(file, 'utf8') : '{}') as Partial<
      Pick<RunReport, 'cells' | 'compose'> & Pick<AppReport, 'findings' | 'trials'>
    >;
    return { ...report, stdout, stderr, output };
  };
  beforeAll(async () => {
    engine = await startEngine(withAllServers);
    before = await contents();
  }, 900_000);
  afterEach(async () => {
    expect(await contents()).toEqual(before);
  });
  afterAll(() => engine.stop());
  return {
    ...{ docker, contents, newFolder, startIn, expectIn, spawn },
    environment: () => ({ ...process.env, ...engine.command().env }),
    expectExit: (exitCode: number, ...args: string[]) => expectIn(newFolder(), exitCode, ...args),
  };
}
