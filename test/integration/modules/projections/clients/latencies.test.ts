/** Latencies of client networks: the order of regions, untrusted agents, old measurements and the limit. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { DataOf, Event, NewEvent } from '../../../../../src/events/event.ts';
import { countedLatencies, latencyLimits, latencyOf, sourceRegions } from '../../../../../src/projections/clients/latencies.ts';
import { rebuildOwners } from '../../../../../src/projections/clients/network-owners.ts';
import { evolve } from '../../../../../src/projections/evolve.ts';
import { clientLatencyOf } from '../../../../../src/projections/explain/client-latency.ts';
import { signedZones } from '../../../../support/dnssec-keys.ts';
import { app, applied, at, configured, events, oneDomain, pinned, stateOf } from '../../../../support/given.ts';
import { publishedTable } from '../../../../support/published-table.ts';

const regions = ['eu', 'us'].map((region, index) => ({ address: `192.0.2.${index + 1}`, region }));
const configuration = oneDomain(
  regions,
  { routing_algorithm: 'learned_latency' },
  { overwatch: { agent_tokens: { [app]: 'a token of app, long enough' } } },
);
const measured = (agent: string, ms: number, network = '10.1.2.0/24'): NewEvent => ({
  type: 'latency.reported',
  data: { agent, networks: [{ network, rttUs: 1_000 * ms, samples: 7 }] },
});
const agentsOf = (region: string, count: number) =>
  Array.from({ length: count }, (_, index) => pinned(`${region}-${index + 1}`, { region }));
/** One agent in each region, which decides alone. */
const single = [...agentsOf('eu', 1), ...agentsOf('us', 1)];
const several = [...agentsOf('eu', 3), ...agentsOf('us', 2)];

type Reports = readonly (readonly NewEvent[])[];
const stateAfter = (agents: readonly NewEvent[], reports: Reports, of = configuration) =>
  stateOf(at(1_000, ...configured(of), ...agents), ...reports.map((events, index) => at(2_000 + index, ...events)));
const orderAfter = (agents: readonly NewEvent[], reports: Reports, of = configuration) =>
  latencyOf(stateAfter(agents, reports, of).latencies, '10.1.2.77')?.regions.map(({ region, rttUs }) => `${region} ${rttUs / 1_000}`);
const withMinAgents = (min_agents: number) => ({
  ...configuration,
  overwatch: { ...configuration.overwatch, latency_learning: { exploration_percent: 1, min_agents } },
});
const revoked = (agent: string): NewEvent => ({ type: 'agent.revoked', data: { agent, fingerprint: null, reason: 'stolen' } });

