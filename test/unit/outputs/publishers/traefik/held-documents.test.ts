import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createHeldDocuments } from '../../../../../src/outputs/publishers/traefik/held-documents.ts';

const documentOf = (...servers) => ({ http: { services: { 'api~app.example.com': { loadBalancer: { servers } } } } });
const other = { url: 'http://192.0.2.77:80' };

for (const [address, server] of [
  ['192.0.2.7', { url: 'h2c://192.0.2.7:80' }],
  ['2001:db8::7', { address: '[2001:db8::7]:53' }],
] as const) {
  test(`a Traefik has ${address} until it receives a document without it`, () => {
    const held = createHeldDocuments();
    const copies = (current, now: number) => held.copies({ addresses: new Set([address]), names: new Set() }, current, now);
    held.received('10.0.0.1', documentOf(server, other), 0);
    assert.deepEqual(copies(documentOf(server), 1_000), []);
    const outdated = [{ name: 'app.example.com' }];
    assert.deepEqual(copies(documentOf(other), 1_000), [{ publisher: 'traefik at 10.0.0.1', state: 'read', outdated, cachedSeconds: 0 }]);
    assert.equal(copies(documentOf(other), 30_000)[0]?.state, 'silent');
    held.received('10.0.0.1', documentOf(other), 31_000);
    assert.deepEqual(copies(documentOf(other), 31_000), []);
  });
}
