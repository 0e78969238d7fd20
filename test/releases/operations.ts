/** What operators and servers do to a test site, so that its nodes have every kind of state that an upgrade must keep. */
import assert from 'node:assert/strict';
import { app, database, type NodeName, nearest, tokens } from './configurations.ts';
import type { Program } from './programs.ts';
import { answerOf, becomes, type Site } from './site.ts';

/** Waits until each of the overwatches answers a name with these hosts. */
export async function answers(site: Site, overwatches: readonly NodeName[], name: string, ...hosts: readonly number[]): Promise<void> {
  for (const node of overwatches) await becomes(() => site.query(node, { name }), answerOf(...hosts));
}

export async function change(site: Site, node: NodeName, method: string, path: string, body: object, token?: string): Promise<void> {
  const response = await site.request(node, method, path, body, token);
  assert(response.status < 300, `${method} ${path}: ${JSON.stringify(response.body)}`);
}

export async function isHealthy(site: Site, node: NodeName, address: string): Promise<boolean | undefined> {
  const { servers } = await site.get<{ servers: { address: string; healthy: boolean }[] }>(node, '/health/servers');
  return servers.find((server) => server.address === address)?.healthy;
}

/**
 * The primary of the database fails and recovers: with manual failback, the second server keeps answering. That server must be down when the
 * overwatches start, because the first healthy one becomes the primary.
 */
export async function failOver(site: Site, overwatches: readonly NodeName[]): Promise<void> {
  await answers(site, overwatches, database, 11);
  await site.setServer(12, true);
  for (const node of overwatches) await becomes(() => isHealthy(site, node, '127.0.1.12'), true);
  await site.setServer(11, false);
  await answers(site, overwatches, database, 12);
  await site.setServer(11, true);
  for (const node of overwatches) await becomes(() => isHealthy(site, node, '127.0.1.11'), true);
  await answers(site, overwatches, database, 12);
}

/** Changes `overwatch-1` by its API. Of the servers of the application that are not of agents, 1 and 4 answer afterwards. */
export async function changeByApi(site: Site): Promise<void> {
  const node = 'overwatch-1';
  await change(site, node, 'PUT', `/overrides/${app}/127.0.1.2`, { action: 'down', reason: 'Lüfter defekt, 故障' });
  const drain = { action: 'drain', reason: 'new version' };
  await change(site, node, 'PUT', `/overrides/${app}/127.0.1.3:${site.webPort}`, drain, tokens.tool);
  await change(site, node, 'PUT', `/overrides/${nearest}/127.0.1.22`, { action: 'up', reason: 'slow checks', expires_in: '30d' });
  await change(site, node, 'POST', `/services/${app}/servers`, { address: '127.0.1.4', port: site.webPort, region: 'west' });
  await change(site, node, 'PATCH', `/services/${app}/servers/127.0.1.4:${site.webPort}`, { weight: 30 });
  await change(site, node, 'PUT', '/geo/mappings', { cidr: '127.9.0.0/16', region: 'west', comment: 'branch office' });
  await change(site, node, 'POST', '/dnssec/rotate', { zone: 'rotating.test' });
}

/** Configures two overwatches as peers. `pager`: the URL of their webhook. */
export async function configurePeers(site: Site, program: Program, agents: readonly NodeName[], pager?: string): Promise<void> {
  const peers: Partial<Record<NodeName, string>> = {};
  for (const node of ['overwatch-1', 'overwatch-2'] as const) {
    site.configure(node, { peers: { 'overwatch-2': '0'.repeat(64) } });
    peers[node] = (await site.run(program, `dnssec identity --config ${node}.yaml`)).trim();
  }
  for (const node of ['overwatch-1', 'overwatch-2', ...agents] as const) site.configure(node, { peers, pager });
}

/** The keys with which an overwatch can sign a zone. */
async function signingKeys(site: Site, node: NodeName, zone: string): Promise<readonly number[]> {
  const { keys } = await site.get<{ keys: { zone: string; key_tag: number; can_sign: boolean }[] }>(node, '/dnssec/status');
  return keys.flatMap((key) => (key.zone === zone && key.can_sign ? [key.key_tag] : [])).sort();
}

/** Starts a rotation on one overwatch, and waits until the other has both private keys. */
export async function shareNewKey(site: Site, zone: string, from: NodeName, to: NodeName): Promise<void> {
  await change(site, from, 'POST', '/dnssec/rotate', { zone });
  const keys = await signingKeys(site, from, zone);
  assert.equal(keys.length, 2);
  await becomes(() => signingKeys(site, to, zone), keys);
}

interface AgentView {
  readonly overwatches: readonly { readonly reached: boolean; readonly current: boolean; readonly problem: string | null }[];
}

async function agentStatus(site: Site, program: Program, agent: NodeName): Promise<AgentView> {
  return JSON.parse((await site.attempt(program, `agent status --json --config ${agent}.yaml`)).stdout) as AgentView;
}

/** Waits until all overwatches of an agent have accepted it, and have acknowledged its claims. */
export async function isEnrolled(site: Site, program: Program, agent: NodeName): Promise<void> {
  const pending = async () => (await agentStatus(site, program, agent)).overwatches.filter(({ reached, current }) => !reached || !current);
  // Each look starts a program, which would compete with the nodes for a core. So the looks begin after the first enrollment.
  await becomes(async () => site.output(agent).includes('enrolled'), true);
  await becomes(pending, [], 500);
}
