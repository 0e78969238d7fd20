/** A required firewall rule once stood among 36 additions, where no upgrading user looked for it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';

const duties = '### Before you restart';
const order = [duties, '### What changes by itself', '### Added', '### Fixed'];

it('begins each release of the changelog with what a user must do, and keeps the order of the headings', () => {
  const changelog = readFileSync(new URL('../../../CHANGELOG.md', import.meta.url), 'utf8');
  const releases = changelog.split(/^## /m).slice(1);
  assert.ok(releases.length > 1);
  for (const release of releases) {
    const title = release.split('\n')[0];
    const headings: string[] = release.match(/^#{3,} .*/gm) ?? [];
    // The last section only lists the earliest releases.
    const needsDuties = release !== releases.at(-1);
    const expected = order.filter((heading) => headings.includes(heading) || (needsDuties && heading === duties));
    assert.deepEqual({ title, headings }, { title, headings: expected });
  }
});
