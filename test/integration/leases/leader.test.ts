/** The leader of several overwatches with real stores, and the commands that run on their hosts. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { etcdMissing, startEtcd, startEtcdCluster } from '../../support/etcd-server.ts';
import { claims, heartbeat, pinned, received } from '../../support/given.ts';
import { postgresMissing, startPostgres } from '../../support/postgres-server.ts';
import { until } from '../../support/until.ts';
import { type ElectingNode, openLink, openSite, runNode, type Site, spawnNode, ttlMs } from './electing-nodes.ts';

/** The node whose command ran last for each node, if it was the one of a leader. */
function leadersOf(site: Site): readonly string[] {
  const last = new Map(site.hooks().map(({ name, hook }) => [name, hook]));
  return [...last].flatMap(([name, hook]) => (hook === 'gained' ? [name] : []));
}

const onlyLeader = (site: Site, ...names: readonly string[]) =>
  until(`one of ${names} is the only leader`, () => {
    const leaders = leadersOf(site);
    return leaders.length === 1 && names.includes(leaders[0]!) ? leaders[0] : undefined;
  });

/** Of all writes of records, in their order. */
const tokensIn = (site: Site) => (existsSync(site.writes) ? readFileSync(site.writes, 'utf8').trim().split('\n').map(Number) : []);

/** As an agent on the host of the node reports it. */
function describeHost({ engine, name }: ElectingNode, priority: number): void {
  const host = { publicAddresses: [], privateAddress: null, priority, capabilities: [], restarts: [] };
  engine.observe(pinned(name), received(heartbeat(1, { agent: name, claims: { ...claims(), host } })));
}

