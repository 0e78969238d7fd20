import assert from 'node:assert/strict';
import { it } from 'node:test';
import { reservationsOf } from '../../../../src/dashboard/parts/reservations.ts';

/** With an override at `position`, if it is given. */
function candidate(answers: boolean, position?: number) {
  const health = { decided_by: position === undefined ? 'health-check' : 'human-override', causes: [position ?? 1] };
  return { address: '192.0.2.7', answers, servers: [{ port: 80, health }] } as Parameters<typeof reservationsOf>[0];
}
const overrides = [
  { position: 5, action: 'down', only_this_node: false },
  { position: 6, action: 'down', only_this_node: true },
  { position: 7, action: 'up', only_this_node: true },
];

for (const [own, theirs, expected] of [
  [candidate(true), candidate(false, 6), 'override "down" only on ams: not in DNS there'],
  [candidate(false, 5), candidate(true, 7), 'override "up" only on ams: in DNS there'],
  [candidate(false, 5), candidate(true), 'ams still answers'],
  [candidate(false, 5), candidate(false), 'ams does not have the override'],
  [candidate(false, 5), undefined, 'ams cannot be read, and may still answer'],
  [candidate(false, 6), candidate(false, 5), undefined],
] as const)
  it(`shows: ${expected ?? 'nothing for a shared override'}`, () => {
    const peers = [{ name: 'ams', candidates: theirs && [theirs], overrides }];
    assert.deepEqual(reservationsOf(own, own.servers[0]!, peers), expected === undefined ? [] : [expected]);
  });
