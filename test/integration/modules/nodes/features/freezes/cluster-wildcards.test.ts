/** The names of Kubernetes clusters in the responses about their wildcard. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { makeCertificate } from '../../../../../../src/cluster/identity/certificate.ts';
import { machine } from '../../../../../../src/platform/host/machine.ts';
import { clusterTokenName } from '../../../../../../src/projections/kubernetes/cluster-token.ts';
import { apps, hostOfCluster, inviting, reporting, shop, withWildcard } from '../../../../../support/clusters.ts';
import { b, order, pinned } from '../../../../../support/given.ts';
import { runApi, start } from '../../../../../support/running-api.ts';
import { until } from '../../../../../support/until.ts';

test('a freeze and a failover list the names of the wildcard, and the list of agents marks clusters', async (context) => {
  const configuration = withWildcard({ routing_algorithm: 'failover', failback: 'manual', answers: undefined });
  const { ask, engine } = await runApi(context, { configuration, intent: true });
  const blog = 'blog.apps.example.com';
  for (const [cluster, ...names] of [
    ['eu', {}, { name: blog }],
    ['us', { addresses: [b] }],
  ]) {
    await engine.execute({ ...order(inviting(cluster)), origin: { node: 'test', id: '0'.repeat(12) } });
    const { der, fingerprint } = makeCertificate(machine.randomness, { role: 'agent', id: cluster, now: start });
    engine.observe(
      pinned(cluster, {
        region: cluster,
        services: [clusterTokenName(cluster)],
        certificate: Buffer.from(der).toString('base64'),
        fingerprint,
      }),
    );
    await until(() => engine.state.trust.has(cluster), { pause: 0 });
    await engine.execute(order(reporting(cluster, { names: names.map(hostOfCluster) })));
  }
  const { body: chosen } = await ask('PUT', `/domains/${apps}/primary`, { body: { to: 'us' } });
  assert.deepEqual(chosen.derived_names, { switched: [shop], left: [blog] });
  const { body: frozen } = await ask('POST', '/freezes', { body: { services: [apps], expires_in: '30m' } });
  assert.deepEqual(frozen.freezes[0].derived_names.sort(), [blog, shop]);
  const [agent] = (await ask('GET', '/overwatch/agents')).body.agents;
  assert.deepEqual([agent.of_cluster, agent.services], [true, [apps]]);
});
