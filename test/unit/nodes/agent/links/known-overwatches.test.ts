import assert from 'node:assert/strict';
import { it } from 'node:test';
import { peerIdOf } from '../../../../../src/cluster/identity/agent-messages.ts';
import { openKnownOverwatches } from '../../../../../src/nodes/agent/links/known-overwatches.ts';
import { openPins, type StateFolder } from '../../../../../src/nodes/agent/state-folder.ts';
import { fingerprintOf } from '../../../../support/given.ts';

/** An agent that has enrolled at each configured address. The overwatch `a` listens at `a:1`. */
function agentWith(...configured: string[]) {
  const files = new Map<string, unknown>();
  const folder: StateFolder = { path: '', read: (name) => files.get(name) as never, write: (name, value) => void files.set(name, value) };
  const pins = openPins(folder);
  const open = () => openKnownOverwatches({ folder, pins, configured: () => configured, logger: { info() {}, warn() {} } });
  const known = open();
  const enroll = (address: string, name: string) => {
    pins.pin(name, fingerprintOf(name));
    known.enrolled(address, name);
  };
  for (const address of configured) enroll(address, address.slice(0, 1));
  const idOf = (name: string) => peerIdOf(fingerprintOf(name));
  const member = (name: string, certificate = name) => ({
    id: idOf(certificate),
    overwatch: { name, address: `${name}:1`, fingerprint: Buffer.from(fingerprintOf(certificate), 'hex') },
  });
  const hear = (overwatch: string, names: readonly string[], removed: readonly string[] = []) => {
    known.receive({ overwatch, members: names.map((name) => member(name)), removed: removed.map(idOf) });
    assert.deepEqual(open().addresses(), known.addresses(), 'the same after a restart');
    return known.addresses().join(' ');
  };
  return { known, pins, configured, enroll, hear, member, idOf };
}

it('pins an announced peer before the first contact, and requires its name at its address', () => {
  const { known, pins, hear } = agentWith('a:1');
  assert.equal(hear('a', ['b']), 'a:1 b:1');
  assert.deepEqual([pins.fingerprintOf('b'), known.nameAt('b:1'), known.nameAt('a:1')], [fingerprintOf('b'), 'b', undefined]);
});

it('adds no second address for a configured overwatch', () => {
  assert.equal(agentWith('a:1', 'b.example.com').hear('a', ['b']), 'a:1 b.example.com');
});

it('follows a configured overwatch whose announced address changes', () => {
  const { known, hear, member } = agentWith('a:1');
  hear('a', ['b']);
  hear('b', ['a']);
  const { id, overwatch } = member('a');
  known.receive({ overwatch: 'b', members: [{ id, overwatch: { ...overwatch, address: 'a:2' } }], removed: [] });
  assert.equal(hear('a', ['b']), 'a:1 b:1 a:2');
  assert.equal(known.nameAt('a:2'), 'a');
});

it('also uses the announced address of a configured overwatch while its IP address is unreachable', () => {
  const { known, configured, enroll, hear } = agentWith('a.example.com:1');
  configured.push('192.0.2.1:1');
  enroll('192.0.2.1:1', 'b');
  hear('a', ['b']);
  hear('b', ['a']);
  for (const address of configured) known.unreachable(address);
  assert.deepEqual([known.addresses(), known.nameAt('b:1')], [[...configured, 'b:1'], 'b']);
  enroll('192.0.2.1:1', 'b');
  assert.deepEqual(known.addresses(), configured);
});

it('ignores another overwatch that appears at a configured address', () => {
  const { enroll, hear } = agentWith('a:1', 'b:1');
  enroll('a:1', 'x');
  assert.equal(hear('x', ['y'], ['b']), 'a:1 b:1');
});

it('keeps a peer that the sender cannot describe, and drops it when no overwatch lists it', () => {
  const { known, hear, idOf } = agentWith('a:1', 'b:1');
  hear('a', ['b', 'c']);
  hear('b', ['a', 'c']);
  known.receive({ overwatch: 'a', members: [{ id: idOf('c'), overwatch: null }], removed: [] });
  assert.equal(hear('b', ['a']), 'a:1 b:1 c:1');
  assert.equal(hear('a', ['b']), 'a:1 b:1');
});

it('leaves a removed overwatch for good, with the peers that only it announced', () => {
  const { hear } = agentWith('a:1');
  hear('a', ['b', 'c', 'x']);
  assert.equal(hear('b', ['c'], ['a']), 'b:1 c:1');
  assert.equal(hear('a', ['x'], ['b']), 'b:1 c:1');
  assert.equal(hear('c', ['a', 'b']), 'b:1 c:1');
});

it('leaves a removed overwatch that it reaches only later', () => {
  const { known, configured, enroll, hear } = agentWith('a:1');
  configured.push('b:1');
  hear('a', [], ['b']);
  enroll('b:1', 'b');
  assert.deepEqual(known.addresses(), ['a:1']);
});

it('follows a removed host that joins again with a new certificate', () => {
  const { known, pins, hear, member, idOf } = agentWith('a:1', 'b:1');
  assert.equal(hear('a', [], ['b']), 'a:1');
  known.receive({ overwatch: 'a', members: [member('b', 'new')], removed: [idOf('b')] });
  assert.deepEqual([known.addresses(), known.nameAt('b:1'), pins.fingerprintOf('b')], [['a:1', 'b:1'], 'b', fingerprintOf('new')]);
});

it('forgets announced peers when the configuration names other overwatches', () => {
  const { known, configured, enroll, hear } = agentWith('a:1');
  hear('a', ['b']);
  configured[0] = 'z:1';
  enroll('z:1', 'z');
  assert.deepEqual(known.addresses(), ['z:1']);
});
