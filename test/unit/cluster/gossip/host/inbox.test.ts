import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createInbox } from '../../../../../src/cluster/gossip/host/inbox.ts';
import type { Member, MemberChange } from '../../../../../src/cluster/gossip/swim/swim-interface.ts';

const from = { address: '192.0.2.1', port: 7946 };
const message = (length: number) => ({ from, bytes: new Uint8Array(length) });
const member = (name: string, incarnation = 1): Member => ({
  ...from,
  name,
  incarnation,
  since: 0,
  state: 'alive',
  meta: new Uint8Array(),
  vsn: new Uint8Array(),
});
const limits = { inboxMessages: 3, inboxBytes: 100 };

describe('inbox', () => {
  it('delivers the next batch only after the last one was acknowledged', () => {
    const inbox = createInbox(limits);
    assert.equal(inbox.takeBatch(), undefined, 'empty');
    inbox.addMessage(message(1));
    inbox.addUpdate({ change: 'joined', member: member('a') });
    assert.deepEqual(inbox.takeBatch(), { messages: [message(1)], updates: [{ change: 'joined', member: member('a') }] });
    inbox.addMessage(message(2));
    assert.equal(inbox.takeBatch(), undefined, 'the first batch is not acknowledged');
    inbox.acknowledge();
    assert.deepEqual(inbox.takeBatch(), { messages: [message(2)], updates: [] });
    inbox.acknowledge();
    assert.equal(inbox.takeBatch(), undefined);
  });

  it('limits the number of messages', () => {
    const inbox = createInbox(limits);
    assert.deepEqual(
      [1, 1, 1, 1].map((length) => inbox.addMessage(message(length))),
      [true, true, true, false],
    );
    inbox.takeBatch();
    assert.equal(inbox.addMessage(message(1)), true, 'a delivered batch is no longer counted');
  });

  it('limits the bytes of messages', () => {
    const inbox = createInbox(limits);
    assert.deepEqual(
      [60, 41, 40].map((length) => inbox.addMessage(message(length))),
      [true, false, true],
    );
    inbox.takeBatch();
    assert.equal(inbox.addMessage(message(100)), true);
  });

  const merged = (changes: readonly MemberChange[]) => {
    const inbox = createInbox(limits);
    for (const [index, change] of changes.entries()) inbox.addUpdate({ change, member: member('a', index) });
    return inbox.takeBatch()?.updates.map((update) => [update.change, update.member.incarnation]);
  };
  for (const [changes, expected] of [
    [['suspected', 'cleared'], [['cleared', 1]]],
    [['joined', 'updated', 'suspected'], [['joined', 2]]],
    [['joined', 'failed'], [['failed', 1]]],
    [['left', 'joined', 'cleared'], [['joined', 2]]],
    [['failed', 'removed'], [['removed', 1]]],
    [
      ['updated', 'conflict', 'suspected'],
      [
        ['conflict', 1],
        ['suspected', 2],
      ],
    ],
  ] as const)
    it(`merges ${changes.join(', ')} of one member to ${expected.map(([change]) => change).join(' and ')}`, () => {
      assert.deepEqual(merged(changes), expected);
    });

  it('orders members by their latest change', () => {
    const inbox = createInbox(limits);
    for (const name of ['a', 'b', 'a']) inbox.addUpdate({ change: 'updated', member: member(name) });
    assert.deepEqual(
      inbox.takeBatch()?.updates.map(({ member: { name } }) => name),
      ['b', 'a'],
    );
  });
});
