/**
 * Signed zones in the simulated world: overwatches that share keys, the servers of their parent, and a validator. The validator stands for
 * every resolver, because it combines all DS, DNSKEY and other records that any cache could still hold.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet';
import type { Io } from '../../src/cli/io.ts';
import { keyTagOf } from '../../src/dns/dnssec/signing-key.ts';
import { validated } from '../../src/simulation/judge/dnssec/validator.ts';
import { addresses, type HostName } from './installation.ts';
import { configFile, dataFolder, exchange, type Operator } from './operator.ts';

export const parentServers = ['203.0.113.1', '203.0.113.2'];
/** The DS record outlives all other waits of a rotation together, so that a wait with another TTL is too short. */
const ttlSeconds = { address: 20, apex: 30, dnskey: 40, text: 50, ds: 180 };

/** The file of an overwatch without agents. `peers`: as `peerEntry` returns them. */
export const overwatchText = (host: HostName, zones: readonly string[], peers: readonly string[]) => `
overwatch:
  identity: { node_id: ${host} }
  data_dir: ${dataFolder}
  validation: { enabled: false }
  dnssec:
    bootstrap: ${host === 'ns1'}
    dnskey_ttl: ${ttlSeconds.dnskey}s
    parent_interval: 10s
    key_sync: { listen_address: "${addresses[host]}:8443", poll_interval: 10s, peers: [${peers}] }
    parents: [{ zone: test, servers: ${JSON.stringify(parentServers.map((address) => `${address}:53`))} }]
dns:
  apex_ttl: ${ttlSeconds.apex}
  default_ttl: ${ttlSeconds.address}
  zones: [${zones.map((zone) => `{ name: ${zone}, records: [{ name: text, type: TXT, text: hello, ttl: ${ttlSeconds.text} }] }`)}]
regions: [{ name: eu, servers: [${zones.map((zone) => `{ service: app.${zone}, address: ${addresses.web1}, port: 80 }`)}] }]
domains: [${zones.map((zone) => `{ name: app.${zone}, regions: [eu], ttl: ${ttlSeconds.address} }`)}]
api: { enabled: true, address: "127.0.0.1:8080" }
metrics: { enabled: true, address: "127.0.0.1:9090" }`;

export const urlOf = (host: HostName) => `https://${addresses[host]}:8443`;
export const peerEntry = (host: HostName, fingerprint: string) => `{ url: "${urlOf(host)}", fingerprint: "${fingerprint}" }`;

/** Creates the certificate before the first start, so that the others can pin it. Returns its fingerprint. */
export async function createIdentity({ configure, run }: Operator, host: HostName): Promise<string> {
  configure(host, overwatchText(host, ['any.test'], []));
  const output = await run(host, `dnssec identity --config ${configFile}`);
  assert.match(output, /^[0-9a-f]{64}\n$/);
  return output.trim();
}

/** Returns a function that gives a zone this DS record, such as `1 13 2 abcd`, on some or all servers of the parent. */
export function startParent({ world }: Operator) {
  const published = new Map<string, string>();
  for (const address of parentServers)
    world.addMachine({ name: `parent-${address}`, addresses: [address] }).start(({ network }) => {
      const socket = network.createSocket({ type: 'udp4' });
      socket.on('message', (query, from) => {
        const { id, questions } = decode(query);
        const answers = questions.flatMap(({ name }) => dsRecords(name, published.get(`${address} ${name}`)));
        socket.send(encode({ type: 'response', id, flags: AUTHORITATIVE_ANSWER, questions, answers }), from.port, from.address);
      });
      return once(socket.bind({ address, port: 53 }), 'close');
    });
  return (zone: string, ds: string, servers = parentServers) => {
    for (const address of servers) published.set(`${address} ${zone}`, ds);
  };
}

function dsRecords(name: string, text: string | undefined) {
  if (text === undefined) return [];
  const [keyTag, algorithm, digestType] = text.split(' ').map(Number);
  const data = { keyTag, algorithm, digestType, digest: Buffer.from(text.split(' ')[3], 'hex') };
  return [{ type: 'DS' as const, name, ttl: ttlSeconds.ds, data }];
}