describe('the leader of overwatches', { timeout: 240_000 }, () => {
  test('is replaced after a kill and a pause, while members of etcd fail', { skip: etcdMissing }, async (context) => {
    const members = await startEtcdCluster(3);
    context.after(() => Promise.all(members.map((member) => member.remove())));
    const site = openSite(context);
    const names = ['a', 'b', 'c'];
    const etcd = { etcd: { endpoints: members.map(({ url }) => url) } };
    const nodes = new Map(names.map((name) => [name, spawnNode(site, name, etcd)]));
    const first = await onlyLeader(site, ...names);
    await until('the others stopped the work of a leader', () => site.hooks().length === 3);

    const killed = nodes.get(first)!;
    killed.kill('SIGKILL');
    await once(killed, 'exit');
    await members[0]!.kill();
    const others = names.filter((name) => name !== first);
    const second = await until('another node is the leader', () => leadersOf(site).find((name) => name !== first));

    // It is the leader in its own view until it asks the store: its command runs soon after its process continues.
    const paused = nodes.get(second)!;
    paused.kill('SIGSTOP');
    const third = others.find((name) => name !== second)!;
    await until('the last node is the leader', () => leadersOf(site).includes(third));
    // The lease of the writer can expire later than that of the leader, so a shorter pause could leave the paused node as the writer.
    const written = tokensIn(site).length;
    await until('the last node writes records', () => tokensIn(site).length > written);
    const continuedAt = Date.now();
    paused.kill('SIGCONT');
    const lost = await until('the paused leader stops its work', () =>
      site.hooks().find(({ name, hook, at }) => name === second && hook === 'lost' && at >= continuedAt),
    );
    assert(lost.at - continuedAt < ttlMs, `its command ran ${lost.at - continuedAt} ms after it continued`);

    // A crashed leader left its work running.
    spawnNode(site, first, etcd);
    await onlyLeader(site, third);

    // The writer has a lease of its own, which the third node may have held all the time.
    nodes.get(third)!.kill('SIGKILL');
    await until('a second node has written records', () => new Set(tokensIn(site)).size > 1);

    // No receiver rejects them, so a write that began before the pause may end after it; all others keep the order of the tokens.
    const tokens = tokensIn(site);
    const late = tokens.filter((token, index) => token < Math.max(...tokens.slice(0, index)));
    assert(late.length <= 1, `${late.length} late writes`);
  });

  test('goes on while it is cut off from the store, until it learns of the next one', { skip: postgresMissing }, async (context) => {
    const server = await startPostgres();
    context.after(() => server.remove());
    const link = await openLink(context, server.port);
    const site = openSite(context);
    const at = (port: number) => ({ postgres: { url: `postgres://postgres@127.0.0.1:${port}/postgres` } });
    spawnNode(site, 'a', at(link.port));
    await onlyLeader(site, 'a');
    const writer = await until('it writes records', () => tokensIn(site)[0]);
    spawnNode(site, 'b', at(server.port));
    await until('the other one is a standby', () => site.hooks().find(({ name }) => name === 'b'));

    link.cut();
    await until('both are leaders', () => leadersOf(site).length === 2);
    await until('the other one writes records', () => tokensIn(site).at(-1) !== writer);
    link.restore();
    await onlyLeader(site, 'b');
    // Its permission ended before another node could get the lease.
    assert.deepEqual(
      tokensIn(site),
      tokensIn(site).toSorted((one, other) => one - other),
    );
  });

  test('has the highest priority, and leaves for a cordon or a failed command', { skip: postgresMissing }, async (context) => {
    const server = await startPostgres();
    context.after(() => server.remove());
    const postgres = { postgres: { url: server.url, events: false } };
    const site = openSite(context);
    const broken = ['sh', '-c', 'echo port 443 is in use; exit 1'];
    const a = await runNode(context, site.settingsOf('a', postgres));
    await onlyLeader(site, 'a');
    const [b, c] = await Promise.all([
      runNode(context, site.settingsOf('b', postgres)),
      runNode(context, site.settingsOf('c', postgres, broken)),
    ]);
    describeHost(b, 90);
    describeHost(c, 80);
    await until('both are standbys', () => site.hooks().length === 3);

    a.engine.observe({ type: 'agent.cordoned', data: { agent: 'a', reason: 'maintenance' } });
    await onlyLeader(site, 'b');
    await b.stop('maintenance');
    await until('its host cannot do the work', () => c.lines.find(({ msg, attempt }) => msg === 'leader hook failed' && attempt === 3));
    // A cordoned host is better than one that does not work.
    await onlyLeader(site, 'a');

    const [shown] = await until('the failed node names the leader', async () => {
      const response = await fetch(`http://127.0.0.1:${c.apiPort}/api/v1/leases`);
      const { leases } = (await response.json()) as { leases: readonly { holder: string | null; problem: string | null }[] };
      return leases[0]?.holder?.startsWith('a (') ? leases : undefined;
    });
    assert.equal(shown!.problem, 'on_gained failed: ended with code 1');
    const metrics = await (await fetch(`http://127.0.0.2:${a.metricsPort}/metrics`)).text();
    assert.match(metrics, /^opengslb_lease_held\{lease="lb-leader"\} 1$/m);
    assert.match(metrics, /^opengslb_lease_holder\{lease="lb-leader",holder="a \([0-9a-f]{8}\)"\} 1$/m);
  });

  test('goes on without its store, also after a restart, and stops its work with the node', { skip: etcdMissing }, async (context) => {
    const server = await startEtcd();
    context.after(() => server.remove());
    const site = openSite(context);
    const settings = (name: string) => site.settingsOf(name, { etcd: { endpoints: [server.url] } });
    const a = await runNode(context, settings('a'));
    await onlyLeader(site, 'a');
    await server.kill();
    await until('the store fails', () => a.lines.find(({ msg }) => msg === 'lease store failed'));
    const b = await runNode(context, settings('b'));
    await until('it has no store', () => b.lines.find(({ msg }) => msg === 'lease store failed'));
    await a.stop('update');
    const again = await runNode(context, settings('a'));
    await until('it continues', () => again.lines.find(({ msg }) => msg === 'last lease continues unconfirmed'));
    await until('its work runs again', () => site.hooks().length === 3);
    await server.start();
    await until('the other one is a standby', () => site.hooks().find(({ name }) => name === 'b'));
    assert.deepEqual(
      site.hooks().map(({ name, hook }) => `${name} ${hook}`),
      ['a gained', 'a lost', 'a gained', 'b lost'],
    );
  });
});
