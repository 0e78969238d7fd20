/** A start meets the guards of a reload. What they protect keeps its accepted form, and the rest of the file applies. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { AUTHORITATIVE_ANSWER, decode, encode } from 'dns-packet';
import { unsignedAcknowledgment } from '../../src/commands/settings/validate.ts';
import { createCloudflareHosts, initOf } from './cloudflare-hosts.ts';
import { addresses, service, zone } from './installation.ts';
import { configFile, createOperator, dataFolder, type Operator } from './operator.ts';
import { startReceiver } from './webhook-receiver.ts';

const { web1, web2, web3 } = addresses;
const spf = '{ type: TXT, text: "v=spf1 -all" }';
const file = `dns:
  zones:
    - name: ${zone}
      nameservers: [{ name: ns1.${zone}, address: ${addresses.ns1} }]
      records: [{ name: note, type: TXT, text: one }, ${spf}]
regions:
  - name: eu
    health_check: { path: /health, interval: 5s, timeout: 2s, headers: { Authorization: first-secret } }
    servers:
      - { service: ${service}, address: ${web1}, port: 80 }
      - { service: ${service}, address: ${web2}, port: 80 }
domains: [{ name: ${service}, regions: [eu] }]
api: { enabled: true }
`;
const rejected = 'configuration-rejected';
const retired = `retired.${zone}`;
const withRetired = file.replace(
  'domains: [',
  `      - { service: ${retired}, address: ${web2}, port: 80 }\ndomains: [{ name: ${retired}, regions: [eu] }, `,
);
const bothServers = / {6}- { service: app.*\n.*\n/;
const serverAt = (address: string) => `      - { service: ${service}, address: ${address}, port: 80 }\n`;
const unsigned = `dnssec: { enabled: false, security_acknowledgment: "${unsignedAcknowledgment}" }`;

async function running(text = file) {
  const operator = createOperator(1);
  const { configure, start, stop, edit, json, dig } = operator;
  configure('ns1', text);
  await start('ns1');
  await operator.untilAnswered('ns1', [web1, web2]);
  await operator.world.pass(15_000);
  const problem = async () => (await json('ns1', 'status')).problems.find(({ code }) => code === rejected);
  return {
    ...operator,
    problem,
    takeDown: (...all: string[]) =>
      operator.world.servers.disturb(
        all.map((address) => ({ address, port: 80 })),
        { kind: 'down' },
      ),
    change: (from: RegExp | string, to: string) => edit('ns1', configFile, from, to),
    restart: () => stop('ns1').then(() => start('ns1')),
    severity: async () => (await problem())?.severity,
    hasSpf: async () => (await dig('ns1', zone, 'TXT')) === 'v=spf1 -all',
  };
}

test('only the guarded record set keeps its accepted form, also at the second restart, until it is forced', async () => {
  const { change, restart, severity, hasSpf, dig, run, request, world, untilAnswered } = await running();
  change(`one }, ${spf}`, 'two }');
  change('api:', 'metrics: { enabled: true }\napi:');
  for (const round of [1, 2]) {
    await restart();
    assert.deepEqual([await hasSpf(), await dig('ns1', `note.${zone}`, 'TXT'), await severity()], [true, 'two', 'critical'], `${round}`);
    assert.equal((await request('ns1', 'http://127.0.0.1:9090/metrics')).status, 200);
  }
  world.servers.disturb([{ address: web2, port: 80 }], { kind: 'down' });
  await untilAnswered('ns1', [web1]);
  await run('ns1', 'config reload --force --reason intended');
  assert.deepEqual([await hasSpf(), await severity()], [false, undefined]);
  await restart();
  assert.deepEqual([await hasSpf(), await severity()], [false, undefined]);
});

test('a name moves although another one is kept, and the chat and status name the kept one at once', async () => {
  const { configure, restart, answered, problem, run, hosts, world, api, takeDown, untilAnswered } = await running(withRetired);
  const { url, bodies } = startReceiver(hosts.client);
  await run('ns1', `webhooks add ${url} --name chat --template slack`);
  configure('ns1', file.replace(bothServers, serverAt(web3)));
  await restart();
  assert.deepEqual([await answered('ns1'), await answered('ns1', retired)], [[web3], [web2]]);
  const { text, remedy } = await problem();
  assert.match(`${text} ${remedy}`, /accepted form of name retired\S+: .*would not exist any more.*config reload --force/);
  await world.pass(30_000);
  assert.match(bodies.join(), /accepted form of name retired/);
  assert.equal((await api('ns1', '/ready')).status, 200);
  // Only a person removes a name, so a short outage does not.
  const repair = takeDown(web2);
  await world.pass(60_000);
  repair();
  await world.pass(60_000);
  assert.deepEqual(await answered('ns1', retired), [web2]);
  await untilAnswered('ns1', [web3]);
});

test('no advice leads to force while that would give a name a dead server', async () => {
  const { change, restart, problem, attempt, takeDown } = await running(withRetired);
  takeDown(web3);
  change(withRetired, file.replace(bothServers, serverAt(web3)));
  await restart();
  assert.match((await problem()).remedy, new RegExp(`^Start the new servers of ${service}.*Do not use force`));
  assert.match((await attempt('ns1', 'config reload')).stderr, new RegExp(`no working server in the file for ${service}`));
});

test('a restart applies a file that a reload has rejected too early, also beside the list of 0.8.0', async () => {
  const { change, restart, severity, attempt, answered, takeDown, write, output } = await running();
  const repair = takeDown(web3);
  change(bothServers, serverAt(web3));
  assert.equal((await attempt('ns1', 'config reload')).code, 1);
  await restart();
  assert.deepEqual([await answered('ns1'), await severity()], [[web1, web2], 'critical']);
  write('ns1', `${dataFolder}/log/REJECTED`, `${/OPENGSLB_FORCE=(\w+)/.exec(output('ns1'))?.[1]}\n`);
  repair();
  await restart();
  assert.deepEqual([await answered('ns1'), await severity()], [[web3], undefined]);
});

test('DNS answers from the accepted form during the trial, and a server that passes within ten minutes applies by itself', async () => {
  const { change, stop, hosts, severity, answered, world, untilAnswered } = await running();
  const repair = world.servers.disturb([{ address: web3, port: 80 }], { kind: 'slow', byMs: 60_000 });
  change(bothServers, serverAt(web3));
  await stop('ns1');
  let isTried = false;
  world.servers.onCheck(({ address }) => void (isTried ||= address === web3));
  hosts.ns1.spawn(['overwatch', '--config', configFile]);
  await world.until(() => isTried, 10_000);
  assert.deepEqual([await answered('ns1'), await severity()], [[web1, web2], 'warning']);
  await world.pass(5_000);
  assert.equal(await severity(), 'critical');
  await world.pass(540_000);
  repair();
  await untilAnswered('ns1', [web3], 15_000);
  assert.equal(await severity(), undefined);
});

test('after ten minutes, a kept name moves only while its accepted servers fail and the new one passes', async () => {
  const { change, restart, severity, answered, world, untilAnswered, takeDown } = await running();
  const startNew = takeDown(web3);
  change(bothServers, serverAt(web3));
  await restart();
  await world.pass(610_000);
  const repairOld = takeDown(web1, web2);
  await world.pass(60_000);
  // A start during that outage does not let the new server in either.
  await restart();
  repairOld();
  await untilAnswered('ns1', [web1, web2]);
  await world.pass(610_000);
  startNew();
  await world.pass(60_000);
  assert.deepEqual(await answered('ns1'), [web1, web2]);
  takeDown(web1, web2);
  await untilAnswered('ns1', [web3], 30_000);
  assert.equal(await severity(), undefined);
});

test('a reload ends the attempts of the start', async () => {
  const { change, configure, restart, severity, answered, world, takeDown, run } = await running();
  const startNew = takeDown(web3);
  change(bothServers, serverAt(web3));
  await restart();
  configure('ns1', file);
  await run('ns1', 'config reload');
  startNew();
  await world.pass(30_000);
  assert.deepEqual([await answered('ns1'), await severity()], [[web1, web2], undefined]);
});

test('a mistyped check of a region is kept, and the other changes apply', async () => {
  const { change, restart, problem, dig, answered } = await running();
  change('/health', '/helth');
  change('text: one', 'text: two');
  await restart();
  assert.match((await problem()).text, /accepted form of region eu: /);
  assert.deepEqual([await answered('ns1'), await dig('ns1', `note.${zone}`, 'TXT')], [[web1, web2], 'two']);
});

test('a kept check uses the new secret, and a server that does not know it yet stays', async () => {
  const { change, restart, world, answered, untilAnswered } = await running();
  const sent = new Set<string>();
  let status = 401;
  for (const address of [web1, web2]) world.servers.setRoutes({ address, port: 80 }, () => (address === web2 ? status : 401));
  change('/health', '/helth');
  change('first-secret', 'second-secret');
  world.servers.onCheck(({ path, headers }) => sent.add(`${path} ${headers.Authorization}`));
  await restart();
  await world.pass(60_000);
  assert.deepEqual([await answered('ns1'), sent.has('/health second-secret')], [[web1, web2], true]);
  status = 503;
  await untilAnswered('ns1', [web1]);
});

test('a start is forced by its flag, and by the variable that names the file', async () => {
  const { change, restart, stop, output, hosts, world, hasSpf } = await running();
  async function servesSpf(flags: string[], env = {}): Promise<boolean> {
    const node = hosts.ns1.spawn(['overwatch', '--config', configFile, ...flags], { env });
    await world.pass(5_000);
    const result = await hasSpf();
    node.kill();
    return result;
  }
  change(`, ${spf}`, '');
  await restart();
  const id = /OPENGSLB_FORCE=(\w+)/.exec(output('ns1'))?.[1];
  await stop('ns1');
  assert.deepEqual([await servesSpf([], { OPENGSLB_FORCE: 'true' }), await servesSpf([], { OPENGSLB_FORCE: id })], [true, false]);
  change('one }', `one }, ${spf}`);
  assert.equal(await servesSpf([]), true);
  change(`one }, ${spf}`, 'two }');
  assert.deepEqual([await servesSpf([], { OPENGSLB_FORCE: id }), await servesSpf(['--force'])], [true, false]);
});

test('a kept check whose secret the file lacks only connects, which removes a dead server and no other', async () => {
  const { change, restart, world, answered, problem, takeDown, untilAnswered } = await running();
  const sent = new Set<string>();
  for (const address of [web1, web2])
    world.servers.setRoutes({ address, port: 80 }, ({ check }) => (check?.type === 'http' && !check.headers.Authorization ? 401 : 200));
  world.servers.onCheck((check) => sent.add(JSON.stringify(check)));
  change(', headers: { Authorization: first-secret }', '');
  await restart();
  await world.pass(120_000);
  assert.doesNotMatch([...sent].join(), /hmac-sha256/);
  assert.deepEqual(await answered('ns1'), [web1, web2]);
  assert.match((await problem()).text, /The checks of region eu only connect/);
  takeDown(web1);
  await untilAnswered('ns1', [web2]);
});

test('a kept check without the login of its proxy connects directly, and removes only a server that it has reached', async () => {
  const proxy = 'proxy: "http://checks:a-password@192.0.2.99:3128"';
  const { change, stop, start, world, answered, problem, takeDown, untilAnswered } = await running(
    file.replace('headers: { Authorization: first-secret }', proxy),
  );
  const sent = new Set<string>();
  change(`/health, interval: 5s, timeout: 2s, ${proxy}`, '/helth, interval: 5s, timeout: 2s');
  await stop('ns1');
  world.servers.onCheck((check) => sent.add(JSON.stringify(check)));
  // To the node, this looks like a server that only the proxy reaches.
  takeDown(web2);
  await start('ns1');
  await world.pass(60_000);
  assert.deepEqual(await answered('ns1'), [web1, web2]);
  takeDown(web1);
  await untilAnswered('ns1', [web2]);
  assert.doesNotMatch([...sent].join(), /hmac-sha256/);
  assert.match((await problem()).text, /The checks of region eu lack the login of their proxy, so they connect directly/);
});

test('with the zone at its provider, a moved name is written, and a new name that would hide a wildcard there is left out', async () => {
  const { cloudflare, type, write, edit, filesOf, stop, start, json, eventually } = createCloudflareHosts({
    zones: ['example.com'],
    tokens: { initial: {} },
  });
  const [www, hiding] = ['www.example.com', 'api.eu.example.com'];
  const recordsOf = (name: string) => cloudflare.recordsOf('example.com').filter((record) => record.startsWith(`${name} A`));
  const namesAt = (address: string, ...names: string[]) => `
regions: [{ name: eu, servers: ${JSON.stringify(names.map((name) => ({ service: name, address, port: 80 })))} }]
domains: ${JSON.stringify(names.map((name) => ({ name, regions: ['eu'] })))}
`;
  cloudflare.change('example.com', { posts: [{ type: 'A', name: '*.example.com', content: web1 }] });
  await type('ns1', initOf('example.com'), 0, 'initial');
  write('ns1', configFile, filesOf('ns1').readFileSync(configFile, 'utf8') + namesAt(addresses.ns1, www));
  await type('ns1', 'config reload');
  await eventually(() => assert.deepEqual(recordsOf(www), [`${www} A ${addresses.ns1}`]));
  edit('ns1', configFile, namesAt(addresses.ns1, www), namesAt(addresses.ns2, www, hiding));
  assert.match(await type('ns1', 'config reload', 1), /wildcard/);
  await stop('ns1');
  await start('ns1');
  await eventually(() => assert.deepEqual(recordsOf(www), [`${www} A ${addresses.ns2}`]));
  assert.deepEqual(recordsOf(hiding), []);
  const { problems } = await json('ns1', 'status');
  assert.match(problems.find(({ code }) => code === rejected).text, /accepted form of name api.eu.example.com: .*wildcard/);
});

/** The parent delegates the zone here. It is silent while `isUp` is false. */
function startParent({ world }: Operator, address: string) {
  const parent = { isUp: true, hasDs: true };
  const ds = { type: 'DS', name: zone, ttl: 300, data: { keyTag: 1, algorithm: 13, digestType: 2, digest: Buffer.alloc(32) } };
  const referral = {
    authorities: [{ type: 'NS', name: zone, ttl: 60, data: `ns1.${zone}` }],
    additionals: [{ type: 'A', name: `ns1.${zone}`, ttl: 60, data: addresses.ns1 }],
  };
  world.addMachine({ name: 'parent', addresses: [address] }).start(({ network }) => {
    const socket = network.createSocket({ type: 'udp4' }).on('message', (query, from) => {
      const { id, questions } = decode(query);
      const sections = questions[0].type === 'DS' ? { flags: AUTHORITATIVE_ANSWER, answers: parent.hasDs ? [ds] : [] } : referral;
      if (parent.isUp) socket.send(encode({ type: 'response', id, questions, ...sections }), from.port, from.address);
    });
    return once(socket.bind({ address, port: 53 }), 'close');
  });
  return parent;
}

