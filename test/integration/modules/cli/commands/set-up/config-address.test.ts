/** `config set-address` and `config certificate` on the files of a simulated host, where no node runs. */
import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { test } from 'node:test';
import { runCommandLine } from '../../../../../../src/cli/command-line.ts';
import { alternativeNamesOf, makeCertificate } from '../../../../../../src/cluster/identity/certificate.ts';
import { pemOf } from '../../../../../../src/cluster/identity/own-certificate.ts';
import { machine } from '../../../../../../src/platform/host/machine.ts';
import { createWorld } from '../../../../../../src/simulation/world/world.ts';

const config = '/etc/opengslb/config.yaml';
const contexts = '/root/.config/opengslb/cli.yaml';
const credentials = '/var/lib/opengslb/credentials';
const [certificate, key] = [`${credentials}/api.crt`, `${credentials}/api.key`];
const changed = [config, certificate, contexts];
const move = 'config set-address 192.0.2.53 192.0.2.54';

async function installed(flags = '--address 192.0.2.53') {
  const addresses = ['192.0.2.53', '192.0.2.54', '2001:db8::53'];
  const host = createWorld({ seed: 1, commandLine: runCommandLine }).addMachine({ name: 'ns1', addresses });
  const { files } = host.disk;
  const read = (path: string) => files.readFileSync(path, 'utf8');
  const contents = () => changed.map(read);
  async function run(line: string, expected = 0): Promise<string> {
    const { code, stdout, stderr } = await host.run(line.split(' '));
    assert.equal(code, expected, stdout + stderr);
    return stdout + stderr;
  }
  async function rejects(line: string, reason: RegExp, code = 1): Promise<void> {
    const before = contents();
    assert.match(await run(line, code), reason);
    assert.deepEqual(contents(), before);
  }
  const accessOf = (path: string) => [files.statSync(path).uid, files.statSync(path).gid, files.statSync(path).mode & 0o777];
  await run(`init --zone gslb.example.com --no-start ${flags}`);
  return { files, read, contents, run, rejects, accessOf, names: () => alternativeNamesOf(new X509Certificate(read(certificate))) };
}

for (const [from, to] of [
  ['192.0.2.53', '192.0.2.54'],
  ['2001:db8::53', '2001:db8::54'],
])
  test(`moves a node to ${to}, and keeps comments, servers, owners, modes and links`, async () => {
    const { files, read, run, names, accessOf } = await installed(`--address ${from}`);
    const before = [config, contexts, key].map(read);
    const own = `# On ${from}.\nregions:   [{name: eu, servers: [{service: a.gslb.example.com, address: '${from}'}]}]\n`;
    files.writeFileSync(config, own, { flag: 'a' });
    files.renameSync(config, '/etc/linked.yaml');
    files.symlinkSync('/etc/linked.yaml', config);
    for (const path of changed) {
      files.lchownSync(files.realpathSync(path), 61_000, 61_001);
      files.chmodSync(path, 0o660);
    }
    assert.match(await run(`config set-address ${from} ${to}`), /config\.yaml:\d+:\d+: regions\[0\]\.servers\[0\]\.address still has/);
    assert.equal(read('/etc/linked.yaml'), before[0].replaceAll(from, to) + own);
    assert.deepEqual([read(contexts), read(key), names()], [before[1].replace(from, to), before[2], [to]]);
    for (const path of changed) assert.deepEqual(accessOf(path), [61_000, 61_001, 0o660]);
  });

test('a dry run writes nothing, and prints what the real run does', async () => {
  const { contents, run } = await installed();
  const before = contents();
  const preview = JSON.parse(await run(`${move} --dry-run --json`));
  assert.match(await run('config certificate ns1.example.com --dry-run'), /^Would write .*api\.crt/);
  assert.deepEqual([contents(), preview.dry_run, preview.files.map(({ file }) => file)], [before, true, changed]);
  assert.match(preview.steps.join('\n'), /^Restart .*opengslb-overwatch.*glue record.*agent\.yaml\nBack up/s);
  assert.deepEqual(JSON.parse(await run(`${move} --json`)), { ...preview, dry_run: false });
});

test('a repeated move changes only the file that has its old content', async () => {
  const { files, contents, run } = await installed();
  const before = contents();
  await run(move);
  for (const [index, path] of changed.entries()) {
    files.writeFileSync(path, before[index]);
    files.writeFileSync(`${path}.opengslb-partial`, 'left by a crash');
    assert.deepEqual((await run(move)).match(/(?<=^Wrote ).*/gm), [path]);
  }
  assert.match(await run(move), /^The files need no change\..*glue record/s);
});

test('warns before the restart if the node would listen on an address that the host lacks, but not behind NAT', async () => {
  const { run, names } = await installed('--address 203.0.113.53 --listen 192.0.2.53');
  assert.match(await run('config set-address 203.0.113.53 203.0.113.54'), /1\. Restart/);
  assert.deepEqual(names(), ['203.0.113.54', '192.0.2.53']);
  const output = await run('config set-address 192.0.2.53 192.0.2.99');
  assert.match(output, /1\. Give this host the address 192\.0\.2\.99/);
  assert.doesNotMatch(output, /glue/);
});

