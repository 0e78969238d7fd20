import assert from 'node:assert/strict';
import { test } from 'node:test';
import { writeMetadata } from '../../../../../src/cluster/identity/member-metadata.ts';
import { type TailnetHost, tailnetOf } from '../../../../../src/inputs/discovery/tailscale.ts';
import { selectHosts } from '../../../../../src/inputs/discovery/tailscale-hosts.ts';
import { unjoinedOverwatches } from '../../../../../src/inputs/discovery/tailscale-members.ts';
import { tailscaleStatus } from '../../../../support/tailscaled.ts';

const self = { name: 'a', addresses: ['100.64.0.1', 'fd7a:115c:a1e0::1'], tags: ['tag:opengslb'] };

test('reads the hosts of a running tailnet, with their IPv4 address if they have one', () => {
  const peers = [
    { name: 'b', addresses: ['fd7a:115c:a1e0::2', '100.64.0.2'], online: false },
    { name: 'c', addresses: ['fd7a:115c:a1e0::3'], tags: ['tag:web'] },
    { name: 'd', addresses: [] },
    { name: 'e', addresses: ['not an address'] },
  ];
  assert.deepEqual(tailnetOf(tailscaleStatus(self, peers)), {
    self: { address: '100.64.0.1', tags: ['tag:opengslb'], isOnline: true },
    peers: [
      { address: '100.64.0.2', tags: [], isOnline: false },
      { address: 'fd7a:115c:a1e0::3', tags: ['tag:web'], isOnline: true },
    ],
  });
  assert.deepEqual(tailnetOf(tailscaleStatus(self, [])).peers, []);
});

test('reports every other state with its remedy', () => {
  const rows = [
    ['NeedsLogin', /log in/],
    ['NeedsMachineAuth', /approve this host/],
    ['Stopped', /tailscale up/],
    ['NoState', /wait/],
    ['Starting', /wait/],
  ] as const;
  for (const [state, remedy] of rows) {
    assert.throws(() => tailnetOf(tailscaleStatus(self, [], state)), { name: 'TailscaleError', message: new RegExp(state), remedy });
  }
  assert.throws(() => tailnetOf(tailscaleStatus({ ...self, addresses: [] }, [])), { message: /no Tailscale address yet/ });
  for (const reply of [null, 7, [], {}, { BackendState: 'Running', Self: 7 }, { BackendState: 'Running', Peer: [7] }]) {
    assert.throws(() => tailnetOf(reply), { message: /unknown format/ }, JSON.stringify(reply));
  }
});

test('selects hosts by their tags', () => {
  const host = (address: string, tags: readonly string[], isOnline = true): TailnetHost => ({ address, tags, isOnline });
  const own = host('100.64.0.9', ['tag:a']);
  const peers = [host('100.64.0.3', ['tag:b', 'tag:a']), host('100.64.0.2', ['tag:c']), host('100.64.0.1', ['tag:a'], false)];
  const select = (tags: readonly string[] | null, withSelf = false, before: readonly string[] = []) =>
    selectHosts({ self: own, peers }, { tags, withSelf: () => withSelf }, before).map((address) => address.at(-1));
  assert.deepEqual(select(['tag:a']), ['3'], 'an offline host is not selected');
  assert.deepEqual(select(['tag:a'], false, ['100.64.0.1']), ['1', '3'], 'an offline host stays selected');
  assert.deepEqual(select(['tag:c'], true, ['100.64.0.1']), ['2'], 'a host without the tag does not stay');
  assert.deepEqual(select(['tag:a', 'tag:c'], true), ['2', '3', '9']);
  assert.deepEqual(select([]), ['2', '3']);
  assert.deepEqual(select(null, true), []);
});

test('only running overwatches that are certainly no peers have not joined', () => {
  const member = (name: string, role = 'overwatch', state = 'alive') => ({
    name,
    state,
    meta: writeMetadata({ role, region: '', version: '0.3.0' }, 0),
  });
  const members = [member('own'), member('peer'), member('other'), member('web', 'agent'), member('gone', 'overwatch', 'left')];
  const peer = { url: 'https://127.0.0.2:8443' };
  const names = (name: string) => unjoinedOverwatches(members, 'own', [{ name, peer }]).map((each) => each.name);
  assert.deepEqual([names('peer'), names(peer.url)], [['other'], []]);
});
