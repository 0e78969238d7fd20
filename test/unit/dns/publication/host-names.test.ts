/** The names of single hosts in DNS, while proxies come and go. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createTableWriter } from '../../../../src/dns/compiled/table-writer.ts';
import { types } from '../../../../src/dns/protocol/codes.ts';
import { wireNameOf } from '../../../../src/dns/protocol/names.ts';
import { answerPublisher } from '../../../../src/dns/publication/published-answers.ts';
import { closestZone, matchingNode } from '../../../../src/dns/zones/zone.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { signedZones } from '../../../support/dnssec-keys.ts';
import { a, at, b, c, configurationOf, configured, deregistered, events, registered, stateOf, unchecked } from '../../../support/given.ts';
import { until } from '../../../support/until.ts';

const service = '*.example.com';
const proxy = (address: string, agent: string) => registered(address, { service, agent });

function serving(hostNames: boolean, records: { type: 'A'; name: string; address: string }[] = []) {
  const configuration = configurationOf({
    ...unchecked,
    dns: { zones: [{ name: 'example.com', records }] },
    regions: [{ name: 'eu' }],
    domains: [{ name: service, regions: ['eu'], answers: 'all', discover: true }],
    publishers: { traefik: { host_names: hostNames } },
  });
  const state = stateOf(at(0, ...configured(configuration), proxy(a, 'Host1')));
  const publisher = answerPublisher(machine, state);
  const writer = createTableWriter(publisher.firstTable(signedZones([])), { workers: 1 });
  publisher.begin(writer);
  async function record(fact: NewEvent): Promise<void> {
    const event = { ...events(at(1_000, fact))[0]!, position: state.position + 1 };
    publisher.listener({ cause: { event }, services: evolve(state, event) }, state);
    await until(() => publisher.isCurrent(), { pause: 0 });
  }
  function answered(label: string): readonly string[] | undefined {
    const name = wireNameOf(`${label}.example.com`);
    const node = matchingNode(closestZone(writer.zones.zones, name)!, name)?.node;
    if (node?.service === undefined) return node?.rrsets.get(types.A)?.rdata.map((bytes) => bytes.join('.'));
    return writer.answerOf(node.service)?.families.A?.answerSet.variants[0]?.addresses;
  }
  return { record, answered };
}

test('the names below a host lead to its proxy, and all others keep the answer of the wildcard', async () => {
  const { record, answered } = serving(true);
  assert.deepEqual(['app.host1', 'host1', 'app.host2'].map(answered), [[a], [a], [a]]);
  await record(proxy(b, 'host2.eu'));
  assert.deepEqual(['app.host1', 'v2.app.host2.eu'].map(answered), [[a], [b]]);
  await record(proxy(c, 'not a name'));
  for (const label of ['app', 'host1', 'host2.eu', 'eu', 'app.eu']) assert.deepEqual(answered(label), [a, b, c], label);
  await record(deregistered(a, { service }));
  assert.deepEqual(answered('app.host1'), [b, c]);
});

test('records of the zone take precedence, and without the setting no host has a name', async () => {
  const cases = [
    [serving(true, [{ type: 'A', name: '*.host1', address: c }]), 'app.host1', [c]],
    [serving(true, [{ type: 'A', name: 'host1', address: c }]), 'host1', [c]],
    [serving(true, [{ type: 'A', name: 'host1', address: c }]), 'app.host1', [a]],
    [serving(false), 'app.host1', [a, b]],
  ] as const;
  for (const [{ record, answered }, label, expected] of cases) {
    await record(proxy(b, 'host2'));
    assert.deepEqual(answered(label), expected, label);
  }
});