test('moves the agent of a host for containers, and names the file of its Traefik', async () => {
  const { run, read } = await installed('--address 192.0.2.53 --containers');
  const output = await run(move);
  assert.match(output, /opengslb-traefik\/rfc2136\.server/);
  assert.match(await run(/on its host: opengslb (.*)/.exec(output)[1]), /restart opengslb-agent/);
  assert.doesNotMatch(read('/etc/opengslb/agent.yaml'), /192\.0\.2\.53/);
});

test('changes the lists of a file that was written by hand, without the variables of its secrets', async () => {
  const { files, read, run } = await installed();
  const text = (own: string) => `dns: { zones: [{ name: a.example, nameservers: [{ address: ${own} }, { address: 192.0.2.53 }] }] }\r
api: { allowed_networks: [192.0.2.5/24], tokens: [{ token: "\${UNSET}" }] }\r
overwatch: { peers: [{ url: "https://${own}:8443" }, { url: "https://192.0.2.5.example.com:8443" }] }\r\n`;
  files.writeFileSync(config, text('192.0.2.5'));
  assert.match(await run('config set-address 192.0.2.5 192.0.2.6'), /on each other overwatch/);
  assert.equal(read(config), text('192.0.2.6'));
});

test('rejects a move that it cannot make safely, before it writes a file', async () => {
  const { files, rejects } = await installed();
  await rejects('config set-address 192.0.2.53 192.0.2.53', /are the same/, 2);
  await rejects('config set-address 192.0.2.53 0.0.0.0', /Expected the IP address/, 2);
  await rejects('config set-address 192.0.2.53 2001:db8::53', /address families/);
  await rejects('config set-address 127.0.0.1 192.0.2.54', /loopback/);
  await rejects(`${move} --config missing.yaml`, /file not found/);
  for (const [text, reason] of [
    ['overwatch: { nameserver_address: 192.0.2.1, peers: [{ url: "https://192.0.2.53:8443" }] }', /not the address of the node/],
    ['overwatch: { nameserver_address: &own 192.0.2.53 }\nregions: [{ servers: [{ address: *own }] }]', /YAML anchor/],
    [`overwatch: { nameserver_address: "\${OWN:-192.0.2.53}" }`, /change the setting to 192\.0\.2\.54 yourself/],
    [`api: { address: "\${OWN}:8080" }`, /api\.address: .*OWN/],
    ['dns: { listen_address: ["192.0.2.53:53", "192.0.2.54:53"] }', /listen_address\[1\] already has/],
  ] as const) {
    files.writeFileSync(config, text);
    await rejects(move, reason);
  }
});

test('replaces no identity of a node, no combined file and no unknown content', async () => {
  const { files, read, run, rejects } = await installed();
  const identity = pemOf(makeCertificate(machine.randomness, { role: 'overwatch', id: 'ns1', now: 1e12 }));
  for (const text of [identity, read(certificate) + read(key), 'unknown']) {
    files.writeFileSync(certificate, text);
    await rejects('config certificate ns1.example.com', /not a certificate of opengslb/);
    assert.match(await run(move), /api\.crt is your own certificate/);
    assert.equal(read(certificate), text);
  }
});

test('adds a name to the certificate once, and keeps the name in a move', async () => {
  const { run, names, rejects, files } = await installed();
  await run('config certificate NS1.example.com 2001:DB8:0::1');
  assert.equal(await run('config certificate ns1.example.com'), 'The files need no change.\n');
  await run(move);
  assert.deepEqual(names(), ['192.0.2.54', '2001:db8::1', 'ns1.example.com']);
  for (const name of ['192.0.2.256', '*.example.com', 'https://a.example'])
    await rejects(`config certificate ${name}`, /Expected a DNS/, 2);
  const many = (length: number) => `config certificate ${Array.from({ length }, (_, index) => `host-${index}.example.com`).join(' ')}`;
  await run(many(25));
  await rejects(many(26), /do not fit/);
  files.rmSync(key);
  await rejects('config set-address 192.0.2.54 192.0.2.53', /restore the key/);
});

test('creates a key and a certificate that the owner of the data directory can read', async () => {
  const { files, read, run, names, accessOf } = await installed();
  files.rmSync(credentials, { recursive: true });
  files.lchownSync('/var/lib/opengslb', 61_000, 61_001);
  await run('config certificate ns1.example.com');
  assert.deepEqual(accessOf(credentials), [61_000, 61_001, 0o700]);
  for (const path of [key, certificate]) assert.deepEqual(accessOf(path), [61_000, 61_001, 0o600]);
  const created = read(key);
  files.rmSync(certificate);
  await run('config certificate');
  assert.deepEqual([read(key), names()], [created, ['192.0.2.53']]);
});
