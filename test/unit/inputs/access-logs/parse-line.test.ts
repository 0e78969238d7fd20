import assert from 'node:assert/strict';
import { test } from 'node:test';
import { spanOf } from '../../../../src/base/client-networks.ts';
import { isServerError, type LoggedRequest, outcomeOf, parseLine } from '../../../../src/inputs/access-logs/parse-line.ts';
import { loggedAt, logLines, traefikCommonLine } from '../../../support/log-lines.ts';

const { common, nginx, nginxWithHost, apache, apacheWithHost, proxyManager, caddy, caddyConsole, traefik } = logLines;
const networkOf = (text: string) => spanOf(text)[0];
const host = 'www.example.com';

const cases: readonly (readonly [string, string, Partial<LoggedRequest>])[] = [
  ['the common format', common({ status: 502 }), { format: 'common', status: 502, at: loggedAt, host: undefined, userAgent: undefined }],
  ['the combined format', nginx({ userAgent: 'curl' }), { format: 'combined', path: '/shop?page=2', userAgent: 'curl' }],
  ['further fields', `${nginx({ userAgent: 'curl' })} "10.9.9.9" 500 0.003`, { status: 200, userAgent: 'curl', client: '198.51.100.7' }],
  ['the format main behind a proxy', `${nginx()} "unknown, 192.0.2.9"`, { client: '198.51.100.7', isForwarded: true }],
  ['the format main without a proxy', `${nginx()} "-"`, { isForwarded: false }],
  ['the format main behind a trusted proxy', `${nginx()} "198.51.100.7, 192.0.2.9"`, { isForwarded: false }],
  ['the same with anonymized IPv4', `${nginx({ client: '198.51.100.0' })} "198.51.100.7"`, { isForwarded: false }],
  ['the same with anonymized IPv6', `${nginx({ client: '2001:db8::' })} "2001:db8:7::9"`, { isForwarded: false }],
  ['an upstream at the end', `${nginx()} "172.17.0.2:80"`, { isForwarded: false }],
  ['Nginx Proxy Manager', proxyManager({ status: 504, userAgent: 'curl' }), { host, status: 504, at: loggedAt, userAgent: 'curl' }],
  ['its redirections', proxyManager({ status: 301 }).replace('- 502, 200 ', ''), { format: 'proxy-manager', status: 301 }],
  ['a leading host', nginxWithHost(), { host, network: networkOf('198.51.100.0/24') }],
  ['a host like an address', nginxWithHost({ host: '10.7.7.7' }), { host: '10.7.7.7', client: '198.51.100.7' }],
  ['an empty host', nginxWithHost({ host: '' }), { host: '', client: '198.51.100.7' }],
  ['vhost_combined', apacheWithHost({ host: 'WWW.example.com.' }), { host }],
  ['an empty user of Apache', apache({ user: '' }), { status: 200 }],
  ['a timeout of Apache', '::1 - - [03/Jan/2027:02:15:56 +0000] "-" 408 - "-" "-"', { status: 408, client: '::1' }],
  ['a zone in the west', common().replace('02:15:56 +0000', '01:45:56 -0030'), { at: loggedAt }],
  ['a zone in the east', common().replace('02:15:56 +0000', '07:45:56 +0530'), { at: loggedAt }],
  ['IPv6', nginx({ client: '2001:DB8:7:1::9' }), { network: networkOf('2001:db8:7::/48') }],
  ['IPv6 with early zeros', nginx({ client: '2001::7:1:2:3:4' }), { network: networkOf('2001::/48') }],
  ['IPv6 with a zone', caddy({ client: 'fe80::1%eth0' }), { client: 'fe80::1' }],
  ['a mapped address', nginx({ client: '::ffff:192.0.2.9' }), { client: '192.0.2.9', network: networkOf('192.0.2.0/24') }],
  ['a Unix socket', nginx({ client: 'unix:' }), { client: '127.0.0.1' }],
  ['Caddy', caddy({ host: `${host}:80`, status: 502 }), { format: 'caddy', host, status: 502, at: loggedAt, isForwarded: false }],
  ['Caddy with milliseconds', caddy({ at: loggedAt * 1_000 }), { at: loggedAt }],
  ['the console form, whose time has no zone', caddyConsole({ status: 500 }), { format: 'caddy', host, status: 500, at: undefined }],
  ['Caddy behind a proxy', caddy({ headers: { 'X-Forwarded-For': '192.0.2.9' } }), { client: '198.51.100.7', isForwarded: true }],
  [
    'Caddy behind a trusted proxy',
    caddy({ headers: { 'X-Forwarded-For': '192.0.2.9' } }).replace('"proto"', '"client_ip":"192.0.2.9","proto"'),
    { client: '192.0.2.9', isForwarded: false },
  ],
  ['Traefik', traefik({ status: 504 }), { format: 'traefik', host, status: 504, at: loggedAt, userAgent: undefined }],
  ['Traefik behind a trusted proxy', traefik({ client: '10.9.9.9, 192.0.2.9' }), { client: '192.0.2.9' }],
];