describe('nearest regions of a client network', () => {
  for (const [what, reports, expected] of [
    ['are sorted by latency', [[measured('us-1', 95), measured('eu-1', 10)]], ['eu 10', 'us 95']],
    ['keep their order for a small difference', [[measured('eu-1', 10), measured('us-1', 95)], [measured('us-1', 9)]], ['eu 10', 'us 9']],
    ['change their order for a clear difference', [[measured('eu-1', 30), measured('us-1', 95)], [measured('us-1', 9)]], ['us 9', 'eu 30']],
    ['are unknown if only one region was measured', [[measured('us-1', 95)]], []],
    ['ignore agents that are not enrolled', [[measured('eu-9', 1), measured('eu-1', 10), measured('us-1', 5)]], ['us 5', 'eu 10']],
    ['forget a revoked agent', [[measured('eu-1', 1), measured('us-1', 20)], [revoked('eu-1')]], []],
  ] as const satisfies readonly (readonly [string, Reports, readonly string[]])[]) {
    it(what, () => assert.deepEqual(orderAfter(single, reports), expected));
  }

  const us = [measured('us-1', 20), measured('us-2', 22)];
  for (const [what, minAgents, reports, expected] of [
    [
      'the median, not an agent that claims to be near',
      undefined,
      [measured('eu-1', 80), measured('eu-2', 82), measured('eu-3', 1)],
      ['us 22', 'eu 80'],
    ],
    ['the higher latency of two agents', undefined, [measured('eu-1', 1), measured('eu-2', 80)], ['us 22', 'eu 80']],
    ['no agent that measured alone, if its region has others', undefined, [measured('eu-1', 1)], []],
    ['an agent that measured alone, if one is enough', 1, [measured('eu-1', 1)], ['eu 1', 'us 22']],
    ['no two agents, if three are needed', 3, [measured('eu-1', 1), measured('eu-2', 1)], []],
  ] as const) {
    it(`of regions with several agents, follow ${what}`, () => {
      const of = minAgents === undefined ? configuration : withMinAgents(minAgents);
      assert.deepEqual(orderAfter(several, [[...us, ...reports]], of), expected);
    });
  }

  it('are published again only for the networks of a revoked agent', async (t) => {
    const state = stateAfter(single, [[measured('eu-1', 95), measured('us-1', 10), measured('eu-1', 5, '10.1.3.0/24')]]);
    const { fold, writer, differences } = publishedTable(state, signedZones([]));
    const { mock } = t.mock.method(writer, 'updateLatencies');
    fold.foldEvents([{ ...(events(at(3_000, revoked('us-1')))[0] as Event), position: state.position + 1 }]);
    assert.deepEqual([await differences(), mock.calls.map((call) => call.arguments[0])], [[], [['10.1.2.0/24']]]);
  });

  it('are ordered again with another number of agents', () => {
    const state = stateAfter(single, [[measured('eu-1', 10), measured('us-1', 95)]]);
    const regionsWith = (minAgents: number) => {
      evolve(state, { ...(events(at(3_000, applied(withMinAgents(minAgents))))[0] as Event), position: state.position + 1 });
      return latencyOf(state.latencies, '10.1.2.77')?.regions.length;
    };
    assert.deepEqual([regionsWith(2), regionsWith(1)], [0, 2]);
  });

  it('ignore agents without the token of a service that uses them, also after a reload', () => {
    const withoutToken = { ...configuration, overwatch: { ...configuration.overwatch, agent_tokens: {} } };
    const state = stateAfter(single, [[measured('us-1', 10), measured('eu-1', 10)]]);
    assert.equal(latencyOf(state.latencies, '10.1.2.77')?.regions.length, 2);
    for (const event of events(at(3_000, ...configured(withoutToken)))) evolve(state, { ...event, position: state.position + 1 });
    assert.deepEqual(latencyOf(state.latencies, '10.1.2.77')?.regions, []);
  });

  const other = 'other.example.com';
  for (const [what, services, tokens, count] of [
    ['of one of two services', undefined, [app], 0],
    ['of both services', undefined, [app, other], 2],
    ['of a service that is listed', [app], [app], 2],
    ['of a service that is not listed', [app], [other], 0],
  ] as const) {
    it(`follow agents by their tokens: ${count === 0 ? 'no' : 'yes'} with that ${what}`, () => {
      const [domain] = configuration.domains;
      const of = {
        ...configuration,
        domains: [domain!, { ...domain!, name: other }],
        overwatch: {
          ...configuration.overwatch,
          agent_tokens: { [app]: 'a token of app, long enough', [other]: 'a token of the other, long enough' },
          latency_learning: { exploration_percent: 1, ...(services !== undefined && { services: [...services] }) },
        },
      };
      const agents = ['eu', 'us'].map((region) => pinned(`${region}-1`, { region, services: [...tokens] }));
      assert.equal(orderAfter(agents, [[measured('eu-1', 10), measured('us-1', 95)]], of)?.length, count);
    });
  }

  it('keep the agents that count if many others report the network', () => {
    const others = Array.from({ length: latencyLimits.agentsMax }, (_, index) =>
      pinned(`other-${index}`, { region: 'eu', services: ['other.example.com'] }),
    );
    const reports = others.map(({ data }) => measured((data as DataOf<'agent.pinned'>).agent, 1));
    assert.deepEqual(orderAfter([...single, ...others], [[measured('eu-1', 10), measured('us-1', 95)], reports]), ['eu 10', 'us 95']);
  });

  it('expire', () => {
    const state = stateOf(
      at(1_000, ...configured(configuration), ...single),
      at(2_000, measured('eu-1', 10)),
      at(2_001 + latencyLimits.lifeMs, measured('eu-1', 10, '10.9.9.0/24')),
    );
    assert.deepEqual([...state.latencies.keys()], ['10.9.9.0/24']);
  });

  it('are limited: those without reports for the longest time are removed', () => {
    const state = stateAfter(single, [[measured('eu-1', 10, '192.0.2.0/24')], [measured('eu-1', 10, '198.51.100.0/24')]]);
    const [, fresh] = [...state.latencies.values()];
    assert(fresh !== undefined);
    for (let index = state.latencies.size; index < latencyLimits.networksMax; index += 1) state.latencies.set(`${index}`, fresh);
    rebuildOwners(state.networkOwners, state.latencies);
    for (const event of events(at(3_000, measured('eu-1', 10, '203.0.113.0/24'))))
      evolve(state, { ...event, position: state.position + 1 });
    assert.equal(state.latencies.size, latencyLimits.networksMax - latencyLimits.spareNetworks);
    const seen = ['192.0.2.0/24', `${latencyLimits.spareNetworks}`, `${latencyLimits.spareNetworks + 1}`, '203.0.113.0/24'];
    assert.deepEqual(
      seen.map((network) => state.latencies.has(network)),
      [false, false, true, true],
    );
  });
});

