/**
 * What is wrong, on all nodes of a context, most severe first: unreachable nodes, services, agents, and what the nodes depend on. The same
 * problem on several nodes is one, because overwatches check the same servers.
 */
import { z } from 'zod';
import { durationText } from '../../base/values/duration.ts';
import { type Severity, severities } from '../../projections/problems/severities.ts';
import { dnsNameProblems } from './answer-text.ts';
import type { NodeClient } from './client.ts';
import { driftWarnings, type ShownDrift } from './drift.ts';
import type { NodeOutcome } from './many-nodes.ts';
import type { ShownWebhook } from './node-api.ts';
import type { NodeStatus } from './node-status.ts';

export interface Problem {
  readonly severity: Severity;
  /** A service, a node or another part. */
  readonly subject: string;
  readonly text: string;
  /** Whether the subject is a service whose answers are affected. */
  readonly isService?: true;
  /** Solves it, or shows more about it; undefined: the text says what to do. */
  readonly command?: string | undefined;
}

export interface SeenProblem extends Problem {
  /** Endpoints of the nodes that report it. */
  readonly nodes: readonly string[];
}

const causeShape = z.looseObject({
  key: z.string(),
  kind: z.string(),
  subject: z.string(),
  severity: z.enum(severities),
  text: z.string(),
  counts: z.looseObject({ names: z.number() }),
  names: z.array(z.string()),
  drained: z.boolean().optional(),
});
export type ShownCause = z.output<typeof causeShape>;

const overviewShape = z.looseObject({
  causes: z.array(causeShape).optional(),
  cause_totals: z.looseObject({ causes: z.number(), services: z.number() }).optional(),
  suspended_records: z.array(z.looseObject({ name: z.string(), reason: z.string() })).optional(),
  suspended_changes: z
    .array(
      z.looseObject({ subject: z.enum(['domain', 'region']), name: z.string(), reason: z.string(), removed: z.boolean().default(false) }),
    )
    .optional(),
  totals: z.looseObject({ services: z.number(), critical: z.number(), warning: z.number(), notice: z.number() }).optional(),
  only_drained: z.number().optional(),
  services: z
    .array(
      z.looseObject({
        name: z.string(),
        causes: z.array(z.string()).optional(),
        problems: z.array(
          z.looseObject({
            severity: z.enum(severities),
            text: z.string(),
            command: z.string().optional(),
            of_drain: z.literal(true).optional(),
          }),
        ),
      }),
    )
    .default([]),
});
/** The totals and `causes` are missing if the node has an older release. */
export type ServiceOverview = z.output<typeof overviewShape>;

/** Services with the worst problems come first, so these are enough for a screen. */
const servicesMax = 200;

export const serviceOverviewOf = (client: NodeClient) =>
  client.request({ path: '/state', query: { limit: servicesMax }, shape: overviewShape, alsoStatus: 404 });

export interface NodeView {
  readonly status: NodeStatus;
  readonly overview: ServiceOverview;
  /** Undefined: the node has an earlier release. */
  readonly drift?: ShownDrift | undefined;
  readonly webhooks?: readonly ShownWebhook[];
}

export function problemsOfNodes(outcomes: readonly NodeOutcome<NodeView>[]): readonly SeenProblem[] {
  const seen = new Map<string, SeenProblem>();
  const rank = ({ severity }: Problem) => severities.indexOf(severity);
  for (const outcome of outcomes) {
    const { endpoint } = outcome;
    const problems: readonly Problem[] = outcome.ok
      ? problemsOfNode(outcome.value)
      : [{ severity: 'critical', subject: endpoint, text: outcome.error.message }];
    for (const problem of problems) {
      // A service has one problem, the worst: reasons differ between nodes, because they check at different times.
      const key = problem.isService ? problem.subject : JSON.stringify(problem);
      const known = seen.get(key);
      if (known === undefined || rank(problem) < rank(known)) seen.set(key, { ...problem, nodes: [endpoint] });
      else if (rank(problem) === rank(known)) seen.set(key, { ...known, nodes: [...known.nodes, endpoint] });
    }
  }
  return [...seen.values()].sort((a, b) => rank(a) - rank(b));
}

/** Problems by severity, with those of services that no list contains: a node returns only the first. */
export function countProblems(problems: readonly SeenProblem[], nodes: readonly NodeView[]): Readonly<Record<Severity, number>> {
  const count = (severity: Severity) => {
    const found = problems.filter((problem) => problem.severity === severity);
    const listed = found.filter(({ isService }) => isService).length;
    return found.length - listed + Math.max(listed, ...nodes.map(({ overview }) => overview.totals?.[severity] ?? 0));
  };
  return { critical: count('critical'), warning: count('warning'), notice: count('notice') };
}

