/**
 * docs/kubernetes.md works as written: two whole clusters with Traefik, each behind HAProxy, two overwatches, and a client behind unbound.
 * Each test continues the previous one. `test/simulation/kubernetes-guide.test.ts` has the promises of the page that take time.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { read } from '../house/source.ts';
import { becomeRouter, type Cluster, clusterMissing, images, startCluster } from '../support/kubernetes/cluster.ts';
import { loadBalancerMissing, startLoadBalancer } from '../support/kubernetes/load-balancer.ts';
import { type Daemon, run } from '../support/kubernetes/programs.ts';
import { deployWorkloads, signalTraefik } from '../support/kubernetes/workloads.ts';
import { missing } from '../support/programs.ts';
import { startUnbound, type Unbound } from '../support/unbound.ts';
import { until } from '../support/until.ts';
import { answerOf, countDuring, host, observeFor, replaceAgents, reporting, requestThrough, untilAnswer } from './kubernetes-clients.ts';

const blocks = (language: string) =>
  Array.from(read('docs/kubernetes.md').matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\`$`, 'gms')), ([, text = '']) => text);
const [policy = ''] = blocks('yaml');
const overwatches = Array.from(
  blocks('zone')
    .join('')
    .matchAll(/ IN A (\S+)/g),
  ([, address = '']) => address,
);
const loadBalancers = { eu: '192.0.2.80', us: '198.51.100.80' };
const bothClusters = `${loadBalancers.eu} ${loadBalancers.us}`;

/** One file with a context for each cluster. */
function kubeconfigOf(clusters: Readonly<Record<string, Cluster>>): string {
  const own = Object.entries(clusters).map(([name, { kubeconfig }]) => ({ name, file: JSON.parse(readFileSync(kubeconfig, 'utf8')) }));
  return JSON.stringify({
    clusters: own.map(({ name, file }) => ({ ...file.clusters[0], name })),
    users: own.map(({ name, file }) => ({ ...file.users[0], name })),
    contexts: own.map(({ name }) => ({ name, context: { cluster: name, user: name } })),
  });
}

const skip = clusterMissing || loadBalancerMissing || missing('unbound') || missing('dig', 'bind9-dnsutils');

