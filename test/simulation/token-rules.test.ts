/** Rules and blocks for the tokens of an identity provider on two overwatches, with outages of the provider, a partition and restarts. */
import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { before, test } from 'node:test';
import { createIssuer, createSigningKey, signToken } from '../support/token-issuer.ts';
import { addresses, type HostName, wordsOf } from './installation.ts';
import { configFile } from './operator.ts';
import { createOverwatches } from './overwatches.ts';

const overwatches = createOverwatches();
const { world, hosts, attempt, run, json, start, stop, until, problemsOf, request, filesOf } = overwatches;
const both = ['ns1', 'ns2'] as const;
const [first, second] = [createSigningKey('first'), createSigningKey('second')];
/** Plain HTTP requires a loopback address, so the same issuer listens on each host. */
const issuer = createIssuer('http://127.0.0.1:9000', first);
const trust = `tokens trust sre --issuer ${issuer.url} --audience gslb --claim groups=sre --role admin --kind human`;

const tokenOf = (sub: string, key = first): string => signToken(key, { iss: issuer.url, aud: 'gslb', sub, exp: 4e9, groups: ['sre'] });
const as = (token: string, host: HostName, line: string) => hosts[host].run(wordsOf(line), { env: { OPENGSLB_TOKEN: token } });
const identityOn = async (host: HostName, token: string) =>
  (await request(host, `https://${addresses[host]}:8080/api/v1/identity`, 'GET', undefined, token)).body;

async function restart(): Promise<void> {
  await stop(...both);
  for (const host of both) await start(host);
}

before(async () => {
  for (const host of both)
    hosts[host].start(
      ({ network }) =>
        new Promise((_, reject) =>
          network.adopt(createServer(issuer.respond), 'webhook').on('error', reject).listen({ host: '127.0.0.1', port: 9_000 }),
        ),
    );
  await overwatches.init('gslb.test');
  await run('ns1', trust);
  await overwatches.join('ns2');
});

test('an overwatch that joins later accepts the tokens, and changes name their subject', async () => {
  assert.match(await run('ns2', 'tokens list'), /sre +admin +human +http:\S+ +gslb +groups=sre +ok/);
  const { code, stderr } = await as(tokenOf('kim'), 'ns2', 'records set note.gslb.test TXT hello');
  assert.equal(code, 0, stderr);
  assert.match(await run('ns1', 'changes --by kim'), /kim#[0-9a-f]{16}/);
});

test('the keys outlast an outage of the provider and a restart, and a damaged file does not prevent the start', async () => {
  issuer.status = 503;
  await stop('ns2');
  const folder = /data_dir: "?([^\s"]+)/.exec(filesOf('ns2').readFileSync(configFile, 'utf8'))?.[1];
  filesOf('ns2').writeFileSync(`${folder}/issuer-keys.json`, '{"cut');
  await restart();
  assert.equal((await identityOn('ns1', tokenOf('kim'))).role, 'admin');
  assert.match((await identityOn('ns2', tokenOf('kim'))).error, /cannot fetch the keys of its issuer/);
  await until('the problem', async () => /status 503; the last known keys are in use/.test((await attempt('ns1', 'status')).stdout));
  issuer.status = 200;
  await world.pass(70_000);
  for (const host of both) assert.ok(!(await problemsOf(host)).includes('issuer-unreachable'));
});

test('a block reaches an overwatch that was cut off, outlasts a restart, and can be ended', async () => {
  const { name } = await identityOn('ns1', tokenOf('kim'));
  const reconnect = world.network.cut({ from: 'ns1', to: 'ns2' });
  const { code, stderr } = await attempt('ns1', `tokens block ${name}`);
  assert.match(`${code} ${stderr}`, /^3 .*has not reached ns2/s);
  reconnect();
  await until('the block', async () => (await identityOn('ns2', tokenOf('kim'))).reason === 'token-rejected');
  await restart();
  for (const host of both) assert.equal((await identityOn(host, tokenOf('kim'))).error, `${name} is blocked`);
  assert.deepEqual(
    (await json('ns2', 'tokens list')).blocked.map((each) => each.name),
    [name],
  );
  await until('both peers', async () => (await attempt('ns2', `tokens unblock kim --issuer ${issuer.url}`)).code === 0);
  assert.equal((await identityOn('ns1', tokenOf('kim'))).name, name);
});

