import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addressBytes } from '../../../../../src/cluster/gossip/swim/address.ts';
import { swimLimits } from '../../../../../src/cluster/gossip/swim/swim-interface.ts';
import type { Message } from '../../../../../src/cluster/gossip/wire/messages.ts';
import { acknowledged, addressOf, alive, changes, dead, type MemberOptions, memberA, only, sentOf, suspect, text } from './swim-member.ts';

type A = ReturnType<typeof memberA>;
/** Types of the messages about a member that `a` broadcasts within one second. */
const broadcasts = (a: A, name: string) =>
  a
    .moveTo(a.now() + 1_000)
    .flatMap((output) => (output.type === 'send' ? output.messages : []))
    .filter((message) => (message.type === 'alive' || message.type === 'suspect' || message.type === 'dead') && message.node === name)
    .map(({ type }) => type);

interface Row {
  readonly name: string;
  /** Messages received before. `b` is known with incarnation 1. */
  readonly before?: readonly Message[];
  readonly message: Message;
  readonly changes: readonly string[];
  readonly state: string | undefined;
  readonly incarnation?: number;
  readonly broadcasts: boolean;
  readonly given?: MemberOptions;
  readonly laterMs?: number;
}

function testRules(rows: readonly Row[]): void {
  for (const row of rows) {
    test(row.name, () => {
      const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f'], ...row.given });
      a.receive(...(row.before ?? []));
      // No timers fire, so that only the rule itself is tested.
      a.stallUntil(a.now() + (row.laterMs ?? 1));
      const subject = 'node' in row.message ? row.message.node : '';
      const earlier = a.member(subject);
      assert.deepEqual(changes(a.receive(row.message)), row.changes, 'changes');
      assert.equal(a.stateOf(subject), row.state, 'state');
      if (row.incarnation !== undefined) assert.equal(a.member(subject)?.incarnation, row.incarnation, 'incarnation');
      const isAnother = row.state !== earlier?.state;
      assert.equal(a.member(subject)?.since, row.state === undefined || !isAnother ? earlier?.since : a.now(), 'since');
      if ((row.before ?? []).length === 0) assert.equal(broadcasts(a, subject).length > 0, row.broadcasts, 'broadcasts');
    });
  }
}

const otherAddress = { addr: addressBytes('10.9.9.9') };
const newMeta = { meta: text('eu-west') };
const versions = (...numbers: number[]) => ({ vsn: Uint8Array.from(numbers) });

