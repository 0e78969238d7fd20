/**
 * For older nodes only: releases up to 0.2.0 have no list of problems, so the command line judges them, as it did then. These rules are
 * frozen. A new problem belongs in `projections/problems`.
 */

import { shellCommand } from '../../../base/shell-command.ts';
import { durationText } from '../../../base/values/duration.ts';
import type { overviewSchema } from '../../../history/shapes/overview.ts';
import type { Time } from '../../../platform/host/time.ts';
import { onlyRepeatDrains, type Severity } from '../../../projections/problems/severities.ts';
import { counted, firstOf } from '../../../projections/problems/words.ts';
import { unresolvedNameTexts } from '../answer-text.ts';
import { type NodeClient, unlessUnknown } from '../client.ts';
import { emptiedWarning, fetchDrift, type ShownDrift, suspendedNotes } from '../drift.ts';
import { fetchCheckDelays, fetchWebhooks } from '../node-api.ts';
import type { NodeStatus } from '../node-status.ts';
import type { Received } from '../read-response.ts';
import { listedMax, type NodeProblems, noProblems, noteCodes, type Problem } from './problems.ts';

type Shown = Received<typeof overviewSchema>;
/** These releases have no other severities. */
type Judged<T> = T & { readonly severity: Severity };

/** The first release has no state. */
interface Overview extends Partial<Pick<Shown, 'totals' | 'cause_totals' | 'only_drained' | 'suspended_changes' | 'suspended_records'>> {
  readonly causes?: readonly Judged<NonNullable<Shown['causes']>[number]>[];
  readonly services: readonly (Pick<Service, 'name' | 'causes'> & { readonly problems: readonly Judged<Service['problems'][number]>[] })[];
}
type Service = Shown['services'][number];

export interface OlderNode {
  readonly status: NodeStatus;
  readonly overview: Overview;
  /** Undefined: the release has no peers. */
  readonly drift?: ShownDrift | undefined;
  readonly webhooks?: readonly { readonly name: string; readonly error: string | null }[];
}

export async function problemsOfOlderOverwatch(time: Time, client: NodeClient, status: NodeStatus): Promise<NodeProblems> {
  const [overview, drift, webhooks] = await Promise.all([olderOverviewOf(time, client), fetchDrift(client), fetchWebhooks(client)]);
  return judgeOlderNode({ status, overview, drift, webhooks });
}

async function olderOverviewOf(time: Time, client: NodeClient): Promise<Overview> {
  // Loaded here, because the status of a current node does not need it.
  const { getState } = await time.waitFor(import('../../../api/operations/history/state.ts'));
  const state = await unlessUnknown(client.call(getState, { query: { limit: listedMax } }));
  return (state as Overview | undefined) ?? { services: [] };
}

export async function problemsOfOlderMonitor(client: NodeClient): Promise<NodeProblems> {
  return { ...noProblems(client.endpoint), problems: delayProblems(client.endpoint, await fetchCheckDelays(client)) };
}

export function judgeOlderNode(node: OlderNode): NodeProblems {
  const { status, overview } = node;
  const { endpoint, ready, missing, unsigned, eventTimeOffset } = status;
  const problems: Problem[] = [];
  if (!ready) problems.push({ severity: 'critical', subject: endpoint, text: `not ready: ${missing ?? 'no reason given'}` });
  else if (missing !== null) problems.push(warning(endpoint, missing));
  problems.push(...delayProblems(endpoint, status.delays), ...overview.services.flatMap(serviceProblem), ...changeProblems(node));
  problems.push(...dependencyProblems(node), ...agentProblems(status));
  for (const { zone, error } of status.keyErrors) problems.push(warning(zone, `no DNSSEC key: ${error}`, 'opengslb dnssec status'));
  if (unsigned !== null) problems.push({ severity: 'notice', subject: 'zones', text: unsigned, command: 'opengslb dnssec status' });
  if (Math.abs(eventTimeOffset) >= 2) problems.push({ severity: 'notice', subject: endpoint, text: offsetText(eventTimeOffset) });
  const none = noProblems(endpoint);
  return {
    ...none,
    problems,
    causes: overview.causes ?? [],
    services: overview.totals?.services ?? status.services.length,
    serviceCounts: overview.totals ?? none.serviceCounts,
    unlistedLines: unlistedLines(overview),
    unlistedWarnings: unlistedWarnings(overview),
  };
}

function warning(subject: string, text: string, command?: string): Problem {
  return { severity: 'warning', subject, text, ...(command !== undefined && { command }) };
}

function delayProblems(endpoint: string, delays: NodeStatus['delays']): readonly Problem[] {
  return delays.map(({ message, remedy }) => warning(endpoint, `${message}: ${remedy}`));
}

function serviceProblem({ name, causes = [], problems }: Overview['services'][number]): readonly Problem[] {
  const [worst] = problems;
  if (worst === undefined) return [];
  const text = problems.map((problem) => problem.text).join('; ');
  const service = { causes, only_drained: onlyRepeatDrains(problems), has_solution: worst.command !== undefined };
  return [
    {
      severity: worst.severity,
      subject: name,
      isService: true,
      text,
      command: worst.command ?? shellCommand`opengslb explain ${name}`,
      service,
    },
  ];
}

