/** Running nodes and the command line still have the routes, metrics, labels, fields and values of each release. */
import { test } from 'node:test';
import { siteNumbers } from './configurations.ts';
import { checkout } from './programs.ts';
import { assertKept, releases } from './recorded-releases.ts';
import { servedInterface } from './served-interface.ts';
import { openSite } from './site.ts';

for (const mode of new Set(releases.map(({ compatibility }) => compatibility))) {
  const ofMode = releases.filter(({ compatibility }) => compatibility === mode);
  const names = ofMode.map(({ name }) => name).join(', ');
  test(`keeps the interface of ${names}${mode === undefined ? '' : ` with OPENGSLB_COMPATIBILITY=${mode}`}`, async (context) => {
    const site = await openSite(siteNumbers.interface);
    context.after(site.close);
    // Only the first release needs a mode.
    const found = await (mode === undefined
      ? servedInterface(site, checkout)
      : servedInterface(site, { ...checkout, env: { OPENGSLB_COMPATIBILITY: mode } }, 1));
    for (const release of ofMode) assertKept(release, found);
  });
}
