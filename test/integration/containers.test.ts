/** Containers of a real engine as backends: an agent and an overwatch in this process, over real gossip. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pino } from 'pino';
import type { EventOf } from '../../src/events/event.ts';
import { type Agent, startAgent } from '../../src/nodes/agent/agent.ts';
import { machineNodeHost } from '../../src/nodes/machine-node-host.ts';
import { type Overwatch, startOverwatch } from '../../src/nodes/overwatch/overwatch.ts';
import { effectiveStatusOf } from '../../src/projections/servers/effective-status.ts';
import { serverOf } from '../../src/projections/servers/registry.ts';
import { freePort } from '../e2e/overwatch-process.ts';
import { type DockerEngine, engineMissing, startDockerEngine } from '../support/docker-engine.ts';
import { configurationOf } from '../support/given.ts';
import { until } from '../support/until.ts';

const [app, api] = ['app.example.com', 'api.example.com'] as const;
const [token, encryption_key] = ['a token of all services', randomBytes(32).toString('base64')];

describe('containers', { skip: engineMissing }, () => {
  let folder: string;
  let engine: DockerEngine;
  let overwatch: Overwatch;
  let agent: Agent;
  /** Ports of web servers in containers. */
  let port: number;
  let latePort: number;
  const lines: Record<string, unknown>[] = [];

  /** On the overwatch; undefined: it has no such server. */
  const statusOf = (service: string, port: number) => {
    const { state } = overwatch.engine;
    const server = serverOf(state.registry, service, '127.0.0.1', port);
    return server === undefined ? undefined : effectiveStatusOf(state, server);
  };
  const becomes = (service: string, port: number, expected: string | undefined) =>
    until(`${service} at port ${port} is ${expected}`, () => statusOf(service, port)?.status === expected);
  const container = (name: string) => agent.status().docker?.containers.find((one) => one.name === name);

  const backend = (service: string, at: number) => agent.status().backends.find((one) => one.service === service && one.port === at);

  /** A web server that is unhealthy while the file `/tmp/sick` exists. */
  const start = async (name: string, port: number, ...labels: readonly string[]) => {
    const check = ['--health-cmd', 'test ! -e /tmp/sick || (cat /tmp/sick; exit 1)', '--health-interval', '200ms', '--health-retries', '1'];
    const words = labels.flatMap((label) => ['--label', label]);
    const httpd = ['httpd', '-f', '-p', `127.0.0.1:${port}`, '-h', '/tmp'];
    await engine.docker(
      'run',
      '--detach',
      '--network',
      'host',
      '--stop-signal',
      'KILL',
      '--name',
      name,
      ...check,
      ...words,
      'busybox',
      ...httpd,
    );
  };

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'opengslb-containers-'));
    engine = await startDockerEngine('shared');
    const gossipPort = await freePort();
    [port, latePort] = [await freePort(), await freePort()];
    const logger = pino({ level: 'info', base: null }, { write: (line: string) => void lines.push(JSON.parse(line)) });
    overwatch = await startOverwatch(
      {
        path: join(folder, 'config.yaml'),
        version: '1.2.3',
        logger: pino({ level: 'silent' }),
        configuration: configurationOf({
          overwatch: {
            data_dir: join(folder, 'data'),
            identity: { node_id: 'overwatch-1' },
            gossip: { bind_address: `127.0.0.1:${gossipPort}`, encryption_key, preset: 'local' },
            agent_tokens: { [app]: token, [api]: token },
          },
          dns: { listen_address: '127.0.0.1:0', zones: ['example.com'] },
          // Connections succeed whatever the health check in the container finds.
          regions: [{ name: 'eu', servers: [], health_check: { type: 'tcp', interval: '200ms', timeout: '200ms' } }],
          domains: [app, api].map((name) => ({ name, regions: ['eu'] })),
          api: { enabled: true, address: '127.0.0.1:0' },
        }),
      },
      machineNodeHost,
    );
    agent = await startAgent(
      {
        path: join(folder, 'agent.yaml'),
        version: '1.2.3',
        logger,
        environment: {},
        configuration: configurationOf({
          mode: 'agent',
          agent: {
            identity: {
              agent_id: 'web-1',
              region: 'eu',
              service_token: token,
              cert_path: join(folder, 'a.crt'),
              key_path: join(folder, 'a.key'),
            },
            state_dir: join(folder, 'state'),
            host: { private_address: '127.0.0.1' },
            docker: { socket: engine.socket, restarts: { max: 2, window: '10m', backoff: '100ms' } },
            gossip: { bind_address: '127.0.0.1:0', encryption_key, preset: 'local', overwatch_nodes: [`127.0.0.1:${gossipPort}`] },
          },
        }),
      },
      machineNodeHost,
    );
  });
  after(async () => {
    await agent?.stop(0);
    await overwatch?.stop('the test is over');
    await engine?.remove();
    await rm(folder, { recursive: true, force: true });
  });

  test('a healthy container becomes a backend, and one without a usable port is reported with a remedy', async () => {
    await start('web', port, `opengslb.service=${app}`, `opengslb.port=${port}`);
    await becomes(app, port, 'healthy');
    await start('silent', await freePort(), `opengslb.service=${app}`);
    const problem = await until('the agent reports the container', () => container('silent')?.problems[0]);
    assert.deepEqual([problem.reason, container('silent')?.backends], ['it exposes no TCP port', []]);
    assert.match(problem.remedy, /opengslb\.port/);
    assert.equal(lines.filter(({ msg, container: name }) => msg === 'container is not a backend' && name === 'silent').length, 1);
    await engine.docker('rm', '--force', 'silent');
    await until('it is forgotten', () => container('silent') === undefined);
  });

  test('containers of one service are several backends, which end when a container is paused or stopped', async () => {
    const [one, other] = [await freePort(), await freePort()];
    await start('api-1', one, `opengslb.service=${api}`, `opengslb.port=${one}`, 'opengslb.health.path=/missing');
    await start('api-2', other, 'traefik.enable=true', `traefik.http.routers.api.rule=Host(\`${api}\`)`, `opengslb.port=${other}`);
    await becomes(api, other, 'healthy');
    await until('the agent requests the path of the other', () => backend(api, one)?.error?.includes('404') || undefined);
    assert.deepEqual([backend(api, one)?.healthy, backend(api, other)?.healthy], [false, true]);

    await engine.docker('pause', 'api-2');
    await becomes(api, other, undefined);
    await engine.docker('unpause', 'api-2');
    await becomes(api, other, 'healthy');
    const url = `http://127.0.0.1:${overwatch.apiPort}/api/v1/events?type=agent.rejected`;
    const { events } = (await (await fetch(url)).json()) as { events: EventOf<'agent.rejected'>[] };
    const early = events.filter(({ data }) => data.reason === 'service-not-proven');
    assert.deepEqual(early, [], 'claims of a new service wait for the enrollment');
    await engine.docker('rm', '--force', 'api-1', 'api-2');
    await becomes(api, one, undefined);
    await becomes(api, other, undefined);
  });

  test('a container in the network of another one has the addresses of that one', async () => {
    const inside = await freePort();
    const labels = ['--label', `opengslb.service=${api}`, '--label', `opengslb.port=${inside}`];
    const httpd = ['httpd', '-f', '-p', `127.0.0.1:${inside}`, '-h', '/tmp'];
    await engine.docker('run', '--detach', '--network', 'container:web', '--name', 'inside', ...labels, 'busybox', ...httpd);
    await becomes(api, inside, 'healthy');
    await engine.docker('rm', '--force', 'inside');
    await becomes(api, inside, undefined);
  });

  test('a paused container is not restarted, also when it continues', async () => {
    const frozen = await freePort();
    await start('frozen', frozen, `opengslb.service=${api}`, `opengslb.port=${frozen}`, 'autoheal=true');
    await becomes(api, frozen, 'healthy');
    for (let round = 0; round < 3; round += 1) {
      await engine.docker('pause', 'frozen');
      await becomes(api, frozen, undefined);
      await engine.docker('unpause', 'frozen');
      await becomes(api, frozen, 'healthy');
    }
    assert.deepEqual(container('frozen')?.restarts, { count: 0, exhausted: false });
    await engine.docker('rm', '--force', 'frozen');
  });

  test('backends stay while the engine restarts, and changes are noticed after it', async () => {
    const server = () => serverOf(overwatch.engine.state.registry, app, '127.0.0.1', port);
    const before = server();
    assert(before !== undefined);
    await engine.stop();
    await until('the agent misses the engine', () => agent.status().docker?.problem ?? undefined);
    assert.equal(statusOf(app, port)?.status, 'healthy');
    await engine.start();
    await until('the agent has the engine again', () => agent.status().docker?.problem === null);
    assert.equal(server()?.position, before.position, 'it was not registered again');
    await start('late', latePort, `opengslb.service=${api}`, `opengslb.port=${latePort}`);
    await becomes(api, latePort, 'healthy');
  });

  test('an unhealthy container drains although it accepts connections, and is restarted until the limit is reached', async () => {
    const restartable = await freePort();
    await start('ill', restartable, `opengslb.service=${api}`, `opengslb.port=${restartable}`, 'deunhealth.restart.on.unhealthy=true');
    await becomes(api, restartable, 'healthy');
    await engine.docker('exec', 'ill', 'sh', '-c', 'echo no database > /tmp/sick');
    const reason = 'health check of the container failed: no database';
    await until('it drains with the reason', () => statusOf(api, restartable)?.reason === reason);
    assert.equal(statusOf(api, restartable)?.status, 'draining');

    await until('the limit is reached', () => lines.find(({ msg }) => msg === 'restart limit of container reached'));
    assert.deepEqual(container('ill')?.restarts, { count: 2, exhausted: true });
    const reported = () => overwatch.engine.state.claims.get('web-1')?.host?.restarts ?? [];
    await until('the overwatch has both restarts', () => reported().length === 2);
    assert.deepEqual(
      reported().map((restart) => [restart.container, restart.reason]),
      [
        ['ill', reason],
        ['ill', reason],
      ],
    );
    await engine.docker('exec', 'ill', 'rm', '/tmp/sick');
    await becomes(api, restartable, 'healthy');
  });
});