describe('the guide to Kubernetes', { skip }, () => {
  let folder: string;
  let eu: Cluster;
  let us: Cluster;
  let resolver: Unbound;
  const haproxy: { eu?: Daemon; us?: Daemon } = {};
  const unused = new Set(blocks('sh'));
  const step = (title: string, body: (context: TestContext) => Promise<void>) =>
    test(
      title,
      reporting(() => [eu, us], body),
    );

  function block(start: string): string {
    const found = blocks('sh').find((text) => text.startsWith(start)) ?? assert.fail(`the guide has no command ${start}`);
    unused.delete(found);
    return found;
  }

  function type(start: string, flags = ''): Promise<string> {
    const env = { IMAGE: images.opengslb, HOME: folder, KUBECONFIG: join(folder, 'kubeconfig') };
    return run(['bash', '-ec', `${block('opengslb()')}${block(start).trim()} ${flags}`], { env, cwd: folder });
  }

  async function failsNoRequest(context: TestContext, action: () => Promise<unknown>): Promise<void> {
    const results = await countDuring(requestThrough(resolver.port), action);
    context.diagnostic(`responses: ${JSON.stringify(results)}`);
    assert.deepEqual(
      Object.entries(results).filter(([result]) => !(result in loadBalancers)),
      [],
    );
  }

  async function equip(name: keyof typeof loadBalancers, cluster: Cluster): Promise<void> {
    await deployWorkloads(cluster, { address: loadBalancers[name], host, text: name });
    haproxy[name] = await startLoadBalancer(cluster, loadBalancers[name], folder);
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'opengslb-guide-'));
    await becomeRouter();
    const starts = [
      startCluster(1, '192.0.2.0/24').then((cluster) => equip('eu', (eu = cluster))),
      startCluster(2, '198.51.100.0/24').then((cluster) => equip('us', (us = cluster))),
    ];
    // A cluster that is still starting when the other one fails would not be closed.
    await Promise.allSettled(starts);
    await Promise.all(starts);
    symlinkSync(resolve('config'), join(folder, 'config'));
    writeFileSync(join(folder, 'kubeconfig'), kubeconfigOf({ eu, us }), { mode: 0o600 });
    writeFileSync(join(folder, 'gslb.yaml'), policy);
    resolver = await startUnbound({ folder, caches: true, nameservers: { 'apps.example.com': overwatches } });
  });
  after(async () => {
    await Promise.all([resolver?.end(), haproxy.eu?.kill(), haproxy.us?.kill(), eu?.close(), us?.close()]);
    rmSync(folder, { recursive: true, force: true });
  });

  step('leads from two clusters to one name', async () => {
    for (const start of ['helm install ns1', 'helm install ns2', 'opengslb apply', 'for cluster']) await type(start);
    await untilAnswer(overwatches, bothClusters);
    const shown = await type('dig @');
    assert.match(shown, /^(192\.0\.2|198\.51\.100)\.80\n/);
    assert.match(shown, /default\/shop/);
  });

  async function updateShop(cluster: Cluster): Promise<void> {
    await cluster.kubectl(['rollout', 'restart', 'deployment/shop']);
    await cluster.kubectl(['rollout', 'status', 'deployment/shop']);
    const pods = () => cluster.request<{ items: unknown[] }>('GET', '/api/v1/namespaces/default/pods?labelSelector=app%3Dshop');
    await until('the old pod is gone', async () => (await pods()).items.length === 1, { pause: 250 });
  }

  step('fails no request and changes no answer during updates of the application and of an agent', async (context) => {
    const upgrade = () => replaceAgents(eu, () => type('helm upgrade', '--set agent.podLabels.release=next'));
    // The other cluster would hide a missing one from the client.
    const look = async () => (await Promise.all(overwatches.map((overwatch) => answerOf(overwatch)))).join(', ');
    const answers = await countDuring(look, () =>
      failsNoRequest(context, () => upgrade().then(() => Promise.all([eu, us].map(updateShop)))),
    );
    assert.deepEqual(Object.keys(answers), [`${bothClusters}, ${bothClusters}`], JSON.stringify(answers));
  });

  step('fails no request when a cluster is drained, and then stops', (context) =>
    failsNoRequest(context, async () => {
      assert.match(await type('opengslb drain'), /safe to stop/);
      await signalTraefik(eu, 'SIGSTOP');
      // A stopped Traefik would respond later, so the client must not get its address at all.
      assert.deepEqual(Object.keys(await countDuring(requestThrough(resolver.port), () => observeFor(1_000))), ['us']);
      await signalTraefik(eu, 'SIGCONT');
      await type('opengslb undrain');
      await untilAnswer(overwatches, bothClusters);
    }),
  );

  const inEu = (line: string) => eu.kubectl(['--namespace=opengslb', ...line.split(' ')]);
  const onNs1 = (line: string) => inEu(`exec ns1-overwatch-0 -- opengslb ${line}`);

  step('removes a dead load balancer also from the overwatch in its cluster, and returns it', async (context) => {
    haproxy.eu?.signal('SIGSTOP');
    const timeMs = await untilAnswer(overwatches, loadBalancers.us);
    const explanation = await onNs1(`explain ${host}`);
    haproxy.eu?.signal('SIGCONT');
    context.diagnostic(`${timeMs} ms`);
    // This reason applies only while the checks of ns1 pass, so they do not go through HAProxy.
    assert.match(explanation, /^192\.0\.2\.80 .* unhealthy by health checks: its load balancer fails from ns2/m);
    await untilAnswer(overwatches, bothClusters);
  });

  step('denies no name and creates no second key when the first overwatch loses its volume', async (context) => {
    const keys = await onNs1('dnssec ds');
    async function loseAndReplace(): Promise<void> {
      await inEu('scale statefulset/ns1-overwatch --replicas=0');
      await inEu('wait pod/ns1-overwatch-0 --for=delete --timeout=2m');
      await eu.onNode(['find', '/var/lib/volume', '-mindepth', '1', '-delete']);
      await inEu('scale statefulset/ns1-overwatch --replicas=1');
      const log = () => inEu('logs ns1-overwatch-0 --container=set-up').catch(String);
      await until('the pod waits', async () => /has existed before/.test(await log()), { withinMs: 120_000, pause: 1_000 });
      await type('token=');
      await untilAnswer(overwatches, bothClusters);
    }
    const answers = await countDuring(
      () => answerOf(overwatches[0]!),
      () => failsNoRequest(context, loseAndReplace),
    );
    context.diagnostic(`answers of ns1: ${JSON.stringify(answers)}`);
    const permitted = [...Object.values(loadBalancers), 'ESERVFAIL', 'ETIMEOUT', 'ECONNREFUSED'];
    assert.deepEqual(
      Object.keys(answers).filter((answer) => answer.split(' ').some((part) => !permitted.includes(part))),
      [],
    );
    assert.equal(await onNs1('dnssec ds'), keys);
    assert.doesNotMatch(await inEu('logs ns1-overwatch-0'), /zone keys created/);
  });

  test('has no other command', () => assert.deepEqual([...unused], []));
});
