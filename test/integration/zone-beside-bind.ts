/** A real overwatch and a real BIND on loopback addresses, and one zone with every kind of record in the forms of both. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { configuration } from '../../src/events/settings/configuration.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { freePort } from '../e2e/overwatch-process.ts';
import { runInProcess } from '../support/command-in-process.ts';
import { pathWithServers } from '../support/programs.ts';
import { until } from '../support/until.ts';

export const zone = 'example.com';
export const env = { ...process.env, PATH: pathWithServers };

const digest = 'AB'.repeat(32);
const long = Array.from({ length: 12 }, (_, at) => `${at} ${'x'.repeat(200)}`);

/** Each record as the configuration and as BIND have it. BIND gets names in another case. */
const pairs: readonly (readonly [record: object, line: string])[] = [
  [{ type: 'A', address: '127.0.1.1' }, '@ A 127.0.1.1'],
  [{ type: 'MX', preference: 10, target: 'mail.example.com' }, '@ MX 10 Mail.Example.COM.'],
  [{ type: 'MX', preference: 20, target: 'backup.example.net' }, '@ MX 20 backup.example.net.'],
  [{ type: 'TXT', text: 'v=spf1 mx -all' }, '@ TXT "v=spf1 mx -all"'],
  [{ type: 'CAA', tag: 'issue', value: 'ca.example.net; id="1"' }, '@ CAA 0 issue "ca.example.net; id=\\"1\\""'],
  [
    { type: 'HTTPS', params: { mandatory: ['alpn'], alpn: ['h3', 'a,b\\c'], port: 8443, ipv4hint: ['127.0.1.1'], ipv6hint: ['::1'] } },
    '@ HTTPS 1 . mandatory=alpn alpn="h3,a\\\\,b\\\\\\\\c" port=8443 ipv4hint=127.0.1.1 ipv6hint=::1',
  ],
  [
    {
      name: '_dns',
      type: 'SVCB',
      target: 'www.example.com',
      params: { alpn: ['h2'], 'no-default-alpn': true, ech: 'AAEC', dohpath: '/q{?dns}', ohttp: true },
    },
    '_dns SVCB 1 www alpn=h2 no-default-alpn ech=AAEC key7="/q{?dns}" key8',
  ],
  [{ name: 'www', type: 'A', address: '127.0.1.3' }, 'WWW A 127.0.1.2'],
  [{ name: 'www', type: 'A', address: '127.0.1.2' }, 'WWW A 127.0.1.3'],
  [{ name: 'www', type: 'AAAA', address: '::1' }, 'WWW AAAA 0:0::1'],
  [{ name: 'mail', type: 'A', address: '127.0.1.4', ttl: 600 }, 'mail 600 A 127.0.1.4'],
  [{ name: 'ftp', type: 'CNAME', target: 'www.example.com' }, 'ftp CNAME Www'],
  [{ name: 'shop', type: 'CNAME', target: 'shops.example.net' }, 'shop CNAME shops.example.net.'],
  [{ name: 'dangling', type: 'CNAME', target: 'gone.example.com' }, 'dangling CNAME gone'],
  [{ name: 'dkim._domainkey', type: 'TXT', text: ['k=rsa; ', 'p=AbC'] }, 'dkim._domainkey TXT "k=rsa; " "p=AbC"'],
  [{ name: 'odd', type: 'TXT', text: ['', 'é "a" \\ ;(\t'] }, 'odd TXT "" "\\195\\169 \\"a\\" \\\\ ;(\\009"'],
  ...long.map((text) => [{ name: 'long', type: 'TXT', text }, `long TXT "${text}"`] as const),
  [{ name: '_sip._tcp', type: 'SRV', priority: 1, weight: 2, port: 5060, target: 'www.example.com' }, '_sip._tcp SRV 1 2 5060 WWW'],
  [
    { name: '_25._tcp.mail', type: 'TLSA', usage: 3, selector: 1, matching_type: 1, certificate: digest },
    `_25._tcp.mail TLSA 3 1 1 ${digest}`,
  ],
  [{ name: 'nomail', type: 'MX', preference: 0, target: '.' }, 'nomail MX 0 .'],
  [{ name: 'ptr', type: 'PTR', target: 'www.example.com' }, 'ptr PTR www'],
  [{ name: 'ssh', type: 'TYPE44', data: `\\# 34 0402${digest}` }, `ssh SSHFP 4 2 ${digest}`],
  [{ name: 'enum', type: 'TYPE35', data: '\\# 12 00010002015503652b730000' }, 'enum NAPTR 1 2 "U" "e+s" "" .'],
  [{ name: 'box', type: 'TYPE7', data: '\\# 17 03777777076578616d706c6503636f6d00' }, 'box MB WWW'],
  [{ name: 'private', type: 'TYPE65280', data: '\\# 2 0aff' }, 'private TYPE65280 \\# 2 0aff'],
  [{ name: '*.users', type: 'A', address: '127.0.1.5' }, '*.users A 127.0.1.5'],
  [{ name: 'a.b.deep', type: 'A', address: '127.0.1.6' }, 'a.b.deep A 127.0.1.6'],
  [{ name: 'child', type: 'NS', target: 'ns.child.example.com' }, 'child NS ns.Child'],
  [{ name: 'child', type: 'NS', target: 'www.example.com' }, 'child NS www'],
  [{ name: 'child', type: 'DS', key_tag: 7, algorithm: 13, digest_type: 2, digest }, `child DS 7 13 2 ${digest}`],
  [{ name: 'ns.child', type: 'A', address: '127.0.1.7' }, 'ns.child A 127.0.1.7'],
  [{ name: 'other', type: 'NS', target: 'www.example.com' }, 'other NS www'],
];

