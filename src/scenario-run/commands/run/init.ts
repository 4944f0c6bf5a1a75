/** `run init`: writes a scenario for the user's own statements, and its setup file. */
import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join, parse } from 'node:path';
import { systemReason, UsageError } from '../../../base/domain/errors.ts';
import type { WorkDatabaseKind } from '../../../chaos/model/sql-work.ts';
import { makeFolder } from '../../../base/platform/files/make-folder.ts';
import { printable, shellQuote } from '../../../base/platform/terminal/escape.ts';
import type { Io } from '../../../cli/io.ts';
import { packageFileFrom, schemaComment } from '../../../base/platform/package-files.ts';

export interface RunInitOptions {
  readonly file: string;
  readonly database: WorkDatabaseKind;
  readonly force?: true;
}

const setupText = `-- Runs before each ordering. With --resource, fencepost first drops the tables that this file created, and no others.
CREATE TABLE wallet (id int PRIMARY KEY, balance int NOT NULL, fence bigint NOT NULL);
CREATE TABLE credit (worker varchar(40) NOT NULL, amount int NOT NULL);
INSERT INTO wallet VALUES (1, 0, 0);
`;

const claim = 'UPDATE wallet SET fence = ${fence} WHERE id = 1 AND fence <= ${fence}';
const firstItems: Readonly<Record<WorkDatabaseKind, string>> = {
  postgres: `${claim} RETURNING balance /* required */`,
  mysql: `- ${claim} /* required */\n      - SELECT balance FROM wallet WHERE id = 1`,
};

function scenarioText({ file, database }: RunInitOptions): string {
  const name = /[a-z][a-z\d-]{0,60}/.exec(
    parse(file)
      .name.toLowerCase()
      .replaceAll(/[\W_]+/g, '-'),
  );
  return `# Replace the statements, the invariant and setup.sql with your own. Guide: ${packageFileFrom(file, 'docs/guides/own-statements.md')}
version: 1
name: ${name?.[0] ?? 'wallet'}
protocol: fenced
lock: { name: wallet/1, lease: 2s }
# A run exits 3 if one of these is not permitted on your servers. Others: failover, partition, …
faults: [pause, expiry, crash, lose-replica, lose-primary, change-leader]
resource:
  kind: sql
  database: ${database} # the temporary database; --resource overrides it
  setup: setup.sql
  noRow: continue
  # What a worker runs under the lock. A nested list is one transaction.
  # It rolls back and stops if a statement marked /* required */ finds no row, or returns false.
  # Mark a statement that stands for a payment or a mail /* external */: no rollback undoes it.
  work:
    - ${firstItems[database]}
    - - UPDATE wallet SET balance = \${balance} + 10 WHERE id = 1 AND fence = \${fence} /* required */
      - INSERT INTO credit VALUES (\${worker}, 10)
invariants:
  - sql:
      name: balance-matches-credits
      query: |-
        SELECT balance, credits
        FROM wallet, (SELECT coalesce(sum(amount), 0) AS credits FROM credit) AS total
        WHERE balance <> credits
      rows: 0
`;
}

/** @throws {UsageError} `bad-out` */
export async function writeStarterScenario(options: RunInitOptions, io: Io): Promise<void> {
  const { file, force } = options;
  const setup = join(dirname(file), 'setup.sql');
  const existing = [file, setup].find((path) => existsSync(path));
  if (existing !== undefined && force !== true) {
    throw new UsageError(`"${existing}" already exists; nothing was written`, {
      code: 'bad-out',
      hint: 'Choose another folder with --file, or overwrite both files with --force.',
    });
  }
  try {
    makeFolder(dirname(file));
    writeFileSync(
      file,
      schemaComment(file, 'schemas/scenario.schema.json') + scenarioText(options),
    );
    writeFileSync(setup, setupText);
  } catch (cause) {
    throw new UsageError(`cannot write "${file}" and "${setup}": ${systemReason(cause)}`, {
      code: 'bad-out',
      hint: 'Choose another path with --file.',
      cause,
    });
  }
  await io.out(
    printable(
      `Wrote ${file} and ${setup}. To run them:\n  fencepost run core ${shellQuote(file)} --lab\n`,
    ),
  );
}
