import assert from 'node:assert/strict';
import { test } from 'node:test';
import { monitorSettings } from '../../../../../src/events/settings/monitor.ts';
import type { CheckTarget } from '../../../../../src/inputs/health/check.ts';
import { redirectOf } from '../../../../../src/inputs/health/checks/http-redirect.ts';
import { monitorTarget } from '../../../../../src/inputs/health/monitor-target.ts';

const target = (settings: object = {}, url = 'https://shop.example.com/a/b?c=1'): CheckTarget =>
  monitorTarget(monitorSettings.parse({ id: 'shop', url, ...settings }));

/** The next request as text, a problem, or undefined. */
function next(from: CheckTarget, statusCode: number, location: string | undefined, followed = 0): string | undefined {
  const result = redirectOf(from, { statusCode, headers: { location } }, followed);
  if (typeof result !== 'object') return result;
  const { method, type, address, port, path, monitor } = result;
  return `${method} ${type} ${address} ${port} ${path}${monitor?.body === undefined ? '' : ` ${monitor.body}`}`;
}

test('the status decides about the method and the body of the next request', () => {
  const rows: readonly (readonly [status: number, method: string, expected: string | undefined])[] = [
    [301, 'GET', 'GET'],
    [302, 'GET', 'GET'],
    [301, 'POST', 'GET'],
    [302, 'POST', 'GET'],
    [301, 'PUT', 'PUT body'],
    [303, 'PUT', 'GET'],
    [303, 'HEAD', 'HEAD'],
    [307, 'POST', 'POST body'],
    [308, 'POST', 'POST body'],
    [300, 'GET', undefined],
    [304, 'GET', undefined],
    [200, 'GET', undefined],
  ];
  for (const [status, method, expected] of rows) {
    const from = target({ method, ...(method.startsWith('P') && { body: 'body' }) });
    const [newMethod, body] = expected?.split(' ') ?? [];
    const request = expected && `${newMethod} https shop.example.com 443 /a/x${body === undefined ? '' : ' body'}`;
    assert.equal(next(from, status, 'x'), request, `${status} ${method}`);
  }
});

test('the location is resolved as browsers do', () => {
  const rows: readonly (readonly [location: string | undefined, expected: string | undefined])[] = [
    [undefined, undefined],
    ['', 'GET https shop.example.com 443 /a/b?c=1'],
    ['/x#top', 'GET https shop.example.com 443 /x'],
    ['//www.example.com', 'GET https www.example.com 443 /'],
    ['http://user:password@[2001:db8::7]:8080/', 'GET http 2001:db8::7 8080 /'],
    // UTF-8, as Node decodes it.
    [Buffer.from('/ä').toString('latin1'), 'GET https shop.example.com 443 /%C3%A4'],
    ['ftp://files.example.com/', 'redirect to a URL that is neither http nor https'],
    ['tcp://192.0.2.7:22', 'redirect to a URL that is neither http nor https'],
    ['file:///etc/passwd', 'redirect to a URL that is neither http nor https'],
    ['http://[', 'redirect to an invalid URL'],
  ];
  for (const [location, expected] of rows) assert.equal(next(target(), 302, location), expected, location);
});

test('the limit of redirects is a failure, and without redirects the first response counts', () => {
  assert.match(next(target({ redirects: 2 }), 302, '/', 1) ?? '', /^GET/);
  assert.equal(next(target({ redirects: 2 }), 302, '/', 2), 'too many redirects (limit 2)');
  assert.equal(next(target({ redirects: 0 }), 302, '/'), undefined);
});

test('only the same origin, or the same host with TLS, receives secrets', () => {
  const headers = { Authorization: 'secret', 'X-Key': 'secret', Host: 'shop', 'Accept-Language': 'de' };
  const rows: readonly (readonly [from: string, to: string, isTrusted: boolean])[] = [
    ['https://shop.example.com/', '/x', true],
    ['https://shop.example.com/', 'https://SHOP.example.com:443/x', true],
    ['http://shop.example.com/', 'https://shop.example.com/', true],
    ['https://shop.example.com/', 'http://shop.example.com/', false],
    ['https://shop.example.com/', 'https://shop.example.com:8443/', false],
    ['https://shop.example.com/', 'https://www.shop.example.com/', false],
    ['https://shop.example.com/', 'https://shop.example.com.evil.example/', false],
  ];
  for (const [from, to, isTrusted] of rows) {
    const response = { statusCode: 307, headers: { location: to } };
    const result = redirectOf(target({ headers }, from), response, 0) as CheckTarget;
    assert.deepEqual(result.headers, isTrusted ? headers : { 'Accept-Language': 'de' }, `${from} ${to}`);
    const withBody = redirectOf(target({ method: 'POST', body: 'secret' }, from), response, 0);
    assert.equal(typeof withBody === 'string', !isTrusted, `${from} ${to}`);
  }
});
