/**
 * The problems, in words, with the fitting action: one finding for each cause, and one for each kind of other problem. The worst come
 * first. Among equals, a problem of this overwatch comes before the causes, because it may be why it sees them.
 */
import type { Overview } from '../../history/overview.ts';
import { type Severity, severities } from '../../projections/problems/severities.ts';
import type { PageAddress } from './page-address.ts';
import type { Overload } from './region-load.ts';
import { countText, momentText } from './time-text.ts';

export type ShownCause = Overview['causes'][number];

export type Remedy =
  | { readonly kind: 'drain-region'; readonly region: string }
  | { readonly kind: 'drain-host'; readonly target: string; readonly services: readonly string[] }
  | { readonly kind: 'cordon'; readonly agent: string }
  | { readonly kind: 'undo'; readonly change: string };

export interface Finding {
  readonly key: string;
  readonly severity: Severity;
  readonly title: string;
  /** Its effect on clients. */
  readonly effect?: string | undefined;
  /** The error, or what to do. */
  readonly detail?: string | undefined;
  /** The first affected services, and the number of all. */
  readonly services?: { readonly names: readonly string[]; readonly count: number };
  readonly remedy?: Remedy | undefined;
  readonly link?: { readonly to: PageAddress; readonly text: string } | undefined;
}

/** As `GET /api/v1/health/delays` returns it. */
export interface Delay {
  readonly cause: string;
  readonly message: string;
  readonly remedy: string;
}

export interface PeerView {
  readonly name: string;
  readonly connection: 'connected' | 'unreachable' | 'outdated';
  readonly error: string | null;
  readonly removed_this_node: boolean;
  /** Sections in which it differs from this overwatch. */
  readonly differing?: readonly string[] | null | undefined;
  /** Those that only it has. */
  readonly causes?: readonly ShownCause[] | undefined;
}

export interface Evidence {
  readonly node: string;
  readonly overview: Overview;
  readonly delays: readonly Delay[];
  readonly peers: readonly PeerView[];
  readonly overloads: readonly Overload[];
}

const overwatches = { to: { page: 'overwatches' }, text: 'Compare overwatches' } as const;

export function findingsOf({ node, overview, delays, peers, overloads }: Evidence): readonly Finding[] {
  const causes = overview.causes.map((cause) => findingOfCause(cause, overview));
  const isCutOff = peers.length > 1 && peers.every(({ connection }) => connection === 'unreachable');
  const cutOff: Finding = {
    key: 'cut-off',
    severity: overview.totals.critical > 0 ? 'critical' : 'warning',
    title: `Overwatch ${node} is cut off from its peers`,
    effect: 'This page shows only its own view',
    detail: `It reaches none of ${peers.map(({ name }) => name).join(', ')}. Open the dashboard of one of them.`,
    link: overwatches,
  };
  const views = overview.causes.map(({ kind }) => kind === 'view');
  return [
    ...causes.filter((_, index) => views[index]),
    ...(isCutOff ? [cutOff] : []),
    ...causes.filter((_, index) => !views[index]),
    ...overloads.map(findingOfOverload),
    ...otherProblems(overview),
    ...(isCutOff ? [] : peers.flatMap((peer) => findingsOfPeer(peer, node, overview))),
    ...delays.map(({ cause, message, remedy }): Finding => {
      return { key: `late:${cause}`, severity: 'warning', title: 'Health checks are late', effect: `${message}: ${remedy}` };
    }),
  ].sort((a, b) => severities.indexOf(a.severity) - severities.indexOf(b.severity));
}

/** The headline without a warning. */
export function calmText(services: number): string {
  if (services === 0) return 'No services are configured';
  return services === 1
    ? 'The service answers with healthy servers'
    : `All ${services.toLocaleString('en')} services answer with healthy servers`;
}

