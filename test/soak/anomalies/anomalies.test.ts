/** In each stack of docs/reference/fixing-violations.md, the report names every anomaly, and its fix passes. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { applicationFile, pathOf, races } from '../../programs/anomalies/cases.ts';
import { expectExit } from '../../helpers/app-harness.ts';
import { lightJvmOptions, mavenClasspath, mavenTimeoutMs } from '../../helpers/maven.ts';
import { sampleOf } from '../size.ts';

async function run(file: string, args: readonly string[], cwd?: string) {
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: process.env.SAVED_EXTRA_CA_CERTS };
  await promisify(execFile)(file, args, { cwd, env });
}

/** Each installs the packages of a service, and returns its command. */
const stacks: Readonly<Record<string, () => Promise<string[]>>> = {
  sql: () => Promise.resolve([process.execPath, pathOf('sql/server.js')]),
  async django() {
    const venv = pathOf('../../../build/anomalies-venv');
    await run('python3', ['-m', 'venv', venv]);
    await run(join(venv, 'bin/pip'), ['install', '-r', pathOf('django/requirements.txt')]);
    return [join(venv, 'bin/python'), pathOf('django/server.py')];
  },
  async jpa() {
    return ['java', ...lightJvmOptions, '-cp', await mavenClasspath(pathOf('jpa')), 'Server'];
  },
  async sequelize() {
    const options = ['--ignore-scripts', '--prefer-offline', '--no-audit'];
    await run('npm', ['ci', ...options], pathOf('sequelize'));
    return [process.execPath, pathOf('sequelize/server.js')];
  },
};

/** Unless the soak is full, the stacks share the anomalies among them. */
function racesOf(stack: string) {
  const names = Object.keys(stacks);
  return sampleOf(Object.entries(races), names.length, names.indexOf(stack));
}

describe.each(Object.entries(stacks))('%s', (stack, install) => {
  let command: string[] = [];
  beforeAll(async () => {
    command = await install();
  }, mavenTimeoutMs);

  describe.each(racesOf(stack))('%s', (code, race) => {
    it('is named in the faulty route', async () => {
      const { stdout } = await expectExit(
        1,
        applicationFile(command, race, 'faulty'),
        '-o',
        'json',
      );
      const { findings } = JSON.parse(stdout) as AppReport;
      expect([...new Set(findings.map(({ anomaly }) => anomaly?.code))]).toEqual([code]);
    });

    it('is absent from the fixed route', async () => {
      await expectExit(0, applicationFile(command, race, 'fixed'), '-o', 'json');
    });
  });
});
