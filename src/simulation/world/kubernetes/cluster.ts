/**
 * A Kubernetes cluster of the simulated world. Its first node runs `api-server.ts`, and each node one replica of the real agent. Its load
 * balancers are servers of `servers.ts` at port 80, which respond whatever happens to the nodes. Objects survive any fault of a node.
 */
import { createServer } from 'node:https';
import { makeAuthority } from '../../../cluster/identity/certificate.ts';
import { keyPem, pemOf } from '../../../cluster/identity/own-certificate.ts';
import type { SecretFiles } from '../../../nodes/agent/kubernetes/identity-secret.ts';
import type { Machine } from '../machine.ts';
import type { SimulatedProcess } from '../process.ts';
import { seededRandomness } from '../seeded-randomness.ts';
import { stallProcess } from '../stall-process.ts';
import type { World } from '../world.ts';
import { agentObject, createAgentPod, type PodTemplate } from './agent-pod.ts';
import { apiServerListener } from './api-server.ts';
import { type Applications, createApplications } from './applications.ts';
import { createStoredObjects, type StoredObjects, storedKey } from './stored-objects.ts';

export interface ClusterSettings {
  readonly name: string;
  readonly nodes: readonly [Machine, ...Machine[]];
  /** Addresses of the ingress controller. */
  readonly balancers: readonly [string, ...string[]];
}

export interface AgentRelease {
  /** Of `opengslb invite cluster`. Default: none. */
  readonly token?: string;
  /** Replaces the data of the Secret, as a restore does. Default: the data stay. */
  readonly secret?: SecretFiles;
}

export interface SimulatedCluster {
  /** A rebuild replaces both. */
  readonly applications: Applications;
  readonly objects: StoredObjects;
  /** Starts the processes that should run. Call it after a node has booted. */
  start(): void;
  /** As `helm upgrade --install` under Argo CD, so without a Lease. Replaces all pods of the agent. */
  installAgent(release: AgentRelease): void;
  /** Stops all pods of the agent in order. The Secret stays. */
  removeAgent(): void;
  /** The containers that run. One that ends is restarted after 10 s. */
  agents(): readonly SimulatedProcess[];
  /** The data of the agent's Secret, for a restore here or in another cluster. */
  secret(): SecretFiles;
  /** Ends the API server. Interruptions may overlap. Returns the function that ends this one. */
  interrupt(): () => void;
  /** The present process of the API server hangs or is slow. */
  stall(delayMs?: number): () => void;
  /** Destroys the cluster, and creates one with the same addresses: without applications, agent and Secret. */
  rebuild(): void;
}

const apiPort = 6443;

export function createSimulatedCluster(world: World, { name, nodes, balancers }: ClusterSettings): SimulatedCluster {
  const randomness = seededRandomness(world.seed, `cluster ${name}`);
  const [controlPlane] = nodes;
  const [address] = controlPlane.addresses;
  const authority = makeAuthority(randomness, name, [address]);
  const credentials = { cert: pemOf(authority), key: keyPem(authority.privateKey) };
  const pods = nodes.map((node) => createAgentPod(world.scheduler, node));
  const agents = () => pods.flatMap((pod) => pod.container() ?? []);
  const secretKey = storedKey({ metadata: agentObject });
  const secret = () => (content.objects.get('secrets', secretKey)?.data ?? {}) as SecretFiles;
  let content = emptyContent();
  let apiServer: SimulatedProcess | undefined;
  let interruptions = 0;

  function emptyContent(): Pick<SimulatedCluster, 'applications' | 'objects'> {
    const objects = createStoredObjects(world.now, randomness.uuid);
    objects.put('namespaces', { metadata: { name: 'kube-system' } });
    return { objects, applications: createApplications(objects, balancers[0]) };
  }

  function startApiServer(): void {
    if (apiServer?.lifetime.isEnded() === false || interruptions > 0 || !controlPlane.isOn()) return;
    const { objects } = content;
    apiServer = controlPlane.start(({ network, time }) => {
      const server = network.adopt(createServer(credentials, apiServerListener(objects, time)), 'kubernetes');
      return new Promise((_, reject) => server.on('error', reject).listen({ host: address, port: apiPort }));
    });
    apiServer.lifetime.onEnd(objects.dropListeners);
  }

  function templateOf(token: string | undefined): PodTemplate {
    const env = { KUBERNETES_SERVICE_HOST: address, KUBERNETES_SERVICE_PORT: String(apiPort) };
    return { env: { ...env, ...(token !== undefined && { OPENGSLB_JOIN_TOKEN: token }) }, ca: credentials.cert };
  }

  function removeAgent(): void {
    for (const pod of pods) pod.replace(undefined);
  }

  for (const balancer of balancers) {
    world.servers.add({ address: balancer, port: 80 });
    world.servers.setRoutes({ address: balancer, port: 80 }, (request) => content.applications.statusOf(request));
  }
  startApiServer();

  return {
    get applications() {
      return content.applications;
    },
    get objects() {
      return content.objects;
    },
    start() {
      startApiServer();
      for (const pod of pods) pod.start();
    },
    installAgent({ token, secret: data }) {
      if (data !== undefined || content.objects.get('secrets', secretKey) === undefined)
        content.objects.put('secrets', { metadata: agentObject, data });
      for (const pod of pods) pod.replace(templateOf(token));
    },
    removeAgent,
    agents,
    secret,
    interrupt() {
      interruptions += 1;
      apiServer?.kill();
      return () => {
        interruptions -= 1;
        startApiServer();
      };
    },
    stall: (delayMs) => stallProcess(world.scheduler, apiServer, delayMs),
    rebuild() {
      for (const each of [apiServer, ...agents()]) each?.kill();
      removeAgent();
      content = emptyContent();
      startApiServer();
    },
  };
}
