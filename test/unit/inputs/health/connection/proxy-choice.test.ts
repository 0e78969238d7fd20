/** Which proxy a connection takes: one test for each row of the table, and for each form of `no_proxy`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { monitorSettings } from '../../../../../src/events/settings/monitor.ts';
import { proxyOf } from '../../../../../src/inputs/health/connection/proxy-choice.ts';
import { monitorTarget } from '../../../../../src/inputs/health/monitor-target.ts';

const variables = { http_proxy: 'http://plain:1', https_proxy: 'http://secure:2', all_proxy: 'socks5://all' };
const chosen = (url: string, settings: object, environment: NodeJS.ProcessEnv) =>
  proxyOf(monitorTarget(monitorSettings.parse({ id: 'a', url, ...settings })), environment);

const table: readonly (readonly [url: string, settings: object, environment: NodeJS.ProcessEnv, proxy: string | undefined])[] = [
  ['http://a.example', {}, variables, 'plain'],
  ['ws://a.example', {}, variables, 'plain'],
  ['https://a.example', {}, variables, 'secure'],
  ['grpc://a.example', {}, variables, 'secure'],
  ['https://a.example', {}, { http_proxy: 'http://plain' }, undefined],
  ['https://a.example', {}, { ...variables, https_proxy: '' }, 'all'],
  ['http://a.example', {}, { HTTP_PROXY: 'upper:3128' }, 'upper'],
  ['http://a.example', {}, { ...variables, HTTP_PROXY: 'upper:3128' }, 'plain'],
  ['tls://a.example', {}, variables, undefined],
  ['tls://a.example', { proxy: 'environment' }, variables, 'secure'],
  ['http://a.example', { proxy: 'none' }, variables, undefined],
  ['http://localhost', {}, variables, undefined],
  ['http://127.1.2.3', {}, variables, undefined],
  ['http://[::1]', {}, variables, undefined],
  ['http://127.0.0.1', { proxy: 'http://own' }, { no_proxy: '*' }, 'own'],
  ['http://a.example', { proxy: 'http://own', no_proxy: ['example'] }, {}, undefined],
  ['http://a.example', { no_proxy: [] }, { ...variables, no_proxy: '*' }, 'plain'],
];
for (const [url, settings, environment, proxy] of table) {
  test(`${url} with ${JSON.stringify([settings, environment])} takes ${proxy ?? 'no proxy'}`, () => {
    assert.equal(chosen(url, settings, environment)?.host, proxy);
  });
}

const exceptions: readonly (readonly [list: string, direct: readonly string[], proxied: readonly string[]])[] = [
  ['*', ['a.example', '192.0.2.7'], []],
  ['other, A.example,', ['a.example', 'www.a.example:81', 'a.example.'], ['ba.example', 'example']],
  ['.a.example,*.b.example', ['www.a.example', 'www.b.example'], ['a.example', 'b.example']],
  ['a.example:81,[2001:db8::1]:81', ['a.example:81', '[2001:db8::1]:81'], ['a.example', '[2001:db8::1]']],
  ['192.0.2.7,2001:DB8:0::7,2.8', ['192.0.2.7', '[2001:db8::7]'], ['192.0.2.8']],
  ['192.0.2.0/25,2001:db8::/32,x/y', ['192.0.2.127', '[2001:db8::7]'], ['192.0.2.128', '[2001:db9::]', 'a.example']],
];
for (const [list, direct, proxied] of exceptions) {
  test(`NO_PROXY=${list}`, () => {
    const isDirect = (host: string) => chosen(`http://${host}`, {}, { ...variables, NO_PROXY: list }) === undefined;
    assert.deepEqual([...direct, ...proxied].filter(isDirect), direct);
  });
}

test('a variable without the URL of a proxy is an error, not a direct connection', () => {
  assert.throws(() => chosen('http://a.example', {}, { http_proxy: 'ftp://proxy' }), { code: 'OPENGSLB_NOT_A_PROXY' });
});
