/** Headless Chromium for tests of the dashboard. It reports what a page must not do: errors, and requests to other hosts. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import axe from 'axe-core';
import { type Browser, chromium, type Page } from 'playwright-core';

/** The same engine without the windows around a page, which take most of the CPU time of a short test. */
const headlessShell = '/usr/bin/chromium-headless-shell';
const executablePath = process.env.CHROMIUM ?? (existsSync(headlessShell) ? headlessShell : '/usr/bin/chromium');

/** Options of a test that needs a browser. */
export const withBrowser = existsSync(executablePath)
  ? {}
  : { skip: `${executablePath} is missing: install Debian's package chromium, or set CHROMIUM` };

/** Without its sandbox, which root cannot use. */
export function startBrowser(): Promise<Browser> {
  return chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu'] });
}

export interface WatchedPage {
  readonly page: Page;
  /** Errors in the console, which include violations of the content security policy. */
  readonly errors: readonly string[];
  /** Hosts that the page sent requests to. */
  readonly hosts: ReadonlySet<string>;
}

export async function openPage(browser: Browser, url: string, options: Parameters<Browser['newContext']>[0] = {}): Promise<WatchedPage> {
  const context = await browser.newContext({ timezoneId: 'UTC', ...options });
  const page = await context.newPage();
  const errors: string[] = [];
  const hosts = new Set<string>();
  page.on('console', (message) => message.type() === 'error' && errors.push(message.text()));
  page.on('pageerror', (error) => errors.push(error.message));
  context.on('request', (request) => hosts.add(new URL(request.url()).host));
  page.on('websocket', (socket) => hosts.add(new URL(socket.url()).host));
  await page.goto(url);
  return { page, errors, hosts };
}

/** Fails if axe-core finds a violation, by default only a serious or critical one. */
export async function assertAccessible(page: Page, impacts?: 'all'): Promise<void> {
  // axe cannot fetch the style sheet of a file, and its attempt would count as an error of the page.
  const preload = !page.url().startsWith('file:');
  // A page keeps axe, because loading it again would add almost half to the time of each run.
  if (!(await page.evaluate('"axe" in window'))) await page.evaluate(`${axe.source}; undefined`);
  const violations = await page.evaluate<axe.Result[]>(
    `axe.run({ resultTypes: ['violations'], preload: ${preload} }).then(({ violations }) => violations)`,
  );
  const serious = violations.filter(({ impact }) => impacts === 'all' || impact === 'serious' || impact === 'critical');
  assert.deepEqual(
    serious.map(({ id, nodes }) => `${page.url()}: ${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`),
    [],
  );
}