export function findingOfCause(cause: ShownCause, { at, services }: Pick<Overview, 'at' | 'services'>): Finding {
  const { key, kind, severity, subject, error, counts, names, drained } = cause;
  // The problems of a service name the drain of a server, and not its failure.
  const problems = kind === 'name' && !drained ? services.find(({ name }) => name === subject)?.problems : undefined;
  const failure = `${countText(counts.servers, 'server fails', 'servers fail')}: ${error}`;
  const { remedy, link } = actionsOf(cause);
  return {
    key,
    severity,
    title: titleOf(cause, Date.parse(at)),
    effect: kind === 'shift' ? undefined : effectOf(cause),
    detail: problems?.map(({ text }) => text).join('; ') || (kind === 'shift' ? error : failure),
    ...(kind !== 'name' && kind !== 'shift' && { services: { names, count: counts.names } }),
    remedy: drained && remedy?.kind !== 'undo' ? undefined : remedy,
    link,
  };
}

export function titleOf({ kind, subject, text, since, counts }: ShownCause, now: number): string {
  const time = momentText(Date.parse(since), now).slice(0, -':00'.length);
  if (kind === 'shift') return `The ${subject} was rolled back at ${time}`;
  if (kind === 'name') {
    const failed = counts.servers === 1 ? 'a failed server' : `${counts.servers} failed servers`;
    return `${subject} has ${counts.no_healthy_server > 0 ? 'no healthy server' : failed} since ${time}`;
  }
  // The text continues the subject until its first colon.
  const [predicate] = text.slice(subject.length).split(': ');
  return `${subject.charAt(0).toUpperCase()}${subject.slice(1)}${predicate} ${kind === 'change' ? 'at' : 'since'} ${time}`;
}

/** A service without a healthy server may still answer, with a fallback. */
function effectOf({ kind, counts, without_address: lost = 0 }: ShownCause): string {
  const fallback = counts.no_healthy_server - lost;
  if (kind === 'name')
    return lost > 0 ? 'Clients receive no address' : `Clients receive ${fallback > 0 ? 'a fallback' : 'its other servers'}`;
  return [
    `${countText(counts.names, 'service')} affected`,
    ...(lost > 0 ? [`${lost.toLocaleString('en')} without an address`] : []),
    ...(fallback > 0 ? [`${fallback.toLocaleString('en')} without a healthy server`] : []),
    ...(lost === 0 && fallback === 0 ? ['clients receive other servers'] : []),
  ].join(', ');
}

/** Overrides are for one service each, so a host without an agent is drained only if the cause lists all its services. */
function actionsOf({ key, kind, subject, agent, names, counts }: ShownCause): Pick<Finding, 'remedy' | 'link'> {
  const id = key.slice(kind.length + 1);
  const ofRegion = (region: string) => ({ to: { page: 'regions', region }, text: `Open ${region}` }) as const;
  const affected = { to: { page: 'overview', status: 'problem' }, text: 'List the services' } as const;
  const drain = { remedy: { kind: 'drain-host', target: id, services: names } } as const;
  const drainOrList = names.length === counts.names ? drain : { link: affected };
  switch (kind) {
    case 'view':
      return { link: overwatches };
    case 'change':
      if (id === 'reload') return { link: { to: { page: 'timeline' }, text: 'Open the timeline' } };
      return { remedy: { kind: 'undo', change: id }, link: { to: { page: 'changes' }, text: 'Open changes' } };
    case 'region':
    case 'hosts':
      return { remedy: { kind: 'drain-region', region: id }, link: ofRegion(id) };
    case 'agent':
      return { remedy: { kind: 'cordon', agent: id }, link: { to: { page: 'agents', search: id }, text: 'Open the agent' } };
    case 'host':
      return agent === undefined ? drainOrList : { remedy: { kind: 'cordon', agent } };
    case 'port':
      return subject === `port ${id}` ? drainOrList : { link: ofRegion(id.replace(/:\d+$/, '')) };
    case 'name':
    case 'shift':
      return { link: { to: { page: 'service', service: names[0] }, text: 'Open the service' } };
  }
}

