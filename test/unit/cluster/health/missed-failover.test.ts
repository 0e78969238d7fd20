/** When an overwatch that reaches no server takes the primary of a peer. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { missedFailovers } from '../../../../src/cluster/health/missed-failover.ts';
import { a, app, b, c, failing } from '../../../support/given.ts';
import { failover } from '../../../support/traffic-moves.ts';
import { failoverName, overwatch } from '../../commands/primaries/overwatches.ts';

const peer = (primary: string, healthy: readonly string[] | undefined, runningMs = 60_000) => ({
  runningMs,
  primaries: [{ A: primary, AAAA: null }],
  status: healthy && { healthyMs: Object.fromEntries(healthy.map((address) => [address, 60_000])), choice: '' },
});

function blind(node = overwatch(), failed = [c, b, a]) {
  node.record(...failed.flatMap((address) => failing(address)));
  return node;
}

function followed(peers: readonly ReturnType<typeof peer>[], { state } = blind()): string {
  const nodes = [peer(a, []), ...peers].map((each, index) => ({ ...each, node: `ns${index + 1}` }));
  const missed = missedFailovers(state, { service: app, since: 0, toleratedMs: 10_000, nodes });
  return missed.map(({ peer, primary }) => `${primary.A} of ${peer}`).join();
}

const moved = peer(b, [b]);
const rows = {
  'follows a peer that has failed over': [[moved], `${b} of ns2`],
  'follows although another peer is blind too': [[peer(a, []), moved], `${b} of ns3`],
  'stays if that peer finds its primary healthy': [[peer(b, [a, b])], ''],
  'stays if another peer finds its primary healthy': [[moved, peer(a, [a])], ''],
  'stays if a peer of an earlier release has its primary': [[moved, peer(a, undefined)], ''],
  'stays if the primary of the peer is not healthy either': [[peer(b, [])], ''],
  'stays if the peer has just started': [[peer(b, [b], 1_000)], ''],
} as const;

for (const [name, [peers, expected]] of Object.entries(rows)) it(name, () => assert.equal(followed(peers), expected));

it('stays while a server is healthy here', () => assert.equal(followed([moved], blind(overwatch(), [b, a])), ''));

it('stays with failback: delay', () => assert.equal(followed([moved], blind(overwatch('fra', failoverName({ failback: 'delay' })))), ''));

it('stays if the peer has missed a choice', () => {
  const node = overwatch();
  for (const region of ['us', 'eu']) node.execute(failover(region));
  assert.equal(followed([moved], blind(node)), '');
});
