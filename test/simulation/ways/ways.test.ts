/** A change has one effect, whichever way it comes: afterwards, the node does what a node does that was started with the changed file. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { rounds } from './examples.ts';
import { seenIn } from './looks.ts';
import { createScene } from './scene.ts';
import { type Site, siteOf } from './sites.ts';
import { begin, historySince, setsHeaders, type Way, ways } from './ways.ts';

for (const { title, look, given, examples } of rounds) {
  describe(title, () => {
    const sites = examples.map((example, index) => siteOf(example, given, index + 1));
    let expected: Awaited<ReturnType<typeof seenIn>>;

    /** As the first way has listed the change. */
    const histories = new Map<Site, string[]>();

    async function startedWith(file: 'before' | 'after') {
      const scene = createScene(sites, { hasApi: false });
      await scene.begin(sites.map((site) => site[file]));
      return seenIn(scene, look);
    }

    test('each change has a visible effect', async () => {
      expected = await startedWith('after');
      const before = await startedWith('before');
      const same = sites.filter((site) => JSON.stringify(before.get(site)) === JSON.stringify(expected.get(site)));
      assert(same.length === 0, same.map((site) => `${site.title}: ${JSON.stringify(before.get(site))}`).join('\n'));
    });

    for (const [by, way] of Object.entries<Way>(ways)) {
      const offered = sites.filter(way.offers);
      if (offered.length === 0) continue;
      test(`by ${by}`, async () => {
        const scene = createScene(sites);
        await begin(scene, way);
        const since = scene.world.now();
        assert.equal(await way.change(scene, offered), undefined);
        const seen = await seenIn(scene, look);
        const listed = await historySince(scene, since);
        const differences = offered.flatMap((site) => {
          const history = listed
            .filter((entry) => site.isIn(entry.text) && way.listedAs.includes(entry.way))
            .map(({ text }) => text)
            .sort();
          // The history has a salted reference in place of a secret, so it differs each time.
          if (!histories.has(site) || setsHeaders(site)) histories.set(site, history);
          if (history.length === 0) return `${site.title}: is not in the history`;
          return Object.entries({ ...expected.get(site), history: histories.get(site) }).flatMap(([label, value]) => {
            const [is, should] = [{ ...seen.get(site), history }[label], value].map((each) => JSON.stringify(each));
            return is === should ? [] : `${site.title}: ${label}\n  are: ${is}\n  not: ${should}`;
          });
        });
        assert(differences.length === 0, differences.join('\n'));
      });
    }
  });
}
