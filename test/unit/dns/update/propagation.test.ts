/** A real exchange with one scripted peer, in virtual time. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createExchange } from '../../../../src/cluster/peers/exchange.ts';
import { push } from '../../../../src/cluster/peers/intent-protocol.ts';
import { PeerError } from '../../../../src/cluster/peers/operation.ts';
import { nameOf } from '../../../../src/dns/protocol/names.ts';
import { updateResponder } from '../../../../src/dns/update/challenge-updates.ts';
import { encodeRequest, opcodes, parseResponse } from '../../../../src/dns/update/message.ts';
import { signRequest } from '../../../../src/dns/update/tsig.ts';
import { challengeRoutes } from '../../../../src/nodes/features/acme/routes.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';
import { version } from '../../../../src/platform/version.ts';
import { a, at, configured, oneDomain, stateOf } from '../../../support/given.ts';

const name = '_acme-challenge.example.com';
const key = { name: nameOf('k'), algorithm: 'hmac-sha256', secret: Buffer.alloc(32), names: ['example.com'] };
const served = { statuses: [{ status: 'applied' }] };
const failure = (options) => new PeerError('failed', options);

/** `reply`: by the time of a request, its delay and its response or error. */
function nodeWith(reply, { repeated = false, isServed = true } = {}) {
  const clock = virtualClock(0);
  const request = (operation) =>
    new Promise((resolve, reject) => {
      const [delayMs, result] = reply(clock.now(), operation);
      const response = { version, ...(operation === push ? result : { node: 'ns2', now: clock.now() }) };
      clock.schedule(clock.now() + delayMs, () => (result instanceof Error ? reject(result) : resolve(response)));
    });
  const peer = { name: 'ns2', url: 'https://127.0.0.2', request };
  const state = stateOf(at(0, ...configured(oneDomain([a]))));
  const entries = [{ section: 'challenge', name: `${name} key k`, setting: 'v', value: true, until: 3_600_000 }];
  async function execute({ idempotencyKey }) {
    const change = { id: 'a', version: '1-a', node: 'ns1', at: 0, entries, request: { key: idempotencyKey } };
    return { repeated, events: [{ type: 'intent.changed', data: { change } }] };
  }
  const engine = { state: { ...state, configuration: { ...state.configuration, zones: new Set(['example.com']) } }, execute };
  const logger = { info() {}, warn() {}, error: assert.fail };
  const sharing = createExchange({ engine, clock, channel: { peers: () => [peer], serve() {} }, node: 'ns1', logger });
  sharing.start();
  return { engine, clock, logger, sharing, keys: () => [key], served: async () => isServed };
}

/** The result, and the whole seconds that it takes. */
async function timed({ clock }, pending): Promise<string> {
  let result: unknown;
  void pending.then((value) => (result = value));
  while (result === undefined && clock.now() < 60_000) {
    clock.moveTo(clock.now() + 100);
    await new Promise(setImmediate);
  }
  return `${result} after ${Math.floor(clock.now() / 1_000)} s`;
}

function update(node, isRemoval = false): Promise<string> {
  const updates = [{ name: nameOf(name), type: 16, class: isRemoval ? 254 : 1, ttlSeconds: 0, rdata: Buffer.from('\x01v') }];
  const request = encodeRequest({ id: 7, opcode: opcodes.update, name: nameOf('example.com'), type: 6, updates });
  const response = updateResponder(node)(signRequest(request, key, Math.floor(node.clock.systemNow() / 1_000)).bytes, '127.0.0.1');
  return timed(
    node,
    response.then((bytes) => ({ 0: 'NOERROR', 2: 'SERVFAIL' })[parseResponse(bytes).rcode]),
  );
}

const publishing = () => [400, { ...served, publishing: true }];

for (const [what, reply, expected] of [
  ['answers with it at once', () => [0, served], 'NOERROR after 0 s'],
  ['needs 4 s for each response', () => [4_000, served], 'NOERROR after 4 s'],
  ['stalls for 10 s', (now) => (now < 10_000 ? [5_000, failure()] : [0, served]), 'NOERROR after 10 s'],
  ['has stored it, and answers with it after 12 s', (now) => (now < 12_000 ? publishing() : [0, served]), 'NOERROR after 12 s'],
  ['has stored it, and never answers with it', publishing, 'SERVFAIL after 30 s'],
  ['cannot store it', (_, operation) => [0, operation === push ? failure({ status: 503 }) : {}], 'SERVFAIL after 30 s'],
  ['has lost its power', () => [5_000, failure()], 'NOERROR after 20 s'],
  ['is stopped', () => [0, failure({ cause: Object.assign(new Error(), { code: 'ECONNREFUSED' }) })], 'NOERROR after 0 s'],
  ['runs a release without challenges', () => [0, failure({ status: 404 })], 'NOERROR after 0 s'],
]) {
  it(`a new value gets ${expected} if the peer ${what}`, async () => assert.equal(await update(nodeWith(reply)), expected));
}

it('a repeated update is not confirmed either, and a removal is', async () => {
  assert.equal(await update(nodeWith(publishing, { repeated: true })), 'SERVFAIL after 30 s');
  assert.match(await update(nodeWith(publishing), true), /^NOERROR after [12] s/);
});

it('the API fails with the name of the peer, and while this node stops', async () => {
  const post = (node) => {
    const routes = [];
    challengeRoutes({ route: (route) => routes.push(route) }, node, node.served);
    const request = { identity: { actor: { name: 'test' }, limits: {} }, headers: {}, params: { name }, body: { value: 'v' } };
    const response = routes.find(({ method }) => method === 'POST').handler(request, {});
    return timed(
      node,
      response.then(
        () => 200,
        ({ body, message }) => `${body?.code} ${message}`,
      ),
    );
  };
  assert.match(await post(nodeWith(publishing)), /^503 .* not yet served by ns2 \(it is still publishing the names\) after 8 s$/);
  assert.equal(await post(nodeWith(() => [0, served], { isServed: false })), '503 the overwatch stops after 0 s');
});
