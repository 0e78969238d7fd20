/** The definitions, running nodes and the command line still have the interface of the newest release. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read } from '../house/source.ts';
import { siteNumbers } from './configurations.ts';
import { declaredInterface } from './declared-interface.ts';
import { checkout, newestRelease } from './programs.ts';
import { parts, recordedLines, releases } from './recorded-releases.ts';
import { servedInterface } from './served-interface.ts';
import { openSite } from './site.ts';
import { unnamedRemovals } from './unnamed-removals.ts';

const shownMax = 200;

test(`keeps the interface of ${newestRelease}, apart from the removals that the changelog names`, async (context) => {
  const release = releases.find(({ name }) => name === newestRelease) ?? assert.fail(`${newestRelease} is not recorded`);
  const site = await openSite(siteNumbers.interface);
  context.after(site.close);
  const present = { ...(await declaredInterface(checkout)), ...(await servedInterface(site, checkout)) };
  const recorded = Object.fromEntries(parts.map((part) => [part, recordedLines(release, part)]));
  const unnamed = unnamedRemovals(recorded, present, read('CHANGELOG.md'));
  const complaint = [
    `${unnamed.length} lines of test/releases/${newestRelease} are gone:`,
    ...unnamed.slice(0, shownMax).map((line) => `  ${line}`),
    'Keep them, unless users gain from the break. In that case, name it in CHANGELOG.md: see "Remove something" in CONTRIBUTING.md.',
  ];
  assert(unnamed.length === 0, complaint.join('\n'));
});