testRules([
  {
    name: 'alive, unknown: added and broadcast',
    message: alive('x', 7),
    changes: ['joined x'],
    state: 'alive',
    incarnation: 7,
    broadcasts: true,
  },
  {
    name: 'alive, known, not higher: ignored',
    message: alive('b', 1, newMeta),
    changes: [],
    state: 'alive',
    incarnation: 1,
    broadcasts: false,
  },
  {
    name: 'alive, known, higher, new metadata: updated and broadcast',
    message: alive('b', 2, newMeta),
    changes: ['updated b'],
    state: 'alive',
    incarnation: 2,
    broadcasts: true,
  },
  {
    name: 'alive, suspect, not higher: still suspect',
    before: [suspect('b', 1, 'c')],
    message: alive('b', 1),
    changes: [],
    state: 'suspect',
    incarnation: 1,
    broadcasts: false,
  },
  {
    name: 'alive, suspect, higher: cleared',
    before: [suspect('b', 1, 'c')],
    message: alive('b', 2),
    changes: ['cleared b'],
    state: 'alive',
    incarnation: 2,
    broadcasts: true,
  },
  {
    name: 'alive, dead, not higher: still dead',
    before: [dead('b', 1, 'c')],
    message: alive('b', 1),
    changes: [],
    state: 'dead',
    broadcasts: false,
  },
  {
    name: 'alive, dead, higher: rejoined',
    before: [dead('b', 1, 'c')],
    message: alive('b', 2),
    changes: ['joined b'],
    state: 'alive',
    incarnation: 2,
    broadcasts: true,
  },
  {
    name: 'alive, different address, member alive: conflict',
    message: alive('b', 9, otherAddress),
    changes: ['conflict b'],
    state: 'alive',
    incarnation: 1,
    broadcasts: false,
  },
  {
    name: 'alive, different port, member alive for a long time: conflict',
    laterMs: 99_000,
    message: alive('b', 9, { port: 9_000 }),
    changes: ['conflict b'],
    state: 'alive',
    incarnation: 1,
    broadcasts: false,
  },
  {
    name: 'alive, different address, member dead for less than `deadReclaimMs`: conflict',
    before: [dead('b', 1, 'c')],
    laterMs: 30_000,
    message: alive('b', 9, otherAddress),
    changes: ['conflict b'],
    state: 'dead',
    broadcasts: false,
  },
  {
    name: 'alive, different address, member dead for longer than `deadReclaimMs`: name reused',
    before: [dead('b', 5, 'c')],
    laterMs: 30_001,
    message: alive('b', 1, otherAddress),
    changes: ['joined b'],
    state: 'alive',
    incarnation: 1,
    broadcasts: true,
  },
  {
    name: 'alive, different address, member dead, reclaim disabled: conflict',
    given: { deadReclaimMs: 0 },
    before: [dead('b', 5, 'c')],
    laterMs: 99_000,
    message: alive('b', 1, otherAddress),
    changes: ['conflict b'],
    state: 'dead',
    broadcasts: false,
  },
  {
    name: 'alive, different address, member left: name reused at once',
    before: [dead('b', 5, 'b')],
    message: alive('b', 1, otherAddress),
    changes: ['joined b'],
    state: 'alive',
    broadcasts: true,
  },
  {
    name: 'alive, invalid version range: rejected',
    message: alive('x', 1, versions(3, 2, 2, 0, 0, 0)),
    changes: [],
    state: undefined,
    broadcasts: false,
  },
  {
    name: 'alive, no versions: rejected',
    message: alive('x', 1, versions(0, 0, 0, 0, 0, 0)),
    changes: [],
    state: undefined,
    broadcasts: false,
  },
  {
    name: 'alive, unsupported versions: rejected',
    message: alive('x', 1, versions(1, 5, 2, 2, 5, 4)),
    changes: [],
    state: undefined,
    broadcasts: false,
  },
  {
    name: 'alive, different but compatible range: added',
    message: alive('x', 1, versions(2, 3, 2, 0, 0, 0)),
    changes: ['joined x'],
    state: 'alive',
    broadcasts: true,
  },
  {
    name: 'alive, version range from 0: rejected',
    message: alive('x', 1, versions(0, 5, 2, 0, 0, 0)),
    changes: [],
    state: undefined,
    broadcasts: false,
  },
  {
    name: 'alive, versions unsupported by an alive member: rejected',
    before: [alive('c', 2, versions(2, 3, 2, 0, 0, 0))],
    message: alive('x', 1, versions(1, 5, 4, 0, 0, 0)),
    changes: [],
    state: undefined,
    broadcasts: false,
  },
  {
    name: 'alive, versions unsupported by a dead member: added',
    before: [alive('c', 2, versions(2, 3, 2, 0, 0, 0)), dead('c', 2, 'b')],
    message: alive('x', 1, versions(1, 5, 4, 0, 0, 0)),
    changes: ['joined x'],
    state: 'alive',
    broadcasts: true,
  },
  {
    name: 'alive, member changed its own versions: updated',
    before: [alive('c', 2, versions(2, 3, 2, 0, 0, 0))],
    message: alive('c', 3, versions(1, 5, 4, 0, 0, 0)),
    changes: [],
    state: 'alive',
    incarnation: 3,
    broadcasts: true,
  },

  { name: 'suspect, unknown: ignored', message: suspect('x', 1, 'c'), changes: [], state: undefined, broadcasts: false },
  {
    name: 'suspect, lower: ignored',
    before: [alive('b', 3)],
    message: suspect('b', 2, 'c'),
    changes: [],
    state: 'alive',
    incarnation: 3,
    broadcasts: false,
  },
  {
    name: 'suspect, alive: suspected and broadcast',
    message: suspect('b', 1, 'c'),
    changes: ['suspected b'],
    state: 'suspect',
    incarnation: 1,
    broadcasts: true,
  },
  {
    name: 'suspect, higher: suspected with the new incarnation',
    message: suspect('b', 4, 'c'),
    changes: ['suspected b'],
    state: 'suspect',
    incarnation: 4,
    broadcasts: true,
  },
  {
    name: 'suspect, dead: ignored',
    before: [dead('b', 1, 'c')],
    message: suspect('b', 1, 'd'),
    changes: [],
    state: 'dead',
    broadcasts: false,
  },

  { name: 'dead, unknown: not added', message: dead('x', 1, 'c'), changes: [], state: undefined, broadcasts: false },
  { name: 'dead, lower: ignored', before: [alive('b', 3)], message: dead('b', 2, 'c'), changes: [], state: 'alive', broadcasts: false },
  { name: 'dead, sent by another member: failed', message: dead('b', 1, 'c'), changes: ['failed b'], state: 'dead', broadcasts: true },
  { name: 'dead, sent by the member itself: left', message: dead('b', 1, 'b'), changes: ['left b'], state: 'left', broadcasts: true },
  {
    name: 'dead, already left: ignored',
    before: [dead('b', 1, 'b')],
    message: dead('b', 2, 'c'),
    changes: [],
    state: 'left',
    incarnation: 1,
    broadcasts: false,
  },
  {
    name: 'dead, already dead: ignored',
    before: [dead('b', 1, 'c')],
    message: dead('b', 2, 'd'),
    changes: [],
    state: 'dead',
    incarnation: 1,
    broadcasts: false,
  },
  {
    name: 'dead, higher: failed with the new incarnation',
    message: dead('b', 4, 'c'),
    changes: ['failed b'],
    state: 'dead',
    incarnation: 4,
    broadcasts: true,
  },
  {
    name: 'dead, suspect: failed',
    before: [suspect('b', 1, 'c')],
    message: dead('b', 1, 'c'),
    changes: ['failed b'],
    state: 'dead',
    broadcasts: true,
  },
]);

