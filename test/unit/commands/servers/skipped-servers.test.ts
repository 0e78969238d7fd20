/** Which servers a changed setting of a check reaches, and what the command says about the others. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { settingsAfter } from '../../../../src/commands/configuration/changed-settings.ts';
import { skippedServerWarnings } from '../../../../src/commands/servers/skipped-servers.ts';
import { checkSettingsOf } from '../../../../src/projections/health/check-settings.ts';
import { a, app, at, configurationOf, configured, stateOf } from '../../../support/given.ts';

const shared = `shared-secret:${'1'.repeat(64)}`;
const ofFile = `hmac-sha256:${'2'.repeat(64)}`;
const ofCluster = { source: 'agent', host: app };

/** The region has the check already. */
function given(check: object, server: object, { ofName = undefined, validation = {} } = {}) {
  const domains = [{ name: app, regions: ['eu'], ...(ofName && { health_check: ofName }) }];
  const regions = [{ name: 'eu', health_check: check }];
  const state = stateOf(at(0, ...configured(configurationOf({ regions, domains, overwatch: { validation } }))));
  const placed = { service: app, address: a, port: 80, region: 'eu', source: 'api', ...server };
  const command = {
    kind: 'changeAtRunTime',
    subject: 'region',
    name: 'eu',
    change: { action: 'update', settings: { health_check: check } },
  };
  const warnings = skippedServerWarnings(command, [], { ...state, registry: new Map([[app, new Map([[`${a}:80`, placed]])]]) });
  return { said: warnings.map(({ message }) => message).join(), settings: checkSettingsOf(state.configuration, placed) };
}

it('names each obstacle between a setting and a server', () => {
  const path = { path: '/ready' };
  for (const [{ said }, expected] of [
    [given(path, {}), /^$/],
    [given(path, { healthCheck: path }), /^$/],
    [given(path, {}, { validation: { enabled: false } }), /runs no health checks/],
    [given(path, { ...ofCluster, healthCheck: { type: 'http', path: '/own' } }), /path does not reach .*cluster sets it/],
    [given({ host: 'other.example.com' }, { ...ofCluster, healthCheck: { type: 'http' } }), /host does not reach .*cluster sets it/],
    [given(path, { healthCheck: { path: '/own' } }), /own setting of a server/],
    [given({ interval: '9s' }, {}, { ofName: { interval: '5s' } }), /interval does not reach .*setting of a name/],
    [given(path, { ...ofCluster, healthCheck: { type: 'tcp' } }), /type of check does not read it/],
    [given({ headers: { 'X-Monitor': shared } }, { source: 'agent' }), /headers does not reach .*no secrets/],
    [given(path, { ...ofCluster, healthCheck: { type: 'http' } }), /passes with any status below 500/],
    [given(path, { source: 'agent' }), /but not the check by the agent/],
  ])
    assert.match(said, expected);
});

it('lets a cluster without a health path inherit the path and the statuses', () => {
  const checkOf = (check: object, ofName?: object) => {
    const { path, expectedStatus } = given(check, { ...ofCluster, healthCheck: { type: 'http' } }, { ofName }).settings;
    return `${path} ${expectedStatus.flat().join('-')}`;
  };
  assert.deepEqual(
    [checkOf({}), checkOf({ path: '/a' }), checkOf({ path: '/a', expected_status: [204] }), checkOf({ path: '/a' }, { path: '/b' })],
    ['/ 200-499', '/a 200-499', '/a 204-204', '/b 200-299'],
  );
});

it('sends the header of a command to the servers of files and commands, and to others only with send_secrets_to: all', () => {
  const check = { headers: { 'X-Monitor': shared, Authorization: ofFile } };
  const namesOf = (server: object, validation = {}) => Object.keys(given(check, server, { validation }).settings.headers).join();
  const byName = { dnsName: 'lb.example.net' };
  assert.deepEqual(
    [{ source: 'static' }, {}, { source: 'agent' }, byName, { ...byName, healthCheck: { type: 'https' } }].map((each) => namesOf(each)),
    ['X-Monitor,Authorization', 'X-Monitor', '', '', 'X-Monitor'],
  );
  assert.equal(namesOf({ source: 'agent' }, { send_secrets_to: 'all' }), 'X-Monitor,Authorization');
});

it('adds the header of a command beside a harmless one of the file, but not beside a secret', () => {
  const change = { action: 'update', settings: { health_check: { headers: { 'X-Monitor': shared } } } } as const;
  const after = (headers: object) => settingsAfter('region', change, { health_check: { headers } });
  assert.deepEqual(after({ 'User-Agent': ofFile }).health_check.headers, { 'X-Monitor': shared, 'User-Agent': ofFile });
  assert.match(after({ Authorization: ofFile }).error, /only the configuration file can change it/);
});
