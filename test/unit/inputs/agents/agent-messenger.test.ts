/** Which members get an answer on a new connection, besides the source of the message. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Member } from '../../../../src/cluster/gossip/swim/swim-interface.ts';
import { type MemberMetadata, writeMetadata } from '../../../../src/cluster/identity/member-metadata.ts';
import { createAgentMessenger, type Sender } from '../../../../src/inputs/agents/agent-messenger.ts';

const overUdp = { address: '192.0.2.9', port: 7946 };
const overTcp = { address: '192.0.2.9', port: 50_000, stream: 1 };

function member(name: string, metadata: Partial<MemberMetadata> = {}, address = overUdp.address): Member {
  const meta = writeMetadata({ role: 'agent', region: 'eu', version: '0.1.0', ...metadata }, 0);
  return { name, address, port: 7946, state: 'alive', meta } as Member;
}

const rows: readonly (readonly [string, readonly Member[], Sender, readonly string[]])[] = [
  ['connects to an agent of 5d6005b that sent over TCP', [member('web-1')], overTcp, ['web-1']],
  ['answers a datagram at its source only', [member('web-1')], overUdp, []],
  ['connects to no other host', [member('web-1', {}, '192.0.2.66')], overTcp, []],
  ['prefers the member of a later release', [member('web-1'), member('agent:web-1')], overTcp, []],
  ['does not connect to an overwatch of the same name', [member('web-1', { role: 'overwatch' })], overTcp, []],
  ['does not connect to a legacy agent of the same name', [member('web-1', { version: '1.1.9' })], overTcp, []],
];

for (const [name, members, from, expected] of rows) {
  test(name, () => {
    const connected: unknown[] = [];
    const answered: unknown[] = [];
    const gossip = { send: (to: unknown) => connected.push(to), answer: (to: Sender) => answered.push(to), authenticated: () => {} };
    const messenger = createAgentMessenger(() => gossip);
    messenger.membersChanged(members.map((one) => ({ change: 'joined', member: one })));
    messenger.answer('web-1', from, 'accept', Uint8Array.of(1));
    assert.deepEqual({ connected, answered }, { connected: expected, answered: [from] });
  });
}
