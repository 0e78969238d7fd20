import assert from 'node:assert/strict';
import { test } from 'node:test';
import { confirmationBy } from '../../../../src/cluster/peers/confirmations.ts';
import { PeerError } from '../../../../src/cluster/peers/operation.ts';
import { createPeerLinks } from '../../../../src/cluster/peers/peer-links.ts';
import { virtualClock } from '../../../../src/platform/clock.ts';

const peer = { name: 'ns2', url: 'https://127.0.0.2' };

const change = { entries: [{ section: 'rekey', name: 'agents' }] };

test('reports the status that a connected peer responds with, and an unreachable peer as missing', async () => {
  const links = createPeerLinks({ info() {}, warn() {} }, () => true, virtualClock(0));
  const send = async () => ({ status: { status: 'suspended' }, isPublishing: false });
  const confirm = () => confirmationBy(peer, change, { clock: virtualClock(0), links, send });
  links.succeeded(peer);
  assert.deepEqual(await confirm(), { node: 'ns2', status: 'suspended' });
  links.failed(peer, new PeerError('connection refused'));
  assert.deepEqual(await confirm(), { node: 'ns2', status: 'missing', reason: 'connection refused' });
});
