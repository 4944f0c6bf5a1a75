/** Renders docs/results/lock-libraries.md. */
import { availableParallelism } from 'node:os';
import { formatted } from '../../helpers/formatted.ts';
import {
  afterCrash,
  harmsOther,
  leavesLock,
  lostAcquire,
  lostRenewal,
  noticesLoss,
  type Answer,
} from './answers.ts';
import { leaseMs, titleOf, type Library } from './libraries.ts';
import type { MeasuredTrial } from './measure.ts';

export interface Measurement {
  readonly library: Library;
  /** Undefined if the library keeps its rows of the previous page. */
  readonly trials: readonly MeasuredTrial[] | undefined;
}

/** Another test writes this section. */
const publicSoftware = /<!-- public-software -->[^]*<!-- \/public-software -->/;

/** The cells of each table row, except in the section on public software. */
export const tableRows = (page: string) =>
  page
    .replace(publicSoftware, '')
    .split('\n')
    .filter((line) => /^\| [^-]/.test(line))
    .map((line) =>
      line
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );

function previousRow(page: string, library: Library, tableIndex: number) {
  const title = titleOf(library);
  const row = tableRows(page).filter(([first]) => first === title)[tableIndex];
  if (row === undefined)
    throw new Error(`The page has no results for ${title}. Add ${library.id} to LIBRARIES.`);
  return row;
}

function table(headings: readonly string[], rows: readonly (readonly string[])[]) {
  return [headings, headings.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');
}

export async function renderPage(measurements: readonly Measurement[], previous: string) {
  const answers = (tableIndex: number, columns: Record<string, Answer>) =>
    table(
      ['Library', ...Object.keys(columns)],
      measurements.map(({ library, trials }) =>
        trials === undefined
          ? previousRow(previous, library, tableIndex)
          : [titleOf(library), ...Object.values(columns).map((answer) => answer(trials))],
      ),
    );
  const lossTable = answers(0, {
    'Pause: notices': noticesLoss('pause'),
    "Pause: harms B's lock": harmsOther('pause'),
    'Cut: notices': noticesLoss('cut'),
    "Cut: harms B's lock": harmsOther('cut'),
    'Crash: lock remains': afterCrash,
  });
  const replyTable = answers(1, {
    Acquire: lostAcquire,
    Renewal: lostRenewal,
    "Release: harms B's lock": harmsOther('lose-reply'),
    'Leaves a lock behind': leavesLock,
  });
  const usageTable = table(
    ['Library', 'Source', 'Server', 'Calls'],
    measurements.map(({ library }) => [
      titleOf(library),
      library.source,
      library.system,
      library.usage,
    ]),
  );
  const clients = ['ioredis', 'redis'].map((id) => titleOf({ id, source: 'npm' })).join(' or ');
  const page = `# Lock libraries compared

This page shows how ${measurements.length} lock libraries behave under the [faults](../reference/app-test-method.md) of \`fencepost test\`. Instance A gets the
fault, and instance B takes over. No library can stop a write that is already on its way, so a program also needs one of the
[fixes](../reference/fixing-violations.md).

## Pause, cut and crash

${lossTable}

- Notices: A's lease expired during its work, and the library told the program before the release. With "only at release",
  the first sign was an error from the release. During a cut, a call that queries the server may return only after the cut heals.
- Harms B's lock: A released or renewed the lock while B held it. A was paused before its work, its renewal and its release
  in turn. It was cut off during its work.
- Crash: A was killed directly after the request that created its lock.
- ShedLock on JDBC identifies the holder by its host name, and A and B ran on one host. On Redis, \`safeUpdate\` was
  not set.

## Lost replies

The server executes the request, and the connection closes before the reply.

${replyTable}

- Acquire: "recovers" gets the lock without waiting for expiry, "blocks" waits for its own lock, and "fails" reports an error.
- Renewal: "not sent" means that the library sent no renewal in a run without faults.
- Leaves a lock behind: A exited, and its lock remained until it expired.

${publicSoftware.exec(previous)?.[0] ?? '<!-- public-software -->\n<!-- /public-software -->'}

## Method

Each program acquires a lock with a ${leaseMs / 1000} s lease on one lab server, sends one HTTP request, renews or checks the lock if the
library can, and releases it. Background renewals are set to a third of the lease, and the program waits for one. Other
options, including retries, have their defaults. Reconnection depends on the client: the npm libraries for Redis use
${clients}, and ioredis-lock uses ${titleOf({ id: 'ioredis4', source: 'npm' })}.

${usageTable}

Leases expire naturally, and each trial runs once. A cell is "unknown" if its trials do not show the answer. The server
faults are not part of this comparison.

Measured by \`npm run bench -- lock-libraries --write\` with Node.js ${process.versions.node} on ${process.platform} ${process.arch} with ${availableParallelism()} cores.
`;
  return formatted('page.md', page);
}
