/** Reads the containers, networks and images of an engine that concern a deployment. */

import { z } from 'zod';
import { ProgramError } from '../../base/program-error.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { tryOr } from '../../base/try-or.ts';
import type { EngineClient } from '../../inputs/discovery/docker/engine-client.ts';
import { EngineError } from '../../inputs/discovery/docker/engine-error.ts';
import { type Description, deploymentLabel, descriptionLabel } from './container-settings.ts';
import type { DefinedDeployment } from './deployment-schema.ts';
import type { Existing, ExistingContainer } from './plan.ts';

const labels = z
  .record(z.string(), z.string())
  .nullish()
  .transform((values) => values ?? {});

const listedContainers = z.array(
  z.object({
    Id: z.string(),
    Names: z.array(z.string()).nullish(),
    ImageID: z.string(),
    State: z.string(),
    Labels: labels,
    NetworkSettings: z.object({ Networks: z.record(z.string(), z.unknown()).nullish() }).nullish(),
    Ports: z.array(z.object({ PublicPort: z.int().nullish(), Type: z.string() })).nullish(),
    Mounts: z
      .array(
        z.object({
          Type: z.string().nullish(),
          Name: z.string().nullish(),
          Source: z.string().nullish(),
          Destination: z.string().nullish(),
          RW: z.boolean().nullish(),
        }),
      )
      .nullish(),
  }),
);

const listedNetworks = z.array(
  z.object({
    Id: z.string(),
    Name: z.string(),
    Driver: z.string().nullish(),
    Labels: labels,
    Options: labels,
    IPAM: z.object({ Config: z.array(z.object({ Subnet: z.string().nullish() })).nullish() }).nullish(),
  }),
);

/** Rejects with an `EngineError`. Images that are missing are left out. */
export async function readExisting(engine: EngineClient, { services }: DefinedDeployment): Promise<Existing> {
  const containers = await engine.request({ path: '/containers/json', query: { all: true } }, listedContainers);
  const networks = await engine.request({ path: '/networks' }, listedNetworks);
  const images = new Map<string, string>();
  for (const image of new Set(services.map((service) => service.image))) {
    const id = await imageIdOf(engine, image);
    if (id !== undefined) images.set(image, id);
  }
  return {
    containers: containers.map(containerOf),
    networks: networks.map(({ Id: id, Name: name, Driver, Labels, IPAM, Options }) => ({
      id,
      name,
      deployment: Labels[deploymentLabel],
      subnets: (IPAM?.Config ?? []).flatMap(({ Subnet }) => Subnet ?? []),
      parent: Driver === 'macvlan' ? Options.parent : undefined,
    })),
    images,
  };
}

function containerOf(listed: z.output<typeof listedContainers>[number]) {
  const { Id: id, Names, ImageID: imageId, State, Labels, Ports, Mounts, NetworkSettings } = listed;
  return {
    id,
    imageId,
    isRunning: State === 'running' || State === 'restarting' || State === 'paused',
    // Links to other containers are listed as names with two slashes.
    name: (Names ?? []).find((name) => name.lastIndexOf('/') === 0)?.slice(1) ?? id,
    deployment: Labels[deploymentLabel],
    description: descriptionOf(Labels[descriptionLabel]),
    networks: Object.keys(NetworkSettings?.Networks ?? {}),
    hostPorts: (Ports ?? []).flatMap(({ PublicPort, Type }) => (typeof PublicPort === 'number' ? [`${PublicPort}/${Type}`] : [])),
    volumes: (Mounts ?? []).flatMap(({ Type, Name, Destination }) =>
      Type === 'volume' && Name && Destination ? [{ source: Name, target: Destination }] : [],
    ),
    writable: (Mounts ?? []).flatMap(({ Type, Name, Source, RW }) => (RW === true ? ((Type === 'volume' ? Name : Source) ?? []) : [])),
  } satisfies ExistingContainer;
}

/** A damaged label differs from every service, so the container is replaced. */
function descriptionOf(text = '{}'): Description {
  return tryOr(() => z.record(z.string(), z.string()).parse(JSON.parse(text)), {});
}

async function imageIdOf(engine: EngineClient, image: string): Promise<string | undefined> {
  try {
    // A name such as `registry.example.com/team/app:1` is a path of several parts here.
    return (await engine.request({ path: `/images/${image}/json` }, z.object({ Id: z.string() }))).Id;
  } catch (error) {
    if (error instanceof EngineError && error.status === 404) return undefined;
    throw error;
  }
}

const pullProgress = z.object({ status: z.string().nullish(), error: z.string().nullish() });

/** Pulls an image from its registry. */
export async function pullImage(engine: EngineClient, image: string, signal: AbortSignal): Promise<void> {
  const hasTag = image.includes('@') || image.lastIndexOf(':') > image.lastIndexOf('/');
  const query = { fromImage: hasTag ? image : `${image}:latest` };
  for await (const { error } of engine.lines({ method: 'POST', path: '/images/create', query, signal }, pullProgress)) {
    if (typeof error === 'string')
      throw new ProgramError(
        `cannot pull ${image}: ${error}`,
        `check its name; for a private registry, run: ${shellCommand`docker pull ${image}`}`,
      );
  }
  signal.throwIfAborted();
}

const engineVersion = z.object({ ApiVersion: z.string(), Components: z.array(z.object({ Name: z.string() })).nullish() });

/** Whether the API has version 1.`minorMin` or a later one. */
function hasApi({ ApiVersion: version }: z.output<typeof engineVersion>, minorMin: number): boolean {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return major > 1 || minor >= minorMin;
}

/** Other engines select default routes and forward DNS queries by other rules, so a service could bypass its gateway. */
export async function requireClosedNetworks(engine: EngineClient, { networks }: DefinedDeployment): Promise<void> {
  if (![...networks.values()].some(({ parent }) => parent !== undefined)) return;
  const version = await engine.request({ path: '/version' }, engineVersion);
  if (hasApi(version, 41) && version.Components?.some(({ Name }) => Name === 'Engine')) return;
  throw new ProgramError('this engine cannot route services through a WARP gateway', 'use Docker 20.10 or newer');
}

/** Older engines ignore the priority of gateways, so traffic would leave the host on another way than defined. */
export async function requireGatewayPriority(engine: EngineClient, { services, networks }: DefinedDeployment): Promise<void> {
  const affected = services.find((service) => service.networks.length > 1 && service.networks.some((name) => networks.get(name)?.gateway));
  if (affected === undefined || hasApi(await engine.request({ path: '/version' }, engineVersion), 48)) return;
  const gateway = affected.networks.find((name) => networks.get(name)?.gateway);
  throw new ProgramError(
    `${affected.name} is in several networks, and this engine cannot make ${gateway} its default route`,
    `update Docker to 28 or newer, or define networks so that ${affected.name} joins only ${gateway}`,
  );
}
