/**
 * The files of a host of docker-compose.containers.yml: an overwatch, an agent for its containers, and the key of its Traefik for ACME
 * challenges. A peer has the gossip key and the token of the wildcard anyway, so one join token admits both nodes. Each program has its
 * own folder, beside that of the overwatch, and its container mounts only that one.
 */
import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { joinHostPort } from '../../base/values/host-port.ts';
import type { OwnCertificate } from '../../cluster/identity/certificate.ts';
import { credentialsReference } from '../../inputs/configuration/shared-settings.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import { agentFiles } from './agent-files.ts';
import { addressesOfNode, checkEmpty, checkHost, localAddress, type NewNode } from './new-node.ts';
import { type OverwatchFiles, type OverwatchSetup, overwatchFiles } from './overwatch-files.ts';

const region = 'home';
/** The shipped Compose file runs this version with this API, and has this path in a label of Traefik. */
const traefik = {
  version: '3.7',
  api_url: 'http://127.0.0.1:7948',
  host_names: true,
  attempts: 8,
  ready_path: '/.well-known/opengslb/ready',
};

function agentOf(node: NewNode): NewNode {
  const ports = { ...node.ports, gossip: node.ports.gossip + 1 };
  return { ...node, ports, config: join(dirname(node.config), 'agent.yaml'), dataDir: `${node.dataDir}-agent` };
}

export const traefikFolder = ({ dataDir }: Pick<NewNode, 'dataDir'>): string => `${dataDir}-traefik`;

/** Throws unless the files beside those of the overwatch can be created. */
export async function checkContainerHost(host: Host, node: NewNode): Promise<void> {
  await checkHost(host, agentOf(node), ['gossip']);
  checkEmpty(host.files, traefikFolder(node));
}

/** Adds a wildcard whose servers are the proxies of the hosts, and below which agents add containers. Overwatches that join copy it. */
export function withWildcard(randomness: Randomness, { settings, secrets, ...others }: OverwatchSetup, zone: string): OverwatchSetup {
  const name = `*.${zone}`;
  const overwatch = settings.overwatch as { readonly server_networks?: readonly string[] };
  // The public addresses of later hosts are unknown, and each host is a peer, which may change all answers.
  const token = { token: `${credentialsReference}agents.token}`, networks: overwatch.server_networks ? undefined : ['0.0.0.0/0', '::/0'] };
  return {
    ...others,
    secrets: { ...secrets, 'agents.token': randomness.bytes(24).toString('hex') },
    settings: {
      ...settings,
      overwatch: { ...overwatch, agent_tokens: { [name]: token } },
      // Traefik and the containers have different ports and protocols, so a connection is the check.
      regions: [{ name: region, health_check: { type: 'tcp', interval: '2s', timeout: '1s' } }],
      domains: [{ name, aliases: [zone], regions: [region], answers: 'all', ttl: 20, discover: true }],
    },
  };
}

const needed = z.object({
  domains: z.array(z.object({ name: z.string(), regions: z.array(z.string()), discover: z.boolean().optional() })),
  dns: z.looseObject({ acme_keys: z.array(z.unknown()).default([]) }),
  overwatch: z.object({
    agent_tokens: z.record(z.string(), z.union([z.string(), z.object({ token: z.string() }).transform(({ token }) => token)])),
    gossip: z.object({ encryption_key: z.string(), preset: z.string().optional() }),
  }),
});

export function containerHostFiles(
  randomness: Randomness,
  node: NewNode,
  setup: OverwatchSetup,
  privateAddress?: string,
  identity?: OwnCertificate,
): OverwatchFiles {
  const shared = needed.parse(setup.settings);
  const wildcard = shared.domains.find(({ name, discover }) => discover && shared.overwatch.agent_tokens[name] !== undefined);
  assert(wildcard !== undefined, 'the inviter has checked that it has a wildcard');
  const secretOf = (reference = '') => setup.secrets[reference.slice(credentialsReference.length, -1)] ?? '';
  const { agent_tokens: tokens, gossip } = shared.overwatch;

  const agent = agentOf(node);
  const overwatches = [joinHostPort(localAddress(node), node.ports.gossip)];
  const ofAgent = agentFiles(
    agent,
    {
      region: wildcard.regions[0] ?? region,
      backends: [],
      tokens: [[wildcard.name, secretOf(tokens[wildcard.name])]],
      gossip: { key: secretOf(gossip.encryption_key), preset: gossip.preset, overwatches },
    },
    {
      host: { public_addresses: addressesOfNode(node), private_address: privateAddress },
      docker: { domain: wildcard.name.slice(2) },
      // After a failed check or the start of an overwatch, containers get no requests until the next heartbeat.
      heartbeat: { interval: '2s', missed_threshold: 10 },
    },
  );

  // Hosts that order at once must not delete each other's challenges, whatever their names are.
  const key = { name: `traefik-${randomness.bytes(6).toString('hex')}`, secret: randomness.bytes(32).toString('base64') };
  const own = { name: key.name, secret: `${credentialsReference}acme.key}`, names: [wildcard.name], local: true };
  const settings = { ...setup.settings, dns: { ...shared.dns, acme_keys: [...shared.dns.acme_keys, own] }, publishers: { traefik } };
  const files = overwatchFiles(randomness, node, { ...setup, settings, secrets: { ...setup.secrets, 'acme.key': key.secret } }, identity);
  const ofTraefik = Object.entries({ ...key, server: joinHostPort(localAddress(node), node.ports.dns) });
  return {
    ...files,
    agent: { path: agent.config, configuration: ofAgent.configuration },
    secrets: new Map([
      ...files.secrets,
      ...ofAgent.secrets,
      ...ofTraefik.map(([name, text]) => [join(traefikFolder(node), `rfc2136.${name}`), text] as const),
    ]),
  };
}
