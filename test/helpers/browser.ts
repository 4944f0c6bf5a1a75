/** Headless Chromium from the system packages. */
import { existsSync } from 'node:fs';
import { chromium, type Browser, type Page } from 'playwright-core';

const programs = ['/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome'];

/** @throws {Error} naming the package to install if no browser is found */
export function openBrowser(): Promise<Browser> {
  const executablePath = programs.find((file) => existsSync(file));
  if (executablePath === undefined) {
    throw new Error('the HTML report is looked at in Chromium: run apt-get install chromium');
  }
  const args = [
    '--no-sandbox',
    '--disable-gpu',
    '--disable-quic',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
  ];
  return chromium.launch({ executablePath, args });
}

export interface Opened {
  readonly page: Page;
  /** Additional requests, console messages, errors and dialogs from the page. */
  readonly unwanted: readonly string[];
}

/** Opens a page and records its requests, console messages, errors and dialogs. */
export async function openPage(browser: Browser, url: string): Promise<Opened> {
  const page = await browser.newPage({ viewport: { width: 1300, height: 900 } });
  const unwanted: string[] = [];
  page.on('request', (request) => {
    if (request.url() !== url) unwanted.push(`fetched ${request.url()}`);
  });
  page.on('console', (message) => unwanted.push(`console: ${message.text()}`));
  page.on('pageerror', (error) => unwanted.push(`error: ${error.message}`));
  page.on('dialog', (dialog) => {
    unwanted.push(`dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  await page.goto(url);
  return { page, unwanted };
}
