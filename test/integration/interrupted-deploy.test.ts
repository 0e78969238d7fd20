/**
 * Deployments to a real engine that end at any request, as with `kill -9`: the next one completes them, and one that fails leaves the service
 * running.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { applySteps } from '../../src/cli/deployment/apply-steps.ts';
import { parseDeployment } from '../../src/cli/deployment/definition.ts';
import type { DefinedDeployment } from '../../src/cli/deployment/deployment-schema.ts';
import { readExisting } from '../../src/cli/deployment/engine-state.ts';
import { planSteps } from '../../src/cli/deployment/plan.ts';
import type { Service } from '../../src/cli/deployment/services.ts';
import { createEngineClient, type EngineClient } from '../../src/inputs/discovery/docker/engine-client.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { type DockerEngine, engineMissing, startDockerEngine } from '../support/docker-engine.ts';

/** After this number of changes, no request is sent any more. `died` resolves then. */
function dyingAfter(engine: EngineClient, changesMax: number): { readonly engine: EngineClient; readonly died: Promise<'died'> } {
  let changes = 0;
  let die = (_: 'died') => {};
  const died = new Promise<'died'>((resolve) => {
    die = resolve;
  });
  const guard = async <T>(method: string | undefined, send: () => Promise<T>): Promise<T> => {
    if (changes >= changesMax) {
      die('died');
      return new Promise<T>(() => {});
    }
    if (method !== undefined) changes += 1;
    return send();
  };
  return {
    died,
    engine: {
      ...engine,
      request: (request, schema) => guard(request.method, () => engine.request(request, schema)),
      bytes: (request) => guard(request.method, () => engine.bytes(request)),
    },
  };
}

describe('interrupted deployments', { skip: engineMissing }, () => {
  let docker: DockerEngine;
  let engine: EngineClient;

  const service = (version: number, isReady: boolean, settings: Partial<Service> = {}): DefinedDeployment => {
    const command = ['sh', '-c', `trap exit TERM; ${isReady ? 'touch /tmp/ready' : ':'}; sleep 1000000 & wait`];
    const health = { command: ['test', '-e', '/tmp/ready'], interval: '100ms', retries: 2 };
    const app = { image: 'busybox', command, health, environment: { VERSION: version }, ...settings };
    return parseDeployment({ name: 'test', services: { app }, networks: { one: {}, other: {} } }, 'test');
  };
  const deploy = async (deployment: DefinedDeployment, by = engine) => {
    const steps = planSteps(deployment, await readExisting(engine, deployment));
    await applySteps(steps, { engine: by, deployment, signal: new AbortController().signal, started: () => {} });
  };
  /** Name, state and networks of each container. */
  const containers = async () => {
    const { containers } = await readExisting(engine, service(1, true));
    const states = containers.map(async ({ name, isRunning }) => {
      const format = '{{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}';
      const networks = await docker.docker('inspect', '--format', format, name);
      return `${name} ${isRunning ? 'running' : 'stopped'} ${networks}`;
    });
    return Promise.all(states);
  };

  before(async () => {
    docker = await startDockerEngine('own');
    engine = createEngineClient(machine, docker.socket);
  });
  after(() => docker?.remove());

  for (const [title, changesMax, settings] of [
    ['between its two renames', 4, {}],
    ['while the old container is stopped', 3, { ports: [{ host: 8082, container: 80 }] }],
  ] as const) {
    test(`a replacement that ended ${title}`, async () => {
      await deploy(service(1, true, settings));
      const dying = dyingAfter(engine, changesMax);
      assert.equal(await Promise.race([deploy(service(2, true, settings), dying.engine), dying.died]), 'died');
      const left = `after ${(await containers()).join(', ')}`;
      await assert.rejects(deploy(service(3, false, settings)), /unhealthy/, left);
      assert.deepEqual(await containers(), ['app running one other'], left);
    });
  }

  test('a container that was created, and had not joined all networks', async () => {
    await deploy({ ...service(1, true), services: [] });
    const dying = dyingAfter(engine, 1);
    assert.equal(await Promise.race([deploy(service(1, true), dying.engine), dying.died]), 'died');
    await deploy(service(1, true));
    assert.deepEqual(await containers(), ['app running one other']);
  });
});
