/** The configuration, secrets and certificates of a new overwatch: the first one, or one that a peer has admitted. */
import { join } from 'node:path';
import { joinHostPort } from '../../base/values/host-port.ts';
import { generateGossipKey } from '../../cluster/gossip/host/gossip-keys.ts';
import { makeAuthority, type OwnCertificate } from '../../cluster/identity/certificate.ts';
import { overwatchPaths } from '../../cluster/identity/node-identity.ts';
import { keyPem, pemOf } from '../../cluster/identity/own-certificate.ts';
import type { OverwatchAdmission } from '../../cluster/peers/join-protocol.ts';
import { markFile } from '../../engine/backup/unconfirmed-mark.ts';
import { credentialsReference, providerTokenFile } from '../../inputs/configuration/shared-settings.ts';
import { yamlText } from '../../inputs/configuration/yaml/yaml-text.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import { credentialsOf, gossipAddresses, listenAddress, localAddress, loopbackOf, type NewNode, type NodeFiles } from './new-node.ts';

export interface OverwatchFiles extends NodeFiles {
  /** For `cli.yaml`. */
  readonly context: { readonly endpoints: readonly string[]; readonly token_file: string; readonly ca_file: string };
}

export type OverwatchSetup = Pick<OverwatchAdmission, 'settings' | 'secrets' | 'peers' | 'nameserver' | 'replaced' | 'apiNetworks'>;

const comments = {
  '': 'An overwatch. All settings: docs/configuration.md. After a change: opengslb config reload.\n"opengslb apply FILE" sets names, regions and records on all overwatches.',
  'dns.zones': 'The same on all overwatches.',
  'dns.return_last_healthy': 'If all servers of a name fail, answer with those that were healthy last: see docs/routing.md.',
  'api.allowed_networks': 'This host, and the networks of operators and pipelines. Overwatches that join copy those.',
  metrics: 'For Prometheus: see docs/metrics.md. Without authentication, so on loopback.',
  'api.tls':
    'The authority of this node, which clients trust. The node issues and renews the certificate that it serves: see docs/remote-api.md.',
  'overwatch.nameserver_address': 'Zones without nameservers list this address as nsN.ZONE, beside those of the peers.',
  'overwatch.second_nameserver_address': 'The address of the other family, for the same name.',
  'overwatch.peer_address': 'Other overwatches connect here, and so does "opengslb join".',
  'overwatch.peers': 'The first contacts. Later members need no entry: see "opengslb peers list".',
  'overwatch.server_networks': 'Where the API and agents may add servers. Default: private networks.',
  'overwatch.public_servers': 'An admin may add servers with public addresses. Operators and agents may not.',
  'overwatch.validation': 'Defaults of health checks: see docs/health-checks.md. The same on all overwatches.',
  'overwatch.gossip': 'Agents report here.',
  'overwatch.dnssec.bootstrap': 'This node creates the keys of zones; its peers fetch them.',
};

const providerComments = {
  ...comments,
  '': 'An overwatch. All settings: docs/configuration.md. After a change: opengslb config reload.',
  'dns.listen_address': 'Clients ask the provider, so DNS is only on loopback. Port 0 is any free port.',
  'overwatch.nameserver_address': 'The address of this host.',
  'overwatch.second_nameserver_address': 'Its address of the other family.',
  'overwatch.zone_at_provider': 'The overwatches write their answers to the zone in publishers: see docs/providers.md.',
  'overwatch.dnssec': 'The provider signs the zone, if you switch that on there.',
  publishers: 'The same on all overwatches. A token of "opengslb publishers set-token" takes precedence over this one.',
};

