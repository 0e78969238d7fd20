/** Runs the agent of a cluster from start to stop. A signal stops it without a drain, so that its names stay in DNS. */
import type { z } from 'zod';
import { serviceName } from '../../../base/values/scalars.ts';
import { cidr, listenAddress, reachableAddress } from '../../../events/settings/fields.ts';
import { apiServerOrigin } from '../../../inputs/discovery/kubernetes/api-client.ts';
import { type KubernetesAgentOptions, startKubernetesAgent } from '../../../nodes/agent/kubernetes/kubernetes-agent.ts';
import { version } from '../../../platform/version.ts';
import type { Io } from '../../io.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';

export interface KubernetesFlags {
  readonly secret: string;
  readonly lease: string;
  readonly assign?: readonly string[];
  readonly overwatch?: readonly string[];
  readonly metricsAddress: string;
  readonly metricsNetwork?: readonly string[];
  readonly gossipAddress: string;
  readonly logLevel: 'debug' | 'info' | 'warn' | 'error';
  readonly serviceAccount: string;
  readonly stateDir: string;
}

export async function runKubernetesAgent(io: Io, flags: KubernetesFlags): Promise<void> {
  const options = optionsOf(io, flags);
  const { openLog, keepMemorySmall } = await io.nodeProcess();
  const { logger, lostLines } = openLog({ level: flags.logLevel, format: 'json' });
  const agent = await startKubernetesAgent(io, { ...options, version, logger, lostLines });
  void keepMemorySmall();
  const signal = await io.signals.nextEnd();
  void io.signals.nextEnd().then(() => io.exit(exitCodes.failed));
  logger.info({ signal }, 'stopping');
  await agent.stop();
  logger.info('stopped');
  io.exit(exitCodes.done);
}

function optionsOf({ env, name }: Io, flags: KubernetesFlags): Omit<KubernetesAgentOptions, 'version' | 'logger' | 'lostLines'> {
  return {
    secretName: objectName('--secret', flags.secret),
    leaseName: objectName('--lease', flags.lease),
    assignments: assignmentsOf(flags.assign ?? []),
    overwatches: (flags.overwatch ?? []).map((address) => parsed('--overwatch', address, reachableAddress)),
    metricsAddress: parsed('--metrics-address', flags.metricsAddress, listenAddress),
    metricsNetworks: flags.metricsNetwork?.map((network) => parsed('--metrics-network', network, cidr)),
    gossipAddress: parsed('--gossip-address', flags.gossipAddress, listenAddress),
    stateDir: flags.stateDir,
    access: { origin: originOf(env), serviceAccountDir: flags.serviceAccount },
    pod: env.POD_NAME || name,
    joinToken: env.OPENGSLB_JOIN_TOKEN,
  };
}

const invalid = (flag: string, text: string, expected: string): CommandFailure =>
  new CommandFailure(`invalid ${flag} ${JSON.stringify(text)}`, exitCodes.usage, expected);

function parsed(flag: string, text: string, schema: z.ZodType<string>): string {
  const { data, error } = schema.safeParse(text);
  if (data === undefined) throw invalid(flag, text, error?.issues[0]?.message ?? '');
  return data;
}

function objectName(flag: string, name: string): string {
  if (/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(name)) return name;
  throw invalid(flag, name, 'expected the name of an object in the namespace of the pod, such as opengslb');
}

/** A name that is assigned twice has the namespaces of both. */
function assignmentsOf(texts: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const assignments = new Map<string, readonly string[]>();
  for (const text of texts) {
    const [, host = '', list = ''] = /^([^=]*)=(.*)$/.exec(text) ?? [];
    const namespaces = list.split(',').map((namespace) => namespace.trim());
    if (!namespaces.every((namespace) => /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(namespace)))
      throw invalid('--assign', text, 'expected NAME=NAMESPACE[,NAMESPACE], such as *.shop.example.com=shop');
    const name = parsed('--assign', host, serviceName);
    assignments.set(name, [...new Set([...(assignments.get(name) ?? []), ...namespaces])]);
  }
  return assignments;
}

function originOf({ KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port }: NodeJS.ProcessEnv): string {
  const origin = host && port ? apiServerOrigin(host, port) : '';
  if (URL.canParse(origin)) return origin;
  throw new CommandFailure(
    'KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not the address of an API server',
    exitCodes.usage,
    'run the agent in a pod, which has both variables: docs/kubernetes.md',
  );
}
