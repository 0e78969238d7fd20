/** Zonemaster checks the delegation of a signed zone on two peered overwatches, over IPv4 and IPv6, before and during a key rotation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { missing } from '../support/programs.ts';
import { inOwnNetwork, whyNoNamespaces } from './network-namespaces.ts';

const skip =
  missing('zonemaster-cli') || missing('nsd') || missing('ldns-signzone', 'ldnsutils') || missing('dig', 'dnsutils') || whyNoNamespaces();

/** All findings above the level INFO. */
const expected = [
  // The network of the test has private addresses, no reverse zones and no database of autonomous systems.
  'ERROR ERROR_ASN_DATABASE',
  'ERROR NAMESERVER_IP_PRIVATE_NETWORK',
  'WARNING NAMESERVER_IP_WITHOUT_REVERSE',
  // The negative TTL is short, so that resolvers soon find an address family that has recovered.
  'NOTICE SOA_DEFAULT_TTL_MAXIMUM_VALUE_LOWER',
];

test('Zonemaster warns only of the network of the test', { skip }, async () => {
  const program = fileURLToPath(new URL('zonemaster-in-namespaces.ts', import.meta.url));
  const { code, stdout, stderr } = await inOwnNetwork([program]);
  assert.equal(code, 0, stderr);
  const lines = stdout.trim().split('\n');
  const messages = lines.map((line) => JSON.parse(line) as { readonly level: string; readonly tag: string });
  const findings = messages.filter(({ level }) => level !== 'INFO').map(({ level, tag }) => `${level} ${tag}`);
  assert.deepEqual(new Set(findings), new Set(expected));
  const tags = new Set(messages.map(({ tag }) => tag));
  for (const passed of ['ONE_SOA_SERIAL', 'ENOUGH_IPV6_NS_DEL', 'DS10_HAS_NSEC', 'DS15_HAS_CDS_AND_CDNSKEY'])
    assert(tags.has(passed), passed);
});
