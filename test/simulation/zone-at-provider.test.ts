/** Incidents of two hosts whose zone stays at a nameserver with dynamic updates. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createUpdatableZone } from '../../src/simulation/publishing/nameserver.ts';
import { simulate } from '../../src/simulation/simulation.ts';
import { changesIn, judged, judgedAsUnwritten, recordsIn, trialOf } from './provider-zones.ts';
import { optionsOf, primary, service, standby } from './shared-hosts.ts';

const both = `${primary} ${standby}`;

describe('the standby is at the provider within 30 s', () => {
  const cases = {
    'if the site of the primary is down': { down: primary },
    'if the host of the writer loses power': { power_cut: 'ow-1' },
    'if that host loses its network': { block: { from: 'ow-1' } },
  };
  for (const [title, action] of Object.entries(cases))
    test(title, async () => {
      const report = await judged(trialOf('130s', [{ at: '60s', ...action }]), ['dark-host-is-replaced', 'foreign-records-stay']);
      assert.deepEqual(recordsIn(report), [standby]);
      assert(changesIn(report)[0].seconds <= 90);
      assert(report.clients[0].lastFailure <= report.from + 100_000, 'the clients follow with the TTL');
    });
});

test('a person sends the clients to the standby for a minute', async () => {
  const run = { on: 'ow-2', command: `failover ${service} --to ${standby} --for 1m` };
  assert.deepEqual(recordsIn(await judged(trialOf('150s', [{ at: '60s', run }]), ['foreign-records-stay'])), [standby, primary]);
});

test('a name keeps its AAAA record while IPv6 of the primary returns after its IPv4', async () => {
  const [primary6, standby6] = ['fd00:1::1', 'fd00:2::1'];
  const regions = [
    [primary, primary6],
    [standby, standby6],
  ].map((both) => ({ servers: both.map((address) => ({ service, address })) }));
  const hosts = [
    [primary, primary6],
    [standby, standby6],
  ].map(([address, ipv6]) => ({ address, ipv6, serves_ipv6: true }));
  const steps = [
    { at: '60s', for: '60s', down: primary },
    { at: '60s', for: '72s', down: primary6 },
  ];
  const scenario = { duration: '3m', steps, hosts, zone_at_provider: true, delegation: undefined };
  const report = await judged(optionsOf({ scenario, regions, domain: { address_families: 'ipv4_first' } }), ['last-record-stays']);
  assert.deepEqual(recordsIn(report).slice(-2), [`${primary} ${standby6}`, `${primary} ${primary6}`]);
});

describe('the provider has both hosts within 30 s of a partition of ten minutes, and the primary after it', () => {
  const cut = (to: readonly string[]) => ({ block: { from: 'ow-1', to } });
  const flapping = (action: object) => Array.from({ length: 10 }, (_, minute) => ({ at: `${minute + 1}m`, for: '30s', ...action }));
  const cases = {
    'between the hosts': [{ at: '1m', for: '10m', ...cut(['ow-2']) }],
    'that cuts the primary off from the clients too': [{ at: '1m', for: '10m', ...cut(['ow-2', 'clients']) }],
    'that comes and goes': flapping(cut(['ow-2', 'clients'])),
  };
  for (const [title, steps] of Object.entries(cases))
    test(title, async () => {
      const report = await judged(trialOf('17m', steps), ['last-record-stays']);
      assert.deepEqual(recordsIn(report), [both, primary]);
      assert(changesIn(report)[0].seconds <= 60 + 30, JSON.stringify(changesIn(report)));
    });
});

describe('a failover waits for the provider, and is critical after a minute', () => {
  for (const action of [{ provider_fails: 'errors' }, { provider_fails: 'token' }, { block: { from: 'zone' } }])
    test(JSON.stringify(action), async () => {
      const steps = [
        { at: '50s', for: '130s', ...action },
        { at: '60s', down: primary },
      ];
      const report = await judgedAsUnwritten(trialOf('270s', steps), 60 + 60);
      assert.deepEqual(recordsIn(report), [standby]);
    });
});

describe('a failover is written', () => {
  const cases = {
    'by the peer of a writer that has lost only the provider': { block: { from: 'ow-1', to: ['zone'] } },
    'by the peer of a writer whose requests arrive late': { late_updates: 'ow-1', for: '70s' },
    'at a provider that needs 4 s for each request': { slow_link: { from: 'zone', by: '1s' } },
  };
  for (const [title, action] of Object.entries(cases))
    test(title, async () => {
      const steps = [
        { at: '55s', ...action },
        { at: '60s', down: primary },
      ];
      const report = await judged(trialOf('150s', steps), []);
      assert.deepEqual(recordsIn(report), [standby]);
      assert(changesIn(report)[0].seconds <= 120);
    });
});

test('the edit of a person is reverted within two minutes', async () => {
  const steps = [{ at: '60s', record_edited: { name: service, to: ['198.51.100.7'] } }];
  assert.deepEqual(recordsIn(await judged(trialOf('180s', steps), [])), ['198.51.100.7', primary]);
});

test('a host is safe to stop only after the TTL of the provider', async () => {
  const steps = [
    { at: '50s', for: '20s', slow_link: { from: 'zone', by: '1s' } },
    { at: '50s', run: { on: 'ow-2', command: 'drain ow-1 --reason work --wait' } },
  ];
  await judged(trialOf('130s', steps), ['safe-to-stop-is-true']);
});

describe('the judge notices', () => {
  const broken = async (trial) => new Set((await simulate(trial)).violations.map(({ guarantee }) => guarantee));

  test('overwatches that publish no union', async () => {
    // The writer takes this setting as a reason to publish only its own answer.
    const onSecond = (afterMs: number, overwatches) => {
      for (const { state } of afterMs === 55_000 ? overwatches : []) {
        const { domains } = state().configuration;
        domains.set(service, { ...domains.get(service), failback: 'manual' });
      }
    };
    const steps = [{ at: '60s', block: { from: 'ow-1', to: ['ow-2', 'clients'] } }];
    assert((await broken(trialOf('100s', steps, { onSecond }))).has('partition-keeps-an-address'));
  });

  test('writes that take no effect, and remove a record of another owner', async () => {
    function dnsProvider(now: () => number) {
      const zone = createUpdatableZone({ isConditional: true, now });
      const from = now() + 40_000;
      const spoil = () => {
        zone.replace(service, 'A', [primary]);
        zone.replace(service, 'TXT', []);
      };
      const admitting = (admit) => (sender, isWrite, respond) =>
        admit(sender, isWrite, (fault) => {
          respond(fault);
          if (now() > from) spoil();
        });
      return { ...zone, createServer: (admit) => zone.createServer(admitting(admit)) };
    }
    const found = await broken(trialOf('70s', [{ at: '60s', down: primary }], { dnsProvider }));
    for (const guarantee of ['dark-host-is-replaced', 'foreign-records-stay']) assert(found.has(guarantee), guarantee);
  });
});
