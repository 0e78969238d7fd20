/** Describes events and deadlines as sentences, for timelines and explanations. */

import { assertNever } from '../../base/assert-never.ts';
import { formatTime } from '../../base/format-time.ts';
import { memoize } from '../../base/memoize.ts';
import { durationText } from '../../base/values/duration.ts';
import { commandCheckFails, type Heartbeat } from '../../events/agents/heartbeats.ts';
import type { Event, EventOf, EventType } from '../../events/event.ts';
import type { IntentChange } from '../../events/intent/intent.ts';
import { renamingOf } from '../agents/contested-names.ts';
import { leadingAddress } from '../answers/primaries.ts';
import { groupResultText, groupText } from '../clients/latency-groups.ts';
import { editsIn, type RuntimeChangeEvent } from '../configuration/runtime-changes.ts';
import type { Deadline } from '../deadlines.ts';
import { scopeText } from '../freezes/freezes.ts';
import { votesText } from '../health/votes.ts';
import { isAssertion } from '../intent/assertions.ts';
import { isRequested } from '../intent/intent.ts';
import { sectionNoun } from '../intent/subject-label.ts';
import { firstOf } from '../problems/words.ts';
import { lagText } from '../provider/lag-text.ts';
import { endpointText, targetText } from '../servers/endpoint.ts';
import type { Server } from '../servers/registry.ts';
import { addressDrainSubjectIn, drainedAddressText } from '../traffic-moves/address-drains.ts';
import { drainSubjectIn, regionText } from '../traffic-moves/traffic-moves.ts';
import { describeMove } from './traffic-moves.ts';

/** The subject of a sentence: a service, or one of its servers. */
export type Concern = Pick<Server, 'service'> & Partial<Pick<Server, 'address' | 'port' | 'agent'>>;

/** One sentence without a full stop; short enough for a line. Of the heartbeats of an event, it describes those that concern `about`. */
export function describeEvent(event: Event, about?: Concern): string {
  return about === undefined || event.type === 'heartbeat.received' ? sentenceOf(event, about) : sharedSentenceOf(event);
}

/** An event that changes thousands of services is described for each of them, and its sentence may read all their names. */
const sharedSentenceOf = memoize((event: Event) => sentenceOf(event, undefined));

function sentenceOf<T extends EventType>(event: EventOf<T>, about: Concern | undefined): string {
  const by = event.actor === undefined ? '' : ` by ${event.actor.kind} ${event.actor.name}`;
  return sentences[event.type](event, by, about);
}

