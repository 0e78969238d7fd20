import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MemberUpdate } from '../../../../../src/cluster/gossip/host/gossip.ts';
import { openGossipClient, outcomeOf } from '../../../../../src/cluster/gossip/host/gossip-client.ts';
import type { MemberCommand, MemberNotification, MemberRequest } from '../../../../../src/cluster/gossip/host/gossip-commands.ts';
import type { Address } from '../../../../../src/cluster/gossip/swim/address.ts';
import type { Member } from '../../../../../src/cluster/gossip/swim/swim-interface.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import { until } from '../../../../support/until.ts';
import { addressOf, text } from '../swim/swim-member.ts';

const member = (name: string, state: Member['state'] = 'alive'): Member => {
  return { name, ...addressOf(name), meta: text(''), vsn: text(''), incarnation: 1, state, since: 0 };
};
const update = (change: MemberUpdate['change'], name: string): MemberUpdate => ({ change, member: member(name) });

/** A client of `a` on a channel that the test controls. */
async function open() {
  const posted: MemberCommand[] = [];
  const events: string[] = [];
  let notify: (notification: MemberNotification) => void = () => {};
  const gossip = await openGossipClient(
    machine.network,
    async (notifyOwner) => {
      notify = notifyOwner;
      const started = { advertised: addressOf('a'), port: 7946, self: member('a') };
      return { started, post: (command) => void posted.push(command), close: async () => void events.push('closed') };
    },
    {
      members: (all) => void events.push(...all.map(({ change, member: { name } }) => `${change} ${name}`)),
      messages: (all) => void events.push(...all.map(({ bytes }) => Buffer.from(bytes).toString())),
      failed: ({ message }) => void events.push(message),
    },
  );
  const requests = () => posted.filter((command): command is MemberCommand & MemberRequest & { id: number } => 'id' in command);
  return { gossip, posted, events, requests, notify: (notification: MemberNotification) => notify(notification) };
}

describe('gossip client', () => {
  it('matches responses to requests in any order', async () => {
    const { gossip, requests, notify } = await open();
    const responses = [gossip.leave(1), gossip.leave(2)];
    const [first, second] = requests();
    notify({ type: 'done', id: second?.id ?? 0, response: true });
    notify({ type: 'done', id: first?.id ?? 0, response: false });
    assert.deepEqual(await Promise.all(responses), [false, true]);
  });

  it('returns a result for each join address, also for invalid ones', async () => {
    const { gossip, requests, notify } = await open();
    const joining = gossip.join(['192.0.2.1:1', 'no address', '192.0.2.2', '192.0.2.3:3']);
    await until(() => requests().length !== 0, { pause: 0 });
    const [request] = requests();
    assert.ok(request?.type === 'join');
    const expected: readonly Address[] = [1, 7946, 3].map((port, index) => ({ address: `192.0.2.${index + 1}`, port }));
    assert.deepEqual([request.addresses, request.remember], [expected, false]);
    const failures = [undefined, 'not there', undefined];
    notify({ type: 'done', id: request.id, response: expected.map((address, index) => ({ address, failure: failures[index] })) });
    const [one, none, two, three] = await joining;
    assert.match(none?.failure ?? '', /^invalid member address "no address"; use host:port/);
    assert.deepEqual([one?.failure, two?.failure, three?.failure], failures);
  });

  it('returns the address of a host name that joined, and not the first one', () => {
    const results = ['2001:db8::1', '192.0.2.1'].map((address, index) => ({
      address: { address, port: 7946 },
      failure: index === 0 ? 'no route' : undefined,
    }));
    assert.deepEqual(outcomeOf('both.example.com', results), {
      address: 'both.example.com',
      joined: { address: '192.0.2.1', port: 7946 },
      failure: undefined,
    });
  });

  it('applies membership updates and acknowledges each batch', async () => {
    const { gossip, events, posted, notify } = await open();
    notify({
      type: 'batch',
      updates: [update('joined', 'c'), update('joined', 'b')],
      messages: [{ from: addressOf('b'), bytes: text('hello') }],
    });
    notify({ type: 'batch', updates: [update('removed', 'c')], messages: [] });
    assert.deepEqual(events, ['joined c', 'joined b', 'hello', 'removed c']);
    assert.deepEqual(
      gossip.members().map(({ name }) => name),
      ['a', 'b'],
    );
    assert.deepEqual(posted, [{ type: 'acknowledge' }, { type: 'acknowledge' }]);
  });

  it('rejects pending requests and reports a failure once', async () => {
    const { gossip, events, posted, notify } = await open();
    const waiting = [gossip.leave(1), gossip.counters()];
    const outcomes = Promise.allSettled(waiting);
    for (let times = 0; times < 2; times += 1) notify({ type: 'broken', error: new Error('the thread died') });
    assert.deepEqual(
      (await outcomes).map(({ status }) => status),
      ['rejected', 'rejected'],
    );
    await assert.rejects(gossip.leave(1), /the thread died/);
    gossip.send('b', text('x'));
    assert.deepEqual([events, posted.length], [['closed', 'the thread died'], 2]);
    await gossip.close();
  });

  it('delivers nothing after close, and closes once', async () => {
    const { gossip, events, requests, notify } = await open();
    const closing = [gossip.close(), gossip.close()];
    notify({ type: 'batch', updates: [update('joined', 'b')], messages: [] });
    await assert.rejects(gossip.leave(1), { code: 'gossip-closed' });
    assert.deepEqual([events, requests().map(({ type }) => type)], [[], ['close']]);
    notify({ type: 'done', id: requests()[0]?.id ?? 0, response: undefined });
    await Promise.all(closing);
    assert.deepEqual(events, ['closed']);
  });
});
