/** Health check settings, and the precedence of their sources. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import type { HealthCheck } from '../../../../src/events/settings/health-check.ts';
import type { ActiveConfiguration } from '../../../../src/projections/configuration/configuration.ts';
import { checkSettingsOf, isValidationEnabled, thresholdsOf } from '../../../../src/projections/health/check-settings.ts';
import { type Server, serverOf } from '../../../../src/projections/servers/registry.ts';
import { a, app, at, configurationOf, configured, oneDomain, stateOf, unchecked } from '../../../support/given.ts';

function given(own: HealthCheck | undefined, region: HealthCheck = {}, host?: string): { active: ActiveConfiguration; server: Server } {
  const server = { address: a, service: app, ...(own && { health_check: own }), ...(host !== undefined && { host }) };
  const configuration: Configuration = configurationOf({
    overwatch: { validation: { check_interval: '20s', check_timeout: '4s', failure_threshold: 6, success_threshold: 7 } },
    regions: [{ name: 'eu', servers: [server], health_check: region }],
    domains: [{ name: app, regions: ['eu'] }],
  });
  const state = stateOf(at(0, ...configured(configuration)));
  return { active: state.configuration as ActiveConfiguration, server: serverOf(state.registry, app, a, 80) as Server };
}

describe('health check settings', () => {
  it('are the defaults and those of overwatch.validation, unless a server or region has its own', () => {
    const { active, server } = given(undefined);
    assert.deepEqual(checkSettingsOf(active, server), {
      type: 'http',
      intervalMs: 20_000,
      timeoutMs: 4_000,
      path: '/health',
      method: 'GET',
      headers: {},
      expectedStatus: [[200, 299]],
      verifyTls: true,
    });
    assert.deepEqual(thresholdsOf(active, server), { failure: 6, success: 7 });
    assert.deepEqual(thresholdsOf(undefined, server), { failure: 3, success: 2 }, 'defaults');
  });

  it('of a region take precedence over overwatch.validation', () => {
    const { active, server } = given(undefined, {
      type: 'tcp',
      interval: '7s',
      timeout: '3s',
      failure_threshold: 5,
      success_threshold: 4,
    });
    const settings = checkSettingsOf(active, server);
    assert.deepEqual([settings.type, settings.intervalMs, settings.timeoutMs], ['tcp', 7_000, 3_000]);
    assert.deepEqual(thresholdsOf(active, server), { failure: 5, success: 4 });
  });

  it('of a server take precedence over its region', () => {
    const own: HealthCheck = { type: 'https', interval: '1s', timeout: '500ms', path: '/up', method: 'HEAD', verify_tls: false };
    const more: HealthCheck = { headers: { Accept: 'x' }, expected_status: [204, '300-399'], expected_body: 'fine' };
    const thresholds: HealthCheck = { failure_threshold: 1, success_threshold: 9 };
    const region: HealthCheck = { type: 'tcp', interval: '7s', path: '/region', failure_threshold: 5, success_threshold: 4 };
    const { active, server } = given({ ...own, ...more, ...thresholds }, region);
    assert.deepEqual(checkSettingsOf(active, server), {
      type: 'https',
      intervalMs: 1_000,
      timeoutMs: 500,
      path: '/up',
      method: 'HEAD',
      headers: { Accept: 'x' },
      expectedStatus: [
        [204, 204],
        [300, 399],
      ],
      expectedBody: 'fine',
      verifyTls: false,
    });
    assert.deepEqual(thresholdsOf(active, server), { failure: 1, success: 9 });
  });

  it('have a default timeout of 5 s, or the interval if that is shorter', () => {
    for (const [interval, timeoutMs] of [
      ['2s', 2_000],
      ['20s', 5_000],
    ] as const) {
      const configuration = configurationOf({ regions: [{ name: 'eu', health_check: { interval } }] });
      const active = stateOf(at(0, ...configured(configuration))).configuration as ActiveConfiguration;
      const server = { source: 'static', region: 'eu', host: undefined, healthCheck: undefined } as const;
      assert.equal(checkSettingsOf(active, server).timeoutMs, timeoutMs);
    }
  });

  it('of a region apply where the server has none', () => {
    const { active, server } = given({ interval: '1s' }, { path: '/region', success_threshold: 4 });
    assert.equal(checkSettingsOf(active, server).path, '/region');
    assert.deepEqual(thresholdsOf(active, server), { failure: 6, success: 4 });
  });

  it('has the settings of the connection, where they are configured', () => {
    const { active, server } = given({ address: '192.0.2.9', min_tls_version: 'TLSv1.3' }, { type: 'grpcs', ca_path: '/ca.crt' });
    const { type, address, minTlsVersion, caPath, ...others } = checkSettingsOf(active, server);
    assert.deepEqual([type, address, minTlsVersion, caPath], ['grpcs', '192.0.2.9', 'TLSv1.3', '/ca.crt']);
    assert.equal('clientCertPath' in others, false);
  });

  it('presents the client certificate of a region only to servers in the configuration, unless secrets may be sent to all', () => {
    const health_check = { client_cert_path: '/a.crt', client_key_path: '/a.key', ca_path: '/ca.crt' };
    const filesOf = (source: Server['source'], validation = {}) => {
      const configuration = configurationOf({ overwatch: { validation }, regions: [{ name: 'eu', health_check }] });
      const active = stateOf(at(0, ...configured(configuration))).configuration as ActiveConfiguration;
      const settings = checkSettingsOf(active, { source, region: 'eu', host: undefined, healthCheck: undefined });
      return [settings.clientCertPath, settings.clientKeyPath, settings.caPath];
    };
    assert.deepEqual(filesOf('static'), ['/a.crt', '/a.key', '/ca.crt']);
    for (const source of ['agent', 'api'] as const) {
      assert.deepEqual(filesOf(source), [undefined, undefined, '/ca.crt']);
      assert.deepEqual(filesOf(source, { send_secrets_to: 'all' }), ['/a.crt', '/a.key', '/ca.crt']);
    }
  });

  for (const [what, check, validation, isSent] of [
    ['without TLS', {}, {}, false],
    ['over unverified TLS', { type: 'https', verify_tls: false }, {}, false],
    ['over verified TLS', { type: 'https' }, {}, true],
    ['over verified TLS of gRPC', { type: 'grpcs' }, {}, true],
    ['without TLS if secrets may be sent to all', {}, { send_secrets_to: 'all' }, true],
  ] as const) {
    it(`${isSent ? 'have' : 'do not have'} secrets for the addresses of a DNS name ${what}`, () => {
      const secrets: HealthCheck = { headers: { Authorization: 'x' }, path: '/up?key=hmac-sha256:abc', client_cert_path: '/a.crt' };
      for (const [own, ofRegion] of [
        [secrets, {}],
        [undefined, secrets],
      ] as const) {
        const configuration = configurationOf({
          overwatch: { validation },
          regions: [{ name: 'eu', health_check: { ...ofRegion, ...check } }],
        });
        const active = stateOf(at(0, ...configured(configuration))).configuration as ActiveConfiguration;
        const server = { source: 'static', region: 'eu', host: undefined, healthCheck: own, dnsName: 'alb.example.net' } as const;
        const { headers, path, clientCertPath } = checkSettingsOf(active, server);
        assert.deepEqual([headers, path, clientCertPath], isSent ? [secrets.headers, secrets.path, '/a.crt'] : [{}, '/up', undefined]);
      }
    });
  }

  it('use the host of the check, then of the server, then of the region', () => {
    const hostOf = (...words: Parameters<typeof given>) => {
      const { active, server } = given(...words);
      return checkSettingsOf(active, server).host;
    };
    assert.equal(hostOf({ host: 'own' }, { host: 'region' }, 'server'), 'own');
    assert.equal(hostOf(undefined, { host: 'region' }, 'server'), 'server');
    assert.equal(hostOf(undefined, { host: 'region' }), 'region');
    assert.equal(hostOf(undefined), undefined);
  });

  it('exclude the secrets of the region for servers that are not configured, unless they may be sent to all', () => {
    const headers = { Authorization: 'x', 'X-Key': 'y', Accept: 'z' };
    const settingsOf = (source: Server['source'], path: string | undefined, validation = {}, own?: HealthCheck) => {
      const health_check = { headers, expected_body: 'fine', ...(path !== undefined && { path }) };
      const configuration = configurationOf({ overwatch: { validation }, regions: [{ name: 'eu', health_check }] });
      const activeNow = stateOf(at(0, ...configured(configuration))).configuration as ActiveConfiguration;
      const settings = checkSettingsOf(activeNow, { source, region: 'eu', host: undefined, healthCheck: own });
      assert.equal(settings.expectedBody, 'fine');
      return [settings.path, Object.keys(settings.headers).join(' ')];
    };
    const secret = '/up?a=1&key=hmac-sha256:abc&b=2?';
    const all = 'Authorization X-Key Accept';
    assert.deepEqual(settingsOf('static', secret), [secret, all]);
    for (const source of ['agent', 'api'] as const) {
      assert.deepEqual(settingsOf(source, secret, { send_secrets_to: 'all' }), [secret, all]);
      assert.deepEqual(settingsOf(source, secret), ['/up?a=1&b=2?', 'Accept']);
      assert.deepEqual(settingsOf(source, '/up?key=hmac-sha256:abc'), ['/up', 'Accept']);
      assert.deepEqual(settingsOf(source, undefined), ['/health', 'Accept']);
      assert.deepEqual(
        settingsOf(source, secret, {}, { headers: { 'X-Own': 'o' } }),
        ['/up?a=1&b=2?', 'X-Own'],
        'its own headers are sent',
      );
    }
  });

  it('apply only if validation is enabled', () => {
    assert.equal(isValidationEnabled(stateOf(at(0, ...configured(oneDomain([a])))).configuration), true);
    assert.equal(isValidationEnabled(stateOf(at(0, ...configured(oneDomain([a], {}, unchecked)))).configuration), false);
    assert.equal(isValidationEnabled(undefined), false);
  });
});