function changeProblems({ overview, drift }: OlderNode): readonly Problem[] {
  const suspended = (reason: string) => `its change at run time is suspended until the configuration file fits: ${reason}`;
  const changes = (overview.suspended_changes ?? []).map(({ subject, name, reason, removed }): Problem => {
    const problem = warning(`${subject} ${name}`, suspended(reason), shellCommand`opengslb ${subject}s reset ${name}`);
    if (subject !== 'domain' || !removed) return problem;
    return { ...problem, severity: 'critical', text: `clients receive no address, because ${problem.text}` };
  });
  const listed = new Set(changes.map(({ subject }) => subject));
  const ofPeers = drift === undefined ? [] : [...peerProblems(drift), ...driftProblems(drift)];
  const records = (overview.suspended_records ?? []).map(({ name, reason }) =>
    warning(`record ${name}`, suspended(reason), 'opengslb records list'),
  );
  return [...changes, ...ofPeers.filter(({ subject }) => !listed.has(subject)), ...records];
}

function peerProblems({ peers }: ShownDrift): readonly Problem[] {
  const remover = peers.find((peer) => peer.removed_this_node);
  if (remover !== undefined) return [{ severity: 'critical', subject: 'peers', text: String(remover.error) }];
  return peers.flatMap(({ name, connection, error, differing }) => {
    if (connection !== 'connected') return warning(`peer ${name}`, `${connection}: ${error}`, 'opengslb peers list');
    const text = differing === null ? 'not compared yet' : `differs in: ${differing.join(', ')}`;
    return differing?.length === 0 ? [] : warning(`peer ${name}`, text, 'opengslb status --all');
  });
}

function driftProblems(drift: ShownDrift): readonly Problem[] {
  const copied = drift.identity_problem;
  return [
    ...(copied ? [{ code: noteCodes.copied, severity: 'critical', subject: 'identity', text: copied } as const] : []),
    ...[...drift.emptied.map(emptiedWarning), ...suspendedNotes(drift)].map(({ subject, text, command }) =>
      warning(subject, text, command),
    ),
    ...drift.peers.flatMap(({ name, wrong_clock_ms: ms }) => {
      if (ms === null) return [];
      const offset = `${durationText(Math.round(Math.abs(ms) / 60_000) * 60_000)} ${ms > 0 ? 'ahead' : 'behind'}`;
      return { code: noteCodes.clock, ...warning(`peer ${name}`, `its clock is ${offset}; synchronize the clocks`) };
    }),
  ];
}

function dependencyProblems({
  status: { endpoint, services, vantagePoints, publishers, leases },
  webhooks = [],
}: OlderNode): readonly Problem[] {
  const problems: Problem[] = [];
  for (const { name, dns_names: names } of services) for (const text of unresolvedNameTexts(names)) problems.push(warning(name, text));
  for (const { name, error } of vantagePoints) if (error !== null) problems.push(warning(`vantage point ${name} unreachable`, error));
  for (const { name, problems: found } of publishers)
    if (found.length > 0) problems.push(warning(`publisher ${name}`, counted(found.length, 'problem'), 'opengslb publishers list'));
  for (const { name, error } of webhooks)
    if (error !== null) problems.push(warning(`webhook ${name}`, `fails: ${error}`, shellCommand`opengslb notify ${name}`));
  for (const { name, state, problem } of leases) {
    if (state === 'unconfirmed' || state === 'unknown')
      problems.push(warning(name, `${state} holder; see "lease store failed" in the log of the node`));
    if (problem !== null) problems.push(warning(name, `${endpoint} cannot be the holder: ${problem}`));
  }
  return problems;
}

function agentProblems({ agents, rejectedAgents }: NodeStatus): readonly Problem[] {
  const problems: Problem[] = [];
  const list = 'opengslb agents list';
  const silent = agents.filter(({ status }) => status === 'stale' || status === 'unknown').map(({ agent_id: agent }) => agent);
  if (silent.length > 0)
    problems.push(warning('agents', `${counted(silent.length, 'agent')} without heartbeats: ${firstOf(silent)}`, list));
  const rejected = rejectedAgents.map(({ agent_id: id, address, reason, pinned }) => {
    const from = address === null ? '' : ` at ${address}`;
    return `${id}${from} (${reason}${pinned ? '' : ', unverified name'})`;
  });
  if (rejected.length > 0) problems.push(warning('agents', `${counted(rejected.length, 'agent')} rejected: ${firstOf(rejected)}`, list));
  for (const { agent_id: agent, rejected_backends: backends } of agents)
    for (const { reason, count, remedy } of backends)
      problems.push(
        warning(agent, `${counted(count, 'backend')} rejected (${reason}): ${remedy}`, shellCommand`opengslb agents show ${agent}`),
      );
  return problems;
}

function offsetText(seconds: number): string {
  return `event timestamps are ${durationText(Math.abs(Math.round(seconds)) * 1_000)} ${seconds > 0 ? 'ahead of' : 'behind'} the system clock`;
}

function unlistedLines({
  totals,
  cause_totals: caused = { causes: 0, services: 0 },
  only_drained: drained = 0,
  ...lists
}: Overview): number {
  const withProblems = totals === undefined ? 0 : totals.critical + totals.warning + totals.notice;
  const listed = lists.services.filter(({ problems, causes }) => problems.some((problem) => !problem.of_drain) && causes === undefined);
  return Math.max(0, withProblems - caused.services - drained - listed.length) + caused.causes - (lists.causes?.length ?? 0);
}

function unlistedWarnings({ totals, cause_totals: caused, services }: Overview): number {
  if (totals === undefined) return 0;
  const serious = services.filter(({ problems: [worst] }) => worst !== undefined && worst.severity !== 'notice');
  const uncovered =
    totals.critical + totals.warning - (caused?.services ?? 0) - serious.filter(({ causes }) => causes === undefined).length;
  return Math.min(uncovered, totals.warning - serious.filter(({ problems: [worst] }) => worst?.severity === 'warning').length);
}
