import assert from 'node:assert/strict';
import { test } from 'node:test';
import { versionsOverlap } from '../../../../../src/cluster/gossip/swim/member-status.ts';
import type { Output } from '../../../../../src/cluster/gossip/swim/swim-interface.ts';
import { swimLimits } from '../../../../../src/cluster/gossip/swim/swim-interface.ts';
import { timingPresets } from '../../../../../src/cluster/gossip/swim/timing.ts';
import type { Message } from '../../../../../src/cluster/gossip/wire/messages.ts';
import { acknowledged, addressOf, alive, changes, dead, memberA, only, pushPull, record, suspect, text } from './swim-member.ts';

const opened = (outputs: readonly Output[]) => only(outputs, 'open').filter(({ message }) => message.type === 'pushPull');
const namesIn = (message: Message | undefined) =>
  message?.type === 'pushPull' ? message.nodes.map(({ name, state }) => `${name} ${state}`).sort() : [];

test('replies with all members in any state, before the request is applied', () => {
  const a = memberA({ peers: ['b', 'c', 'd', 'e'] });
  a.receive(suspect('c', 1, 'b'), dead('d', 1, 'b'), dead('e', 1, 'e'));
  const outputs = a.step({ type: 'request', stream: 3, message: pushPull([record('x', 'alive')], true), from: addressOf('x') });
  const [reply] = only(outputs, 'reply');
  assert.equal(reply?.stream, 3);
  assert.deepEqual(namesIn(reply?.message), ['a alive', 'b alive', 'c suspect', 'd dead', 'e left']);
  assert.equal(reply?.message.type === 'pushPull' && reply.message.join, true, 'the reply has the same join flag');
  assert.deepEqual(changes(outputs), ['joined x']);
});

test('applies a record according to its state', () => {
  const rows: readonly (readonly [state: Parameters<typeof record>[1], incarnation: number, changes: readonly string[], state: string])[] =
    [
      ['alive', 2, [], 'alive'],
      ['left', 1, ['left b'], 'left'],
      ['suspect', 1, ['suspected b'], 'suspect'],
      ['dead', 1, ['suspected b'], 'suspect'],
      ['dead', 0, [], 'alive'],
    ];
  for (const [state, incarnation, expected, then] of rows) {
    const a = memberA({ peers: ['b', 'c'] });
    const outputs = a.step({ type: 'request', stream: 1, message: pushPull([record('b', state, incarnation)]), from: addressOf('c') });
    assert.deepEqual(changes(outputs), expected, state);
    assert.equal(a.stateOf('b'), then, state);
  }
});

test('refutes old records about itself after a restart', () => {
  for (const state of ['alive', 'suspect', 'dead', 'left'] as const) {
    const a = memberA();
    a.step({ type: 'request', stream: 1, message: pushPull([record('a', state, 41), record('b', 'alive')]), from: addressOf('b') });
    assert.deepEqual([a.stateOf('a'), a.member('a')?.incarnation, a.stateOf('b')], ['alive', 42, 'alive'], state);
  }
});

test('does not add dead, left or suspect members from a push/pull', () => {
  const a = memberA({ peers: ['b'] });
  const nodes = [record('x', 'dead'), record('y', 'left'), record('z', 'suspect')];
  assert.deepEqual(changes(a.step({ type: 'request', stream: 1, message: pushPull(nodes), from: addressOf('b') })), []);
  assert.equal(a.swim.members().length, 2);
});

test('skips records with invalid versions and applies the others', () => {
  const a = memberA();
  const broken = [
    record('x', 'alive', 1, { vsn: Uint8Array.of(0, 0, 0, 0, 0, 0) }),
    record('y', 'alive', 1, { vsn: Uint8Array.of(5, 1, 2, 0, 0, 0) }),
  ];
  const outputs = a.step({ type: 'request', stream: 1, message: pushPull([...broken, record('b', 'alive')]), from: addressOf('b') });
  assert.deepEqual(changes(outputs), ['joined b']);
  assert.equal(a.rejected()['incompatible-version'], 2);
});

test('rejects a push/pull with incompatible versions', () => {
  const clash = record('x', 'alive', 1, { vsn: Uint8Array.of(1, 5, 2, 2, 5, 4) });
  const a = memberA({ peers: ['b'] });
  assert.deepEqual(
    changes(a.step({ type: 'request', stream: 1, message: pushPull([record('c', 'alive'), clash]), from: addressOf('c') })),
    [],
  );
  assert.equal(a.rejected()['version-clash'], 1);
  const [exchange] = opened(a.step({ type: 'join', addresses: [addressOf('c')], remember: false }));
  const [joined] = only(a.step({ type: 'response', stream: exchange?.stream ?? 0, message: pushPull([clash]) }), 'joined');
  assert.match(joined?.results[0]?.failure ?? '', /incompatible protocol versions; run the same version/);
});

