/**
 * Installations of the newest release are upgraded one overwatch at a time, by docs/upgrading.md, while a client asks both. Their files stay
 * as they are, so the two releases have different defaults meanwhile. No name may lose its answer, no step may stop, and nobody is paged.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { parse, stringify } from 'yaml';
import { app, gossipKeys, type NodeName, siteNumbers, tokens } from './configurations.ts';
import { setupFlags } from './fleet-data.ts';
import { buildCommit, checkout, newestRelease, type Program } from './programs.ts';
import { noResponse } from './query.ts';
import { answerOf, becomes, openSite, type Site } from './site.ts';

const overwatches = ['overwatch-1', 'overwatch-2'] as const;
/** Its primary has only IPv6, so its A answer depends on the default of `dns.address_families`. */
const split = 'split.shop.test';

/** A restart may take longer than `group_wait`. `problems: true` then asks for messages about it, whatever the defaults are. */
const slowRestartMs = 5_000;
const isOfRestart = ({ key, text }): boolean => key.startsWith('problem:peer-unreachable') || text.includes('not compared yet');

const fileOf = (site: Site, node: NodeName) => parse(readFileSync(join(site.folder, `${node}.yaml`), 'utf8'));
const write = (site: Site, node: NodeName, file: object) => site.write(`${node}.yaml`, stringify(file, { aliasDuplicateObjects: false }));

function namesAndPager(site: Site, health_check?: object): object {
  const at = (service: string, address: string) => ({ service, address, port: site.webPort });
  return {
    regions: [
      { name: 'east', health_check, servers: [at(app, '127.0.1.1'), at(split, '::1')] },
      { name: 'west', health_check, servers: [at(app, '127.0.1.2'), at(split, '127.0.1.2')] },
    ],
    domains: [app, split].map((name) => ({ name, regions: ['east', 'west'], routing_algorithm: 'failover' })),
    webhooks: [{ name: 'pager', url: site.url('overwatch-2', 'web'), problems: true }],
  };
}

const start = (site: Site, program: Program, node: NodeName) =>
  site.start(program, node, async () => (await site.query(node, { name: app })) === answerOf(1));

async function byInit(site: Site, old: Program): Promise<string> {
  const addNames = (node: NodeName) => {
    const file = fileOf(site, node);
    file.overwatch.notifications = { group_wait: '1s' };
    write(site, node, { ...file, ...namesAndPager(site) });
  };
  await site.run(old, `init --zone shop.test ${setupFlags(site, 'overwatch-1')}`);
  addNames('overwatch-1');
  await start(site, old, 'overwatch-1');
  // DNS opens before the API.
  await becomes(async () => (await site.attempt(old, 'peers list --context overwatch-1')).code, 0);
  const invitation = await site.run(old, 'invite overwatch --context overwatch-1');
  await site.run(old, `join ${invitation.trim()} ${setupFlags(site, 'overwatch-2')}`);
  addNames('overwatch-2');
  await start(site, old, 'overwatch-2');
  return 'overwatch-1';
}

/** `fileFor`: without the settings that each of these files needs for its ports, folders and tokens. */
async function byFile(site: Site, old: Program, fileFor: (peers: readonly object[], at: (listener) => string) => object): Promise<string> {
  const configure = (node: NodeName, peers: readonly object[]) => {
    const at = (listener) => `127.0.0.1:${site.port(node, listener)}`;
    const file = fileFor(peers, at);
    const dnssec = { ...file.overwatch.dnssec, bootstrap: node === 'overwatch-1' };
    write(site, node, {
      ...file,
      dns: { ...file.dns, listen_address: at('dns') },
      overwatch: { ...file.overwatch, identity: { node_id: node }, data_dir: node, dnssec, notifications: { group_wait: '1s' } },
      api: { enabled: true, address: at('api'), tokens: [{ name: 'operator', role: 'admin', kind: 'human', token: tokens.admin }] },
    });
  };
  const peers = [];
  for (const node of overwatches) {
    configure(node, []);
    const fingerprint = (await site.run(old, `dnssec identity --config ${node}.yaml`)).trim();
    peers.push({ url: `https://127.0.0.1:${site.port(node, 'keySync')}`, fingerprint });
  }
  for (const node of overwatches) configure(node, peers);
  await Promise.all(overwatches.map((node) => start(site, old, node)));
  return 'both';
}

const byMinimalFile = (site: Site, old: Program) =>
  byFile(site, old, (peers, at) => ({ overwatch: { peers, peer_address: at('keySync') }, ...namesAndPager(site) }));

