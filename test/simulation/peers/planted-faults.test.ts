/** The simulation of peers must notice faults in the merge. A loader plants them in the source as another process reads it, each behind a switch. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { before, it } from 'node:test';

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
    file: 'src/projections/intent/change-time.ts',
    correct: 'latestRival(entries, intent)',
    faulty: '0',
    noticed: /is not after .*, which its node had/,
  },
];

const moduleOf = (source: string) => `data:text/javascript,${encodeURIComponent(source)}`;

const loader = moduleOf(`
  const faults = ${JSON.stringify(faults)};
  export async function load(url, context, next) {
    const loaded = await next(url, context);
    for (const [index, { file, correct, faulty }] of faults.entries()) {
      if (!new URL(url).pathname.endsWith(file)) continue;
      if (!String(loaded.source).includes(correct)) throw new Error(file + ' no longer contains ' + correct);
      loaded.source = String(loaded.source).replace(correct, '(globalThis.fault === ' + index + ' ? ' + faulty + ' : ' + correct + ')');
    }
    return loaded;
  }`);

/** Prints one line for each fault, with the reason of the first failure. */
const play = `
  const { playPeersCampaign } = await import(${JSON.stringify(new URL('campaign.ts', import.meta.url))});
  for (globalThis.fault = 0; fault < ${faults.length}; fault += 1) {
    const reason = await playPeersCampaign({ seeds: 20, firstSeed: 1 }).then(() => 'none', (error) => error.message + error.cause.cause);
    console.log(JSON.stringify(reason));
  }`;

let reasons: readonly string[] = [];

before(() => {
  const register = moduleOf(`import { register } from 'node:module'; register(${JSON.stringify(loader)});`);
  const args = ['--import', register, '--input-type=module', '--eval', play];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 600_000 });
  assert.equal(status, 0, stderr);
  reasons = stdout.split('\n');
});

for (const [index, { name, noticed }] of faults.entries()) {
  it(`the simulation fails if ${name}`, (context) => {
    context.diagnostic(reasons[index].slice(1, reasons[index].indexOf(';')));
    assert.match(reasons[index], noticed);
  });
}