test('accepts versions that all alive members support', () => {
  type Row = readonly [name: string, records: readonly (readonly [vsn: readonly number[], isAlive: boolean])[], fits: boolean];
  const ours = [[1, 5, 2, 0, 0, 0], true] as const;
  const rows: readonly Row[] = [
    ['one member', [ours], true],
    ['another application', [ours, [[1, 5, 2, 2, 5, 4], true]], false],
    [
      'the same application',
      [
        [[1, 5, 2, 2, 5, 4], true],
        [[1, 5, 2, 2, 5, 5], true],
      ],
      true,
    ],
    ['an alive member with a higher range', [ours, [[3, 5, 3, 0, 0, 0], true]], false],
    ['a dead member with a higher range', [ours, [[3, 5, 3, 0, 0, 0], false]], true],
    ['a dead member with an unsupported current version', [ours, [[1, 5, 9, 0, 0, 0], false]], false],
  ];
  for (const [name, records, fits] of rows) {
    assert.equal(versionsOverlap(records.map(([vsn, isAlive]) => ({ vsn: Uint8Array.from(vsn), isAlive }))), fits, name);
  }
});

test('ignores the application state of other programs', () => {
  const outputsFor = (state: string) =>
    memberA().step({ type: 'request', stream: 1, message: pushPull([], true, text(state)), from: addressOf('b') });
  assert.deepEqual(outputsFor('state'), outputsFor(''));
});

test('joins each address and reports one result for each', () => {
  const a = memberA();
  const started = opened(a.step({ type: 'join', addresses: ['b', 'c', 'd', 'e', 'f', 'g'].map(addressOf), remember: false }));
  assert.deepEqual(
    started.map(({ to, deadline }) => [to, deadline]),
    ['b', 'c', 'd', 'e', 'f', 'g'].map((name) => [addressOf(name), 10_000]),
  );
  assert.ok(started.every(({ message }) => message.type === 'pushPull' && message.join));
  const [b = 0, c = 0, d = 0, e = 0] = started.map(({ stream }) => stream);
  const outputs = [
    ...a.step({ type: 'response', stream: b, message: pushPull([record('b', 'alive')], true) }),
    ...a.step({ type: 'response', stream: c, message: { type: 'err', error: 'remote state is not encrypted' } }),
    ...a.step({ type: 'streamFailed', stream: d, reason: 'connection refused' }),
    ...a.step({ type: 'response', stream: e, message: { type: 'user', bytes: text('hello') } }),
    ...a.moveTo(9_999, acknowledged),
  ];
  assert.deepEqual([changes(outputs), only(outputs, 'joined')], [['joined b'], []], 'the last addresses are pending');
  const [joined, ...others] = only(a.moveTo(60_000, acknowledged), 'joined');
  assert.deepEqual(others, []);
  assert.deepEqual(joined?.results, [
    { address: addressOf('b'), failure: undefined },
    { address: addressOf('c'), failure: 'remote error: remote state is not encrypted' },
    { address: addressOf('d'), failure: 'connection refused' },
    { address: addressOf('e'), failure: 'unexpected response of type user; check that the address is a gossip member' },
    { address: addressOf('f'), failure: 'timed out; check that the member runs and that the firewall allows TCP' },
    { address: addressOf('g'), failure: 'timed out; check that the member runs and that the firewall allows TCP' },
  ]);
});

test('reports separate results for concurrent joins, also during a probe', () => {
  const a = memberA({ peers: ['x'] });
  const streams = ['b', 'c'].map((name) => opened(a.step({ type: 'join', addresses: [addressOf(name)], remember: false }))[0]?.stream ?? 0);
  a.moveTo(a.now() + 1_700);
  const results = [...streams].reverse().map((stream) => only(a.step({ type: 'response', stream, message: pushPull([]) }), 'joined'));
  assert.deepEqual(
    results.map((joined) => joined.map(({ results: [result] }) => result)),
    ['c', 'b'].map((name) => [{ address: addressOf(name), failure: undefined }]),
  );
});

test('completes an empty join at once and limits concurrent push/pulls', () => {
  const a = memberA({ limits: { ...swimLimits, exchanges: 2 } });
  assert.deepEqual(only(a.step({ type: 'join', addresses: [], remember: false }), 'joined'), [{ type: 'joined', results: [] }]);
  const started = opened(a.step({ type: 'join', addresses: ['b', 'c', 'd'].map(addressOf), remember: false }));
  assert.deepEqual(
    started.map(({ to }) => to),
    [addressOf('b'), addressOf('c')],
  );
  assert.deepEqual(opened(a.step({ type: 'join', addresses: [addressOf('e')], remember: false })), [], 'the second join waits');
  const next = started.map(({ stream }) => opened(a.step({ type: 'streamFailed', stream, reason: 'no' })).map(({ to }) => to));
  assert.deepEqual(next, [[addressOf('d')], [addressOf('e')]]);
});

test('does not join its own address', () => {
  const outputs = memberA().step({ type: 'join', addresses: [addressOf('a'), addressOf('b')], remember: false });
  assert.deepEqual(
    opened(outputs).map(({ to }) => to),
    [addressOf('b')],
  );
  const [joined] = only(memberA().step({ type: 'join', addresses: [addressOf('a')], remember: false }), 'joined');
  assert.match(joined?.results[0]?.failure ?? '', /address of the local member; add the address of another/);
});