/** The old zone has addresses for these, as it would for aliases of Route 53. */
const cnames = { lb: 'a.eu-west-1.elb.amazonaws.com', web: 'ftp.example.com', portal: 'app.example.com' };
const cnamePairs = Object.entries(cnames).map(([name, target]) => [{ name, type: 'CNAME', target }, `${name} CNAME ${target}.`] as const);

export const staticLines = [...pairs, ...cnamePairs].map(([, line]) => line);

/** As another provider has it: with its own SOA and nameserver, and other addresses for the load-balanced names. */
export const oldZone = `$TTL 300
@ SOA old hostmaster 1 3600 600 86400 60
@ NS old.example.net.
${pairs.map(([, line]) => line).join('\n')}
lb A 127.0.3.3
portal A 127.0.3.1
web A 127.0.1.2
web A 127.0.1.3
app A 127.0.3.1
cdn CNAME lb.example.net.
*.apps A 127.0.3.2
nested NS old.example.net.
`;

export async function startNode() {
  const records = [...pairs, ...cnamePairs].map(([record]) => record);
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-zone-'));
  const names = ['app', 'cdn', '*.apps'].map((name) => `${name}.${zone}`);
  const servers = names.flatMap((service) => ['127.0.2.1', '127.0.2.2'].map((address) => ({ service, address, port: 80 })));
  const parsed = configuration.parse({
    overwatch: { data_dir: join(folder, 'data'), validation: { enabled: false } },
    api: { enabled: true, address: '127.0.0.1:0' },
    dns: { listen_address: '127.0.0.1:0', default_ttl: 300, zones: [{ name: zone, records }, `nested.${zone}`] },
    regions: [{ name: 'home', servers }],
    domains: names.map((name) => ({ name, regions: ['home'], ttl: 30 })),
  });
  const node = await startOverwatch(
    { configuration: parsed, path: undefined, version: '1.2.3', logger: pino({ level: 'silent' }) },
    machineNodeHost,
  );

  function run(...words: readonly string[]) {
    // The import contacts no node, and so has no flag --api.
    const flags = words[1] === 'import' ? [] : ['--api', `http://127.0.0.1:${node.apiPort}`];
    return runInProcess([...words, ...flags], { XDG_CONFIG_HOME: folder });
  }
  function write(name: string, text: string): string {
    writeFileSync(join(folder, name), text, { mode: 0o600 });
    return join(folder, name);
  }
  return { node, run, write, stop: () => node.stop('test').then(() => rmSync(folder, { recursive: true })) };
}

/** `zones`: the text of each zone file by its name. Returns the address with the port. */
export async function startBind(zones: Readonly<Record<string, string>>, options = '') {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-bind-'));
  const port = await freePort();
  for (const [name, text] of Object.entries(zones)) writeFileSync(join(folder, name), text);
  const settings = `directory "${folder}"; pid-file none; session-keyfile "${folder}/session.key"; managed-keys-directory "${folder}";
    listen-on port ${port} { 127.0.0.1; }; listen-on-v6 { none; }; recursion no; notify no; dnssec-validation no; ${options}`;
  const statements = Object.keys(zones).map((name) => `zone "${name}" { type primary; file "${name}"; };`);
  writeFileSync(join(folder, 'named.conf'), `options { ${settings} };\ncontrols { };\n${statements.join('\n')}\n`);
  const child = spawn('setpriv', ['--pdeathsig=KILL', 'named', '-g', '-n', '1', '-c', join(folder, 'named.conf')], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let output = '';
  child.stderr.on('data', (bytes) => (output += bytes));
  async function stop(): Promise<void> {
    const exit = once(child, 'exit');
    if (child.exitCode === null && child.kill('SIGKILL')) await exit;
    rmSync(folder, { recursive: true });
  }
  const hasZone = (name: string) =>
    spawnSync('dig', ['@127.0.0.1', '-p', `${port}`, '+tcp', '+norecurse', '+time=2', '+tries=1', name, 'SOA']).stdout.includes(
      'flags: qr aa',
    );
  await until('BIND answers', () => {
    if (child.exitCode !== null || output.includes('not loaded')) throw new Error(`BIND does not start: ${output}`);
    return output.includes('all zones loaded') && Object.keys(zones).every(hasZone);
  }).catch((error) => stop().then(() => Promise.reject(error)));
  return { address: `127.0.0.1:${port}`, stop };
}
