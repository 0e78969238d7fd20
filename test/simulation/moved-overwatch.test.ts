/** Follows the section of `docs/replace-an-overwatch.md` about a new address, with an agent whose file names only the old one. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeAuthority } from '../../src/cluster/identity/certificate.ts';
import { keyPem, pemOf } from '../../src/cluster/identity/own-certificate.ts';
import { addresses, blocksOf, sectionsOf, service, zone } from './installation.ts';
import { createOperator, dataFolder, type Operator } from './operator.ts';

const moved = '192.0.2.54';
const [, sed, , ...commands] = blocksOf(sectionsOf('docs/replace-an-overwatch.md', 'The address has changed'), 'sh').split('\n');

async function install(seed: number): Promise<Operator> {
  const operator = createOperator(seed);
  const { run } = operator;
  await run('ns1', `init --zone ${zone} --address ${addresses.ns1} --server-network 192.0.2.0/24`);
  operator.write('ns1', 'gslb.yaml', JSON.stringify({ regions: [{ name: 'eu' }], domains: [{ name: service, regions: ['eu'] }] }));
  await run('ns1', 'apply gslb.yaml');
  await run('ns1', 'invite overwatch');
  await run('ns2', `join TOKEN --address ${addresses.ns2}`);
  await operator.untilDig('ns1', `ns2.${zone}`, addresses.ns2);
  return operator;
}

async function joinAgent({ run }: Operator): Promise<void> {
  await run('ns1', `invite agent --service ${service}:80`);
  await run('web1', `join TOKEN --address ${addresses.web1}`);
}

/** The world has neither `sed` nor `openssl`, so this has their effect. The recovery campaign runs them. */
async function move({ hosts, edit, write, follow }: Operator): Promise<void> {
  hosts.ns1.move([moved]);
  const [, script, paths] = /^sed -i '(.*)' (.*)/.exec(sed);
  const [, from, to, flags] = script.split('/');
  for (const path of paths.split(' ')) edit('ns1', path.replace('~', '/root'), new RegExp(from, flags), to);
  hosts.ns1.boot();
  const authority = await hosts.client.call(async (io) => makeAuthority(io.randomness, 'ns1', [moved, '127.0.0.1']));
  write('ns1', `${dataFolder}/credentials/api.crt`, pemOf(authority));
  write('ns1', `${dataFolder}/credentials/api.key`, keyPem(authority.privateKey));
  await follow(`\`\`\`sh\n${commands.join('\n')}\`\`\``);
}

async function assertFollowed({ untilShown, untilDig, eventually, json }: Operator): Promise<void> {
  await untilShown('ns2', 'peers list', /192\.0\.2\.54.* connected /);
  await untilDig('ns2', `ns1.${zone}`, moved);
  await untilShown('ns1', 'peers list', ' connected ');
  await eventually(async () => {
    const { overwatches } = await json('web1', 'agent status');
    const link = overwatches.find(({ address }) => address === `${moved}:7946`);
    assert(link?.current && link.acknowledged > 0, JSON.stringify(overwatches));
  }, 120_000);
  await untilDig('ns1', service, addresses.web1);
}

test('a peer that was down during the move serves the new address, connects to it and tells the agent', async () => {
  const operator = await install(1);
  await joinAgent(operator);
  await operator.world.pass(30_000);
  await operator.stop('ns2');
  await move(operator);
  await operator.start('ns2');
  await assertFollowed(operator);
});

test('an agent follows although it reaches the peer only after the move', async () => {
  const operator = await install(2);
  const resume = operator.processOf('ns2').pause();
  await joinAgent(operator);
  await operator.world.pass(30_000);
  await move(operator);
  resume();
  await assertFollowed(operator);
});
