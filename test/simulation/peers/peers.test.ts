/** Real overwatches that share their intent, in the simulated world. `npm run torture -- peers` plays more seeds. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { playPeersCampaign } from './campaign.ts';
import { playScenario } from './scenario.ts';

it('overwatches hold the last changes after any faults, with 10 seeds', async (context) => {
  context.diagnostic(JSON.stringify(await playPeersCampaign({ seeds: 10, firstSeed: 1 })));
});

it('a seed leads to the same states again', async () => {
  const play = () => playScenario(4, () => {});
  assert.deepEqual(await play(), await play());
});
