/** A harmful change meets the same guard, whichever way it comes. It then has no effect, and with force the same one. */
import assert from 'node:assert/strict';
import { before, test } from 'node:test';
import { harmfulExamples } from './examples.ts';
import { both, phaseMs, records, requests, seenIn } from './looks.ts';
import { createScene } from './scene.ts';
import { oneServer, siteOf } from './sites.ts';
import { begin, historySince, type Way, ways } from './ways.ts';

/** Without a host, a node that has never seen the check by name pass would also check by address. */
const given = { ...oneServer, 'regions[].health_check.host': 'www.example.org' };
const sites = harmfulExamples.map((example, index) => ({ ...siteOf(example, given, index + 1), example }));
const look = both(requests, records);

async function startedWith(file: 'before' | 'after') {
  const scene = createScene(sites, { hasApi: false });
  await scene.begin(sites.map((site) => site[file]));
  return seenIn(scene, look);
}

let unharmed: Awaited<ReturnType<typeof seenIn>>;
let harmed: typeof unharmed;

before(async () => {
  [unharmed, harmed] = [await startedWith('before'), await startedWith('after')];
  for (const site of sites) assert.notDeepEqual(harmed.get(site), unharmed.get(site), site.title);
});

for (const [by, way] of Object.entries<Way>(ways)) {
  test(`by ${by}`, async () => {
    const offered = sites.filter(way.offers);
    const scene = createScene(sites);
    await begin(scene, way);
    await scene.world.pass(phaseMs);
    const since = scene.world.now();
    const wrong: string[] = [];
    for (const site of offered) {
      const rejection = await way.change(scene, [site]);
      if (!site.example.verdict.test(`${rejection}`)) wrong.push(`${site.title}: ${rejection}`);
      await scene.world.pass(1_000);
    }
    assert.deepEqual(wrong, []);
    // A start applies what no guard protects, so a renamed name gets its successor beside it.
    const applied = (await historySince(scene, since)).map(({ text }) => /^\S+ \S+ [^ :]+/.exec(text)[0]);
    assert.deepEqual(applied, way === ways.restart ? ['+ name shop.s7.example.com', '+ server shop.s7.example.com'] : []);
    let seen = await seenIn(scene, look);
    for (const site of offered) {
      const hasSuccessor = way === ways.restart && 'domains[].name' in site.example.set;
      const partOf = (all) => (hasSuccessor ? all.get(site)['1. answers'][0] : all.get(site));
      assert.deepEqual(partOf(seen), partOf(unharmed), site.title);
    }

    const forced = { ...scene, isForced: true };
    assert.equal(await (way === ways.restart ? ways.reload : way).change(forced, offered), undefined);
    await scene.world.pass(phaseMs);
    seen = await seenIn(scene, look);
    for (const site of offered) assert.deepEqual(seen.get(site), harmed.get(site), site.title);
  });
}
