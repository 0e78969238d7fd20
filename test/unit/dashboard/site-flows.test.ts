/** Where clients are sent: shares of sites, and the servers of each site. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { flowsOf, joinFlows, sitesOf } from '../../../src/dashboard/parts/site-flows.ts';
import type { Overview } from '../../../src/history/overview.ts';
import { overviewOf } from '../../../src/history/overview.ts';
import { initialState } from '../../../src/projections/state.ts';

type Service = Overview['services'][number];
const server = (
  address: string,
  region: string,
  status: Service['servers'][number]['health']['status'] = 'healthy',
): Service['servers'][number] => ({
  address,
  port: 80,
  region,
  weight: 100,
  answers: true,
  health: { status, decided_by: 'validation', since: '2026-12-23T03:12:00.000Z', reason: '', causes: [] },
});
const servers = [server('192.0.2.1', 'eu'), server('192.0.2.2', 'eu'), server('198.51.100.1', 'us')];
const service = (families: Service['families'], of = servers): Service => ({
  name: 'app.example.com',
  algorithm: 'weighted',
  ttl: 30,
  regions: ['eu', 'us'],
  problems: [],
  families,
  servers: of,
});
const variants = (...shares: readonly (readonly [string, number])[]) => shares.map(([address, share]) => ({ addresses: [address], share }));

const rounded = (sites: ReadonlyMap<string, number> | undefined) =>
  Array.from(sites ?? [], ([site, share]) => [site, Math.round(share * 100)]);
const byRegion = service({
  A: {
    tier: 'healthy',
    variants: variants(['192.0.2.1', 1]),
    regions: [
      { region: 'us', variants: variants(['198.51.100.1', 1]) },
      { region: 'asia', variants: variants(['192.0.2.2', 1]) },
    ],
  },
});

describe('the flow of a service', () => {
  test('reaches sites by the shares of its answers', () => {
    const weighted = service({
      A: { tier: 'healthy', variants: variants(['192.0.2.1', 0.25], ['192.0.2.2', 0.25], ['198.51.100.1', 0.5]) },
    });
    const [flow] = flowsOf({ services: [weighted] }, undefined);
    assert.deepEqual(
      [flow?.share, rounded(flow?.sites)],
      [
        1,
        [
          ['eu', 50],
          ['us', 50],
        ],
      ],
    );
  });

  test('counts regions of clients by their queries; without any, alike', () => {
    assert.deepEqual(rounded(flowsOf({ services: [byRegion] }, undefined)[0]?.sites), [
      ['eu', 67],
      ['us', 33],
    ]);
    const answers = [
      { region: null, queries: 10 },
      { region: 'us', queries: 90 },
    ];
    const traffic = { queries: 200, services: [{ name: 'app.example.com', queries: 100, answers }] };
    const [flow] = flowsOf({ services: [byRegion] }, traffic);
    assert.deepEqual(
      [flow?.share, rounded(flow?.sites)],
      [
        0.5,
        [
          ['eu', 10],
          ['us', 90],
        ],
      ],
    );
  });

  test('reaches no site without an address', () => {
    assert.equal(flowsOf({ services: [service({ A: { tier: null, variants: [] } })] }, undefined)[0]?.sites.size, 0);
  });

  test('joins others if there are too many services', () => {
    const services = Array.from({ length: 5_000 }, (_, index) => ({ ...byRegion, name: `s${index}.example.com` }));
    const joined = joinFlows(flowsOf({ services: services.slice(0, 1_000) }, undefined), 10, services.length);
    assert.deepEqual([joined.length, joined.at(-1)?.name, joined.at(-1)?.count], [10, '4,991 others', 4_991]);
    assert.deepEqual(rounded(joined.at(-1)?.sites), [
      ['eu', 67],
      ['us', 33],
    ]);
    assert.equal(Math.round(joined.reduce((sum, { share }) => sum + share, 0) * 1e6), 1e6);
  });
});

test('a site shows each server once, with the worst status of all services', () => {
  const overview: Overview = {
    ...overviewOf(initialState()),
    regions: ['eu', 'us', 'asia'],
    services: [service({}), service({}, [server('192.0.2.2', 'eu', 'unhealthy'), server('192.0.2.1', 'eu', 'unknown')]), service({})],
  };
  const sites = sitesOf(overview).map(({ name, servers: all }) => [name, ...all.map(({ status }) => status)]);
  assert.deepEqual(sites, [['eu', 'unknown', 'unhealthy'], ['us', 'healthy'], ['asia']]);
});
