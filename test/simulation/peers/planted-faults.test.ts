/** The simulation of peers must notice faults in the merge. A loader plants each in the source, as another process reads it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { it } from 'node:test';

const faults = [
  {
    name: 'the entry that arrives last wins',
    file: 'src/projections/intent/intent.ts',
    correct: 'entry.change.version > over.change.version',
    faulty: 'true',
    noticed: /healed peers exchange more than digests|holds other entries than the last ones/,
  },
  {
    name: 'a checkpoint drops tombstones',
    file: 'src/projections/checkpoint.ts',
    correct: 'changesOf(allEntries(intent))',
    faulty: 'changesOf([...allEntries(intent)].filter(({ value }) => value !== null))',
    noticed: /healed peers exchange more than digests|holds other entries than the last ones/,
  },
  {
    name: 'versions come from the clock alone',
    file: 'src/projections/intent/intent.ts',
    correct: 'Math.max(at, history.clock + 1)',
    faulty: 'at',
    noticed: /is not after .*, which its node had/,
  },
];

const moduleOf = (source: string) => `data:text/javascript,${encodeURIComponent(source)}`;

for (const { name, file, correct, faulty, noticed } of faults) {
  it(`the simulation fails if ${name}`, () => {
    const loader = moduleOf(`
      const [file, correct, faulty] = ${JSON.stringify([file, correct, faulty])};
      export async function load(url, context, next) {
        const loaded = await next(url, context);
        if (!new URL(url).pathname.endsWith(file)) return loaded;
        if (!String(loaded.source).includes(correct)) throw new Error(file + ' no longer contains ' + correct);
        return { ...loaded, source: String(loaded.source).replace(correct, faulty) };
      }`);
    const register = moduleOf(`import { register } from 'node:module'; register(${JSON.stringify(loader)});`);
    const campaign = JSON.stringify(new URL('campaign.ts', import.meta.url));
    const play = `await (await import(${campaign})).playPeersCampaign({ seeds: 200, firstSeed: 1 });`;
    // Before tsx, so that the loader receives the source as it is written.
    const { status, stderr } = spawnSync(
      process.execPath,
      ['--import', register, '--import', 'tsx', '--input-type=module', '--eval', play],
      {
        encoding: 'utf8',
        timeout: 240_000,
      },
    );
    assert.equal(status, 1, stderr);
    assert.match(stderr, noticed);
  });
}