/** The files of the original write out their defaults. */
const byOriginalFile = (site: Site, old: Program) =>
  byFile(site, old, (peers, at) => ({
    mode: 'overwatch',
    overwatch: {
      agent_tokens: { [app]: tokens.agent },
      gossip: { bind_address: at('gossip'), encryption_key: gossipKeys[0], probe_interval: '1s', probe_timeout: '500ms' },
      validation: { enabled: true, check_interval: '30s', check_timeout: '5s' },
      stale: { threshold: '30s', remove_after: '5m' },
      dnssec: { enabled: true, algorithm: 'ECDSAP256SHA256', key_sync: { listen_address: at('keySync'), peers, poll_interval: '1h' } },
    },
    dns: { default_ttl: 30, return_last_healthy: false, zones: ['shop.test'] },
    metrics: { enabled: true, address: at('metrics') },
    logging: { level: 'info', format: 'json' },
    ...namesAndPager(site, { type: 'http', interval: '2s', timeout: '1s', path: '/health', failure_threshold: 3, success_threshold: 2 }),
  }));

const installations = [
  ['init', siteNumbers.upgradeOfInit, byInit],
  ['a minimal file', siteNumbers.upgradeOfMinimalFile, byMinimalFile],
  ['a file of the original', siteNumbers.upgradeOfOriginalFile, byOriginalFile],
] as const;

for (const [source, number, install] of installations)
  test(`an installation from ${source} keeps its answers, and pages nobody`, async (context) => {
    const old = await buildCommit(newestRelease);
    const site = await openSite(number, { hasServers: false });
    context.after(() => site.close());
    const alerts = new Set<string>();
    const receiver = createServer(async (request, response) => {
      for (const cause of (await json(request)).causes) if (cause.status === 'firing' && !isOfRestart(cause)) alerts.add(cause.key);
      response.end();
    });
    const listeners = [
      receiver.listen(site.port('overwatch-2', 'web'), '127.0.0.1'),
      ...['127.0.1.1', '127.0.1.2', '::1'].map((address) => createServer((_, response) => response.end()).listen(site.webPort, address)),
    ];
    context.after(() => Promise.all(listeners.map((server) => server.close().closeAllConnections())));
    await Promise.all(listeners.map((server) => once(server, 'listening')));

    const contextName = await install(site, old);
    const compare = (program: Program) => site.attempt(program, `status --all --json --context ${contextName}`);
    await becomes(async () => (await compare(old)).code, 0, 1_000);
    const problemsBefore = JSON.parse((await compare(old)).stdout).problems.map(({ code }) => code);
    const alertsBefore = [...alerts];

    const wrong = new Set<string>();
    let [restarting, rounds] = [undefined, 0];
    let isAsking = true;
    const asking = (async () => {
      for (; isAsking && rounds < 20_000; rounds += 1, await pause(20))
        for (const node of overwatches) {
          const mayBeSilent = restarting === node;
          const found = [await site.query(node, { name: app }), await site.query(node, { name: split, type: 'AAAA' })];
          for (const [index, answer] of found.entries())
            if (answer !== [answerOf(1), '::1'][index] && !(answer === noResponse && (mayBeSilent || restarting === node)))
              wrong.add(`${node}: ${answer}`);
        }
    })();
    context.after(() => {
      isAsking = false;
      return asking;
    });

    for (const node of overwatches) {
      await site.run(old, `backup ${node}.tar.gz --config ${node}.yaml`);
      await site.run(checkout, `config validate ${node}.yaml`);
      restarting = node;
      await site.stop(node);
      await pause(slowRestartMs);
      await start(site, checkout, node);
      restarting = undefined;
      await becomes(async () => (await compare(checkout)).code, 0, 1_000);
      // These rounds outlast the next comparison of the peers, and the wait before a message.
      const enough = rounds + 300;
      await becomes(async () => rounds >= enough, true);
      const { code, stdout } = await compare(checkout);
      const { problems, notes } = JSON.parse(stdout);
      assert.deepEqual([code, problems.filter((problem) => !problemsBefore.includes(problem.code))], [0, []]);
      const differ = install !== byInit && node === 'overwatch-1';
      assert.deepEqual(
        notes.map(({ subject }) => subject),
        differ ? [split] : [],
      );
      assert.doesNotMatch(site.output(node), /is retired/);
    }
    assert.deepEqual([[...wrong], [...alerts]], [[], alertsBefore]);
    assert.equal(await site.query('overwatch-2', { name: split }), answerOf(2));
  });
