/** A name moves from the configuration file to `apply`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replacedIn } from '../../../../src/inputs/configuration/reload/reload.ts';
import { serversOf } from '../../../../src/projections/servers/registry.ts';
import { meet, overwatchesWith } from '../../../support/applied-files.ts';
import { a, app, applying, b, c, configurationOf, unchecked } from '../../../support/given.ts';

const shop = 'shop.example.com';

function fileWith(addresses: readonly string[]) {
  const ofApp = addresses.length > 0;
  const region = (name: string, service: string, all: readonly string[]) => ({
    name,
    servers: all.map((address) => ({ service, address })),
  });
  return configurationOf({
    ...unchecked,
    dns: { zones: [{ name: 'example.com', records: ofApp ? [{ name: 'www', type: 'TXT', text: 'one' }] : [] }] },
    regions: [region('us', shop, [c]), ...(ofApp ? [region('eu', app, addresses)] : [])],
    domains: [{ name: shop, regions: ['us'] }, ...(ofApp ? [{ name: app, regions: ['eu'] }] : [])],
  });
}

const addressesOn = ({ state }) => Array.from(serversOf(state.registry, app), ({ address }) => address);

function afterApply() {
  const nodes = overwatchesWith(2, fileWith([a, b]));
  nodes[0].apply(fileWith([a, b]));
  meet(...nodes);
  return nodes;
}

test('keeps an applied name with its region, servers and records when the files lose them', () => {
  const nodes = afterApply();
  for (const node of nodes) {
    const events = node.run(applying(fileWith([])));
    assert(!events.some(({ type }) => type === 'server.deregistered'));
    assert.match(replacedIn(events).join(), /name app\S+ stays, because "opengslb apply" has set it too/);
    meet(...nodes);
  }
  for (const node of nodes) {
    assert.deepEqual(node.run({ kind: 'resumeIntent' }), []);
    assert.deepEqual([node.state.configuration.domains.has(app), addressesOn(node), String(node.texts().www)], [true, [a, b], 'one']);
  }
  nodes[0].apply(fileWith([]), { prune: true, force: true });
  meet(...nodes);
  for (const node of nodes) assert.deepEqual([node.state.configuration.domains.has(app), addressesOn(node)], [false, []]);
});

test('removes a name that only the file had', () => {
  const [node] = overwatchesWith(1, fileWith([a, b]));
  node.run(applying(fileWith([]), { force: true }));
  assert.deepEqual([node.state.configuration.domains.has(app), addressesOn(node)], [false, []]);
});

test('removes an applied server that the file loses alone', () => {
  const [node] = afterApply();
  node.run(applying(fileWith([a])));
  node.run({ kind: 'resumeIntent' });
  assert.deepEqual(addressesOn(node), [a]);
});
