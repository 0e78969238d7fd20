/** Who may let a shared DNS name lead to public addresses, and what keeps or ends that permission. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { serversOf } from '../../../../src/projections/servers/registry.ts';
import { applyingFile, configurationWith, meet, onCall, overwatchesWith } from '../../../support/applied-files.ts';
import { app, applying } from '../../../support/given.ts';

const [name, home] = ['home.dyn.example.net', '8.8.4.4'];
const forbidden = ['127.0.0.1', '169.254.169.254', '168.63.129.16', '10.0.0.1', '64:ff9b::a00:1', 'fe80::1'];
const base = configurationWith();
const file = { ...base, overwatch: { ...base.overwatch, public_servers: true } };
const operator = { isOperator: true };
const changing = (action: string, settings = {}) => ({
  kind: 'changeNamedServer',
  action,
  service: app,
  dnsName: name,
  port: 80,
  settings,
  force: true,
});
const adding = (port = 80, lookup: object = { addresses: [home] }) => ({
  kind: 'addName',
  service: app,
  servers: [{ addresses: [{ address: name, port }] }],
  lookups: new Map([[name, lookup]]),
  settings: {},
  force: false,
});
const undoing = (events) => ({ kind: 'undoChange', id: events.at(-1).data.change.id, force: true });
const listed = ({ state }) => [...serversOf(state.registry, app)].filter(({ dnsName }) => dnsName).map(({ address }) => address);

function followed(node, ...addresses: string[]) {
  node.run({ kind: 'recordDnsNames', names: [{ name, addresses: [home, ...addresses] }] });
  return listed(node);
}

describe('the public address of a shared DNS name', () => {
  const peer = (hasPublicServers) => ({ peers: [{ name: 'ns2', hasPublicServers }] });
  for (const [sender, configuration, more, expected] of [
    ['an admin', file, peer(true), [home]],
    ['an operator', file, operator, []],
    ['an admin without the setting', base, {}, []],
    ['an admin beside a peer without the setting', file, peer(false), []],
  ] as const) {
    it(`is ${expected.length > 0 ? 'a' : 'no'} server if ${sender} adds the name, and no special address is`, () => {
      const [node] = overwatchesWith(1, configuration);
      assert.equal(node.run(changing('add'), onCall, more).rejected, undefined);
      assert.deepEqual(followed(node, ...forbidden), expected);
    });
  }

  it('stays out for an existing server, until an admin lists the name in add', () => {
    const [node] = overwatchesWith(1, file);
    node.run(changing('add'), onCall, operator);
    node.run(changing('update', { weight: 5 }));
    assert.deepEqual([followed(node), node.run(adding(), onCall, operator)], [[], []]);
    const events = node.run(adding());
    assert.deepEqual([listed(node), node.run(adding())], [[home], []]);
    node.run(undoing(events));
    assert.deepEqual(listed(node), []);
  });

  it('stays through the changes and files of an operator, on a peer too, and without the setting', () => {
    const [node, other] = overwatchesWith(2, file);
    node.run(changing('add'));
    node.run(changing('update', { weight: 5 }), onCall, operator);
    const [region] = file.regions;
    const regions = [{ ...region, servers: [...region.servers, { service: app, dns_name: name, port: 80, weight: 7 }] }];
    assert.equal(node.assert({ ...file, regions }, { force: true }, operator).rejected, undefined);
    meet(node, other);
    assert.deepEqual(node.run(applyingFile({ ...file, regions }), onCall, operator), []);
    assert.deepEqual([followed(node), followed(other)], [[home], [home]]);
    node.run(applying(base));
    node.run({ kind: 'resumeIntent' });
    assert.deepEqual(followed(node, '8.8.8.8'), [home]);
  });

  it('returns to an operator neither by undo nor at another port, and to an admin by undo', () => {
    const [node] = overwatchesWith(1, file);
    node.run(adding());
    assert.equal(node.run(adding(81), onCall, operator).rejected, 'server-network');
    node.run(undoing(node.run(changing('remove'))));
    assert.deepEqual(followed(node), [home]);
    node.run(undoing(node.run(changing('remove'))), onCall, operator);
    assert.deepEqual(followed(node), []);
  });

  it('is a server with the events of add, which needs force for a name without an address', () => {
    const [node] = overwatchesWith(1, file);
    const unresolved = adding(80, { addresses: [], failure: 'NXDOMAIN' });
    assert.equal(node.run(unresolved).error, `cannot resolve ${name}: NXDOMAIN`);
    assert.equal(node.run(undoing(node.run({ ...unresolved, force: true }))).error, undefined);
    assert.equal(node.run(adding(80, { addresses: [home, ...forbidden] })).error, undefined);
    assert.deepEqual(listed(node), [home]);
  });
});