test('a zone stays signed while its parent is silent or has the DS record, and until caches have lost that record and the keys', async () => {
  const parents = 'dnskey_ttl: 100s, parents: [{ zone: example.com, servers: ["203.0.113.1:53"] }]';
  const operator = await running(`${file}overwatch: { dnssec: { ${parents} } }\n`);
  const { change, restart, dig, problem, world, eventually } = operator;
  const parent = startParent(operator, '203.0.113.1');
  const key = await dig('ns1', zone, 'DNSKEY');
  const untilReason = (reason: RegExp) => eventually(async () => assert.match((await problem()).text, reason));
  change('dnssec: { ', `${unsigned.slice(0, -2)}, `);
  change('text: one', 'text: two');
  parent.isUp = false;
  await restart();
  await untilReason(/setting overwatch.dnssec.enabled: .*cannot ask the parent/);
  assert.deepEqual([await dig('ns1', zone, 'DNSKEY'), await dig('ns1', `note.${zone}`, 'TXT')], [key, 'two']);
  parent.isUp = true;
  await untilReason(/but example.com still has its DS record/);
  parent.hasDs = false;
  await untilReason(/resolvers may have the DS record/);
  // A further start neither ends the wait nor begins it again.
  await world.pass(200_000);
  await restart();
  await world.pass(180_000);
  assert.equal(await dig('ns1', zone, 'DNSKEY'), key);
  await world.pass(150_000);
  assert.deepEqual([await dig('ns1', zone, 'DNSKEY'), await problem()], ['NOERROR', undefined]);
});