/** `by`: the actor, after a space; empty without one. */
const sentences: { readonly [T in EventType]: (event: EventOf<T>, by: string, about: Concern | undefined) => string } = {
  'node.started': ({ data }) => `the node started (version ${data.version})`,
  'node.stopped': ({ data }) => `the node stopped: ${data.reason}`,
  'node.attested': () => 'the node recorded its current answers',
  'primaries.recorded': () => 'the node recorded the primaries of its failover names',
  'node.stalled': ({ data }) => `the node stalled for ${durationText(data.forMs)}`,
  'clock.stepped': ({ data: { fromMs, toMs } }) =>
    `the system clock stepped ${toMs > fromMs ? 'forward' : 'back'} by ${durationText(Math.abs(toMs - fromMs))}`,
  'log.gap': ({ data }) => `${data.dropped.reduce((sum, { repetitions, lost }) => sum + repetitions + lost, 0)} observations were dropped`,
  'export.gap': ({ data }) => `${data.to - data.from + 1} events were deleted before their export (${data.exporter})`,
  'log.checkpoint': () => 'checkpoint: the whole state was recorded',
  'log.checkpoint_part': ({ data }) => `checkpoint: part ${data.part} of ${data.parts}`,
  'nameservers.observed'({ data: { publisher, nameservers, names, removed } }) {
    const parts = [
      ...names
        .slice(0, 1)
        .flatMap(({ name, addresses, differing }) => [`${name} has ${addresses.join(' ') || 'no address'}`, ...differing.map(lagText)]),
      ...(names.length > 1 ? [`${names.length - 1} more changed`] : []),
      ...(removed.length > 0 ? [`${someOf(removed)} no longer observed`] : []),
      ...nameservers.flatMap(({ name, doubt }) => (doubt === undefined ? [] : `${name} is unknown (${doubt})`)),
    ];
    return `${publisher}: ${parts.join('; ') || 'all nameservers respond'}`;
  },
  'records.published'({ data: { publisher, changes } }) {
    const [first] = changes as [(typeof changes)[number]];
    const others = changes.length === 1 ? '' : `, and ${changes.length - 1} more`;
    return `${publisher}: ${first.name} ${first.type} changed to ${first.after.join(', ') || 'none'}${others}`;
  },

  'configuration.applied': ({ data }, by) =>
    `configuration ${data.digest.slice(0, 12)} applied${by}${data.reason ? `: ${data.reason}` : ''}`,
  'domain.discovered': ({ data: { agent, behind, services } }) => `agent ${agent} added ${someOf(services)} behind ${behind}`,
  'domain.derived': ({ data: { wildcard, services } }) => `${someOf(services)} added with the settings of ${wildcard}`,
  'cluster.bound': ({ data: { agent, uid, displaced } }) =>
    uid === null
      ? `the identity of cluster ${agent} is no longer bound`
      : `the identity of cluster ${agent} ${displaced === null ? 'was bound' : 'passed'} to the cluster with the UID ${uid}`,
  'cluster.reported'({ data: { agent, names, removed, problems, peer, marking } }) {
    if (marking?.keptFor)
      return `cluster ${agent} reported from another cluster; working names are kept for the one with the UID ${marking.keptFor}`;
    const changed = names.length === 0 ? [] : [`reported ${someOf(names.map(({ name }) => name))}`];
    const changes = [...changed, ...(removed.length === 0 ? [] : [`deleted ${someOf(removed)}`])];
    if (peer !== undefined) return `according to ${peer}, cluster ${agent} ${changes.join(' and ') || 'has the same names'}`;
    return `cluster ${agent} ${changes.join(' and ') || `reported ${problems[0] === undefined ? 'no problem' : `a problem: ${problems[0].reason}`}`}`;
  },
  'domain.removed': ({ data }, by) => `${someOf(data.services)} removed${by}`,
  'domain.changed': describeChange,
  'region.changed': describeChange,
  'domain.reset': describeReset,
  'region.reset': describeReset,
  'domain.suspended': describeSuspension,
  'region.suspended': describeSuspension,
  'configuration.changed'(event, by) {
    const names = editsIn(event).map(({ name }) => name);
    return `${someOf(names)} changed${by}`;
  },
  'intent.changed': ({ data }, by) => `${changeText(data.change)} accepted${by}`,
  'intent.compacted': ({ data: { changes } }) => `earlier values dropped; changes that can no longer be undone: ${changes.length}`,
  'intent.merged'({ data: { from, changes } }) {
    const [only] = changes;
    if (only === undefined || changes.length > 1) return `${changes.length} changes received from ${from}`;
    return `${changeText(only)} of ${only.node} received${from === only.node ? '' : ` from ${from}`}`;
  },

  'server.registered': ({ data: { address, port, source, dns_name: dnsName } }) =>
    `server ${endpointText(address, port)} registered (${dnsName === undefined ? source : `address of ${dnsName}`})`,
  'server.updated': ({ data }, by) => `server ${endpointText(data.address, data.port)} updated${by}`,
  'server.deregistered': ({ data }, by) => `server ${endpointText(data.address, data.port)} deregistered${by}`,
  'dns_name.resolved': ({ data: { name, addresses, peer } }) =>
    `${name} resolves to ${someOf(addresses)}${peer === undefined ? '' : `, as ${peer} has found`}`,
  'alias.resolved'({ data: { name, addresses, problem, peer, inherited } }) {
    if (problem === undefined)
      return addresses.length === 0 ? `no alias has the target ${name}` : `${name} resolves to ${someOf(addresses)}`;
    if (inherited?.length) return `cannot resolve ${name}: ${problem}; its aliases keep their earlier addresses`;
    if (peer !== undefined && addresses.length > 0) return `cannot resolve ${name}: ${problem}; ${peer} has found ${someOf(addresses)}`;
    return `cannot resolve ${name}: ${problem}; its aliases answer with ${addresses.length === 0 ? 'SERVFAIL' : someOf(addresses)}`;
  },
  'validation.recorded'({ data: { address, port, ok, status, error, totalUs } }) {
    // A 404 that passed the check may still count as a failure (`health/not-found.ts`).
    const result = ok ? `${status === 404 ? 'got status 404' : 'succeeded'} in ${(totalUs / 1000).toFixed(1)} ms` : `failed: ${error}`;
    return `check of ${endpointText(address, port)} ${result}`;
  },
  'look.recorded'({ data: { address, port, ok, late, error, totalUs } }) {
    const result = ok ? `succeeded in ${(totalUs / 1000).toFixed(1)} ms${late ? ', after the timeout' : ''}` : `failed: ${error}`;
    return `closer look at ${endpointText(address, port)} ${result}`;
  },
  'vote.recorded': ({ data: { address, port, votes } }) =>
    `check of ${endpointText(address, port)} failed here; ${votesText(votes) || 'no site repeated it'}`,
  'peers.reported'({ data: { addresses } }) {
    if (addresses.length === 0) return 'no peer sees its servers any more';
    const failing = addresses
      .filter(({ passes }) => passes.length === 0)
      .map(({ address, fails }) => `${address} fails from ${fails.join(', ')}`);
    const shown = failing.length > 3 ? [...failing.slice(0, 3), `${failing.length - 3} more fail`] : failing;
    return `checks of peers: ${[...shown, `${addresses.length - failing.length} of ${addresses.length} addresses pass`].join('; ')}`;
  },
  'balancer.reported': ({ data: { address, port, fails } }) =>
    `load balancer ${endpointText(address, port)} ${fails.length > 0 ? `fails from ${fails.join(', ')}` : 'is no longer reported as failing'}`,
  'outside.reported'({ data: { address, port, kind, peers, error } }) {
    const [server, names] = [endpointText(address, port), peers.join(', ')];
    if (kind === 'inside')
      return `${server} ${peers.length > 0 ? `passes for ${names} on its own host` : `fails: ${error ?? 'no result'}`}`;
    if (kind === 'cut-off')
      return `${server} ${peers.length > 0 ? `is answered while ${names} may be cut off` : 'is no longer answered for a silent peer'}`;
    return `${server} ${peers.length > 0 ? `fails from ${names}` : 'is no longer reported as failing'}`;
  },
  'outliers.adopted': ({ data: { peer, outliers } }) =>
    `holds of outliers taken from ${peer}: ${outliers.map(({ address }) => address).join(', ')}`,
  'uplink.judged'({ data: { addresses, witnesses } }) {
    if (addresses.length === 0) return 'no witness shows any more that the host of this overwatch loses packets';
    const losses = witnesses.map(({ address, sent, lost }) => `${lost} of ${sent} queries to ${address}`);
    return `the host of this overwatch loses packets: ${losses.join(', ')}`;
  },
  'requests.counted': ({ data: { servers } }) =>
    `access logs: ${firstOf(servers.map(({ address, counts, unserved }) => `${address} failed ${(unserved ?? counts).errors} of ${(unserved ?? counts).requests} requests`)) || 'none is read'}`,
  'check.tried': ({ data: { address, port, error } }) =>
    `new check of ${endpointText(address, port)} ${error === null ? 'passed, and replaces the old one' : `failed, so the old one counts: ${error}`}`,
  'name_check.tried': ({ data: { region, error, server } }) =>
    `check by name ${server === undefined ? `in ${region}` : `of ${endpointText(server.address, server.port)}`} ${error === null ? 'passed' : `failed: ${error}`}`,
  'check.forced': ({ data: { region } }, by) => `new checks in ${region} forced${by}`,
  'override.set': ({ data: { address, port, action, reason } }, by) =>
    `override ${action} on ${targetText(address, port)} set${by}: ${reason}`,
  'override.cleared': ({ data: { address, port, reason } }, by) =>
    `override on ${targetText(address, port)} cleared${by}${reason === null ? '' : `: ${reason}`}`,

  'agent.pinned': ({ data: { agent, services, legacy } }) =>
    `agent ${agent} ${legacy ? 'accepted without authentication' : 'pinned'} for ${services.join(', ')}`,
  'agent.rotated': ({ data }) => `agent ${data.agent} replaced its certificate`,
  'agent.revoked': ({ data }, by) => `agent ${data.agent} revoked${by}: ${data.reason}`,
  'agent.forgotten': ({ data }, by) => `agent ${data.agent} forgotten${by}: ${data.reason}`,
  'agent.rejected': ({ data: { agent, reason, address, count } }) =>
    `agent ${agent} rejected${address === null ? '' : ` (${address})`}: ${reason}${count === 1 ? '' : `, ${count} times`}`,
  'agent.left': ({ data }) => `agent ${data.agent} left`,
  'agent.cordoned': ({ data }, by) => `agent ${data.agent} cordoned${by}: ${data.reason}`,
  'agent.uncordoned': ({ data }, by) => `agent ${data.agent} uncordoned${by}: ${data.reason}`,
  'heartbeat.received': ({ data }, _by, about) =>
    heartbeatsSentence(about === undefined ? data.heartbeats : heartbeatsAbout(data.heartbeats, about)),
  'drain.started'({ data: { agent, address, port, reason } }) {
    if (reason === commandCheckFails) return `check with a command of ${endpointText(address, port)} failed on agent ${agent}`;
    return `agent ${agent} started to drain ${endpointText(address, port)}: ${reason}`;
  },
  'drain.ended'({ data: { agent, address, port, reason } }) {
    if (reason === commandCheckFails) return `check with a command of ${endpointText(address, port)} no longer fails on agent ${agent}`;
    return `agent ${agent} ended the drain of ${endpointText(address, port)}`;
  },
  'labels.changed'({ data: { agent, backends } }) {
    const renaming = backends.map(renamingOf).find(Boolean);
    const why = renaming === undefined ? '' : `; ${renaming}`;
    return `agent ${agent} changed the labels of ${someOf([...new Set(backends.map(({ service }) => service))])}${why}`;
  },
  'container.restarted': ({ data: { agent, container, reason } }) => `agent ${agent} restarted the container ${container}: ${reason}`,

  'region.drained': describeMove,
  'region.undrained': describeMove,
  'address.drained': ({ data }, by) =>
    `${drainedAddressText(data)} drained${data.until === null ? '' : ` until ${formatTime(data.until)}`}${by}: ${data.reason}`,
  'address.undrained': ({ data }, by) => `${drainedAddressText(data)} undrained${by}: ${data.reason}`,
  'shift.started': describeMove,
  'shift.ended': describeMove,
  'shift.aborted': describeMove,
  'shift.paused': describeMove,
  'shift.resumed': describeMove,
  'takeovers.adopted'({ data: { service, peer, primaries, takeovers } }) {
    if (primaries === undefined) return `${peer} has the same primary of ${service}, after takeovers that this overwatch missed`;
    const cause = takeovers.at(-1)?.isConfirmed ? 'by a vote of the peers' : 'while this overwatch was away or without sight';
    return `${leadingAddress(primaries)} took over as primary of ${service} on ${peer}, ${cause}`;
  },
  'hold.ended': ({ data }, by) => `${data.address} of ${data.service} declared repaired${by}, which ends an earlier hold`,
  'primary.chosen': ({ data }, by) => `${leadingAddress(data.primaries[0])} chosen as primary of ${data.service}${by}: ${data.reason}`,
  'freeze.started': ({ data }, by) => `${scopeText(data.service)} frozen until ${formatTime(data.until)}${by}: ${data.reason}`,
  'freeze.ended': ({ data }, by) => `freeze of ${scopeText(data.service)} ended${by}${data.reason === null ? '' : `: ${data.reason}`}`,
  'drain.measured'({ data: { service, ttlSeconds, p50Ms, p95Ms, p99Ms } }) {
    const figures = Object.entries({ 50: p50Ms, 95: p95Ms, 99: p99Ms }).flatMap(([percent, ms]) =>
      ms === null ? [] : [`${percent} % after ${Math.ceil(ms / 1_000)} s`],
    );
    return `clients left drained servers of ${service}: ${figures.join(', ') || 'fewer than half'} (TTL ${ttlSeconds} s)`;
  },

  'gossip_key.rotated': ({ data: { action, fingerprint, keys } }, by) =>
    `gossip key ${fingerprint} ${action}${by}: ${keys.length === 1 ? `${keys[0]} is the only key` : `${keys.length} keys, ${keys[0]} encrypts`}`,
  'key.generated': ({ data: { zone, keyTag, successorOf } }, by) =>
    `key ${keyTag} of ${zone} generated${by}${successorOf === null ? '' : `, successor of ${successorOf}`}`,
  'key.stage_entered': ({ data: { zone, keyTag, stage, evidence } }, by) => `key ${keyTag} of ${zone} is ${stage}${by}: ${evidence}`,
  'key.imported': ({ data }) => `key ${data.keyTag} of ${data.zone} imported from ${data.from}`,
  'key.removed': ({ data }, by) => `key ${data.keyTag} of ${data.zone} removed${by}: ${data.reason}`,
  'key.refused': ({ data }) => `key ${data.keyTag} of ${data.zone} from ${data.from} rejected: ${data.reason}`,

  'geo_mapping.set': ({ data }, by) =>
    `clients of ${data.cidr} mapped to ${data.region}${by}${data.comment === null ? '' : `: ${data.comment}`}`,
  'geo_mapping.removed': ({ data }, by) => `mapping of clients of ${data.cidr} removed${by}`,
  'latency.reported'({ data: { agent, networks } }) {
    const [first] = networks as [(typeof networks)[number]];
    const others = networks.length === 1 ? '' : `, and ${networks.length - 1} more`;
    return `agent ${agent} measured ${(first.rttUs / 1_000).toFixed(1)} ms to ${first.network}${others}`;
  },
  'latency.sampled': ({ data: { agent, networks } }) => `agent ${agent} has its first samples of ${networks.length} client networks`,
  'latency.entered': ({ data }, by) => `${(data.rttUs / 1_000).toFixed(1)} ms from ${data.network} to ${data.region} entered${by}`,
  'latency.cleared': ({ data }, by) => `entered latency from ${data.network} to ${data.region} removed${by}`,
  'latency_groups.learned'({ data: { groups, removed } }) {
    const [first = 'no group changed', ...others] = [
      ...groups.map((group) => `${groupText(group)} ${groupResultText(group)}`),
      ...removed.map((group) => `measurements no longer decide for ${groupText(group)}`),
    ];
    return others.length === 0 ? first : `${first}, and ${others.length} more`;
  },
  'geo_database.loaded': ({ data }) => `country database ${data.type} of ${formatTime(data.builtAt).slice(0, 10)} loaded`,

  'monitor.defined': ({ data }) => `monitor ${data.settings.id} defined by the ${data.source}`,
  'monitor.removed': ({ data }) => `monitor ${data.monitor} removed`,
  'monitor.checked': ({ data: { monitor, ok, error, totalUs } }) =>
    `check of monitor ${monitor} ${ok ? `succeeded in ${(totalUs / 1_000).toFixed(1)} ms` : `failed: ${error}`}`,
  'monitor.missed': ({ data: { monitor, checks, reason } }) =>
    `${checks === 1 ? 'a check' : `${checks} checks`} of monitor ${monitor} missed: ${reason}`,
  'monitor.paused': ({ data }, by) => `monitor ${data.monitor} paused until ${formatTime(data.until)}${by}: ${data.reason}`,
  'monitor.resumed': ({ data }, by) => `monitor ${data.monitor} resumed${by}`,
  'monitor.outdated': ({ data }) => `monitor ${data.monitor} is unknown: another node has held the lease`,
  'lease.gained': ({ data }) => `lease ${data.lease} acquired (token ${data.token})`,
  'lease.lost': ({ data }) => `lease ${data.lease} lost: ${data.reason}`,
};

