/**
 * Meaning and remedy of each `agent.rejected` reason, for logs, the status of an agent and the command line. `AGENT`: its name, `SERVICE`: the
 * service of a rejected backend, `ADDRESSES`: the setting that assigns its address to the agent.
 */
import { oldestRelease } from '../../base/oldest-release.ts';
import type { AgentRejectionReason } from '../../events/agents/agents.ts';

const rejectionMessages: Readonly<Record<AgentRejectionReason, string>> = {
  'address-held':
    'The address belongs to another agent or to a server of the configuration. If it is an address of the host of AGENT, set on the overwatch: ADDRESSES',
  'address-not-allowed':
    'Agents may not register servers in this network. Add it to overwatch.agent_tokens.SERVICE.networks or overwatch.server_networks.',
  'agent-unknown': 'The agent is not enrolled. It enrolls automatically.',
  'certificate-invalid':
    'The certificate is not a self-signed P-256 certificate of the node, or its dates are off by more than a day. Check the clocks and agent.identity.agent_id.',
  'false-overwatch':
    'The overwatch does not know the token of any name of the agent. Check overwatch.agent_tokens; otherwise an unknown node has the gossip key.',
  'fingerprint-mismatch':
    'The certificate is not the pinned one. If another host uses the same name, set another agent.identity.agent_id on one of them. If this host lost its certificate, run "opengslb agents revoke AGENT --reason replaced" on the overwatch, or wait until the old certificate is replaced.',
  'in-use-elsewhere':
    'Another host uses the same name and certificate now, and keeps them. If one is a copy of the other, delete agent.state_dir, agent.identity.cert_path and key_path on the copy, and set another agent.identity.agent_id there. If this host replaces the other, stop the other: this one is accepted when the other is stale.',
  'legacy-refused': 'Agents of the original OpenGSLB do not authenticate. Set overwatch.gossip.legacy_agents to accept them.',
  malformed: 'The message is damaged, or not a message of an agent or overwatch.',
  'over-budget':
    'The agent caused more events than one agent may. Its messages are accepted again when its budget has refilled. Look for backends that change constantly, or revoke the agent.',
  'region-unknown': 'The name does not have the region of the agent. Correct agent.identity.region, or add it to the regions of the name.',
  replayed: 'The message was received before.',
  revoked: 'The agent was revoked on this overwatch.',
  'service-not-proven': 'The agent did not prove the token of the name. Set it in agent.identity.tokens.',
  'superseded-certificate': 'The agent has replaced this certificate. An old copy of its files is in use on another host.',
  'too-large': 'The message exceeds the size limit.',
  'too-many-agents': 'The overwatch has the maximum number of agents, and none of them is stale. Enroll new agents with another overwatch.',
  'too-many-servers': 'The overwatch has the maximum number of servers. Deregister unused ones.',
  'too-many-services':
    'Agents have added the maximum number of names below wildcards. Add the name under domains: with behind:, or remove unused containers.',
  'too-old-boot':
    'The message is from before a restart of the agent, or from a copy of it. Give each host its own files. If the boot number was lost, check the clock.',
  'unknown-service': 'The overwatch does not serve the name, or has no token for it. Add it to overwatch.agent_tokens and domains.',
  'unknown-version': `The agent runs a release before ${oldestRelease}, or its message has another protocol version. Upgrade opengslb on AGENT.`,
  'wrong-mac': 'The authentication code of the message is invalid.',
  'wrong-token': 'The token of the name is wrong. Compare agent.identity.service_token, or tokens, with overwatch.agent_tokens.',
};

export interface RejectedBackend {
  readonly service: string;
  readonly address: string;
}

/** Meaning and remedy for one agent, and for one of its backends if that is rejected. */
export function rejectionText(reason: AgentRejectionReason, agent: string, backend?: RejectedBackend): string {
  const { service, address } = backend ?? { service: 'SERVICE', address: 'ADDRESS' };
  return rejectionMessages[reason]
    .replace('ADDRESSES', () => addressesSetting(agent, [{ service, address }]))
    .replaceAll('AGENT', agent)
    .replaceAll('SERVICE', service);
}

/** An agent may have thousands of backends. */
const [servicesShown, addressesShown] = [3, 5];

/** The setting of an overwatch that assigns addresses to an agent, as YAML. */
function addressesSetting(agent: string, backends: readonly RejectedBackend[]): string {
  const shown = <T>(items: Iterable<T>, max: number, textOf: (item: T) => string) => {
    const all = [...items];
    return [...all.slice(0, max).map(textOf), ...(all.length > max ? ['...'] : [])].join(', ');
  };
  const services = shown(new Set(backends.map(({ service }) => service)), servicesShown, (service) => {
    const own = new Set(backends.flatMap((backend) => (backend.service === service ? [backend.address] : [])));
    const addresses = shown(own, addressesShown, (address) => (address.includes(':') ? `"${address}"` : address));
    return `${service.startsWith('*') ? `"${service}"` : service}: {token: ..., addresses: {${agent}: [${addresses}]}}`;
  });
  return `overwatch.agent_tokens: {${services}}`;
}

/** The same as `fingerprint-mismatch`, where an agent rejects the certificate of an overwatch. */
export const overwatchMismatch =
  'The certificate is not the one that this agent pinned for the name of the overwatch. If two overwatches have the same name, set another overwatch.identity.node_id and data_dir on the newer one. If the overwatch was replaced, one of its peers sends the new certificate to this agent. If the agent reaches none, delete overwatches.json in agent.state_dir and restart the agent.';

export const newTokenRemedy =
  'run "opengslb invite cluster" on an overwatch, with --replace if the cluster is still invited, and then "helm upgrade" with the new token';

export const foreignTokenRemedy =
  'run "helm upgrade" with an empty token. To change the identity on purpose, run "helm uninstall", delete the Secret of the agent, and install the chart with a new token';

export const foreignTokenText = (ofToken: string, own: string): string =>
  `the token is for cluster ${ofToken}, but this is cluster ${own}, which keeps its identity`;

/** For the agent of a Kubernetes cluster: the usual texts name settings and files that a pod does not have. */
export function clusterRejectionText(reason: AgentRejectionReason, cluster: string): string {
  switch (reason) {
    case 'unknown-service':
      return `The overwatch has no invitation of this cluster. Check that it reaches its peers. If the cluster was forgotten, ${newTokenRemedy}.`;
    case 'fingerprint-mismatch':
      return 'Another certificate is pinned for this cluster. If the Secret was lost, the new one is accepted when the earlier agent is stale, within a minute. Otherwise another installation has the same name: invite one with another --name.';
    case 'in-use-elsewhere':
      return 'Another cluster has this identity, and keeps it while its agent runs. If this cluster replaces it, uninstall the agent there: this one is accepted within a minute. To run both, invite one with another --name, uninstall its chart, delete its Secret, and install it with the new token.';
    case 'wrong-token':
    case 'superseded-certificate':
    case 'revoked':
      return `The identity in the Secret is no longer valid. To admit that installation again, ${newTokenRemedy}.`;
    case 'too-old-boot':
      return 'A later agent of this cluster has enrolled. If it is not the new leader, another installation has a copy of the Secret: uninstall one.';
    default:
      return rejectionText(reason, cluster);
  }
}