test('a block ends the invitations of a subject on another overwatch for good, and lists what it made under any label', async () => {
  const token = signToken(first, { iss: issuer.url, aud: 'gslb', sub: 'u-7', preferred_username: 'carol', exp: 4e9, groups: ['sre'] });
  const invitation = (await as(token, 'ns2', 'invite overwatch')).stdout.trim();
  for (const line of ['tokens create deploy --role viewer', trust.replace('trust sre', 'trust own')]) await as(token, 'ns2', line);
  assert.match(await run('ns1', 'invite list'), /carol#/);
  assert.match(
    await run('ns1', `tokens block u-7 --issuer ${issuer.url}`),
    /token deploy .*tokens revoke deploy\s+rule own .*tokens distrust own/,
  );
  await run('ns1', `tokens unblock u-7 --issuer ${issuer.url}`);
  assert.match((await attempt('ns3', `join ${invitation} --address ${addresses.ns3}`)).stderr, /not valid/);
  await run('ns1', 'tokens distrust own');
});

test('block, unblock and review do not take the label of a subject for another subject', async () => {
  const claims = { iss: issuer.url, aud: 'gslb', sub: 'ann', email: 'ann@example.com', email_verified: true, exp: 4e9, groups: ['sre'] };
  const token = signToken(first, claims);
  const { name } = await identityOn('ns1', token);
  const ofIssuer = `--issuer ${issuer.url}`;
  const unknown = await attempt('ns1', `tokens block ann@example.com ${ofIssuer}`);
  assert.match(unknown.stderr, /no change by this subject is recorded.*sub is exactly ann@example.com/);
  assert.doesNotMatch(unknown.stdout, /has left no/);
  assert.match((await attempt('ns1', 'tokens review ann@example.com')).stderr, /no change by ann@example.com is recorded/);

  await as(token, 'ns2', 'tokens create of-ann --role viewer');
  for (const text of ['ann@example.com', 'ann', name]) assert.match(await run('ns1', `tokens review ${text}`), /token of-ann/);
  for (const line of ['block ann@example.com', `block ann@example.com ${ofIssuer}`, 'unblock ann@example.com']) {
    const { code, stderr } = await attempt('ns1', `tokens ${line}`);
    assert.deepEqual([code, stderr.includes(name)], [1, true], stderr);
  }
  assert.match(await run('ns1', `tokens block ${name} ${ofIssuer}`), /token of-ann/);
  assert.equal((await identityOn('ns1', token)).error, `${name} is blocked`);
  await run('ns1', `tokens unblock ${name} ${ofIssuer}`);
  assert.equal((await identityOn('ns1', token)).name, name);
});

test('a person in two teams prunes only listed names, and overlapping services get a note', async () => {
  const trustTeam = (group: string, limits: string) =>
    attempt('ns1', `tokens trust ${group} --issuer ${issuer.url} --audience gslb --claim groups=${group} --kind human ${limits}`);
  const only = (service: string) => `--role operator --actions apply --services ${service}`;
  for (const _ of ['new', 'replaced']) assert.equal((await trustTeam('shop', only('*.shop.gslb.test'))).stderr, '');
  assert.match((await trustTeam('pay', only('Pay.shop.gslb.test'))).stderr, /rule shop has pay.shop.gslb.test too/);
  assert.match((await attempt('ns1', `tokens create wide ${only('*.gslb.test')}`)).stderr, /rule pay has .*rule shop has \*.shop/s);
  assert.match((await trustTeam('all', '--role viewer --claim azp=gslb')).stderr, /^$/);
  assert.match((await trustTeam('glob', '--role viewer --claim sub=repo:*')).stderr, /the \* in sub=repo:\* is no wildcard/);

  filesOf('ns1').writeFileSync('/team.yaml', 'domains: []\n');
  const prune = (groups: readonly string[], flags = '') => {
    const token = signToken(first, { iss: issuer.url, aud: 'gslb', azp: 'gslb', sub: 'lee', exp: 4e9, groups });
    return as(token, 'ns1', `apply /team.yaml --prune --dry-run ${flags}`.trim());
  };
  assert.match((await prune(['shop', 'pay'])).stderr, /applied rules: pay, shop\).*--prune-names/s);
  assert.match((await prune(['shop', 'sre'])).stderr, /applied rules: sre; matching but not applied: shop\).*--prune-names/s);
  for (const { code, stderr } of [await prune(['shop', 'all']), await prune(['shop', 'pay'], '--prune-names a.shop.gslb.test')])
    assert.equal(code, 0, stderr);
  for (const rule of ['shop', 'pay', 'all', 'glob']) await run('ns1', `tokens distrust ${rule}`);
});

test('the command line sends a token of almost 16 KiB', async () => {
  const token = signToken(first, { iss: issuer.url, aud: 'gslb', sub: 'kim', exp: 4e9, groups: ['sre', 'x'.repeat(11_500)] });
  const { code, stderr } = await as(token, 'ns1', 'tokens list');
  assert.equal(code, 0, stderr);
});

test('revokes a token although the node fails to list tokens and invitations', async () => {
  const server = createServer(({ method }, response) => {
    response.writeHead(method === 'DELETE' ? 200 : 500, { 'content-type': 'application/json' });
    const failure = { error: 'failed', code: 500, reason: 'internal-error', remedy: 'retry' };
    response.end(JSON.stringify(method === 'DELETE' ? { repeated: false, left_behind: [], unconfirmed: [] } : failure));
  });
  hosts.ns1.start(
    ({ network }) =>
      new Promise((_, reject) => network.adopt(server, 'webhook').on('error', reject).listen({ host: '127.0.0.1', port: 9_001 })),
  );
  await world.pass(100);
  const { stdout, stderr } = await as('secret', 'ns1', 'tokens revoke ci --api http://127.0.0.1:9001');
  assert.match(`${stdout}${stderr}`, /^token ci revoked.*cannot list the tokens/s);
});

test('a key that the provider withdraws ends within ten minutes, and a removed rule ends the fetches', async () => {
  issuer.keys = [second];
  await world.pass(601_000);
  for (const host of both) assert.match((await identityOn(host, tokenOf('kim'))).error, /unknown key "first"/);
  await run('ns1', 'tokens distrust sre');
  const { length } = issuer.requests;
  assert.equal((await identityOn('ns2', tokenOf('kim', second))).reason, 'token-rejected');
  await world.pass(601_000);
  assert.equal(issuer.requests.length, length);
});