function describeChange(event: EventOf<'domain.changed' | 'region.changed'>, by: string): string {
  const { name, settings } = event.data;
  return `${subjectOf(event)} ${name} ${settings === null ? 'removed' : 'changed'}${by}`;
}

function describeReset(event: EventOf<'domain.reset' | 'region.reset'>, by: string): string {
  const { name, reason } = event.data;
  return `change of ${subjectOf(event)} ${name} ended${reason === null ? by : `: ${reason}`}`;
}

function describeSuspension(event: EventOf<'domain.suspended' | 'region.suspended'>): string {
  return `change of ${subjectOf(event)} ${event.data.name} suspended: ${event.data.reason}`;
}

function changeText({ id, entries }: IntentChange): string {
  if (entries.some(isRequested)) return `change ${id}`;
  if (entries.some(isAssertion)) return 'assertion of an applied file';
  if (entries.some(({ section }) => section === 'shift')) return 'clock of a shift';
  return entries.some(({ section }) => section === 'peer') ? 'announced API' : 'new SOA serial';
}

const someOf = (texts: readonly string[]): string => firstOf(texts, 3);

const subjectOf = ({ type }: RuntimeChangeEvent) => sectionNoun(type.slice(0, type.indexOf('.')));

/** All of them if none is known to concern it. */
function heartbeatsAbout(heartbeats: readonly Heartbeat[], { service, address, port, agent }: Concern): readonly Heartbeat[] {
  const concerning = heartbeats.flatMap((heartbeat) => {
    if (agent !== undefined && heartbeat.agent !== agent) return [];
    const { claims } = heartbeat;
    const backends = claims?.backends.filter(
      (backend) => backend.service === service && (address === undefined || (backend.address === address && backend.port === port)),
    );
    if (claims !== undefined && backends?.length) return [{ ...heartbeat, claims: { ...claims, backends } }];
    return agent === undefined ? [] : [heartbeat];
  });
  return concerning.length === 0 ? heartbeats : concerning;
}

