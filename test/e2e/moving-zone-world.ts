/**
 * The DNS around a zone that moves: a signed root as its parent and another provider, both on BIND, and validating resolvers. Keys and DS
 * records outlive answers and delegations in caches, so a step that comes too early fails. Requires `inOwnNetwork`.
 */
import { execFileSync, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { decode, encode, RECURSION_DESIRED, type RecordType } from 'dns-packet';
import { createSigner } from '../support/other-signer.ts';
import { pathWithServers } from '../support/programs.ts';
import { until } from '../support/until.ts';

/** Exists only in this network. */
export const folder = '/run/moving-zone';
export const ttls = { keys: 6, nameservers: 4, records: 3 };
export const overwatchAddresses = ['192.0.2.53', '198.51.100.53', '203.0.113.53'];
export const providerAddresses = ['198.51.100.1', '198.51.100.2'];
/** An alias publishes only public addresses. No program connects to this one. */
export const balancer = { name: 'lb.cloud.', address: '93.184.215.14' };
const rootAddress = '192.0.2.1';

const ip = (...words: readonly string[]) => execFileSync('ip', words, { env: { PATH: pathWithServers } });
const addAddress = (address: string) => ip('address', 'add', `${address}/32`, 'dev', 'lo');
const write = (name: string, lines: readonly string[]) => writeFileSync(join(folder, name), `${lines.join('\n')}\n`);

mkdirSync(folder);
ip('link', 'set', 'lo', 'up');
for (const address of [rootAddress, ...overwatchAddresses, ...providerAddresses]) addAddress(address);
write('hints', ['. 3600 NS root.', `root. 3600 A ${rootAddress}`]);

function start(program: string, ...words: readonly string[]) {
  const child = spawn(program, words, { env: { PATH: pathWithServers }, stdio: ['ignore', 'ignore', 'pipe'] });
  let log = '';
  child.stderr.on('data', (text) => (log += text));
  const logged = (text: RegExp, count = 1) =>
    until(`${program} logs ${text}`, () => (log.match(text)?.length ?? 0) >= count, { instead: () => log });
  return { child, logged, log: () => log };
}

/** Returns a function that starts BIND, or reloads it. */
function bindAt(addresses: readonly string[], options: string) {
  const file = `${addresses[0]}.conf`;
  const common = `directory "${folder}"; pid-file none; session-keyfile none; notify no; listen-on-v6 { none; };`;
  let named: ReturnType<typeof start> | undefined;
  let loads = 0;
  return async (statements: readonly string[]) => {
    write(file, [`options { ${common} listen-on { ${addresses.join('; ')}; }; ${options} }; controls { };`, ...statements]);
    named?.child.kill('SIGHUP');
    named ??= start('named', '-g', '-4', '-n', '1', '-c', join(folder, file));
    await named.logged(/ running$/gm, ++loads);
    return named;
  };
}

export const soaOf = (zone: string, serial = 1) => `${zone}. ${ttls.keys} IN SOA root. hostmaster.root. ${serial} 3600 600 604800 1`;

/** A BIND whose zones are lists of whole records, without the SOA. It signs them as they are served. */
function authority(addresses: readonly string[]) {
  const load = bindAt(addresses, 'recursion no; dnssec-validation no;');
  const signers = new Map<string, ReturnType<typeof createSigner>>();
  const zones = new Map<string, { readonly records: readonly string[]; readonly signed: readonly string[]; readonly file: string }>();
  let serial = 0;
  let loaded: Promise<ReturnType<typeof start> | undefined> = Promise.resolve(undefined);
  function signerOf(zone: string) {
    if (!signers.has(zone)) signers.set(zone, createSigner(join(folder, `keys-${zone}`), zone || '.', 13, 'two keys'));
    return signers.get(zone) as ReturnType<typeof createSigner>;
  }
  /** `zone`: empty for the root. Without `records`, the zone is deleted. */
  function serve(zone: string, records?: readonly string[]): Promise<unknown> {
    zones.delete(zone);
    if (records !== undefined) {
      const signed = signerOf(zone).sign([soaOf(zone, ++serial), ...records]);
      zones.set(zone, { records, signed, file: `${zone}-${serial}.signed` });
      write(`${zone}-${serial}.signed`, signed);
    }
    loaded = loaded.then(() => load([...zones].map(([name, { file }]) => `zone "${name}." { type primary; file "${file}"; };`)));
    return loaded;
  }
  const withoutTtl = (record: string) => record.replace(/ \d+ IN /, ' IN ').toLowerCase();
  return {
    serve,
    signerOf,
    log: async () => (await loaded)?.log() ?? '',
    signed: (zone: string) => zones.get(zone)?.signed ?? [],
    /** Fails for a record to remove that the zone does not have. */
    change(zone: string, add: readonly string[], remove: readonly string[] = []): Promise<unknown> {
      const present = zones.get(zone)?.records ?? [];
      const kept = present.filter((record) => !remove.map(withoutTtl).includes(withoutTtl(record)));
      if (present.length - kept.length !== remove.length) throw new Error(`"${zone}" lacks one of ${remove}`);
      // A registry chooses the TTL of DS records.
      return serve(zone, [...kept, ...add.map((record) => record.replace(/ \d+ IN DS /, ` ${ttls.keys} IN DS `))]);
    },
  };
}

export const root = authority([rootAddress]);
export const provider = authority(providerAddresses);
await root.serve('', ['. 3600 IN NS root.', `root. 3600 IN A ${rootAddress}`, `${balancer.name} 60 IN A ${balancer.address}`]);

interface Answer {
  readonly rcode: string;
  readonly isSecure: boolean;
  readonly data: readonly unknown[];
}

/** Repeats the query as a stub resolver does, because this machine may be busy. */
async function ask(address: string, name: string, type: RecordType = 'A'): Promise<Answer> {
  const socket = createSocket('udp4');
  const authenticData = 0x20;
  const send = () => socket.send(encode({ flags: RECURSION_DESIRED | authenticData, questions: [{ name, type }] }), 53, address);
  const again = setInterval(send, 2_000);
  try {
    send();
    const [bytes] = await once(socket, 'message', { signal: AbortSignal.timeout(10_000) });
    const { rcode, flag_ad: isSecure, answers } = decode(bytes) as ReturnType<typeof decode> & { rcode: string };
    return { rcode, isSecure, data: (answers ?? []).flatMap((record) => (record.type === type && 'data' in record ? [record.data] : [])) };
  } finally {
    clearInterval(again);
    socket.close();
  }
}

let resolverCount = 0;

/** `settings`: for unbound, further sections. For BIND, one line of options, and statements. */
export async function startResolver(program: 'unbound' | 'bind', settings = '') {
  const address = `10.0.1.${++resolverCount}`;
  addAddress(address);
  const { log } = await (program === 'bind' ? startBindResolver : startUnbound)(address, settings);
  return { program, address, log, ask: (name: string, type?: RecordType) => ask(address, name, type) };
}

function startBindResolver(address: string, settings: string) {
  const [options = '', ...statements] = settings.split('\n');
  const anchor = root.signerOf('').ds.replace(/\w+$/, '"$&"');
  const load = bindAt([address], `allow-recursion { any; }; dnssec-validation yes; ${options}`);
  return load([`trust-anchors { . static-ds ${anchor}; };`, 'zone "." { type hint; file "hints"; };', ...statements]);
}

async function startUnbound(address: string, settings: string) {
  write(`${address}.conf`, [
    `server: interface: ${address} access-control: 0.0.0.0/0 allow do-ip6: no private-address: 10.0.0.0/8`,
    `directory: "${folder}" root-hints: "hints" trust-anchor: ". DS ${root.signerOf('').ds}"`,
    'username: "" chroot: "" pidfile: "" use-syslog: no val-log-level: 2 log-servfail: yes',
    settings,
  ]);
  const unbound = start('unbound', '-d', '-c', join(folder, `${address}.conf`));
  await unbound.logged(/start of service/g);
  return unbound;
}

export const resolvers = [await startResolver('bind'), await startResolver('unbound')] as const;
write('resolv.conf', [`nameserver ${resolvers[0].address}`]);
execFileSync('mount', ['--bind', join(folder, 'resolv.conf'), '/etc/resolv.conf']);