describe('an entered latency', () => {
  const entered = (region: string, ms: number): NewEvent => ({
    type: 'latency.entered',
    data: { network: '10.1.2.0/24', region, rttUs: 1_000 * ms, samples: 1 },
  });
  const both = [entered('eu', 90), entered('us', 10)];
  const onlyEu = oneDomain(regions.slice(0, 1), { routing_algorithm: 'learned_latency' });
  for (const [what, agents, reports, expected] of [
    ['counts without agents', [], [both], ['us 10', 'eu 90']],
    ['replaces the previous one', [], [both, [entered('us', 200)]], ['eu 90', 'us 200']],
    ['gives way to a measurement', single, [both, [measured('eu-1', 2)]], ['eu 2', 'us 10']],
    ['stays while too few agents have measured', several, [both, [measured('eu-1', 2)]], ['us 10', 'eu 90']],
    ['counts again if the agent is revoked', single, [both, [measured('eu-1', 2)], [revoked('eu-1')]], ['us 10', 'eu 90']],
    ['does not count for a removed region', [], [both, [applied(onlyEu)]], []],
  ] as const) {
    it(what, () => assert.deepEqual(orderAfter(agents, reports), expected));
  }

  it('stays when measurements expire, which are counted', () => {
    const earlier = at(2_000, ...both, measured('eu-1', 2), measured('eu-1', 2, '10.8.8.0/24'));
    const later = at(2_000 + latencyLimits.lifeMs, measured('eu-1', 1, '10.9.9.0/24'));
    const { latencies, removedNetworks } = stateOf(at(1_000, ...configured(configuration), ...single), earlier, later);
    assert.deepEqual(
      [[...latencies.keys()], removedNetworks],
      [['10.9.9.0/24', '10.1.2.0/24'], { expired: 1, evicted: 0, last: ['10.1.2.0/24', '10.8.8.0/24'], reorderings: 0 }],
    );
    assert.equal(latencies.get('10.1.2.0/24')?.regions[0]?.region, 'us');
  });
});

describe('an agent that reports 110,000 networks', () => {
  const network = (index: number) => `${100 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}.0/24`;
  const honest = Array.from({ length: 300 }, (_, index) => network(index));
  const reports = (agent: string, networks: readonly string[]): NewEvent => ({
    type: 'latency.reported',
    data: { agent, networks: networks.map((each) => ({ network: each, rttUs: 1_000, samples: 7 })) },
  });
  const flood = Array.from({ length: 110_000 }, (_, index) => network(index));

  it('erases none that others measured, only its own oldest ones', () => {
    const { latencies } = stateAfter(several, [[reports('eu-1', honest)], [reports('us-1', flood)]]);
    assert.equal(latencies.size, latencyLimits.networksMax - latencyLimits.spareNetworks);
    assert(honest.every((each) => latencies.has(each)));
    assert.deepEqual([latencies.has(network(300)), latencies.has(network(109_999))], [false, true]);
  });

  it('loses its early values first, whose eviction changes no answer', () => {
    const early = { ...reports('us-1', flood.slice(99_500, 100_100)), type: 'latency.sampled' } as NewEvent;
    const { latencies, removedNetworks } = stateAfter(several, [[reports('us-1', flood.slice(0, 99_500))], [early]]);
    assert.deepEqual([removedNetworks.evicted, removedNetworks.last], [1_100, flood.slice(0, 500)]);
    assert.deepEqual([...latencies.keys()], flood.slice(500, 99_500));
  });

  it('loses all of them first if it has no token of the service', () => {
    const others = Array.from({ length: 60_000 }, (_, index) => network(index));
    const stranger = pinned('stranger', { region: 'eu', services: ['other.example.com'] });
    const { latencies } = stateAfter([...several, stranger], [[reports('eu-1', others)], [reports('stranger', flood.slice(60_000))]]);
    assert(others.every((each) => latencies.has(each)));
  });
});