/** Labels below the zone, in which `#` becomes another number each time. */
const questions = [
  ['app.', 'A', 'answer'],
  ['app.', 'AAAA', 'nodata'],
  ['text.', 'TXT', 'answer'],
  ['n#.', 'A', 'nxdomain'],
  ['', 'SOA', 'answer'],
  ['', 'NS', 'answer'],
] as const;

function keyOf(zone: string, { flags, algorithm, key }) {
  const rdata = Buffer.concat([Buffer.from([flags >> 8, flags & 0xff, 3, algorithm]), key]);
  const owner = Buffer.from(`${zone}.`.replace(/([^.]+)\./g, (_, label) => String.fromCharCode(label.length) + label).concat('\0'));
  return { algorithm, key, keyTag: keyTagOf(rdata), digest: createHash('sha256').update(owner).update(rdata).digest('hex') };
}

/** Asks the parent and `nameservers` every five seconds. Each of them must answer, so remove one from the set before it stops. */
export function startValidator({ world, hosts }: Operator, zone: string, nameservers: ReadonlySet<HostName>) {
  /** When each leaves the last cache: the digest of a DS record, the digests of a DNSKEY set, and that of the signer of an answer. */
  const cached = { ds: new Map<string, number>(), keys: new Map<string, number>(), signers: new Map<string, number>() };
  const failures = new Set<string>();
  let rounds = 0;

  const recordsOf = (packet: Buffer) => [decode(packet).answers, decode(packet).authorities].flat().map(Object);
  function keep(cache: Map<string, number>, value: string, { ttl }): void {
    cache.set(value, Math.max(cache.get(value) ?? 0, world.now() + ttl * 1_000));
  }
  const held = (cache: Map<string, number>) => [...cache].filter(([, until]) => until > world.now()).map(([value]) => value);

  async function askNameserver(io: Io, host: HostName): Promise<void> {
    const ask = async (name: string, type: string) => (await exchange(io, addresses[host], name, type)) ?? assert.fail('no response');
    const ofKeys = await ask(zone, 'DNSKEY');
    const records = recordsOf(ofKeys).filter(({ type }) => type === 'DNSKEY');
    const keys = records.map(({ data }) => keyOf(zone, data));
    for (const key of keys) validated(ofKeys, new Map([[zone, [key]]]), world.now());
    keep(cached.keys, keys.map(({ digest }) => digest).join(), records[0] ?? assert.fail('no key'));
    for (const [labels, type, expected] of questions) {
      const packet = await ask(labels.replace('#', String(rounds)) + zone, type);
      assert.equal(validated(packet, new Map([[zone, keys]]), world.now()), expected, `${labels} ${type}`);
      for (const record of recordsOf(packet).filter((each) => each.type === 'RRSIG'))
        keep(cached.signers, keys.find(({ keyTag }) => keyTag === record.data.keyTag).digest, record);
    }
  }

  hosts.client.start(async (io) => {
    for (; ; rounds += 1) {
      for (const address of parentServers)
        for (const record of recordsOf(await exchange(io, address, zone, 'DS')))
          keep(cached.ds, record.data.digest.toString('hex'), record);
      for (const host of nameservers) await askNameserver(io, host).catch(({ message }) => failures.add(`${host}: ${message}`));
      if (held(cached.ds).length === 0) failures.add('the parent has no DS record');
      for (const keys of held(cached.keys)) {
        if (!held(cached.ds).every((digest) => keys.includes(digest))) failures.add('a DS record matches no key of a DNSKEY set');
        if (!held(cached.signers).every((digest) => keys.includes(digest))) failures.add('a DNSKEY set lacks the signer of an answer');
      }
      await io.time.sleep(5_000);
    }
  });

  /** Lets two more rounds pass, and requires that all answers so far were secure. */
  return async function assertSecure(): Promise<void> {
    const from = rounds;
    await world.until(() => rounds >= from + 2, 60_000);
    assert.deepEqual([...failures], []);
  };
}
