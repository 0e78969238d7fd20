/**
 * Executes the steps of a plan, one container at a time. A container has the name of its service only after it was healthy, so one that is
 * incomplete is never mistaken for the service. A replacement keeps the old container until then:
 *
 *     create NAME.next --> start --> healthy --> rename the old one, then the new one --> drain, stop and remove the old one
 *          ^                 |
 *          |                 +-----> unhealthy, stopped or cancelled --> remove NAME.next, start the old one if it was stopped
 *          +-- the old one is stopped before the start if both cannot run at the same time
 *
 * The next deployment removes containers that a crash of this process leaves.
 */
import { setTimeout } from 'node:timers/promises';
import { z } from 'zod';
import { describeError, ProgramError } from '../../base/program-error.ts';
import type { EngineClient } from '../../inputs/discovery/docker/engine-client.ts';
import type { EngineError } from '../../inputs/discovery/docker/engine-error.ts';
import { containerSettings, deploymentLabel, endpointSettings, type MountedVolume } from './container-settings.ts';
import type { DefinedDeployment, DefinedService } from './definition.ts';
import { nextName, previousName, type Step } from './plan.ts';
import { waitUntilHealthy } from './wait-until-healthy.ts';

/** How long a container has to stop before the engine ends it. */
const stopSeconds = 10;

export interface ApplyOptions {
  readonly engine: EngineClient;
  readonly deployment: DefinedDeployment;
  /** Cancels the current step, and undoes it. */
  readonly signal: AbortSignal;
  /** Called before each step. */
  readonly started: (step: Step) => void;
}

/** Rejects with a `ProgramError` or an `EngineError`. The failed step is undone, and later ones are not executed. */
export async function applySteps(steps: readonly Step[], options: ApplyOptions): Promise<void> {
  for (const step of steps) {
    if (options.signal.aborted) throw cancelled();
    options.started(step);
    await applyStep(step, options);
  }
}

const cancelled = () => new ProgramError('deployment cancelled', 'run the command again to complete it');
const nothing = z.unknown();

async function applyStep(step: Step, { engine, deployment, signal }: ApplyOptions): Promise<void> {
  const calls = callsOf(engine);
  switch (step.kind) {
    case 'create-network': {
      const { subnet } = step.settings;
      const pool = subnet === undefined ? {} : { IPAM: { Config: [{ Subnet: subnet }] } };
      const labels = { [deploymentLabel]: deployment.name };
      await engine.request({ method: 'POST', path: '/networks/create', body: { Name: step.name, Labels: labels, ...pool } }, nothing);
      return;
    }
    case 'remove-network':
      await engine.request({ method: 'DELETE', path: `/networks/${step.id}` }, nothing);
      return;
    case 'rename':
      return calls.rename(step.container.id, step.name);
    case 'start':
      return calls.start(step.container.id);
    case 'remove':
      await calls.stop(step.container.id);
      return calls.remove(step.container.id);
    case 'create': {
      const id = await createContainer({ name: nextName(step.name), service: step.service, keptVolumes: [] }, deployment, engine);
      await startHealthy(id, step.name, { calls, engine, signal }).catch((error) => undo(error, () => calls.discard(id)));
      return calls.rename(id, step.name);
    }
    case 'replace': {
      const { name, service, container: old, keptVolumes, stopsFirst, drainMs } = step;
      const id = await createContainer({ name: nextName(name), service, keptVolumes }, deployment, engine);
      try {
        if (stopsFirst !== null) await calls.stop(old.id);
        await startHealthy(id, name, { calls, engine, signal });
      } catch (error) {
        return undo(error, async () => {
          await calls.discard(id);
          // An interrupted deployment may have stopped it.
          if (stopsFirst !== null || !old.isRunning) await calls.start(old.id);
        });
      }
      // Other containers reach the service by this name, so it is missing only between these two requests.
      await calls.rename(old.id, previousName(name));
      await calls.rename(id, name);
      // The agent drains it because of its name. A cancellation only ends the wait: the new container works.
      await setTimeout(drainMs, undefined, { signal }).catch(() => {});
      await calls.stop(old.id);
      return calls.remove(old.id);
    }
  }
}

/** Throws the first error, with that of the undoing if it fails too. */
async function undo(error: unknown, execute: () => Promise<void>): Promise<never> {
  try {
    await execute();
  } catch (second) {
    const { message, remedy = 'check "docker ps --all"' } = describeError(second);
    throw new ProgramError(`${(error as Error).message}; the previous state could not be restored: ${message}`, remedy, error);
  }
  throw error;
}

type Calls = ReturnType<typeof callsOf>;

/** Requests about one container. They complete although the deployment is cancelled: otherwise it could not be undone. */
function callsOf(engine: EngineClient) {
  const post = async (path: string, query: Readonly<Record<string, string | number>> = {}) => {
    await engine.request({ method: 'POST', path, query, timeoutMs: (stopSeconds + 20) * 1_000 }, nothing);
  };
  const remove = async (id: string, v: boolean) => {
    const request = { method: 'DELETE', path: `/containers/${id}`, query: { force: true, v }, timeoutMs: 30_000 } as const;
    await engine.request(request, nothing).catch((error) => {
      // It was removed already.
      if ((error as EngineError).status !== 404) throw error;
    });
  };
  return {
    start: (id: string) => post(`/containers/${id}/start`),
    stop: (id: string) => post(`/containers/${id}/stop`, { t: stopSeconds }),
    rename: (id: string, name: string) => post(`/containers/${id}/rename`, { name }),
    /** Its volumes remain: they may have the only copy of its data. */
    remove: (id: string) => remove(id, false),
    /** A new container that did not work, with the volumes that were created for it. */
    discard: (id: string) => remove(id, true),
  };
}

interface NewContainer {
  readonly name: string;
  readonly service: DefinedService;
  readonly keptVolumes: readonly MountedVolume[];
}

/** Returns the id. */
async function createContainer(
  { name, service, keptVolumes }: NewContainer,
  deployment: DefinedDeployment,
  engine: EngineClient,
): Promise<string> {
  const body = containerSettings(service, deployment, keptVolumes);
  const { Id: id } = await engine.request(
    { method: 'POST', path: '/containers/create', query: { name }, body },
    z.object({ Id: z.string() }),
  );
  try {
    for (const network of service.networks.slice(1)) {
      const connection = { Container: id, EndpointConfig: endpointSettings(network, deployment.networks) };
      await engine.request({ method: 'POST', path: `/networks/${encodeURIComponent(network)}/connect`, body: connection }, nothing);
    }
  } catch (error) {
    return undo(error, () => callsOf(engine).discard(id));
  }
  return id;
}

async function startHealthy(
  id: string,
  name: string,
  { calls, engine, signal }: { readonly calls: Calls } & Pick<ApplyOptions, 'engine' | 'signal'>,
): Promise<void> {
  await calls.start(id);
  const problem = await waitUntilHealthy(engine, id, (ms) => setTimeout(ms, undefined, { signal }).catch(() => {}), signal);
  if (signal.aborted) throw cancelled();
  if (problem !== null)
    throw new ProgramError(
      `the new container of ${name} ${problem}`,
      'correct the service, and run the command again; a previous container continues',
    );
}