test('counts unexpected and repeated responses', () => {
  const a = memberA();
  const [exchange] = opened(a.step({ type: 'join', addresses: [addressOf('b')], remember: false }));
  const stream = exchange?.stream ?? 0;
  a.step({ type: 'response', stream, message: pushPull([]) });
  a.step({ type: 'response', stream, message: pushPull([record('x', 'alive')]) });
  a.step({ type: 'response', stream: 99, message: pushPull([record('x', 'alive')]) });
  assert.equal(a.rejected()['misplaced-message'], 2);
  assert.equal(a.stateOf('x'), undefined);
});

test('starts one push/pull with a random member in each interval', () => {
  const a = memberA({ peers: ['b', 'c'] });
  const first = opened(a.moveTo(a.now() + 30_000, acknowledged));
  assert.equal(first.length, 1);
  assert.ok(first.every(({ message }) => message.type === 'pushPull' && !message.join));
  assert.deepEqual(opened(memberA().moveTo(90_000)), []);
});

/** Reconnects every second, without periodic push/pulls. */
const reconnecting = { rejoinIntervalMs: 1_000, timing: { ...timingPresets.lan, pushPullIntervalMs: 0, tcpTimeoutMs: 500 } };
/** Names of the members to which `a` opens a push/pull within `ms`. */
const reconnects = (a: ReturnType<typeof memberA>, ms: number) =>
  opened(a.moveTo(a.now() + ms, acknowledged)).map(({ to }) => String.fromCharCode(Number(to.address.split('.')[3])));

test('reconnects to join addresses without an alive member', () => {
  const a = memberA(reconnecting);
  a.step({ type: 'join', addresses: ['b', 'c'].map(addressOf), remember: true });
  const targets = reconnects(a, 20_000);
  assert.deepEqual([targets.length, new Set(targets)], [20, new Set(['b', 'c'])]);
  a.receive(alive('b'));
  assert.deepEqual(new Set(reconnects(a, 20_000)), new Set(['c']));
  a.receive(alive('c'));
  assert.deepEqual(reconnects(a, 20_000), []);
  a.receive(dead('b', 1, 'b'));
  assert.deepEqual(new Set(reconnects(a, 20_000)), new Set(['b']));
});

test('reconnects to failed members with a probability, and to join addresses always', () => {
  const a = memberA({ ...reconnecting, peers: ['b', 'c', 'd', 'e', 'f', 'g', 'h', 'i', 'j'] });
  a.step({ type: 'join', addresses: [addressOf('x')], remember: true });
  a.receive(dead('b', 1, 'c'));
  const targets = reconnects(a, 200_000);
  const [configured, failed] = ['x', 'b'].map((name) => targets.filter((one) => one === name).length);
  // Probability 1/9 per second: about 22 of 200.
  assert.ok(configured === 200 && failed !== undefined && failed > 8 && failed < 44, `${configured} ${failed}`);
});

test('limits concurrent push/pulls', () => {
  const timing = { ...reconnecting.timing, pushPullIntervalMs: 1_000, tcpTimeoutMs: 10_000 };
  const a = memberA({ rejoinIntervalMs: 1_000, timing, limits: { ...swimLimits, exchanges: 1 } });
  a.receive(alive('b'));
  a.step({ type: 'join', addresses: [addressOf('x')], remember: true });
  assert.deepEqual(reconnects(a, 9_999), []);
});

test('reconnects to removed members that failed, but not to members that left', () => {
  for (const [message, reconnectsToB] of [
    [dead('b', 1, 'c'), true],
    [dead('b', 1, 'b'), false],
  ] as const) {
    const a = memberA({ ...reconnecting, peers: ['b', 'c'], rejoinForMs: 100_000 });
    a.receive(message, dead('c', 1, 'c'), alive('c', 2), dead('c', 2, 'b'));
    a.moveTo(a.now() + 60_000, acknowledged);
    assert.equal(a.stateOf('b'), undefined);
    a.moveTo(a.now() + 25_000, acknowledged);
    assert.deepEqual(new Set(reconnects(a, 15_000)), new Set(reconnectsToB ? ['b', 'c'] : ['c']));
    assert.deepEqual(reconnects(a, 100_000), []);
  }
});

test('drops the oldest failed member beyond the limit', () => {
  const failed = ['b', 'c', 'd'];
  const a = memberA({ peers: failed, rejoinIntervalMs: 30_000, limits: { ...swimLimits, failedMembers: 2 } });
  for (const name of failed) a.receive(dead(name, 1, 'e'));
  const targets = opened(a.moveTo(a.now() + 3_600_000, acknowledged)).map(({ to }) => to.address);
  assert.deepEqual(new Set(targets), new Set(['c', 'd'].map((name) => addressOf(name).address)));
});

test('stops reconnecting to a member that rejoined', () => {
  const a = memberA({ peers: ['b'], rejoinIntervalMs: 30_000 });
  a.receive(dead('b', 1, 'c'), alive('b', 2), dead('b', 2, 'b'));
  assert.deepEqual(opened(a.moveTo(a.now() + 200_000, acknowledged)), []);
});