test('broadcasts only new confirmations', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f'] });
  a.receive(suspect('b', 1, 'c'));
  const confirmationsOfD = () => sentOf(a.moveTo(a.now() + 1_500), 'suspect').filter(({ from }) => from === 'd').length;
  a.receive(suspect('b', 1, 'd'));
  assert.ok(confirmationsOfD() > 0);
  a.receive(suspect('b', 1, 'd'));
  assert.equal(confirmationsOfD(), 0);
});

test('declares a suspect dead at its deadline unless it refutes', () => {
  for (const refutes of [false, true]) {
    const a = memberA({ peers: ['b', 'c'] });
    const start = a.now();
    a.receive(suspect('b', 1, 'c'));
    if (refutes) a.receive(alive('b', 2));
    // Three members: no confirmation is required, so the deadline is 4 s.
    assert.deepEqual(changes(a.moveTo(start + 3_999, acknowledged)), []);
    assert.deepEqual(changes(a.moveTo(start + 4_000, acknowledged)), refutes ? [] : ['failed b']);
  }
});

test('starts a new suspicion with the full deadline after a refutation', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f'] });
  a.receive(suspect('b', 1, 'c'), suspect('b', 1, 'd'), suspect('b', 1, 'e'), alive('b', 2));
  const start = a.now() + 1_000;
  assert.deepEqual(changes(a.moveTo(start, acknowledged)), []);
  assert.deepEqual(changes(a.receive(suspect('b', 2, 'c'))), ['suspected b']);
  assert.deepEqual(changes(a.moveTo(start + 23_999, acknowledged)), []);
  assert.deepEqual(changes(a.moveTo(start + 24_000, acknowledged)), ['failed b']);
});

test('does not broadcast suspicions about dead members', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f'] });
  a.receive(suspect('b', 1, 'c'), dead('b', 1, 'c'), suspect('b', 1, 'd'));
  assert.deepEqual(sentOf(a.moveTo(a.now() + 1_000, acknowledged), 'suspect'), []);
});

test('does not delay a suspicion because of a later one', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f'] });
  const start = a.now();
  // With two confirmations, the first suspicion ends after 4 s; without, the second one lasts 24 s.
  a.receive(suspect('b', 1, 'c'), suspect('b', 1, 'd'), suspect('b', 1, 'e'));
  a.moveTo(start + 1_000, acknowledged);
  a.receive(suspect('c', 1, 'd'), suspect('c', 1, 'e'));
  assert.deepEqual(changes(a.moveTo(start + 4_000, acknowledged)), ['failed b']);
});

test('shortens the deadline of each suspicion by its own confirmations', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e', 'f'] });
  const start = a.now();
  // Six members: 24 s without a confirmation, 11.4 s with one, 4 s with two.
  a.receive(suspect('d', 1, 'b'), suspect('d', 1, 'c'), suspect('c', 1, 'b'));
  a.receive(suspect('b', 1, 'c'), suspect('b', 1, 'd'), suspect('b', 1, 'e'));
  assert.deepEqual(changes(a.moveTo(start + 3_999, acknowledged)), []);
  assert.deepEqual(changes(a.moveTo(start + 4_000, acknowledged)), ['failed b']);
  assert.deepEqual(changes(a.moveTo(start + 11_380, acknowledged)), []);
  assert.deepEqual(changes(a.moveTo(start + 11_381, acknowledged)), ['failed d']);
  assert.deepEqual(changes(a.moveTo(start + 23_999, acknowledged)), []);
  assert.deepEqual(changes(a.moveTo(start + 24_000, acknowledged)), ['failed c']);
  assert.equal(a.swim.counters().suspicions, 3);
});

