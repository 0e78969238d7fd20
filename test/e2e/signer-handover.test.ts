/**
 * A signed zone moves from BIND to an overwatch and back, while validating resolvers query it. The root delegates the zone, and its key is
 * their only trust anchor. Keys outlive delegations in caches, so resolvers validate the answers of one signer with the keys of the other.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { types } from '../../src/dns/protocol/codes.ts';
import { createSigner } from '../support/other-signer.ts';
import { startParentZone } from '../support/parent-zone.ts';
import { missing, pathWithServers } from '../support/programs.ts';
import { endOf, startUnbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { runProgram, startOverwatchProcess } from './overwatch-process.ts';

const connected = Object.keys(networkInterfaces()).some((name) => name !== 'lo') && 'needs a network with loopback alone';
const programs = missing('nsd') || missing('unbound') || missing('named', 'bind9') || missing('ldns-signzone', 'ldnsutils');
const skip = (process.getuid?.() !== 0 && 'needs root, for port 53') || connected || programs;

const zone = 'shop.test';
const addresses = { bind: '127.0.0.1', root: '127.0.0.2', overwatch: '127.0.0.3' };
type Provider = 'bind' | 'overwatch';
/** Of keys and DS records. All other TTLs are shorter. */
const keyTtlSeconds = 4;

const configuration = (folder: string) => `
overwatch: { data_dir: ${folder}, validation: { enabled: false }, dnssec: { dnskey_ttl: ${keyTtlSeconds}s } }
dns:
  listen_address: ${addresses.overwatch}:53
  default_ttl: 1
  apex_ttl: 1
  zones:
    - name: ${zone}
      nameservers: [{ name: overwatch.${zone}, address: ${addresses.overwatch} }]
      records: [{ name: provider, type: TXT, text: overwatch }, { name: bind, type: A, address: ${addresses.bind} }]
api: { enabled: true, address: "127.0.0.1:0" }`;

function startBind(folder: string) {
  const signer = createSigner(folder, zone, 13, 'two keys');
  let serial = 0;
  /** `foreign`: whole records. */
  function write(foreign: readonly string[]): void {
    serial += 1;
    const hosts = [`bind 1 A ${addresses.bind}`, `overwatch 1 A ${addresses.overwatch}`];
    const records = [`@ ${keyTtlSeconds} SOA bind hostmaster ${serial} 3600 600 604800 1`, '@ 1 NS bind', ...hosts, 'provider 1 TXT bind'];
    writeFileSync(join(folder, 'signed'), `${signer.sign([...records, ...foreign]).join('\n')}\n`);
  }
  write([]);
  const options = `directory "${folder}"; recursion no; notify no; dnssec-validation no; pid-file none; session-keyfile none;`;
  writeFileSync(join(folder, 'named.conf'), `options { ${options} }; controls { }; zone "${zone}" { type primary; file "signed"; };\n`);
  const child = spawn('named', ['-g', '-4', '-n', '1', '-c', join(folder, 'named.conf')], { env: { PATH: pathWithServers } });
  let output = '';
  child.stderr.on('data', (text) => (output += text));
  const loaded = () => until('BIND loads the zone', () => output.includes(`loaded serial ${serial}`), { instead: () => output });
  return {
    ...signer,
    loaded,
    async publish(foreign: readonly string[]): Promise<void> {
      write(foreign);
      child.kill('SIGHUP');
      await loaded();
    },
    end: () => endOf(child),
  };
}

it('a signed zone moves in and out again, and every answer is secure', { skip }, async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-handover-'));
  const started: { end(signal: 'SIGTERM'): Promise<unknown> }[] = [];
  const keep = <T extends (typeof started)[number]>(server: T) => (started[started.length] = server);
  context.after(async () => {
    await Promise.all(started.map((server) => server.end('SIGTERM')));
    rmSync(folder, { recursive: true, force: true });
  });
  const bind = keep(startBind(join(folder, 'bind')));
  await bind.loaded();
  const machine = { name: 'root', address: addresses.root, within: [] };
  const delegation = { folder: join(folder, 'root'), zone: '.', children: [zone], dsTtlSeconds: keyTtlSeconds, ttlSeconds: 1, machine };
  const rootOptions = { ...delegation, nameservers: { bind: [addresses.bind] } as Record<string, string[]> };
  const root = keep(await startParentZone(rootOptions, { [zone]: [bind.ds] }));
  writeFileSync(join(folder, 'config.yaml'), configuration(join(folder, 'data')), { mode: 0o600 });
  const { apiUrl } = keep(await startOverwatchProcess(join(folder, 'config.yaml')));
  async function opengslb(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await runProgram(...words, '--api', new URL(apiUrl).origin);
    assert.deepEqual([code, stderr], [0, '']);
    return stdout.trim();
  }
  const ds = { bind: bind.ds, overwatch: (await opengslb('dnssec', 'ds', '--zone', zone)).replace(/^.* IN DS /, '') };

  const validating = { folder, anchor: root.anchor, nameservers: { '.': [addresses.root] } };
  const resolvers = [
    keep(await startUnbound({ ...validating, name: 'fresh' })),
    keep(await startUnbound({ ...validating, name: 'warm', caches: true })),
    keep(await startUnbound({ ...validating, name: 'strict', caches: true, settings: ['harden-algo-downgrade: yes'] })),
  ];
  for (const { ask } of resolvers) await until('the first answer', async () => (await ask(`provider.${zone}`, types.TXT)).isSecure);

  let rounds = 0;
  /** Queries all resolvers until their caches have expired. Returns the last answers. */
  async function outlastCaches(stage: string): Promise<string> {
    const end = performance.now() + (keyTtlSeconds + 1) * 1_000;
    async function round(): Promise<string | false> {
      const lines: string[] = [];
      for (const { ask, said } of resolvers) {
        const [answer, denial] = [await ask(`provider.${zone}`, types.TXT), await ask(`n${++rounds}.${zone}`, types.A)];
        const results = [answer.rcode, answer.isSecure, denial.rcode, denial.isSecure];
        assert.deepEqual(results, ['NOERROR', true, 'NXDOMAIN', true], `${stage}: ${said()}`);
        lines.push(...answer.lines);
      }
      return performance.now() > end && lines.join('\n');
    }
    return until(stage, round, { pause: 100 });
  }

  async function move(from: Provider, to: Provider): Promise<void> {
    await opengslb('records', 'set', zone, 'DNSKEY', ...bind.keys);
    await bind.publish([await opengslb('dnssec', 'dnskey', '--zone', zone)]);
    await root.publish({ [zone]: [ds[from], ds[to]] });
    await outlastCaches('both keys and both DS records');
    rootOptions.nameservers = { [to]: [addresses[to]] };
    await root.publish({ [zone]: [ds[from], ds[to]] });
    const answers = await outlastCaches(`the nameservers of ${to}`);
    assert.equal(answers.match(new RegExp(`TXT.*${to}`, 'g'))?.length, resolvers.length, answers);
    await root.publish({ [zone]: [ds[to]] });
    await opengslb('records', 'remove', zone, 'DNSKEY');
    await bind.publish([]);
    await outlastCaches(`only the keys of ${to}`);
  }

  await move('bind', 'overwatch');
  await move('overwatch', 'bind');
});
