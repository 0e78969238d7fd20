/** One test for each case of the table in `sights.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agreed, fateOf, sightOf } from '../../../src/simulation/judge/sights.ts';

const server = { address: '10.0.0.1', port: 80 };
const clear = { lossShare: 0, delayMs: 0 };
const now = 1_000;
const has = (...disturbances: readonly object[]) => ({ disturbances });
const expired = has({ kind: 'certificate', expiresAt: now });
const pages = (more: object) => has({ kind: 'failing-pages', share: 1, ...more });
const shop = { route: { path: '/shop' } };
const byName = { host: 'app.example.com' };

const rows = [
  ['works', {}, {}, 'works passes'],
  ['has no power', { isOff: true }, {}, 'fails silent'],
  ['gets no packet', { trip: undefined }, {}, 'fails silent'],
  ['is behind a lossy link', { trip: { ...clear, lossShare: 0.1 } }, {}, 'unsteady unsteady'],
  ['is behind a slow link', { trip: { ...clear, delayMs: 50 } }, {}, 'unsteady unsteady'],
  ['refuses', has({ kind: 'down' }), {}, 'fails fails'],
  ['refuses, and is pinged', has({ kind: 'down' }), { type: 'icmp' }, 'fails silent'],
  ['restarts', has({ kind: 'restarting' }), {}, 'fails fails'],
  ['fails each request', has({ kind: 'failing', share: 1 }), {}, 'fails fails'],
  ['has an expired certificate', expired, { type: 'https' }, 'fails fails'],
  ['has one, and the check does not verify it', expired, { type: 'https', verify_tls: false }, 'fails passes'],
  ['has one, and the check has no TLS', expired, { type: 'http' }, 'fails passes'],
  ['has a certificate that expires later', has({ kind: 'certificate', expiresAt: now + 1 }), { type: 'https' }, 'works passes'],
  ['fails all pages, which no check requests', pages({}), {}, 'fails passes'],
  ['fails all pages on the route of a proven check', pages(shop), { path: '/shop', isProven: true }, 'fails fails'],
  ['fails them on the route of a part of it', pages(shop), { all: [{}, { path: '/shop' }], isProven: true }, 'fails fails'],
  ['fails them on the route of a new check', pages(shop), { path: '/shop' }, 'fails unsteady'],
  ['fails them on another route', pages(shop), { path: '/blog', isProven: true }, 'fails unsteady'],
  ['fails some pages', pages({ ...shop, share: 0.5 }), { path: '/shop', isProven: true }, 'unsteady unsteady'],
  ['is slow', has({ kind: 'slow', byMs: 100 }), {}, 'unsteady unsteady'],
  ['flaps', has({ kind: 'flapping', everyMs: 100, since: 0 }), {}, 'unsteady unsteady'],
  ['fails some requests', has({ kind: 'failing', share: 0.9 }), {}, 'unsteady unsteady'],
  ['is too small', has({ kind: 'small', slowsChecks: false }), {}, 'unsteady passes'],
  ['is too small for its checks too', has({ kind: 'small', slowsChecks: true }), {}, 'unsteady unsteady'],
  ['limits the rate of checks', has({ kind: 'limited' }), {}, 'works unsteady'],
  ['has a bot protection', has({ kind: 'bots' }), {}, 'works responds'],
  ['has one, and the check only connects', has({ kind: 'bots' }), { type: 'tcp' }, 'works passes'],
  ['has one, and refuses', has({ kind: 'bots' }, { kind: 'down' }), {}, 'fails fails'],
  ['has one in front of a failure', has({ kind: 'bots' }, { kind: 'restarting' }), {}, 'fails unsteady'],
  ['redirects a check by name', has({ kind: 'redirect' }), byName, 'works responds'],
  ['redirects, and the check has TLS', has({ kind: 'redirect' }), { ...byName, type: 'https' }, 'works passes'],
  ['redirects, and the check names no host', has({ kind: 'redirect' }), {}, 'works passes'],
  ['asks a check by name for a login', has({ kind: 'login' }), { ...byName, type: 'https' }, 'works responds'],
  ['asks for a login, and the check names no host', has({ kind: 'login' }), {}, 'works passes'],
  ['is slow and refuses', has({ kind: 'slow', byMs: 100 }, { kind: 'down' }), {}, 'fails fails'],
] as const;

for (const [situation, given, check, expected] of rows)
  test(`a server that ${situation}: ${expected.replace(' ', ' for clients, and the check: ')}`, () => {
    const { isOff, trip, disturbances } = { isOff: false, trip: clear, disturbances: [], ...given };
    const truth = {
      now: () => now,
      isOff: () => isOff,
      clientTripTo: () => trip,
      roundTripTo: () => trip,
      disturbancesOf: () => disturbances,
    };
    assert.equal(`${fateOf(truth, server)} ${sightOf(truth, 'ow-1', server, check)}`, expected);
  });

test('findings prove something only if they agree', () => {
  assert.deepEqual([agreed(['fails', 'fails']), agreed(['fails', 'passes'])], ['fails', 'unsteady']);
});