test('a start with a rejected part blocks no command, and a zone without a parent that responds stays signed', async () => {
  const { change, restart, run, dig } = await running();
  const key = await dig('ns1', zone, 'DNSKEY');
  change(`, ${spf}`, '');
  change('regions: [eu] }', `regions: [eu] }, { name: new.${zone}, regions: [eu] }`);
  const publishers = `publishers: { cloudflare: [{ zone: ${zone}, policy: sync, token: a-token, names: [new.${zone}] }] }`;
  change('api:', `overwatch: { ${unsigned} }\n${publishers}\napi:`);
  await run('ns1', `records set added.${zone} TXT kept`);
  await restart();
  await run('ns1', `names set ${service} ttl=40`);
  assert.deepEqual([await dig('ns1', zone, 'DNSKEY'), await dig('ns1', `added.${zone}`, 'TXT')], [key, 'kept']);
});

test('the file applies after a restore, but not at the start after that one', async () => {
  const { change, run, stop, start, hasSpf, severity, world } = await running();
  await run('ns1', 'backup /root/backup');
  change(`, ${spf}`, '');
  await stop('ns1');
  await run('ns1', `restore /root/backup --config ${configFile}`);
  await start('ns1');
  await world.pass(1_000);
  assert.deepEqual([await hasSpf(), await severity()], [false, undefined]);
  await stop('ns1');
  change(/port: 80/g, 'port: 81');
  await start('ns1');
  assert.equal(await severity(), 'critical');
});

