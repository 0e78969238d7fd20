/**
 * Takes the pictures of the dashboard in the documents, from three real overwatches with 300 services, in about six minutes. It needs
 * Chromium, dig, a build, and root:
 *
 *     unshare --net sh -c 'ip link set lo up; exec node scripts/dashboard-images.ts'
 *
 * With the argument `clients`, it takes only the picture of that page, from one overwatch with entered latencies.
 */
import { execFile, execFileSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { openPage, startBrowser } from '../test/e2e/browser.ts';
import { names, networkOf, openClientWorld } from '../test/e2e/client-world.ts';
import { openSites } from '../test/e2e/sites.ts';
import { exampleProviders } from './example-providers.ts';

if (execFileSync('ip', ['route']).length > 0) throw new Error('this network has routes: run the script under `unshare --net`');
const browser = await startBrowser();

async function takePicture(name: string, url: string, colorScheme: 'light' | 'dark', height: number): Promise<void> {
  const { page } = await openPage(browser, url, { viewport: { width: 1360, height }, colorScheme });
  await page.getByRole('button', { name: 'Previous change', disabled: false }).waitFor({ timeout: 120_000 });
  await sleep(4_000);
  await page.screenshot({ path: fileURLToPath(new URL(`../docs/images/dashboard-${name}.png`, import.meta.url)) });
  await page.close();
}

async function takePicturesOfSites(): Promise<void> {
  const networks = ['192.0.2', '198.51.100', '203.0.113'];
  for (const network of networks) execFileSync('ip', ['address', 'add', `${network}.1/24`, 'dev', 'lo']);
  const sites = await openSites({ services: 300, networks, queries: 12 });
  const { url } = sites.members[0];
  try {
    await sleep(70_000);
    await takePicture('readiness', `${url}/#/readiness`, 'dark', 650);
    await sites.run('drain', 'www.example.com', '192.0.2.2', '--reason', 'kernel update');
    await sleep(20_000);
    await sites.run('drain', 'www.example.com', '192.0.2.2', '--end');
    await sleep(40_000);
    await sites.stop('sin');
    await sleep(60_000);
    await takePicture('timeline', `${url}/#/timeline`, 'dark', 760);
  } finally {
    await sites.close();
  }
}

async function takePictureOfClients(): Promise<void> {
  const world = await openClientWorld(exampleProviders);
  try {
    await world.enterLatencies();
    await sleep(15_000);
    // Each provider queries from a network without a measurement. The last tenth is of no known provider.
    const subnets = exampleProviders.flatMap(([, , demand], index) => Array<string>(demand).fill(networkOf(index, 200)));
    const queries = [...subnets, ...Array<string>(Math.round(subnets.length / 9)).fill('198.51.100.0/24')];
    const server = ['@127.0.0.1', '-p', String(world.overwatch.dnsPort)];
    await promisify(execFile)('dig', [...server, '+short', ...queries.flatMap((subnet) => [names.learned, `+subnet=${subnet}`])]);
    await sleep(15_000);
    await takePicture('clients', `${world.url}#/clients/${names.located}`, 'light', 1_130);
  } finally {
    await world.close();
  }
}

try {
  await takePictureOfClients();
  if (process.argv[2] !== 'clients') await takePicturesOfSites();
} finally {
  await browser.close();
}