test('refutes messages about itself with a higher incarnation', () => {
  const rows: readonly (readonly [message: Message, incarnation: number])[] = [
    [suspect('a', 1, 'b'), 2],
    [suspect('a', 6, 'b'), 7],
    [dead('a', 1, 'b'), 2],
    [dead('a', 1, 'a'), 2],
    [alive('a', 8), 9],
    [alive('a', 1, { meta: text('another run') }), 2],
    [alive('a', 1, versions(1, 5, 3, 0, 0, 0)), 2],
    [suspect('a', 2 ** 32 - 1, 'b'), 2 ** 32 - 1],
  ];
  for (const [message, incarnation] of rows) {
    const a = memberA({ peers: ['b', 'c'] });
    a.receive(message);
    const [refutation] = sentOf(a.moveTo(a.now() + 500), 'alive');
    assert.equal(refutation?.incarnation, incarnation, JSON.stringify(message));
    assert.equal(refutation.node, 'a');
    assert.equal(a.stateOf('a'), 'alive');
    assert.equal(a.swim.counters().refutes, 1);
    assert.equal(a.swim.awareness(), 1);
  }
});

test('ignores its own broadcasts and refuted messages', () => {
  const a = memberA({ peers: ['b'] });
  for (const message of [alive('a', 1), alive('a', 0), suspect('a', 0, 'b'), dead('a', 0, 'b')]) a.receive(message);
  assert.equal(a.swim.counters().refutes, 0);
  assert.deepEqual(sentOf(a.moveTo(a.now() + 500), 'alive'), []);
});

test('reports a conflict if its name is used at another address', () => {
  const a = memberA({ peers: ['b'] });
  a.receive(alive('a', 9, otherAddress));
  assert.equal(a.member('a')?.address, '10.0.0.97');
  assert.equal(a.rejected()['address-conflict'], 1);
});

test('treats IPv4-mapped IPv6 as the same address', () => {
  const a = memberA({ peers: ['b'] });
  const mapped = Uint8Array.from([...new Array(10).fill(0), 255, 255, 10, 0, 0, 98]);
  a.receive(alive('b', 2, { addr: mapped }));
  assert.equal(a.rejected()['address-conflict'], 0);
  assert.equal(a.member('b')?.incarnation, 2);
});

test('uses its own port for members without a port', () => {
  const a = memberA();
  a.receive(alive('x', 1, { port: 0 }));
  assert.equal(a.member('x')?.port, 7946);
});

test('rejects new members when the list is full, and still updates known ones', () => {
  const a = memberA({ peers: ['b', 'c'], limits: { ...swimLimits, members: 3 } });
  a.receive(alive('x'), alive('b', 2));
  assert.equal(a.stateOf('x'), undefined);
  assert.equal(a.rejected()['too-many-members'], 1);
  assert.equal(a.member('b')?.incarnation, 2);
});

test('the address of an authenticated member replaces any other that uses its name', () => {
  const a = memberA();
  const other = { addr: addressBytes('10.0.0.99') };
  a.receive(alive('b', 9, other));
  assert.deepEqual(changes(a.step({ type: 'authenticated', name: 'b', address: addressOf('b') })), ['updated b']);
  assert.equal(a.member('b')?.address, addressOf('b').address);
  assert.deepEqual(changes(a.receive(dead('b', 10, 'b'), alive('b', 11, other))), ['left b', 'joined b']);
  assert.equal(a.member('b')?.address, addressOf('b').address);
});

test('an authenticated member that is absent is added by a push/pull', () => {
  const a = memberA();
  assert.deepEqual(only(a.step({ type: 'authenticated', name: 'b', address: addressOf('b') }), 'open')[0]?.to, addressOf('b'));
});

test('a full list has room for authenticated members, and drops others after a minute', () => {
  const a = memberA({ peers: ['b', 'c'], limits: { ...swimLimits, members: 3 } });
  a.step({ type: 'authenticated', name: 'd', address: addressOf('d') });
  assert.deepEqual(changes(a.receive(alive('e'))), []);
  assert.deepEqual(changes(a.receive(alive('d'))), ['removed b', 'joined d']);
  a.stallUntil(a.now() + 60_001);
  assert.deepEqual(changes(a.receive(alive('e'))), ['removed c', 'joined e']);
  assert.deepEqual(changes(a.receive(alive('f'))), []);
});

test('removes dead and left members after the retention time, and adds them again with any incarnation', () => {
  const a = memberA({ peers: ['b', 'c', 'd'], deadReclaimMs: 0 });
  a.receive(dead('b', 5, 'c'), dead('c', 5, 'c'));
  const start = a.now();
  assert.deepEqual(
    changes(a.moveTo(start + 30_000)).filter((change) => change.startsWith('removed')),
    [],
  );
  assert.deepEqual(
    changes(a.moveTo(start + 40_000))
      .filter((change) => change.startsWith('removed'))
      .sort(),
    ['removed b', 'removed c'],
  );
  assert.deepEqual(changes(a.receive(alive('b', 1))), ['joined b']);
});