test('the agents of a name that the rejected file lacks keep their servers', async () => {
  const { configure, start, stop, world, untilAnswered, answered } = createOperator(1);
  const [key, token] = [Buffer.alloc(32, 7).toString('base64'), 'the-token-of-the-agents-0123456789'];
  const overwatchFile = (name: string) => `overwatch:
  gossip: { encryption_key: "${key}" }
  server_networks: [192.0.2.0/24]
  agent_tokens: { ${name}: ${token}-${name} }
regions: [{ name: eu }]
domains: [{ name: ${name}, regions: [eu] }]
`;
  configure('ns1', overwatchFile(service));
  configure(
    'web1',
    `mode: agent
agent:
  identity: { region: eu, service_token: ${token}-${service} }
  gossip: { encryption_key: "${key}", overwatch_nodes: ["${addresses.ns1}:7946"] }
  backends: [{ service: ${service}, address: ${web1}, port: 80 }]
`,
  );
  await start('ns1');
  await start('web1');
  await untilAnswered('ns1', [web1]);
  await stop('ns1');
  configure('ns1', overwatchFile(`other.${zone}`));
  // After this time, the agent counts as silent.
  await world.pass(120_000);
  await start('ns1');
  await world.pass(600_000);
  assert.deepEqual(await answered('ns1'), [web1]);
});

