/** An old check counts until the new one has proved itself: the table of `pending-checks.ts`, what runs meanwhile, and force. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { statusesOf } from '../../../../src/cluster/peers/change-status.ts';
import { decide } from '../../../../src/commands/decide.ts';
import { singleTargetsOf } from '../../../../src/inputs/health/checks/combined-check.ts';
import { triedEvents } from '../../../../src/inputs/health/servers/old-checks.ts';
import { validationTargets } from '../../../../src/inputs/health/servers/scheduled-checks.ts';
import { evolve } from '../../../../src/projections/evolve.ts';
import { failingChanges, failingChangeText } from '../../../../src/projections/health/failing-changes.ts';
import { allPendingChecks, pendingCheckOf } from '../../../../src/projections/health/pending-checks.ts';
import { effectiveStatusOf } from '../../../../src/projections/servers/effective-status.ts';
import { serverOf } from '../../../../src/projections/servers/registry.ts';
import { a, app, applied, applying, b, c, changing, checked, configurationOf, failing, order, updated } from '../../../support/given.ts';
import { overwatchState } from '../../../support/traffic-moves.ts';

const [other, d] = ['other.example.com', '192.0.2.4'];
const servers = [
  { service: app, address: a, region: 'eu' },
  { service: app, address: b, region: 'eu' },
  { service: app, address: c, region: 'us' },
  { service: other, address: d, region: 'eu' },
].map((server) => ({ ...server, port: 80 }));

function file(check = {}, rest = {}) {
  return configurationOf({
    regions: ['eu', 'us'].map((name) => ({
      name,
      health_check: check,
      servers: servers.filter(({ region }) => region === name).map(({ region: _region, ...server }) => server),
    })),
    domains: [app, other].map((name) => ({ name, regions: ['eu', 'us'] })),
    ...rest,
  });
}

const record = (state, ...events) => {
  for (const event of events) evolve(state, { position: state.position + 1, at: state.at, node: 'fra', v: 1, ...event });
};
function healthy(configuration = file(), name = 'fra') {
  const node = overwatchState(configuration, name);
  record(node.state, ...servers.map(({ service, address }) => checked(address, 'ok', { service })));
  return node;
}
const pending = ({ pendingChecks }) => Array.from(allPendingChecks(pendingChecks), ({ address }) => address);
const tried = (state, { service, address, port }, error) => {
  const changedBy = pendingCheckOf(state.pendingChecks, { service, address, port }).position;
  return { type: 'check.tried', data: { service, address, port, changedBy, error } };
};
const pathsOf = (target) => (target.check.parts?.checks ?? [target.check]).map(({ path }) => path);
const noSecrets = new Map();
const paths = (state) => pathsOf(validationTargets(state, () => noSecrets)()[0]);
const typo = (force = false) => changing('region', 'eu', { health_check: { path: '/helth' } }, force);

describe('the old check of a server', () => {
  it('runs beside the new one, and stays the same when that changes again', () => {
    const { state } = healthy();
    record(state, applied(file({ path: '/helth' })));
    assert.deepEqual(paths(state), ['/helth', '/health']);
    record(state, applied(file({ path: '/healt' })));
    assert.deepEqual(paths(state), ['/healt', '/health']);
    record(state, applied(file()));
    assert.deepEqual([paths(state), pending(state)], [['/health'], []]);
  });

  const changes = {
    'a default timeout': () => applied(file({}, { overwatch: { validation: { check_timeout: '10ms' } } })),
    'the host of the server': () => updated(a, { host: 'wrong.example.com' }),
    'its own check': () => updated(a, { health_check: { type: 'https' } }),
  };
  for (const [name, change] of Object.entries(changes)) {
    it(`is kept after a change of ${name}`, () => {
      const { state } = healthy();
      record(state, change());
      assert.ok(pending(state).includes(a));
    });
  }

  it('is not kept for other settings, without checks, or if it never passed', () => {
    const [rated, unchecked, failed] = [healthy().state, healthy().state, overwatchState(file(), 'fra').state];
    record(rated, applied(file({ interval: '1m', failure_threshold: 5 })), updated(a, { weight: 1 }));
    record(unchecked, applied(file({ path: '/x' })), applied(file({ path: '/y' }, { overwatch: { validation: { enabled: false } } })));
    record(failed, ...failing(a), applied(file({ path: '/x' })));
    assert.deepEqual([rated, unchecked, failed].map(pending), [[], [], []]);
  });

  it('is dropped by one pass, for the same name, region and difference only', () => {
    const { state } = healthy();
    record(state, applied(file({ path: '/ready' })));
    record(state, tried(state, servers[0], 'status 503'));
    assert.deepEqual(pending(state), [a, b, c, d]);
    record(state, tried(state, servers[1], null));
    assert.deepEqual(pending(state), [c, d]);
    record(state, updated(a, { health_check: { path: '/one' } }), updated(b, { health_check: { path: '/two' } }));
    record(state, tried(state, servers[0], null));
    assert.deepEqual(pending(state), [c, b, d]);
  });

  it('is not dropped by a late pass of a check that has changed again', () => {
    const { state } = healthy();
    record(state, applied(file({ path: '/ready' })));
    const late = tried(state, servers[0], null);
    record(state, applied(file({ path: '/helth' })), late);
    assert.deepEqual(pending(state), [a, b, c, d]);
  });

  it('keeps its secrets after a reload, and after a restart accepts a server that rejects the new ones', () => {
    const [old, mistyped] = ['a', 'b'].map((digit) => `hmac-sha256:${digit.repeat(64)}`);
    const { state } = healthy(file({ headers: { authorization: old } }));
    let secrets = new Map([[old, 'right']]);
    const running = validationTargets(state, () => secrets);
    running();
    record(state, applied(file({ headers: { authorization: mistyped } })));
    secrets = new Map([[mistyped, 'rihgt']]);
    const sent = (targets) => targets()[0].check.parts.checks.map(({ headers }) => headers.authorization);
    assert.deepEqual(sent(running), ['rihgt', 'right']);
    const [, instead] = validationTargets(state, () => secrets)()[0].check.parts.checks;
    assert.deepEqual([instead.headers.authorization, instead.expectedStatus.at(-1)], ['rihgt', [200, 499]]);
  });
});

describe('a new check that fails', () => {
  it('is recorded once for each reason', () => {
    const { state } = healthy();
    record(state, applied(file({ path: '/helth' })));
    const targets = validationTargets(state, () => noSecrets)().slice(0, 1);
    const eventsFor = (error) => triedEvents(state, targets, { partErrors: [error, null] });
    record(state, ...eventsFor('status 404'));
    assert.deepEqual(
      ['status 404', 'status 500', null].map((error) => eventsFor(error).length),
      [0, 1, 1],
    );
  });

  it('is named with its change once it has failed on all its servers', () => {
    const { state, execute } = healthy();
    execute(typo());
    const [change] = state.history.changes;
    record(state, tried(state, servers[0], 'status 404'));
    assert.deepEqual(failingChanges(state), []);
    record(state, tried(state, servers[1], 'status 404'), tried(state, servers[3], 'status 404'));
    const text = 'the new check fails on 3 servers of app.example.com and 1 more name in eu: status 404';
    assert.deepEqual(
      failingChanges(state).map((each) => [each.change.id, failingChangeText(each)]),
      [[change.id, text]],
    );
    assert.deepEqual(statusesOf(state, [change]), [{ status: 'applied', reason: `the old check still counts, because ${text}` }]);
    assert.match(effectiveStatusOf(state, serverOf(state.registry, app, a, 80)).reason, /^passing its old check, .* fails: status 404$/);
  });
});

describe('force', () => {
  it('ends the proof on peers too, with the change or with its repetition', () => {
    for (const commands of [[typo(true)], [typo(), typo(true)]]) {
      const [fra, ams] = [healthy(), healthy(file(), 'ams')];
      for (const command of commands) {
        fra.execute(command);
        ams.mergeFrom(fra.state);
        const expected = command.force ? [] : [a, b, d];
        assert.deepEqual([pending(fra.state), pending(ams.state)], [expected, expected]);
      }
    }
  });

  it('does not put an earlier typo into effect with another change, nor a later one on a peer that was away', () => {
    const [fra, ams] = [healthy(), healthy(file(), 'ams')];
    fra.execute(changing('region', 'eu', { health_check: { path: '/ready' } }, true));
    fra.execute(typo());
    fra.execute(changing('region', 'us', { health_check: { path: '/ready' } }, true));
    fra.execute(changing('domain', app, { ttl: 5 }, true));
    ams.mergeFrom(fra.state);
    for (const { state } of [fra, ams]) assert.deepEqual(pending(state), [a, b, d]);
  });

  it('ends it with a reload, but not with a start', () => {
    const { state } = healthy();
    const reload = order(applying(file({ path: '/helth' }), { force: true }));
    record(state, ...decide({ ...reload, actor: { kind: 'system', name: 'overwatch' } }, state).facts);
    assert.deepEqual(pending(state), [a, b, c, d]);
    record(state, ...decide(reload, state).facts);
    assert.deepEqual(pending(state), []);
  });
});

it('keeps the old check when only the address of a part changes, and runs both at their addresses', () => {
  const checking = (address: string) => file({ all: [{}, { address }] });
  const { state } = healthy(checking('192.0.2.50'));
  record(state, applied(checking('192.0.2.51')));
  const [target] = validationTargets(state, () => new Map())();
  const addresses = singleTargetsOf(target.check).map(({ address }) => address);
  assert.deepEqual(addresses, [a, '192.0.2.51', a, '192.0.2.50']);
});