function problemsOfNode({ status, overview, drift, webhooks = [] }: NodeView): readonly Problem[] {
  const {
    endpoint,
    ready,
    missing,
    unsigned,
    keyErrors,
    eventTimeOffset,
    services,
    rejectedAgents,
    agents,
    vantagePoints,
    publishers,
    leases,
  } = status;
  const problems: Problem[] = [];
  if (!ready) problems.push({ severity: 'critical', subject: endpoint, text: `not ready: ${missing ?? 'no reason given'}` });
  else if (missing !== null) problems.push({ severity: 'warning', subject: endpoint, text: missing });
  problems.push(...delayProblems(endpoint, status.delays));
  for (const { name, problems: found } of overview.services) {
    const [worst] = found;
    if (worst === undefined) continue;
    const text = found.map((problem) => problem.text).join('; ');
    problems.push({ severity: worst.severity, subject: name, isService: true, text, command: worst.command ?? `opengslb explain ${name}` });
  }
  for (const { subject, name, reason, removed } of overview.suspended_changes ?? []) {
    const isUnserved = subject === 'domain' && removed;
    const effect = isUnserved ? 'clients receive no address, because ' : '';
    problems.push({
      severity: isUnserved ? 'critical' : 'warning',
      subject: `${subject} ${name}`,
      command: `opengslb ${subject}s reset ${name}`,
      text: `${effect}its change at run time is suspended until the configuration file fits: ${reason}`,
    });
  }
  const listed = new Set(overview.suspended_changes?.map(({ subject, name }) => `${subject} ${name}`));
  for (const warning of drift === undefined ? [] : [...peerWarnings(drift), ...driftWarnings(drift)])
    if (!listed.has(warning.subject)) problems.push({ severity: 'warning', ...warning });
  for (const { name, reason } of overview.suspended_records ?? []) {
    const text = `its change at run time is suspended until the configuration file fits: ${reason}`;
    problems.push({ severity: 'warning', subject: `record ${name}`, command: 'opengslb records list', text });
  }
  for (const { name, dns_names: names } of services)
    for (const text of dnsNameProblems(names)) problems.push({ severity: 'warning', subject: name, text });
  for (const { name, error } of vantagePoints)
    if (error !== null) problems.push({ severity: 'warning', subject: `vantage point ${name} unreachable`, text: error });
  for (const { name, problems: found } of publishers)
    if (found.length > 0)
      problems.push({
        severity: 'warning',
        subject: `publisher ${name}`,
        text: counted(found.length, 'problem'),
        command: 'opengslb publishers list',
      });
  for (const { name, error } of webhooks)
    if (error !== null)
      problems.push({
        severity: 'warning',
        subject: `webhook ${name}`,
        text: `fails: ${error}`,
        command: `opengslb monitors notify ${name}`,
      });
  for (const { name, state, problem } of leases) {
    if (state === 'unconfirmed' || state === 'unknown')
      problems.push({ severity: 'warning', subject: name, text: `${state} holder; see "lease store failed" in the log of the node` });
    if (problem !== null) problems.push({ severity: 'warning', subject: name, text: `${endpoint} cannot be the holder: ${problem}` });
  }
  const failing = agents.filter(({ status: agentStatus }) => agentStatus === 'stale' || agentStatus === 'unknown');
  if (failing.length > 0)
    problems.push({
      severity: 'warning',
      subject: 'agents',
      command: 'opengslb agents list',
      text: `${counted(failing.length, 'agent')} without heartbeats: ${firstOf(failing.map(({ agent_id: agent }) => agent))}`,
    });
  if (rejectedAgents.length > 0)
    problems.push({ severity: 'warning', subject: 'agents', text: rejectedText(rejectedAgents), command: 'opengslb agents list' });
  for (const { agent_id: agent, rejected_backends: rejected } of agents)
    for (const { reason, count, remedy } of rejected)
      problems.push({
        severity: 'warning',
        subject: agent,
        text: `${counted(count, 'backend')} rejected (${reason}): ${remedy}`,
        command: `opengslb agents show ${agent}`,
      });
  for (const { zone, error } of keyErrors)
    problems.push({ severity: 'warning', subject: zone, text: `no DNSSEC key: ${error}`, command: 'opengslb dnssec status' });
  if (unsigned !== null) problems.push({ severity: 'notice', subject: 'zones', text: unsigned, command: 'opengslb dnssec status' });
  if (Math.abs(eventTimeOffset) >= 2) problems.push({ severity: 'notice', subject: endpoint, text: offsetText(eventTimeOffset) });
  return problems;
}

export function delayProblems(endpoint: string, delays: NodeStatus['delays']): readonly Problem[] {
  return delays.map(({ message, remedy }) => ({ severity: 'warning', subject: endpoint, text: `${message}: ${remedy}` }));
}

function peerWarnings({ peers }: ShownDrift): readonly (Omit<Problem, 'severity'> & Partial<Problem>)[] {
  // It goes on answering with servers that the others have drained.
  const remover = peers.find((peer) => peer.removed_this_node);
  if (remover !== undefined) return [{ severity: 'critical', subject: 'peers', text: String(remover.error) }];
  return peers.flatMap(({ name, connection, error, differing }) => {
    const subject = `peer ${name}`;
    if (connection !== 'connected') return [{ subject, text: `${connection}: ${error}`, command: 'opengslb peers list' }];
    const text = differing === null ? 'not compared yet' : `differs in: ${differing.join(', ')}`;
    return differing?.length === 0 ? [] : [{ subject, text, command: 'opengslb status --all' }];
  });
}

/** The address distinguishes two hosts with one name. A name without a pin is unverified: any holder of the gossip key can send it. */
function rejectedText(rejected: NodeStatus['rejectedAgents']): string {
  const names = rejected.map(({ agent_id: id, address, reason, pinned }) => {
    const from = address === null ? '' : ` at ${address}`;
    return `${id}${from} (${reason}${pinned ? '' : ', unverified name'})`;
  });
  return `${counted(names.length, 'agent')} rejected: ${firstOf(names)}`;
}

/** After the system clock was changed. */
function offsetText(seconds: number): string {
  return `event timestamps are ${durationText(Math.abs(Math.round(seconds)) * 1_000)} ${seconds > 0 ? 'ahead of' : 'behind'} the system clock`;
}

export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}

export function firstOf(texts: readonly string[]): string {
  return (texts.length > 5 ? [...texts.slice(0, 5), `${texts.length - 5} more`] : texts).join(', ');
}