function findingOfOverload({ region, load, capacity }: Overload): Finding {
  return {
    key: `overload:${region}`,
    severity: 'warning',
    title: `Region ${region} is above its capacity`,
    effect: `Its load at peak is ${Math.round((100 * load) / capacity)} % of the capacity of its healthy servers`,
    detail: 'Return or add servers, or move clients to another region.',
    link: { to: { page: 'regions', region }, text: `Open ${region}` },
  };
}

const otherTitles = { critical: 'without a healthy server', warning: 'with a warning', notice: 'with an override, a drain or a shift' };

function otherProblems(overview: Overview): readonly Finding[] {
  const { other_problems: groups = [], only_drained: drained = 0, suspended_changes: changes, suspended_records: records = [] } = overview;
  const findings = groups.map(
    ({ severity, services: count, names, text }): Finding => ({
      key: `other:${severity}`,
      severity,
      title: `${countText(count, 'service')} ${otherTitles[severity]}`,
      detail: count === 1 ? text : `${names[0]}: ${text}`,
      services: { names, count },
    }),
  );
  const suspended = [...changes, ...records.map((record) => ({ ...record, subject: 'record', removed: false }))];
  const unserved = suspended.find(({ subject, removed }) => subject === 'domain' && removed);
  const first = unserved ?? suspended[0];
  if (first !== undefined)
    findings.push({
      key: 'suspended',
      severity: unserved === undefined ? 'warning' : 'critical',
      title: `${countText(suspended.length, 'change is', 'changes are')} suspended`,
      effect: unserved && `Clients of ${unserved.name} receive no address`,
      detail: `The ${first.subject} ${first.name} does not fit the configuration file: ${first.reason}`,
      link: { to: { page: 'changes' }, text: 'Open changes' },
    });
  const silent = overview.agents.filter(({ status }) => status === 'stale' || status === 'unknown').map(({ agent }) => agent);
  const unnamed = silent.filter((agent) => !overview.causes.some(({ key }) => key === `agent:${agent}`));
  if (unnamed.length > 0)
    findings.push({
      key: 'agents',
      severity: 'warning',
      title: `${countText(unnamed.length, 'agent sends', 'agents send')} no heartbeats`,
      detail: `${unnamed.slice(0, 5).join(', ')}${unnamed.length > 5 ? ' and others' : ''}`,
      link: { to: { page: 'agents' }, text: 'Open agents' },
    });
  if (drained > 0)
    findings.push({ key: 'drained', severity: 'notice', title: `The drain of a region moves clients of ${countText(drained, 'service')}` });
  return findings;
}

function findingsOfPeer(peer: PeerView, node: string, { at }: Overview): readonly Finding[] {
  const { name, connection, error, differing, causes: [cause] = [] } = peer;
  const finding = (severity: Severity, title: string, detail: string | null): readonly Finding[] => [
    {
      key: `peer:${name}`,
      severity,
      title,
      effect: 'Its clients may receive other answers',
      detail: detail ?? undefined,
      link: overwatches,
    },
  ];
  if (peer.removed_this_node) return finding('critical', `Overwatch ${node} was removed by its peers`, error);
  if (connection === 'unreachable') return finding('warning', `Overwatch ${name} is unreachable`, error);
  if (connection === 'outdated') return finding('warning', `Overwatch ${name} runs an earlier release`, error);
  if (cause?.kind === 'view') return finding(cause.severity, titleOf(cause, Date.parse(at)), effectOf(cause));
  if (cause !== undefined) return finding(cause.severity, `Overwatch ${name} disagrees`, `Only there, ${cause.text}`);
  return differing?.length ? finding('warning', `Overwatch ${name} disagrees`, `It differs in: ${differing.join(', ')}`) : [];
}
