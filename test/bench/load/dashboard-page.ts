/** Loads a page of the dashboard in Chromium. */
import type { Request } from 'playwright-core';
import { startBrowser } from '../../e2e/browser.ts';
import { until } from '../../support/until.ts';

/** Until each route that the page asks has responded once. It keeps asking some. */
export async function openPage(fragment: string, apiUrl: string) {
  const browser = await startBrowser();
  try {
    const page = await browser.newPage();
    const session = await page.context().newCDPSession(page);
    await session.send('Performance.enable', { timeDomain: 'threadTicks' });
    const [asked, answered] = [new Set<string>(), new Set<string>()];
    const pathOf = (request: Request) => new URL(request.url()).pathname;
    let answeredAt = 0;
    const streams: string[] = [];
    const reads = new Set<string>();
    page.on('request', (request) => request.url().includes('/api/') && reads.add(request.url()));
    page.on('websocket', (socket) => streams.push(socket.url()));
    page.on('request', (request) => asked.add(pathOf(request)));
    page.on('response', (response) => {
      const request = response.request();
      if (!answered.has(pathOf(request))) answeredAt = Date.now();
      answered.add(pathOf(request));
    });
    await page.goto(`${new URL(apiUrl).origin}/#/${fragment}`);
    await page.locator('#content').waitFor({ timeout: 600_000 });
    await until('the page is loaded', () => answered.size === asked.size && Date.now() > answeredAt + 500, {
      withinMs: 600_000,
      instead: () => [...asked].filter((path) => !answered.has(path)),
    });
    const { metrics } = await session.send('Performance.getMetrics');
    const seconds = metrics.find(({ name }) => name === 'TaskDuration')?.value ?? Number.NaN;
    return { bytes: (await page.content()).length, clientMs: seconds * 1_000, streams, reads: [...reads] };
  } finally {
    await browser.close();
  }
}
