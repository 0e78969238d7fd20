/** A load balancer whose addresses change: its DNS name is a server of a real overwatch, which clients query. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { startRecursiveResolver } from '../support/recursive-resolver.ts';
import { until } from '../support/until.ts';
import {
  api,
  freePort,
  makeFolder,
  type RunningOverwatch,
  resolve,
  runProgram,
  startOverwatchProcess,
  startWebServer,
} from './overwatch-process.ts';

const [one, two, three, broken] = ['127.0.0.71', '127.0.0.72', '127.0.0.73', '127.0.0.74'] as const;
const balancer = 'my-alb-123.eu-central-1.elb.test';

test('follows the addresses of a DNS name, also without its resolver', { timeout: 300_000 }, async (context) => {
  const port = await freePort(one);
  const servers = await Promise.all([one, two, three].map((address) => startWebServer(address, port)));
  context.after(() => Promise.all(servers.map((server) => server.close())));
  let resolver = await startRecursiveResolver(0, new Map([[balancer, { A: [one, two, broken] }]]));
  context.after(() => resolver.close());
  const made = await makeFolder({ addresses: [one], port });
  context.after(() => made.remove());
  const text = await readFile(made.configFile, 'utf8');
  await writeFile(
    made.configFile,
    text
      .replace(`address: ${one}`, `dns_name: ${balancer}`)
      .replace('overwatch:\n', `overwatch:\n  resolvers: ["${resolver.endpoint}"]\n`)
      .replace('{ name: app.demo.local,', '{ name: app.demo.local, aliases: [demo.local],'),
  );
  let overwatch: RunningOverwatch | undefined;
  context.after(() => overwatch?.end('SIGKILL'));
  const start = async () => (overwatch = await startOverwatchProcess(made.configFile));
  const answers = ({ dnsPort }: RunningOverwatch, ...expected: readonly string[]) =>
    until(`DNS answers ${expected.join(' ')}`, async () => (await resolve(dnsPort)) === expected.join(' '));

  const first = await start();
  await answers(first, one, two);
  await until('the alias at the apex has the same answer', async () => {
    return (await resolve(first.dnsPort, 'demo.local')) === `${one} ${two}`;
  });

  const override = await api(`${first.apiUrl}/overrides/app.demo.local/${two}`, 'PUT', { action: 'drain', reason: 'a new kernel' });
  assert.equal(override.status, 200);
  resolver.names.set(balancer, { A: [two, three] });
  await answers(first, three);
  assert.equal((await api(`${first.apiUrl}/overrides/app.demo.local/${two}`, 'DELETE')).status, 204);
  await answers(first, two, three);

  const { names } = resolver;
  await resolver.close();
  const statusText = async (node: RunningOverwatch) => (await runProgram('status', '--api', node.apiUrl.replace('/api/v1', ''))).stdout;
  const isReported = (node: RunningOverwatch) => () =>
    statusText(node).then(
      (shown) => shown.includes(`app.demo.local: cannot resolve ${balancer}: the resolver refuses connections`) || undefined,
    );
  await until('the status shows the failure', isReported(first));
  assert.equal(await resolve(first.dnsPort), `${two} ${three}`);
  await first.end('SIGKILL');

  const second = await start();
  assert.equal(await resolve(second.dnsPort), `${two} ${three}`, 'the first answer after the restart');
  await until('the status shows the failure again', isReported(second));
  resolver = await startRecursiveResolver(Number(resolver.endpoint.split(':')[1]), names.set(balancer, { A: [one] }));
  await answers(second, one);
  await second.end('SIGTERM');

  const { code, stdout } = await runProgram('replay', join(made.folder, 'data'), '--json');
  assert.equal(code, 0);
  const { recordedDigests } = JSON.parse(stdout) as { recordedDigests: { compared: number; firstDifference: unknown } };
  assert.ok(recordedDigests.compared > 0);
  assert.equal(recordedDigests.firstDifference, null);
});