test('a preview shows the differences and the verdict, and changes nothing', async () => {
  const { change, attempt, run, json, dig, severity } = await running();
  assert.match(await run('ns1', 'config reload --dry-run'), /nothing to change/);
  await run('ns1', `records set note.${zone} TXT incident`);
  change('regions: [eu]', 'regions: [eu], ttl: 45');
  assert.doesNotMatch(await run('ns1', 'config reload --dry-run'), /: (.+) -> \1$/m);
  change('text: one', 'text: two');
  change(web2, web3);
  change('api:', 'logging: { level: warn }\napi:');
  const text = await run('ns1', 'config reload --dry-run');
  for (const line of [/would apply/, /restart is required to apply logging/, /affects a change at run time: record note/, /two/, /1 of 1/])
    assert.match(text, line);

  change(`, ${spf}`, '');
  const { code, stdout, stderr } = await attempt('ns1', 'config reload --dry-run');
  assert.deepEqual([code, /would be rejected.*v=spf1/s.test(stdout), /loses its SPF record/.test(stderr)], [1, true, true]);
  const [preview] = (await json('ns1', 'config reload --dry-run')).dry_run;
  assert.equal(preview.rejected.reason, 'would-break-zone');
  assert.doesNotMatch(JSON.stringify(preview), /hmac-sha256|first-secret/);
  assert.deepEqual([await dig('ns1', `note.${zone}`, 'TXT'), await severity()], ['incident', undefined]);
});
