/** Several checks for one server: their settings, their one result, and where they and commands are accepted. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configurationProblems } from '../../../../../../src/commands/settings/validate.ts';
import { isWithoutRoute, withoutRoute } from '../../../../../../src/events/health/check-errors.ts';
import { type HealthCheck, healthCheck } from '../../../../../../src/events/settings/health-check.ts';
import { settingType, typedArgument } from '../../../../../../src/events/settings/setting-type.ts';
import { redactSecrets } from '../../../../../../src/inputs/configuration/secrets.ts';
import type { CheckTarget, FullResult } from '../../../../../../src/inputs/health/check.ts';
import {
  combinedFinding,
  ranWithoutResources,
  runCheck,
  singleTargetsOf,
} from '../../../../../../src/inputs/health/checks/combined-check.ts';
import { probeOf } from '../../../../../../src/inputs/health/probe.ts';
import { capacityProblems } from '../../../../../../src/inputs/health/scheduling/capacity.ts';
import { targetBuilder } from '../../../../../../src/inputs/health/servers/scheduled-checks.ts';
import { createSharedChecks } from '../../../../../../src/inputs/health/shared-checks.ts';
import { activeConfigurationOf } from '../../../../../../src/projections/configuration/configuration.ts';
import { settingTexts } from '../../../../../../src/projections/drift/compared-settings.ts';
import { hasReply } from '../../../../../../src/projections/health/family-failures.ts';
import { withoutFileSecrets } from '../../../../../../src/projections/intent/intent-subjects.ts';
import type { Server } from '../../../../../../src/projections/servers/registry.ts';
import { a, app, b, c, configurationOf, unchecked } from '../../../../../support/given.ts';
import { runApi } from '../../../../../support/running-api.ts';

const withChecks = (ofRegion: HealthCheck, own?: HealthCheck) =>
  configurationOf({
    ...unchecked,
    regions: [{ name: 'eu', health_check: ofRegion, servers: [{ service: app, address: a, ...(own && { health_check: own }) }] }],
    domains: [{ name: app, regions: ['eu'] }],
  });

function targetWith(ofRegion: HealthCheck, server: Partial<Server> = {}): CheckTarget {
  const { configuration, secrets } = redactSecrets(withChecks(ofRegion), new Uint8Array(32));
  const build = targetBuilder(activeConfigurationOf({ configuration, digest: '', position: 0, at: 0 }), secrets);
  return build({ service: app, address: a, port: 80, region: 'eu', source: 'static', ...server } as Server).check;
}

const ports = (...all: readonly number[]) => all.map((port) => ({ port }));
const secretPath = '/health?token=0123456789abcdef';

describe('the parts of a check', () => {
  const shown = (target: CheckTarget) =>
    singleTargetsOf(target).map(({ type, address, port, path }) => `${type} ${address}:${port}${path}`);

  it('inherit from their group and from the check', () => {
    const target = targetWith({ type: 'https', address: b, path: '/up', all: [{}, { port: 81, any: [{ type: 'http' }, { path: '/b' }] }] });
    assert.deepEqual(shown(target), [`https ${b}:80/up`, `http ${b}:81/up`, `https ${b}:81/b`]);
  });

  it('have an address of their own, which a vantage point receives', () => {
    const target = targetWith({ all: [{}, { address: b, port: 81, any: [{}, { address: c }] }] });
    const probed = singleTargetsOf(target).map((single) => probeOf(single).address);
    assert.deepEqual(probed, [a, b, c]);
  });

  it('are shared by the services of a server only if their addresses are the same', () => {
    const shared = createSharedChecks({ clock: { now: () => 0 }, left() {}, removed() {} });
    const scheduled = (address: string, index: number) =>
      ({ service: `s${index}`, address: a, port: 80, intervalMs: 1_000, check: targetWith({ all: [{}, { address }] }) }) as never;
    shared.replace([b, b, c].map(scheduled));
    assert.deepEqual(
      Array.from(shared.backends.values(), ({ check }) => check.backends.length),
      [2, 2, 1],
    );
  });

  it('of a server replace those of its region', () => {
    const target = targetWith({ all: ports(1, 2) }, { healthCheck: { any: ports(3, 4) } });
    assert.deepEqual([target.parts?.needed, shown(target)], [1, [`http ${a}:3/health`, `http ${a}:4/health`]]);
  });

  const secret = {
    headers: { Authorization: 'Bearer 1' },
    path: secretPath,
    all: [{ type: 'https' }, { any: [{ path: secretPath }] }],
  } as HealthCheck;
  for (const [whom, server, expected] of [
    ['a listed server in every part', {}, [true, true]],
    ['a DNS name in parts with TLS', { dnsName: 'lb.example.net' }, [true, false]],
    ['a server of the API in no part', { source: 'api' }, [false, false]],
  ] as const) {
    it(`send secrets to ${whom}`, () => {
      const sent = singleTargetsOf(targetWith(secret, server)).map(({ headers, path }) => ['Authorization' in headers, path]);
      assert.deepEqual(
        sent,
        expected.map((isSent) => [isSent, isSent ? secretPath : '/health']),
      );
    });
  }

  it('have their secret paths neither stored nor shared', () => {
    const { configuration } = redactSecrets(withChecks({ type: 'tcp', all: [{ any: [{ path: secretPath }] }] }), new Uint8Array(32));
    assert.doesNotMatch(JSON.stringify(configuration), /0123456789abcdef/);
    assert.deepEqual(withoutFileSecrets({ health_check: configuration.regions[0]?.health_check }), { health_check: { type: 'tcp' } });
  });

  it('do not drift because each node has its own digests', () => {
    const textsWith = (key: number, port: number) =>
      settingTexts(
        redactSecrets(withChecks({ all: [{ path: secretPath, port }] }), new Uint8Array(32).fill(key)).configuration.regions[0]
          ?.health_check ?? {},
      );
    assert.deepEqual(textsWith(1, 80), textsWith(2, 80));
    assert.notDeepEqual(textsWith(1, 80), textsWith(1, 81));
  });

  it('each need an open file', () => {
    const servers = Array.from({ length: 1_000 }, (_, port) => ({ service: app, address: a, port: port + 1 }));
    const problemsWith = (health_check: HealthCheck) =>
      capacityProblems(configurationOf({ regions: [{ name: 'eu', health_check, servers }] }), 2_048).length;
    assert.deepEqual([problemsWith({}), problemsWith({ all: ports(1, 2, 3, 4) })], [0, 1]);
  });

  it('are JSON on the command line', () => {
    assert.deepEqual(typedArgument('[{"port":1},{"port":2}]', settingType(healthCheck).below('any')), ports(1, 2));
  });
});

describe('the result of several checks', () => {
  const errors: Readonly<Record<number, string>> = {
    4: 'connection refused',
    5: 'this machine has too many open files',
    6: 'network unreachable',
    7: 'x'.repeat(200),
    8: withoutRoute.EADDRNOTAVAIL,
  };
  const checks = async ({ port }) => ({ ok: port < 4, error: errors[port] ?? null, totalUs: port }) as FullResult;
  const run = (check: HealthCheck) => runCheck(checks, targetWith(check), new AbortController().signal);

  for (const [check, error] of [
    [{ all: ports(1, 2) }, null],
    [{ all: [{ port: 1 }, { name: 'db', port: 4 }] }, '1 of 2 checks failed: db: connection refused'],
    [{ any: ports(4, 1) }, null],
    [{ any: ports(4, 6) }, '2 of 2 checks failed: #1 http/4: connection refused; #2 http/6: network unreachable'],
    [{ at_least: 2, of: ports(1, 4, 2) }, null],
    [{ at_least: 3, of: ports(1, 4, 2) }, '1 of 3 checks failed: #2 http/4: connection refused'],
    [{ all: [{ port: 1 }, { any: ports(4) }] }, '1 of 2 checks failed: #2 group: 1 of 1 checks failed: #1 http/4: connection refused'],
    [{ any: ports(4, 5) }, errors[5]],
  ] as const) {
    it(`${JSON.stringify(check)}: ${error ?? 'success'}`, async () => {
      const result = await run(check as HealthCheck);
      assert.deepEqual([result.ok, result.error], [error === null, error]);
    });
  }

  it('names the address of a part that checks another host, and keeps its reason readable', async () => {
    for (const [part, name] of [
      [{ name: 'errors', address: b, port: 6 }, `errors at ${b}:6`],
      [{ address: '2001:db8::5', port: 6 }, '#2 http/6 at [2001:db8::5]:6'],
      [{ address: b, any: ports(6) }, `#2 group at ${b}: 1 of 1 checks failed: #1 http/6`],
    ] as const) {
      const { error } = await run({ all: [{ port: 1 }, part] } as HealthCheck);
      assert.deepEqual([error, isWithoutRoute(error)], [`1 of 2 checks failed: ${name}: network unreachable`, true]);
    }
  });

  it('takes neither the latency nor the reply of another host for that of the server', async () => {
    assert.equal((await run({ all: [{ address: b, port: 1 }, { port: 2 }] })).totalUs, 2);
    const failed = await run({ all: [{ address: b, port: 4 }, { port: 6 }] });
    assert.equal(failed.error, `2 of 2 checks failed: #2 http/6: network unreachable; #1 http/4 at ${b}:4: connection refused`);
    assert.equal(hasReply({ ...failed, status: null, tlsUs: null, firstByteUs: null } as never), false);
  });

  it('judges a lack of local ports by the family of the part', async () => {
    const isDiscarded = async (server: string, address: string) => {
      const target = targetWith({ all: [{ port: 1 }, { address, port: 8 }] }, { address: server });
      return ranWithoutResources(await runCheck(checks, target, new AbortController().signal), target);
    };
    assert.deepEqual([await isDiscarded('2001:db8::1', b), await isDiscarded(a, '2001:db8::5')], [true, false]);
  });

  it('has the durations of the first part that succeeded', async () => {
    assert.equal((await run({ any: ports(4, 2, 1) })).totalUs, 2);
  });

  it('shows that this machine has no route', async () => {
    assert.ok(isWithoutRoute((await run({ all: ports(6, 6) })).error));
  });

  it('names every failed part within the limit of an event', async () => {
    const all = Array.from({ length: 8 }, (_, index) => ({ name: `part-${index}`.padEnd(15, 'n'), address: b, port: 7 }));
    const error = (await run({ all })).error ?? '';
    assert.ok(error.length <= 200 && all.every(({ name }) => error.includes(name)), error);
  });

  it('of a vantage point is unknown only if its unknown parts decide', () => {
    const voteOn = (check: HealthCheck) =>
      combinedFinding(targetWith(check), ({ port }) => ({ ok: port === 5 ? null : port < 4, error: errors[port] ?? null })).ok;
    const votes = [{ any: ports(1, 5) }, { all: ports(1, 5) }, { any: ports(4, 5) }, { all: ports(4, 5) }].map(voteOn);
    assert.deepEqual(votes, [true, null, null, false]);
  });
});

describe('a configuration', () => {
  const errorsOf = (configuration: ReturnType<typeof configurationOf>) =>
    configurationProblems(configuration)
      .filter(({ path }) => path.includes('health_check'))
      .map(({ path, message }) => `${path.slice(path.indexOf('health_check') + 1).join('.')}: ${message}`);

  for (const [check, expected] of [
    [{ all: ports(1), any: ports(2) }, 'any: cannot be used beside all'],
    [{ all: [{ of: ports(1) }] }, 'all.0.of: requires at_least'],
    [{ at_least: 1, any: ports(1) }, 'at_least: requires of'],
    [{ at_least: 2, of: ports(1) }, 'at_least: 2 checks can never succeed, because of lists only 1'],
    [{ all: [{ any: ports(1, 2, 3, 4, 5) }, ...ports(6, 7, 8, 9)] }, 'all: has 9 checks, the maximum is 8'],
  ] as const) {
    it(`is rejected: ${expected}`, () => assert.deepEqual(errorsOf(withChecks({}, check as HealthCheck)), [expected]));
  }

  it('has a warning if several servers of a region depend on the address of one part', () => {
    const warningsWith = (own?: HealthCheck) => {
      const servers = [a, b].map((address) => ({ service: app, address, ...(own && address === b && { health_check: own }) }));
      const regions = [{ name: 'eu', health_check: { all: [{}, { address: c }] }, servers }];
      return errorsOf(configurationOf({ ...unchecked, regions, domains: [{ name: app, regions: ['eu'] }] }));
    };
    assert.deepEqual(warningsWith(), [
      `all.1.address: 2 servers of this region are checked at ${c}, so its failure counts against all of them`,
    ]);
    assert.deepEqual(warningsWith({ all: [{}] }), []);
  });

  it('is rejected if groups are nested too deeply', () => {
    assert.throws(() => healthCheck.parse({ all: [{ all: [{ all: [{}] }] }] }), /nested too deeply/);
  });

  for (const [mode, health_check, expected] of [
    ['agent', { any: [{ type: 'command', command: ['true'] }] }, []],
    ['agent', { all: [{}, { address: b, port: 9090 }] }, []],
    ['agent', { any: [{ type: 'command' }] }, ['any.0.command: type command requires a program']],
    ['agent', { command: ['true'] }, ['command: is not run, because the check has another type']],
    [
      'overwatch',
      { type: 'command', command: ['true'] },
      ['command: only an agent runs a command as a check, from agent.backends of its own file'],
    ],
  ] as const) {
    it(`of an ${mode} with ${JSON.stringify(health_check)} has ${expected.length} errors`, () => {
      const agent = {
        identity: { service_token: 'a token of enough length' },
        gossip: { encryption_key: Buffer.alloc(32, 1).toString('base64') },
        backends: [{ service: app, address: a, port: 80, health_check }],
      };
      assert.deepEqual(errorsOf(configurationOf({ mode, agent } as never)), expected);
    });
  }
});

describe('the API', () => {
  const servers = `/services/${app}/servers`;

  it('stores parts, and rejects wrong ones, secrets and commands', async (test) => {
    const { ask } = await runApi(test, { configuration: withChecks({}) });
    for (const [health_check, expected] of [
      [{ of: ports(1) }, /requires at_least/],
      [{ all: [{ any: [{ path: secretPath }] }] }, /seems to contain a secret/],
      [{ type: 'command' }, /only an agent runs a command/],
      [{ any: [{ command: ['true'] }] }, /only an agent runs a command/],
    ] as const) {
      assert.match(JSON.stringify((await ask('POST', servers, { body: { address: b, port: 80, health_check } })).body), expected);
      assert.match(JSON.stringify((await ask('PATCH', '/regions/eu', { body: { health_check } })).body), expected);
    }
    const health_check = {
      at_least: 1,
      of: [{ path: '/a' }, { any: [{ type: 'tcp', address: '2001:db8::5', port: 81, server_name: app }] }],
    };
    assert.equal((await ask('POST', servers, { body: { address: b, port: 80, health_check } })).status, 201);
    assert.deepEqual((await ask<{ health_check: unknown }>('GET', `${servers}/${b}:80`)).body.health_check, health_check);
    for (const [requested, expected = requested] of [[health_check], [{ any: ports(1) }], [{ any: null }, {}]]) {
      assert.equal((await ask('PATCH', '/regions/eu', { body: { health_check: requested } })).status, 200);
      assert.deepEqual((await ask<{ region: { health_check: unknown } }>('GET', '/regions/eu')).body.region.health_check, expected);
    }
  });

  it('cannot send the secrets of a region to another port', async (test) => {
    const { ask } = await runApi(test, { configuration: withChecks({ headers: { Authorization: 'Bearer 1' } }) });
    const body = { health_check: { all: ports(81) } };
    for (const path of [`${servers}/${a}:80`, '/regions/eu']) {
      assert.match(JSON.stringify((await ask('PATCH', path, { body })).body), /contain secrets, so only the configuration file/);
    }
  });
});
