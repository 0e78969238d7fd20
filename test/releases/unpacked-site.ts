/** A site with the recorded data of a release. Its clock is set, so the results are the same in every year. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { promisify } from 'node:util';
import { siteNumbers } from './configurations.ts';
import type { Release } from './recorded-releases.ts';
import { dayMs, openSite, type Site } from './site.ts';

/** The site has no web servers, because all recordings contain the same ports. */
export async function unpack(context: TestContext, release: Release, daysLater: number): Promise<Site> {
  const site = await openSite(siteNumbers.data, { hasServers: false });
  context.after(site.close);
  await promisify(execFile)('tar', ['-xpzf', join(release.folder, 'data.tar.gz'), '--no-same-owner', '-C', site.folder]);
  site.setClock(Date.parse(release.stoppedAt) + daysLater * dayMs);
  // Nodes work without their database.
  site.setVariable('DATABASE', `postgres://test@${new URL(site.url('monitor', 'closed')).host}/test`);
  return site;
}
