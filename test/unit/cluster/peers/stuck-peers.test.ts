import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerView } from '../../../../src/cluster/peers/peer-links.ts';
import { watchPulses } from '../../../../src/cluster/peers/stuck-peers.ts';
import { peerRules } from '../../../../src/projections/problems/peer-rules.ts';

/** A round has the digit of the pulse, `-` for none, or `c` while the peer is connected. The result has `!` while the peer is stuck. */
async function verdicts(rounds: string): Promise<string> {
  const peer = {};
  let [current, result] = ['', ''];
  const { round, stuck } = watchPulses({
    views: () => [{ peer, name: 'ams', connection: current === 'c' ? 'connected' : 'unreachable' } as PeerView],
    readPulse: async () => (current === '-' ? undefined : current),
    now: () => 0,
  });
  for (current of rounds) {
    await round();
    result += stuck().length > 0 ? '!' : '.';
  }
  return result;
}

for (const [situation, rounds, expected] of [
  ['a dead peer is not stuck', '-------', '.......'],
  ['a peer behind a cut is not stuck', '1223445', '.......'],
  ['a paused peer is not stuck', '1------12', '.........'],
  ['a peer is stuck until its pulse changes', '1111112', '....!!.'],
  ['lost packets hide no stuck peer', '11-1-11--1', '......!!!!'],
  ['a stop ends the problem', '11111---', '....!!!.'],
  ['a connection ends the problem', '11111c1', '....!..'],
])
  test(situation, async () => assert.equal(await verdicts(rounds), expected));

test('advises the stop only if this overwatch can take the clients', () => {
  const advice = (facts: object): string =>
    Object(peerRules['peer-stuck'].find({ stuckPeers: [{ name: 'ams' }], impaired: [], ...facts } as never)[0]).text;
  // The stuck peer itself causes a difference, because it does not answer over TCP.
  assert.match(advice({ delegations: [{ status: 'differs' }], impaired: [{ rank: 1 }] }), /stop it/);
  for (const facts of [
    { unready: ['health'] },
    { dataStatus: 'restored' },
    { joining: {} },
    { zonesWithoutKey: [{}] },
    { impaired: [{ rank: 0 }] },
    { delegations: [{ status: 'broken' }] },
    { delegations: [{ status: 'differs', hidesNameserver: true }] },
  ])
    assert.match(advice(facts), /leave it running/, JSON.stringify(facts));
});
