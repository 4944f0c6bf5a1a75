import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { buildIndex } from '../../src/locks/history/model/build-index.ts';
import { withTimes } from '../../src/locks/history/model/timed-events.ts';
import { drawPicture } from '../../src/scenario-run/timeline/picture.ts';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import { runDocument } from '../../src/scenario-run/reports/document.ts';
import { writeHtml } from '../../src/base/reports/writers/html.ts';
import { openBrowser, openPage } from '../helpers/browser.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { HistoryBuilder } from '../helpers/history-builder.ts';
import { hostileReport, hostileText } from '../helpers/hostile-report.ts';

const classic = fileURLToPath(
  new URL('../../scenarios/paused-holder-resumes.yaml', import.meta.url),
);
const judged = z.object({
  invariant: z.string(),
  verdict: z.string(),
  witness: z.array(z.number()),
  exercised: z.number(),
  note: z.string(),
});
const execution = z.object({
  folder: z.string(),
  invariants: z.array(z.looseObject({ reportOnly: z.boolean() })),
});
const storedRun = z.object({
  cells: z.tuple([z.object({ main: execution, controls: z.array(z.object({ arm: execution })) })]),
});
const storedCheck = z.object({ histories: z.tuple([z.object({ results: z.array(judged) })]) });
let folder: string;
let browser: Browser;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'fencepost-html-'));
  browser = await openBrowser();
});
afterAll(async () => {
  await browser.close();
  rmSync(folder, { recursive: true });
});

function write(name: string, html: string): string {
  const file = join(folder, name);
  writeFileSync(file, html);
  return pathToFileURL(file).href;
}

describe('the HTML report of a run', () => {
  let url: string;
  beforeAll(async () => {
    const summary = ['--summary', join(folder, 'summary.md')];
    const args = ['run', classic, '--lab', '--seed', '7', '--out', folder, ...summary];
    const env = { XDG_STATE_HOME: join(folder, 'state') };
    const ran = await fencepost(args, env);
    expect(ran.code, ran.stdout).toBe(0);
    const file = join(folder, 'latest', 'report.html');
    expect(ran.stderr).toMatch(/^fencepost: report in .*report\.html$/m);
    url = pathToFileURL(file).href;
  });

  test.each([
    ['html', 'latest/report.html'],
    ['json', 'latest/run.json'],
    ['junit', 'latest/junit.xml'],
    ['md', 'summary.md'],
  ])('report -o %s reproduces the file that run wrote', async (format, name) => {
    const { stdout, code } = await fencepost(['report', 'latest', '--out', folder, '-o', format]);
    expect(code).toBe(0);
    expect(stdout).toBe(readFileSync(join(folder, name), 'utf8'));
  });

  test("checking a saved history reproduces the run's verdicts byte for byte", async () => {
    const text = readFileSync(join(folder, 'latest', 'run.json'), 'utf8');
    const [cell] = storedRun.parse(JSON.parse(text)).cells;
    const executions = [cell.main, ...cell.controls.map(({ arm: execution }) => execution)];
    expect(executions).toHaveLength(3);
    for (const { folder: execution, invariants } of executions) {
      const file = join(folder, 'latest', execution, 'history.jsonl');
      const { stdout } = await fencepost(['check', file, '-o', 'json']);
      const [, ...again] = storedCheck.parse(JSON.parse(stdout)).histories[0].results;
      const declared = invariants.filter(({ reportOnly }) => !reportOnly);
      expect(JSON.stringify(again)).toBe(JSON.stringify(declared.map((one) => judged.parse(one))));
    }
  });

  test('report and checklist reject a run with a missing history', async () => {
    const history = join(folder, 'latest', 'control-resource-accepts-any', 'history.jsonl');
    const kept = readFileSync(history);
    rmSync(history);
    try {
      const report = await fencepost(['report', 'latest', '--out', folder]);
      expect([report.code, report.stdout]).toEqual([3, '']);
      expect(report.stderr).toMatch(/control-resource-accepts-any.history\.jsonl is missing/);
      const list = join(folder, 'list.yaml');
      const init = ['checklist', 'init', list, '--for', 'redis', '--service', 'orders'];
      expect((await fencepost(init)).code).toBe(0);
      const signed = await fencepost(['checklist', list, '--runs', folder]);
      expect([signed.code, signed.stdout]).toEqual([3, '']);
      expect(signed.stderr).toContain('cannot be trusted');
    } finally {
      writeFileSync(history, kept);
    }
  });

  test('-o text is refused with the name of the default format', async () => {
    const { code, stderr } = await fencepost(['report', 'latest', '--out', folder, '-o', 'text']);
    expect(code).toBe(2);
    expect(stderr).toContain('Allowed choices are table,');
  });

  test('renders the timeline in a browser without network requests', async () => {
    const { page, unwanted } = await openPage(browser, url);
    const picture = page.locator('.timeline').first();
    const bars = picture.locator(
      '.bar.held rect, .bar.record rect, .bar.believed rect, .band rect',
    );
    // Two holds, the paused worker's assumed hold, two records, the pause and the expiry.
    expect(await bars.count()).toBe(7);
    for (const bar of await bars.all()) {
      expect((await bar.boundingBox())?.width).toBeGreaterThan(0);
    }
    const text = await picture.innerText();
    for (const part of ['A', 'B', 'lock service', 'orders', 'pause', 'refused', 'expired']) {
      expect(text).toContain(part);
    }
    const control = page.locator('summary', { hasText: 'control resource-accepts-any' });
    expect(await control.innerText()).toContain('failed as expected');
    // The page begins with the results, and their evidence is folded.
    const verdict = page.locator('td:visible', { hasText: /^mutual-exclusion:service$/ });
    expect(await verdict.count()).toBe(1);
    const top = (await picture.boundingBox())?.y ?? Infinity;
    expect((await verdict.boundingBox())?.y).toBeLessThan(top);
    expect(unwanted).toEqual([]);
    await page.close();
  });

  test('a failed control shows the violation as an arrow', async () => {
    const { page } = await openPage(browser, url);
    const control = page.locator('details', { hasText: 'control resource-accepts-any' }).first();
    await control.locator('summary').first().click();
    const arrow = control.locator('.arrow text');
    expect(await arrow.first().textContent()).toContain('no-stale-write-accepted');
    expect(await arrow.first().isVisible()).toBe(true);
    await page.close();
  });

  test('compresses the lease, and shows no violation in green', async () => {
    const { page } = await openPage(browser, url);
    const breaks = page.locator('.timeline').first().locator('.break text');
    expect(await breaks.first().textContent()).toMatch(/^\/\/ \d/);
    expect(await page.locator('td', { hasText: /^violated/i }).count()).toBeGreaterThan(0);
    expect(await page.locator('.good', { hasText: /violated/i }).count()).toBe(0);
    await page.close();
  });

  test('zooms into the middle and back by keyboard', async () => {
    const { page, unwanted } = await openPage(browser, url);
    const picture = page.locator('.timeline').first();
    const ticks = () => picture.locator('.tick text').allTextContents();
    const whole = await ticks();
    const bar = picture.locator('.bar.held rect').first();
    const width = async (): Promise<number> => Number(await bar.getAttribute('width'));
    const before = await width();
    await picture.locator('svg').focus();
    await page.keyboard.press('+');
    expect(await ticks()).not.toEqual(whole);
    expect(await width()).toBeCloseTo(2 * before, 0);
    await page.keyboard.press('0');
    expect(await ticks()).toEqual(whole);
    expect(await width()).toBeCloseTo(before, 0);
    expect(unwanted).toEqual([]);
    await page.close();
  });

  test('supports dark mode and printing', async () => {
    const { page } = await openPage(browser, url);
    const ink = () => page.evaluate('getComputedStyle(document.body).color');
    const light = await ink();
    await page.emulateMedia({ colorScheme: 'dark' });
    expect(await ink()).not.toBe(light);
    const pdf = await page.pdf();
    expect(pdf.subarray(0, 5).toString()).toBe('%PDF-');
    await page.close();
  });
});

