/** Runs the commands of `docs/replace-an-overwatch.md`, and the other losses that it describes. Each test continues the previous one. */
import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { read } from '../house/source.ts';
import { until } from '../support/until.ts';
import { overwatchHosts } from './overwatch-hosts.ts';

const page = read('docs/replace-an-overwatch.md');
const section = (title: string) => page.split(/^## /m).find((text) => text.startsWith(`${title}\n`)) ?? assert.fail(title);

const hosts = await overwatchHosts({ ns1: '127.0.2.53', ns2: '127.0.3.53' });
const { ask, run, start, stop, follow, loseData } = hosts;
const [zone, second] = ['gslb.example.com', 'second.example.com'];
const [early, late, absent] = [`early.${zone}`, `late.${zone}`, `absent.${zone}`];
let [key, secondKey] = ['', ''];

const untilAnswer = (host: string, name: string, expected: string, type: 'A' | 'DNSKEY' = 'A') =>
  until(`${host} answers ${name} with ${expected}`, async () => (await ask(host, name, type)) === expected, { pause: 50 });

async function problemsOf(host: string): Promise<string[]> {
  const { stdout } = await hosts.on(host).run('status', '--json');
  return JSON.parse(stdout).problems.map(({ code }) => code);
}

async function applyRecords(...labels: readonly string[]): Promise<void> {
  const records = labels.map((name) => ({ name, type: 'A', address: '127.0.9.1' }));
  writeFileSync(hosts.at('ns1', 'names.yaml'), JSON.stringify({ dns: { zones: [{ name: zone, records }] } }), { mode: 0o600 });
  await run('ns1', 'apply', 'names.yaml');
}

/** Until the node denies a name, it never denies one that exists, and never shows another key. */
async function untilWhole(host: string): Promise<void> {
  await until(
    `${host} is whole`,
    async () => {
      const isWhole = (await ask(host, absent)) === 'NXDOMAIN';
      const found = [await ask(host, late), await ask(host, zone, 'DNSKEY'), await ask(host, second, 'DNSKEY')];
      const expected = ['127.0.9.1', key, secondKey];
      for (const [index, answer] of found.entries()) assert([expected[index], 'SERVFAIL'].includes(answer), `${answer} from ${host}`);
      return isWhole && !found.includes('SERVFAIL');
    },
    { pause: 20 },
  );
}

before(async () => {
  await run('ns1', 'init', '--zone', zone, '--address', '127.0.2.53');
  // The default would ask the resolver of this machine for the parent.
  const file = hosts.at('ns1', 'node.yaml');
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replace(/^( +)bootstrap: true$/m, '$&\n$1parents: [{ zone: example.com, servers: ["127.0.0.1:9"] }]'),
  );
  await start('ns1');
  await applyRecords('early');
  await run('ns1', 'backup', 'alone.tar.gz');
  await run('ns2', 'join', (await run('ns1', 'invite', 'overwatch')).trim(), '--address', '127.0.3.53');
  await start('ns2');
  await untilAnswer('ns2', early, '127.0.9.1');
  key = await ask('ns1', zone, 'DNSKEY');
  await follow(section('Prepare'));
  await applyRecords('early', 'late');
});
after(hosts.end);

test('gives all peers one key of a zone that reloads add, and shows its DS only then', async () => {
  async function addZone(host: string) {
    const file = hosts.at(host, 'node.yaml');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/^ {2}zones: .*$/m, `  zones: [${zone}, ${second}]`));
    await run(host, 'config', 'reload');
  }
  await addZone('ns1');
  secondKey = await until('the key', async () => /^.{88}$/.exec(await ask('ns1', second, 'DNSKEY'))?.[0]);
  const { ds_records: records, message } = JSON.parse(await run('ns1', 'dnssec', 'ds', '--zone', second, '--json'));
  assert.deepEqual([records, message], [[], `no DS of ${second} until the peers agree: ns2 does not have the key yet`]);
  await addZone('ns2');
  await untilAnswer('ns2', second, secondKey, 'DNSKEY');
  assert.match(await run('ns1', 'dnssec', 'ds', '--zone', second), / IN DS /);
});

test('answers and denies at once after a restart without its peer', async () => {
  await stop('ns1', 'ns2');
  await start('ns1');
  assert.deepEqual([await ask('ns1', late), await ask('ns1', absent)], ['127.0.9.1', 'NXDOMAIN']);
  assert.match(await run('ns1', 'peers', 'begin-alone'), /nothing was changed/);
});

test('answers SERVFAIL with nothing but its credentials, also after a restart, until a peer returns', async () => {
  await loseData('ns1', 'credentials');
  await start('ns1');
  await stop('ns1');
  await start('ns1');
  assert.deepEqual([await ask('ns1', late), await ask('ns1', zone, 'DNSKEY')], ['SERVFAIL', 'SERVFAIL']);
  const problems = await problemsOf('ns1');
  assert(problems.includes('node-recovering') && problems.includes('node-not-ready'), String(problems));
  await start('ns2');
  await untilWhole('ns1');
  assert(!(await problemsOf('ns1')).includes('node-recovering'));
});

test('takes lost secrets from its credentials and from a peer', async () => {
  await stop('ns1');
  rmSync(hosts.at('ns1', 'data', 'secrets'), { recursive: true });
  await start('ns1');
  await untilWhole('ns1');
});

test('denies nothing with a backup that is older than its peer', async () => {
  await loseData('ns1');
  await run('ns1', 'restore', 'alone.tar.gz');
  await start('ns1');
  await until('the peer is rejected', () => hosts.output('ns1').includes('rejected key request from unknown peer'));
  assert.deepEqual(
    [await ask('ns1', early), await ask('ns1', late), await ask('ns1', second, 'DNSKEY')],
    ['127.0.9.1', 'SERVFAIL', 'SERVFAIL'],
  );
  const peer = { url: `https://${/peer_address: "?([\d.:]+)/.exec(readFileSync(hosts.at('ns2', 'node.yaml'), 'utf8'))?.[1]}` };
  const fingerprint = (await run('ns2', 'dnssec', 'identity', '--config', 'node.yaml')).trim();
  const file = hosts.at('ns1', 'node.yaml');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^overwatch:$/m, `$&\n  peers: ${JSON.stringify([{ ...peer, fingerprint }])}`));
  await run('ns1', 'config', 'reload');
  await untilWhole('ns1');
});

test('a disk is lost: a backup that is older than a name and a zone', async () => {
  await loseData('ns1');
  await follow(section('A disk is lost'));
  await untilWhole('ns1');
});

test('all hosts are lost: restored nodes deny nothing until a person confirms one', async () => {
  await loseData('ns1');
  await loseData('ns2');
  const [restoring = '', confirming] = section('All hosts are lost').split(/^(?=opengslb peers begin-alone)/m);
  await follow(`${restoring}\`\`\``);
  await until('both are connected', async () => (await run('ns2', 'peers', 'list')).includes(' connected '));
  for (const host of ['ns1', 'ns2']) {
    const answers = [await ask(host, early), await ask(host, early, 'TXT'), await ask(host, late), await ask(host, second, 'DNSKEY')];
    assert.deepEqual(answers, ['127.0.9.1', 'SERVFAIL', 'SERVFAIL', 'SERVFAIL']);
  }
  assert((await problemsOf('ns1')).includes('restore-unconfirmed'));
  await follow(`\`\`\`sh\n# on ns2\n${confirming}`);
  for (const host of ['ns1', 'ns2']) {
    await untilAnswer(host, late, 'NXDOMAIN');
    assert.equal(await ask(host, zone, 'DNSKEY'), key);
  }
});