for (const [name, line, expected] of cases)
  test(`parses ${name}`, () => {
    const parsed = parseLine(line) as LoggedRequest;
    assert.deepEqual(parsed, { ...parsed, ...expected });
  });

test('skips the other messages of Caddy, also those that repeat a request', () => {
  for (const line of [caddy({ status: 502 }), caddyConsole({ status: 502 })])
    assert.equal(parseLine(line.replace('http.log.access', 'http.log.error')), 'other');
});

test("trusts no line in Traefik's common format", () => {
  assert.equal(parseLine(traefikCommonLine()), 'forgeable');
  assert.equal(parseLine(traefikCommonLine({ user: 'a\nb' }).split('\n')[1] as string), 'forgeable');
});

test('understands no other format', () => {
  for (const line of ['1798942556.8 127.0.0.1 200', '{"status":500}', '{"', nginx({ client: 'client.example.net' }), nginx().slice(0, 50)])
    assert.equal(parseLine(line), 'unknown', line);
});

test('counts no status as an error that clients provoke', () => {
  assert.deepEqual([0, 200, 404, 499, 500, 501, 502, 503, 504, 505, 599, 600].filter(isServerError), [500, 502, 504, 599]);
});

const withDuration = (duration: unknown) => JSON.stringify({ ...JSON.parse(caddy({ status: 0 })), duration });

/** The rows with it have the values that Caddy 2.6 and 2.11 log for such responses. */
function withBody(duration: unknown, size: number, headers: object, method = 'GET'): string {
  const response = { duration, size, resp_headers: Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value]])) };
  return JSON.stringify({ ...JSON.parse(caddy()), ...response }).replace('GET', method);
}
const declared = { 'Content-Length': '5000' };

for (const [what, line, outcome] of [
  ['a long wait for the rest of a body', withBody(2.99, 6, declared), 'given-up'],
  ['a short wait for the rest of a body', withBody(0.5, 6, declared), 'success'],
  ['a slow and whole body', withBody(2.99, 5_000, declared), 'success'],
  ['a slow response to HEAD', withBody(2.99, 0, declared, 'HEAD'), 'success'],
  ['a cancelled download', withBody(9.5, 3e6, { 'Content-Length': '9000000' }), 'success'],
  ['an aborted body in milliseconds', withBody(0, 6, declared), 'given-up'],
  ['a quick body in milliseconds', withBody(0, 6, {}), 'success'],
  ['an aborted body as text', withBody('0s', 6, {}), 'given-up'],
  ['an aborted stream of events', withBody('0s', 9, { 'Content-Type': 'text/event-stream' }), 'success'],
  ['a redirect', nginx({ status: 302 }), 'success'],
  ['404', nginx({ status: 404 }), 'other'],
  ['429', nginx({ status: 429 }), 'other'],
  ['502', nginx({ status: 502 }), 'error'],
  ['503', apache({ status: 503 }), 'unavailable'],
  ['499 without a duration', nginx({ status: 499 }), 'other'],
  ['a long wait in Caddy', caddy({ status: 0, durationMs: 2_000 }), 'given-up'],
  ['a short wait in Caddy', caddy({ status: 0, durationMs: 1_900 }), 'other'],
  ['a long wait in nanoseconds', withDuration(3_000_000_000), 'given-up'],
  ['a short wait in nanoseconds', withDuration(300_000_000), 'other'],
  ['a long wait as text', withDuration('1m0.5s'), 'given-up'],
  ['a short wait as text', withDuration('300.5ms'), 'other'],
  ['the end of a WebSocket', caddy({ status: 0, durationMs: 60_000, headers: { Upgrade: 'websocket' } }), 'other'],
  ['a long wait in Traefik', traefik({ status: 499, durationMs: 10_000 }), 'given-up'],
  ['a WebSocket in Traefik', traefik({ status: 0, durationMs: 45_000 }), 'success'],
  ['a slow page', traefik({ status: 200, durationMs: 10_000 }), 'success'],
])
  test(`${what} has the outcome ${outcome}`, () => assert.equal(outcomeOf(parseLine(line)), outcome));