export function firstOverwatch(
  randomness: Randomness,
  zone: string,
  serverNetworks: readonly string[] | undefined,
  provider?: { readonly publishers: object; readonly token: string },
): OverwatchSetup {
  const overwatch = {
    server_networks: serverNetworks,
    // Networks that the user has named are a limit for admins too.
    ...(serverNetworks === undefined && { public_servers: true }),
    validation: { tls_resumption: true },
    gossip: { encryption_key: `${credentialsReference}gossip.key}` },
    dnssec: provider ? { enabled: false } : { bootstrap: true },
    ...(provider && { zone_at_provider: true }),
  };
  const settings = {
    dns: { zones: [zone], return_last_healthy: true },
    overwatch,
    ...(provider && { publishers: provider.publishers }),
  };
  const secrets = { 'gossip.key': generateGossipKey(randomness), ...(provider && { [providerTokenFile]: provider.token }) };
  return { settings, secrets, peers: [], nameserver: 'ns1' };
}

/** `identity`: the certificate that the peers have pinned. Omitted: the first start creates one. */
export function overwatchFiles(
  randomness: Randomness,
  node: NewNode,
  { settings, secrets, peers, nameserver, replaced, apiNetworks = [] }: OverwatchSetup,
  identity?: OwnCertificate,
): OverwatchFiles {
  const { name, address, second, dataDir, isAtProvider } = node;
  const folder = credentialsOf(node);
  const local = localAddress(node);
  const api = makeAuthority(randomness, name, [...new Set([address, local])]);
  const own = { 'admin.token': randomness.bytes(24).toString('hex'), 'api.crt': pemOf(api), 'api.key': keyPem(api.privateKey) };
  const files = new Map(Object.entries({ ...secrets, ...own }).map(([file, content]) => [join(folder, file), content]));
  // Resolvers may query a replacement before it has any name.
  if (replaced !== undefined) files.set(...markFile(dataDir, 'recovering'));
  if (identity !== undefined) {
    const { certPath, keyPath } = overwatchPaths(join(dataDir, 'secrets'), name);
    files.set(keyPath, keyPem(identity.privateKey)).set(certPath, pemOf(identity));
  }

  const ownNetwork = /^127\.|^::1$/.test(local) ? [] : [`${local}/${local.includes(':') ? 128 : 32}`];
  const { dns, overwatch, api: _api, ...others }: Partial<Record<string, Record<string, object>>> = withFolder(settings, folder);
  const dnsHosts = isAtProvider ? [loopbackOf(node)] : [node.listen, second?.listen ?? node.listen];
  const ofDns = [...new Set(dnsHosts)].map((host) => joinHostPort(host, node.ports.dns));
  const configuration = {
    dns: { listen_address: ofDns.length > 1 ? ofDns : ofDns[0], ...dns },
    api: {
      enabled: true,
      address: listenAddress(node, 'api'),
      allowed_networks: [...new Set(['127.0.0.0/8', '::1/128', ...ownNetwork, ...apiNetworks])],
      tls: { cert_path: join(folder, 'api.crt'), key_path: join(folder, 'api.key') },
      tokens: [{ name: 'admin', role: 'admin', kind: 'human', token: `\${file:${join(folder, 'admin.token')}}` }],
    },
    overwatch: {
      identity: { node_id: name },
      data_dir: dataDir,
      nameserver_address: nameserver && address,
      second_nameserver_address: nameserver && second?.address,
      peer_address: listenAddress(node, 'peer'),
      ...(peers.length > 0 && { peers }),
      ...overwatch,
      gossip: overwatch?.gossip && { ...gossipAddresses(node), ...overwatch.gossip },
    },
    metrics: node.metricsAddress && { enabled: true, address: node.metricsAddress, required: false },
    ...others,
  };
  const endpoint = `https://${joinHostPort(local, node.ports.api)}`;
  const context = { endpoints: [endpoint], token_file: join(folder, 'admin.token'), ca_file: join(folder, 'api.crt') };
  return { configuration: yamlText(configuration, isAtProvider ? providerComments : comments), secrets: files, context };
}

/** An escaped reference, which begins with `$$`, is text of a user. */
function withFolder(settings: object, folder: string) {
  const resolved = (text: string) =>
    text.replace(/\$\$\{|\$\{file:\w+\//g, (found) => (found === credentialsReference ? `\${file:${join(folder, '/')}` : found));
  return JSON.parse(JSON.stringify(settings), (_key, value) => (typeof value === 'string' ? resolved(value) : value));
}
