/** The file that detection writes for each service of the benchmarks needs only its business rule. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { parse, parseDocument } from 'yaml';
import { shellQuote } from '../../../src/base/platform/terminal/escape.ts';
import { expectExit } from '../../helpers/app-harness.ts';
import { inShell } from '../../helpers/fencepost.ts';
import { lightJvmOptions } from '../../helpers/maven.ts';
import { backgroundSources, buildService } from '../../programs/services/catalog.ts';
import { fewTrialsOf } from '../size.ts';

const java = ['java', ...lightJvmOptions].join(' ');
const manage = '.venv/bin/python manage.py';
const services = [
  {
    project: 'billing',
    options: "--setup 'npm run migration:run' --setup seed.sql -- node dist/main",
  },
  {
    project: 'publisher',
    options: `--setup '${manage} migrate' --setup '${manage} loaddata demo' --setup '${manage} request_publish main' -- .venv/bin/celery -A config worker --concurrency 1`,
  },
  {
    project: 'keywords',
    fault: 'overlap',
    cause: 'commit-after-release',
    options: `--trigger 'POST /api/searches' --body '{"word":"coffee"}' -- ${java} -jar target/keywords.jar`,
  },
  {
    project: 'orders',
    parent: backgroundSources,
    options: `--setup db/schema.sql --setup db/seed.sql -- ${java} -jar target/orders.jar`,
  },
];

function businessRuleIn(file: string) {
  const { invariants } = parse(readFileSync(file, 'utf8')) as {
    invariants: { sql?: { name: string } }[];
  };
  return invariants.find(({ sql }) => sql !== undefined);
}

function selectVariant(isFixed: boolean) {
  vi.stubEnv('VARIANT', isFixed ? 'fixed' : 'faulty');
  vi.stubEnv('ORDERS_EXPIRY_GUARDED', String(isFixed));
}

describe('the detected file', { timeout: 45 * 60_000 }, () => {
  it.each(services)(
    'passes $project, and finds its bug',
    async ({ project, parent, options, fault = 'pause', cause = 'write-after-lease' }) => {
      vi.stubEnv('INVOICE_CRON', '* * * * * *');
      selectVariant(true);
      const folder = await buildService(project, parent);
      const file = join(folder, 'unedited.yaml');
      const detection = await inShell(
        `cd ${shellQuote(folder)} && fencepost test init --detect --force --file unedited.yaml ${options}`,
      );
      expect(detection.code, detection.stdout + detection.stderr).toBe(0);
      const rule = businessRuleIn(join(folder, 'faulty.yaml'));
      const document = parseDocument(readFileSync(file, 'utf8'));
      document.addIn(['invariants'], rule);
      writeFileSync(file, document.toString());

      expect((await expectExit(0, file, ...fewTrialsOf(fault))).findings).toEqual([]);

      selectVariant(false);
      const { findings } = await expectExit(1, file, '--fail-fast');
      expect(findings.filter(({ invariant }) => invariant === rule?.sql?.name)).toMatchObject([
        { cause: { code: cause } },
      ]);
    },
  );
});
