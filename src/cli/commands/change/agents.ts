/** `opengslb agents`: lists agents with their status, and cordons or revokes an agent on every node. */

import type { Command } from 'commander';
import { cordonAgent, forgetAgent, revokeAgent, uncordonAgent } from '../../../api/operations/agents/agent-changes.ts';
import { getAgent, listAgents } from '../../../api/operations/agents/agents.ts';
import { replaceAgentToken } from '../../../api/operations/agents/tokens.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import {
  fetchAgentOrInvitation,
  type OneAgent,
  type ShownAgent,
  type ShownInvitation,
  type ShownRejectedAgent,
} from '../../client/agents.ts';
import { type NodeClient, nodeCommand, yes } from '../../client/client.ts';
import { requestEach } from '../../client/many-nodes.ts';
import { withPeers } from '../../client/peers.ts';
import type { Io } from '../../io.ts';
import {
  applyToNodes,
  type ChangeFlags,
  followedReturn,
  untilReturned,
  withChangeFlags,
  withDryRunFlags,
  withWaitFlag,
} from '../../terminal/change.ts';
import { style } from '../../terminal/colours.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { drainOf, returnOf } from '../../terminal/follow-move.ts';
import { withIdleFlags } from '../../terminal/idle-wait.ts';
import { commandWith, type NodeFlags, printJson, warn, withNodeFlags } from '../../terminal/node-flags.ts';
import { nodesOf, requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { ago, columns, momentOf, plain, seconds, styledStatus } from '../../terminal/table.ts';
import { rekeyCommand } from './agents-rekey.ts';

const operations = { revoke: revokeAgent, forget: forgetAgent, cordon: cordonAgent, uncordon: uncordonAgent };

interface AgentChangeFlags extends ChangeFlags {
  readonly reason: string;
}

export function agentsCommand(io: Io): Command {
  return commandWith('agents', 'Manage agents', 'opengslb agents list')
    .addCommand(listCommand(io))
    .addCommand(showCommand(io))
    .addCommand(
      withIdleFlags(
        withWaitFlag(
          changeCommand(io, 'cordon', 'cordoned', 'Drain all backends of an agent', 'opengslb agents cordon web-1 --reason "new disk"'),
        ),
      ),
    )
    .addCommand(
      withWaitFlag(
        changeCommand(
          io,
          'uncordon',
          'uncordoned',
          'End the cordon of an agent',
          'opengslb agents uncordon web-1 --reason "disk replaced"',
        ),
        untilReturned,
      ),
    )
    .addCommand(changeCommand(io, 'revoke', 'revoked', 'Revoke an agent', 'opengslb agents revoke web-1 --reason "host compromised"'))
    .addCommand(
      changeCommand(
        io,
        'forget',
        'forgotten',
        'Remove a retired agent and its servers',
        'opengslb agents forget web-1 --reason "host retired"',
      ),
    )
    .addCommand(replaceTokenCommand(io))
    .addCommand(rekeyCommand(io));
}

function listCommand(io: Io): Command {
  const command = commandWith('list', 'List agents', 'opengslb agents list');
  return withNodeFlags(command).action(async (flags: NodeFlags) => {
    const { agents, rejected, invited } = await requestOne(io, flags, (client) => client.call(listAgents));
    if (flags.json) return printJson(io, { agents, rejected, invited });
    const notes = [
      ...agents.flatMap(clusterProblemLines),
      ...rejected.map(rejectedAgentText),
      ...(invited ?? []).map((each) => `\n${invitationText(each)}`),
    ];
    io.stdout.write(`${[agents.length === 0 ? 'no agents' : agentRows(agents), ...notes].join('\n')}\n`);
  });
}

function agentRows(agents: readonly ShownAgent[]): string {
  const rows = agents.map((agent) => [
    plain(agent.agent_id),
    statusCell(agent),
    heartbeatAge(agent),
    plain(agent.region),
    logsText(agent) ?? agent.services.map(plain).join(' '),
    backendsCell(agent),
    plain(agent.address),
    certificateText(agent),
  ]);
  return columns(['agent', 'status', 'last heartbeat', 'region', 'names', 'backends', 'address', 'certificate'], rows);
}

const logsText = ({ logs_of: addresses }: ShownAgent): string | undefined => addresses && plain(['logs of', ...addresses].join(' '));

function rejectedAgentText({ agent_id: agent, address, reason, remedy, pinned }: ShownRejectedAgent): string {
  const name = `${plain(agent)}${pinned ? '' : ' (unverified name)'}`;
  return `\n${style.bad(`rejected: ${name} at ${plain(address ?? 'an unknown address')}: ${plain(reason)}`)}\n  ${plain(remedy)}`;
}

function clusterProblemLines({ agent_id: agent, cluster_problems: problems = [] }: ShownAgent): readonly string[] {
  return problems.map(({ reason, remedy }) => `\n${style.bad(plain(`cluster ${agent}: ${reason}`))}\n  ${plain(remedy)}`);
}

function invitationText(invitation: ShownInvitation): string {
  const head = style.odd(plain(`${invitation.cluster}: invited, but its agent has not enrolled here`));
  return `${head}\n  ${termsText(invitation)}\n  ${plain(invitation.remedy)}`;
}

function termsText({ region, names, networks, dns_suffixes: suffixes }: Omit<ShownInvitation, 'cluster' | 'remedy'>): string {
  const flags = shellCommand`${{ region, names: names.join(), networks: networks?.join(), 'dns-suffix': suffixes.length > 0 && suffixes.join() }}`;
  return plain(`Kubernetes cluster, invited with ${flags}`);
}

function backendsCell({ backend_count: all, rejected_backends: rejected }: ShownAgent): string {
  const count = rejected.reduce((sum, each) => sum + each.count, 0);
  return count === 0 ? String(all) : style.bad(`${all}, ${count} rejected`);
}

function statusCell(agent: ShownAgent): string {
  return agent.cordon == null ? livenessText(agent) : `${livenessText(agent)}, ${style.odd('cordoned')}`;
}

function livenessText({ status, logs_of: logs }: ShownAgent): string {
  if (status === 'stale' && logs !== undefined) return style.odd('silent');
  if (status === 'healthy') return style.good(status);
  return status === 'revoked' || status === 'stale' ? style.bad(status) : style.odd(plain(status));
}

function heartbeatAge({ heartbeat_age_seconds: age }: ShownAgent): string {
  return age === null ? 'never' : ago(age * 1_000);
}

function certificateText({ unauthenticated, not_after: end }: ShownAgent): string {
  if (unauthenticated) return style.odd('none (unauthenticated)');
  return end === null ? '-' : `until ${momentOf(end).slice(0, 10)}`;
}

function showCommand(io: Io): Command {
  const command = commandWith('show', 'Show an agent and its claims', 'opengslb agents show web-1');
  return withNodeFlags(command)
    .argument('<agent>', 'agent name')
    .action(async (name: string, flags: NodeFlags) => {
      const agent = await requestOne(io, flags, (client) => fetchAgentOrInvitation(client, name));
      if (flags.json) printJson(io, agent);
      else io.stdout.write(`${'invited' in agent ? invitationText(agent.invited) : agentDetails(agent)}\n`);
    });
}

function agentDetails(agent: OneAgent): string {
  const { fingerprint, address, boot, sequence, stale_after_seconds: limit, signals, revoked_reason: revoked, position, backends } = agent;
  const head = `${style.strong(plain(agent.agent_id))}: ${statusCell(agent)}, last heartbeat ${heartbeatAge(agent)}, address ${plain(address)}`;
  const lines = [
    ...(revoked === undefined ? [] : [style.bad(`revoked: ${plain(revoked)}`)]),
    ...cordonLines(agent),
    ...(agent.logs_of === undefined ? [] : [`only reads the ${logsText(agent)}`]),
    fingerprint === null
      ? `certificate ${certificateText(agent)}; accepted by event #${position}`
      : `certificate ${plain(fingerprint)}, ${certificateText(agent)}, pinned by event #${position}`,
    ...(limit === null ? [] : [`stale after ${seconds(limit * 1_000)} without a heartbeat`]),
    // Agents of the original do not number their messages.
    ...(fingerprint === null ? [] : [`boot ${boot}, sequence ${sequence}`]),
    ...(signals === null ? [] : [style.odd(plain(signals))]),
    ...hostLines(agent),
  ];
  const rows = backends.map((backend) => [
    plain(backend.service),
    plain(endpointText(backend.address, backend.port)),
    backend.draining === null ? styledStatus(backend.healthy ? 'healthy' : 'unhealthy', 'healthy', 'unhealthy') : style.odd('draining'),
    effectiveStatus(backend),
    String(backend.weight),
    plain(backend.draining ?? ''),
  ]);
  const claims =
    rows.length === 0 ? 'no backends' : columns(['name', 'backend', 'reported', 'effective status', 'weight', 'drain reason'], rows);
  return [head, ...lines, '', claims, ...rejectionLines(backends), ...clusterLines(agent)].join('\n');
}

function cordonLines({ cordon }: ShownAgent): readonly string[] {
  if (cordon == null) return [];
  return [style.odd(plain(`cordoned${cordon.by === null ? '' : ` by ${cordon.by}`} since ${momentOf(cordon.since)}: ${cordon.reason}`))];
}

function hostLines({ host }: ShownAgent): readonly string[] {
  if (host == null) return [];
  const { public_addresses: addresses, private_address: privateAddress, priority, capabilities, restarts } = host;
  const parts = [
    `public ${addresses.join(' ') || 'none'}`,
    `private ${privateAddress ?? 'none'}`,
    `priority ${priority}`,
    ...(capabilities.length === 0 ? [] : [`capabilities ${capabilities.join(' ')}`]),
  ];
  return [
    plain(`host: ${parts.join(', ')}`),
    ...restarts.map(({ container, reason, at }) => style.odd(plain(`restarted ${container} at ${momentOf(at)}: ${reason}`))),
  ];
}

function clusterLines({ cluster }: OneAgent): readonly string[] {
  if (cluster === undefined) return [];
  const { problems, rejected } = cluster;
  const findings = [
    ...problems,
    ...rejected.map(({ name, object, reason, remedy }) => ({ reason: `${name} of ${object}: ${reason}`, remedy })),
  ];
  return ['', termsText(cluster), ...findings.map(({ reason, remedy }) => `${style.bad(plain(reason))}\n  ${plain(remedy)}`)];
}

type Backend = OneAgent['backends'][number];

function effectiveStatus({ accepted, effective_status: status, rejected }: Backend): string {
  if (accepted) return plain(status ?? '-');
  return rejected == null ? style.odd('not owned') : style.bad(`rejected: ${plain(rejected)}`);
}

/** One line per rejection reason, with its remedy. */
function rejectionLines(backends: readonly Backend[]): readonly string[] {
  const remedies = new Map(backends.flatMap(({ rejected, remedy }) => (rejected == null ? [] : [[rejected, remedy ?? ''] as const])));
  return [...remedies].map(([reason, remedy]) => `\n${style.bad(`rejected: ${plain(reason)}`)}\n  ${plain(remedy)}`);
}

function changeCommand(io: Io, verb: keyof typeof operations, done: string, description: string, example: string): Command {
  return withChangeFlags(commandWith(verb, description, example))
    .argument('<agent>', 'agent name')
    .requiredOption('--reason <text>', 'reason, stored in the log')
    .action(async (agent: string, flags: AgentChangeFlags) => {
      const { reason, force = false } = flags;
      const { send, preview } = nodeCommand(operations[verb], { params: { id: agent }, query: { force: yes(force) }, body: { reason } });
      const drain = async (overwatches: readonly NodeClient[]) => {
        await requireCordoned(io, overwatches, agent, { isComplete: true });
        return drainOf({ agent }, shellCommand`opengslb agents uncordon ${agent} --reason TEXT`, { toleratesRecords: true });
      };
      const clients = await nodesOf(io, flags);
      await applyToNodes(io, flags, {
        clients,
        apply: (client, key) => send(client, key).then(() => done),
        preview,
        ...(verb === 'cordon' && { follow: drain }),
        ...(verb === 'uncordon' && followedReturn(async () => returnOf({ agent }))),
      });
      if (verb === 'cordon' && !flags.wait && !flags.dryRun)
        await requireCordoned(io, await withPeers(clients), agent, { isComplete: false });
    });
}

/**
 * The cordon of an agent has no effect where a claim is rejected: that is a warning, or a failure
 * if the server is in DNS there for another reason. `isComplete`: every node must respond.
 */
async function requireCordoned(
  io: Io,
  clients: readonly NodeClient[],
  agent: string,
  { isComplete }: { readonly isComplete: boolean },
): Promise<void> {
  const notDrained: string[] = [];
  for (const outcome of await requestEach(clients, (client) => client.call(getAgent, { params: { id: agent } }))) {
    // The agent need not have enrolled at every peer.
    if (!outcome.ok && isComplete && outcome.error.reason !== 'unknown-agent') throw outcome.error;
    for (const { service, address, port, rejected, effective_status: status } of outcome.ok ? outcome.value.backends : []) {
      if (rejected == null || status === 'draining') continue;
      const text = `${service} at ${endpointText(address, port)} on ${outcome.endpoint} (${rejected})`;
      if (status === null) warn(io, `the cordon has no effect on ${text}: the claim is rejected, and the server is not in DNS`);
      else notDrained.push(text);
    }
  }
  if (notDrained.length === 0) return;
  throw new CommandFailure(
    `agent ${agent} is cordoned, but its claims are rejected, so these servers do not drain: ${notDrained.join(', ')}`,
    exitCodes.failed,
    `drain them with "opengslb drain ADDRESS"; "${shellCommand`opengslb agents show ${agent}`}" explains the rejection`,
  );
}

function replaceTokenCommand(io: Io): Command {
  const example = 'opengslb agents replace-token app.example.com --reason "peer removed"';
  return withDryRunFlags(commandWith('replace-token', 'Replace the agent token of a name', example))
    .argument('<name>', 'DNS name', serviceName)
    .requiredOption('--reason <text>', 'reason, stored in the log')
    .action((service: string, flags: AgentChangeFlags) => {
      const enrolled = new Set<string>();
      return applyToNodes(io, flags, {
        async apply(client, key) {
          for (const agent of (await client.call(replaceAgentToken, { params: { service }, body: { reason: flags.reason }, key })).agents)
            enrolled.add(agent);
          return 'replaced';
        },
        preview: (client) => client.preview(replaceAgentToken, { params: { service }, body: { reason: flags.reason } }),
        notes: async () =>
          enrolled.size === 0 ? [] : [`these agents keep working, also with overwatches that join later: ${[...enrolled].join(', ')}`],
      });
    });
}
