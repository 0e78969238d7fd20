/** The guards for the address of a health check also see the address of a part. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { newCheckFinder } from '../../../../src/commands/trial/new-checks.ts';
import { createRedactor } from '../../../../src/engine/log/redact.ts';
import { machine } from '../../../../src/platform/host/machine.ts';
import { serverOf } from '../../../../src/projections/servers/registry.ts';
import { applyingFile, configurationWith, meet, overwatchesWith } from '../../../support/applied-files.ts';
import { a, app, at, b, c, restated, stateOf } from '../../../support/given.ts';

const [inside, outside] = ['192.0.2.200', '10.0.0.5'];
const checking = (address: string, port = 9090) => ({ all: [{}, { any: [{ address, port }] }] });

const registering = (healthCheck) => ({ kind: 'registerServer', service: app, address: c, port: 80, weight: 100, healthCheck });
const updating = (address: string, changes) => ({ kind: 'updateServer', service: app, address, port: 80, force: true, ...changes });
const changingRegion = (health_check) => ({
  kind: 'changeAtRunTime',
  subject: 'region',
  name: 'eu',
  change: { action: 'update', settings: { health_check } },
  force: true,
});

/** The configuration with a check for the region, or for the server with this address. */
function fileWith(health_check, address?: string) {
  const file = configurationWith({}, {}, {}, address === c ? [a, b, c] : [a, b]);
  const [region] = file.regions;
  const servers = region.servers.map((server) => (server.address === address ? { ...server, health_check } : server));
  return { ...file, regions: [{ ...region, servers, ...(address === undefined && { health_check }) }] };
}

const ways = {
  'a registered server': registering,
  'a changed region': changingRegion,
  'a server of an applied file': (check) => applyingFile(fileWith(check, c), { force: true }),
  'a region of an applied file': (check) => applyingFile(fileWith(check), { force: true }),
};

for (const [way, commandWith] of Object.entries(ways)) {
  describe(`the address in a part of the check of ${way}`, () => {
    it('must be in overwatch.server_networks', () => {
      const [node] = overwatchesWith(1);
      assert.match(node.run(commandWith(checking(outside))).error, /10\.0\.0\.5 is outside overwatch\.server_networks/);
      assert.equal(node.run(commandWith(checking(inside))).rejected, undefined);
    });

    it('is not applied by a peer with other server networks', () => {
      const [node] = overwatchesWith(1);
      const file = configurationWith();
      const [peer] = overwatchesWith(1, { ...file, overwatch: { ...file.overwatch, server_networks: ['192.0.2.0/25'] } });
      node.run(commandWith(checking(inside)));
      peer.receive(node);
      const checks = [peer.state.configuration.regions.get('eu').health_check, serverOf(peer.state.registry, app, c, 80)];
      assert.deepEqual(checks, [{}, undefined]);
    });

    it('reaches a peer, is part of a checkpoint, and is in no redacted event', () => {
      const [node, peer] = overwatchesWith(2);
      const events = node.run(commandWith(checking(inside)));
      meet(node, peer);
      const { configuration, registry } = stateOf(at(peer.state.at, restated(peer.state)));
      assert.deepEqual(serverOf(registry, app, c, 80)?.healthCheck ?? configuration.regions.get('eu').health_check, checking(inside));
      const redact = createRedactor(machine.randomness);
      const redacted = JSON.stringify(events.map((event) => redact({ v: 1, node: 'ns1', position: 1, at: 0, ...event })));
      assert.deepEqual([redacted.includes(inside), /"address":"198\.18\.0\.\d+","port":9090/.test(redacted)], [false, true]);
    });
  });
}

describe('the address of the check of a region', () => {
  const metadata = '169.254.169.254';
  for (const way of ['a changed region', 'a region of an applied file']) {
    it(`of ${way} may be any ordinary address, but no special one`, () => {
      const errorOf = (address: string) => overwatchesWith(1)[0].run(ways[way]({ address })).error;
      assert.equal(errorOf(outside), undefined);
      assert.match(errorOf(metadata), /169\.254\.169\.254 is a link-local address/);
      assert.match(errorOf('127.0.0.1'), /127\.0\.0\.1 is a loopback address/);
    });
  }

  it('stays as the file has it', () => {
    const [node, peer] = overwatchesWith(2, fileWith({ address: metadata }));
    node.run(changingRegion({ interval: '9s' }));
    meet(node, peer);
    assert.deepEqual(peer.state.configuration.regions.get('eu').health_check, { address: metadata, interval: '9s' });
  });
});

describe('the address in a part', () => {
  it('of a server of the configuration comes only from the file, which may name any address', () => {
    const [node] = overwatchesWith(1, fileWith(checking(outside), a));
    assert.equal(node.run(updating(a, { weight: 5 })).rejected, undefined);
    for (const healthCheck of [checking(inside), { address: outside }])
      assert.equal(node.run(updating(a, { healthCheck })).rejected, 'static-server');
  });

  it('of a region of the configuration stays when another setting changes', () => {
    const [node, peer] = overwatchesWith(2, fileWith(checking(outside)));
    node.run(changingRegion({ interval: '9s' }));
    meet(node, peer);
    assert.deepEqual(peer.state.configuration.regions.get('eu').health_check, { ...checking(outside), interval: '9s' });
  });

  it('does not let secrets go to its port on the server, or to the port of the server at its address', () => {
    const file = fileWith(checking(outside), a);
    const regions = [{ ...file.regions[0], health_check: { headers: { Authorization: `hmac-sha256:${'0'.repeat(64)}` } } }];
    const [node] = overwatchesWith(1, { ...file, regions });
    for (const healthCheck of [{ all: [{ port: 9090 }] }, checking(outside, 80)])
      assert.match(node.run(updating(a, { healthCheck })).error, /contain secrets/);
  });

  it('makes a new check for a trial', () => {
    const stateWith = (address: string) => {
      const file = fileWith(checking(address), a);
      return overwatchesWith(1, {
        ...file,
        overwatch: { ...file.overwatch, validation: { ...file.overwatch.validation, enabled: true } },
      })[0].state;
    };
    const newChecks = (after) =>
      newCheckFinder(stateWith(inside), after)([{ servers: [{ server: serverOf(after.registry, app, a, 80) }] }]);
    assert.deepEqual([newChecks(stateWith(inside)).length, newChecks(stateWith(outside)).length], [0, 1]);
  });
});