/** Describes the heartbeat of one agent, or the number of heartbeats of several. */
function heartbeatsSentence(heartbeats: readonly Heartbeat[]): string {
  const [first, ...others] = heartbeats as [Heartbeat, ...Heartbeat[]];
  if (others.length > 0) return `${heartbeats.length} agents sent heartbeats`;
  const { agent, claims } = first;
  if (claims === undefined) return `agent ${agent} sent a heartbeat`;
  const backendTexts = claims.backends.map(
    ({ address, port, healthy }) => `${endpointText(address, port)} ${healthy ? 'healthy' : 'unhealthy'}`,
  );
  return `agent ${agent} reports ${backendTexts.length === 0 ? 'no backends' : someOf(backendTexts)}`;
}

export function describeDeadline({ kind, key }: Deadline): string {
  switch (kind) {
    case 'override-expires': {
      const [, authority, target] = key.split(' ');
      return `the ${authority} override on ${target} expired`;
    }
    case 'answer-due':
      return 'a takeover, failback or slow start step was due';
    case 'agent-stale':
      return `agent ${key} is stale: it sent no heartbeat in time`;
    case 'weight-step':
      return `weight reduction of agent ${key} changed by a tenth`;
    case 'drain-step':
      return `the drain or return of ${regionText(drainSubjectIn(key))} reached a step or its end`;
    case 'shift-step':
      return `the shift of ${key} reached a step or its expiry`;
    case 'freeze-expires':
      return `the freeze of ${scopeText(key)} expired`;
    case 'address-drain-expires':
      return `the drain of ${drainedAddressText(addressDrainSubjectIn(key))} expired`;
    case 'comparison-due':
      return 'the servers were compared with each other';
    case 'key-due':
      return `the next key rotation step of ${key} was due`;
    case 'idempotency-key-expires':
      return `the idempotency key ${key} expired`;
    default:
      return assertNever(kind);
  }
}
