/** Servers with a DNS name that are added at run time, beside the configuration file and peers of other releases. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createRedactor } from '../../../../src/engine/log/redact.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { serversOf } from '../../../../src/projections/servers/registry.ts';
import { configurationWith, overwatchesWith } from '../../../support/applied-files.ts';
import { a, app, applying, at, b, c, restated, stateOf } from '../../../support/given.ts';

const name = 'lb.example.net';
const changing = (action: string) => ({
  kind: 'changeNamedServer',
  action,
  service: app,
  dnsName: name,
  port: 80,
  settings: {},
  force: false,
});
const lookup = (...addresses: string[]) => ({ kind: 'recordDnsNames', names: [{ name, addresses }] });
const listed = ({ state }) => Array.from(serversOf(state.registry, app), ({ address, source }) => `${address} ${source}`).sort();

function withName() {
  const [node] = overwatchesWith(1);
  const events = node.run(changing('add'));
  node.run(lookup(b, c, '10.0.0.1', '169.254.169.254'));
  return { node, events };
}

describe('a shared DNS name', () => {
  it('has servers only within overwatch.server_networks, and takes none of the file', () => {
    assert.deepEqual(listed(withName().node), [`${a} static`, `${b} static`, `${c} api`]);
  });

  it('keeps its servers if a lookup for another user of the name has no address for them', () => {
    const { node } = withName();
    node.run(lookup('10.0.0.1'));
    assert.deepEqual(listed(node), [`${a} static`, `${b} static`, `${c} api`]);
  });

  it('yields to a configuration file that gains it', () => {
    const { node } = withName();
    const file = configurationWith();
    const [region] = file.regions;
    const servers = [...region.servers, { service: app, dns_name: name, port: 80, weight: 100 }];
    node.run(lookup(c));
    node.run(applying({ ...file, regions: [{ ...region, servers }] }));
    node.run({ kind: 'resumeIntent' });
    assert.deepEqual([listed(node), node.state.runtimeChanges.servers], [[`${a} static`, `${b} static`, `${c} static`], undefined]);
    assert.equal(node.run(changing('remove')).rejected, 'static-server');
  });

  it('is part of a checkpoint', () => {
    const { state } = withName().node;
    assert.deepEqual(stateOf(at(state.at, restated(state))).configuration?.named, state.configuration.named);
  });

  it('keeps the form of its subject in a redacted log', () => {
    const changed = withName().events.find(({ type }) => type === 'configuration.changed');
    const { data } = createRedactor(machine.randomness)({ ...changed, v: 3, node: 'ns1', position: 1, at: 1 });
    assert.match(data.servers.changed[0].name, /^n\d+\.n\d+\.n\d+ n\d+\.n\d+\.n\d+:80$/);
  });
});