describe('an agent that reports 1 ms to every client network', () => {
  const networks = Array.from({ length: 200 }, (_, index) => `10.0.${index}.0/24`);
  /** The percentage of networks that are sent to its region. Honest agents measured half of them, and are 20 ms away. */
  const attractedBy = (liar: NewEvent, of = configuration) => {
    const { region, agent } = liar.data as DataOf<'agent.pinned'>;
    const honest = networks.slice(0, 100).flatMap((network) => ['eu-1', 'eu-2', 'us-1', 'us-2'].map((each) => measured(each, 20, network)));
    const lies = networks.map((network) => measured(agent, 1, network));
    const state = stateAfter([...several, liar], [honest, lies], of);
    const attracted = networks.filter(
      (network) => latencyOf(state.latencies, network.replace('.0/24', '.7'))?.regions[0]?.region === region,
    );
    const { soleAgent } = clientLatencyOf(state, '10.0.0.7');
    return { percent: (100 * attracted.length) / networks.length, explained: soleAgent };
  };
  const withRegion = { ...configuration, regions: [...configuration.regions, { ...configuration.regions[0]!, name: 'ap', servers: [] }] };

  it('attracts no client to a region with other agents', () => {
    // Nearly equal regions are in text order, so eu is the nearest one anyway.
    assert.deepEqual(attractedBy(pinned('liar', { region: 'us' })), { percent: 0, explained: undefined });
  });

  it('attracts measured clients to a region where it is alone, and is named', () => {
    const explained = { agent: 'liar', region: 'ap', networksPercent: 100 };
    assert.deepEqual(attractedBy(pinned('liar', { region: 'ap' }), withRegion), { percent: 50, explained });
  });

  it('attracts none if one agent is not enough', () => {
    const strict = { ...withRegion, overwatch: withMinAgents(2).overwatch };
    assert.deepEqual(attractedBy(pinned('liar', { region: 'ap' }), strict), { percent: 0, explained: undefined });
  });
});

describe('an early latency', () => {
  const sampled = (agent: string, ms: number): NewEvent => ({ ...measured(agent, ms), type: 'latency.sampled' }) as NewEvent;
  const forGroups = (agents, reports, of = configuration) => {
    const state = stateAfter(agents, [reports], of);
    const latency = latencyOf(state.latencies, '10.1.2.77');
    const counted = latency && countedLatencies(state, sourceRegions(state), true)(latency);
    return counted?.map(({ region, rttUs, soleAgent }) => [region, rttUs / 1_000, soleAgent].join(' ').trim());
  };

  it('gives its network no result', () => assert.deepEqual(orderAfter(single, [[sampled('eu-1', 5), measured('us-1', 90)]]), []));

  for (const [what, agents, reports, expected, of] of [
    ['counts for groups', single, [sampled('eu-1', 5)], ['eu 5']],
    ['names its agent if the region needs two', several, [sampled('eu-1', 5)], ['eu 5 eu-1']],
    ['is confirmed by another agent', several, [sampled('eu-1', 5), measured('eu-2', 7)], ['eu 7']],
    ['does not count if the region needs three', several, [sampled('eu-1', 5)], [], withMinAgents(3)],
    ['is replaced by the result of its agent', several, [sampled('eu-1', 5), measured('eu-1', 7)], ['eu 7 eu-1']],
    ['does not replace that result', several, [measured('eu-1', 7), sampled('eu-1', 5)], ['eu 7 eu-1']],
    ['ends with its agent', single, [sampled('eu-1', 5), revoked('eu-1')], undefined],
  ]) {
    it(what, () => assert.deepEqual(forGroups(agents, reports, of), expected));
  }

  it('expires', () => {
    const later = at(2_000 + latencyLimits.lifeMs, measured('eu-1', 1, '10.9.9.0/24'));
    const { latencies } = stateOf(at(1_000, ...configured(configuration), ...single), at(2_000, sampled('eu-1', 5)), later);
    assert.deepEqual([...latencies.keys()], ['10.9.9.0/24']);
  });
});