describe('the HTML report of a synthetic history', () => {
  test('escapes content from servers, workers and files', async () => {
    const owner = `${hostileText}-owner`;
    const history = new HistoryBuilder()
      .granted(hostileText, [0, 5], 1n)
      .observe(6, 'lock-state', { owner, fence: 1n })
      .write(hostileText, [10, 15], 1n, 'refused', { invoke: { subject: hostileText } })
      .build();
    const picture = drawPicture(buildIndex(withTimes(history)), []);
    const url = write('hostile.html', writeHtml(runDocument(hostileReport, () => picture)));
    const { page, unwanted } = await openPage(browser, url);
    expect(await page.locator('body').innerText()).toContain('<script>alert(1)</script>');
    expect(await page.locator('script').count()).toBe(1);
    expect(await page.locator('img, iframe, object, a').count()).toBe(0);
    expect(unwanted).toEqual([]);
    await page.close();
  });

  test('shows a three-event history without a truncation notice', async () => {
    const history = new HistoryBuilder()
      .granted('A', [0, 5], 7n)
      .observe(6, 'lock-state', { owner: 'A-owner', fence: 7n })
      .build();
    expect(history.events).toHaveLength(3);
    const picture = drawPicture(buildIndex(withTimes(history)), []);
    const html = writeHtml(runDocument(hostileReport, () => picture));
    const { page, unwanted } = await openPage(browser, write('short.html', html));
    const timeline = page.locator('.timeline').first();
    const held = await timeline.locator('.bar.held rect').first().boundingBox();
    expect(held?.width).toBeGreaterThan(0);
    expect(await timeline.innerText()).toContain('7');
    expect(await page.locator('body').innerText()).not.toContain('operations are marked');
    expect(unwanted).toEqual([]);
    await page.close();
  });

  test('reports omitted operations in a large history and still zooms', async () => {
    const long = new HistoryBuilder();
    for (let round = 0; round < 750; round += 1) {
      const at = round * 40;
      const worker = `W${round % 5}`;
      const fence = BigInt(round + 1);
      long
        .granted(worker, [at, at + 2], fence)
        .write(worker, [at + 5, at + 8], fence, 'accepted')
        .op('renew', worker, [at + 10, at + 12], 'ok')
        .release(worker, [at + 20, at + 22]);
    }
    const picture = drawPicture(buildIndex(withTimes(long.build())), []);
    const report: RunReport = hostileReport;
    const { page, unwanted } = await openPage(
      browser,
      write('long.html', writeHtml(runDocument(report, () => picture))),
    );
    expect(await page.locator('body').innerText()).toContain('1500 of 3000 operations are marked');
    await page.locator('button[data-do="in"]').first().click();
    await page.locator('button[data-do="in"]').first().click();
    const shown = await page.locator('.timeline').first().locator('.mark text:visible').count();
    expect(shown).toBeGreaterThan(5);
    expect(unwanted).toEqual([]);
    await page.close();
  });
});
