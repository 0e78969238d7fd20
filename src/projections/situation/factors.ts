/**
 * What a failed server has in common with others. Several rows may apply, and the first is its cause. A group *is down* if none of its
 * servers is healthy, and more have failed than are unknown.
 *
 *     condition                                                                 kind     key
 *     a freeze keeps it in the answers                                          held     held:ADDRESS
 *     its address family is down, and a peer reaches it                         view     view:NODE:IPv6; for all: view:NODE
 *     the same if no peer responds, in several regions, and without a reply     view     the same
 *     a peer reaches it, and its name has no healthy server here                view     view:NODE
 *     its checks fail since a change of the server, its name or its region      change   change:ID
 *     the same for a reload, or a start with a changed file                     change   change:reload
 *     its region is down                                                        region   region:REGION
 *     its host is down, and at least two others of its region                   hosts    hosts:REGION
 *     its agent sends no heartbeats                                             agent    agent:AGENT
 *     its host is down, and has several servers                                 host     host:ADDRESS
 *     its port is down in the region, on several hosts                          port     port:REGION:PORT
 *     its port is down on the host, for several names                           port     port:ADDRESS:PORT
 *     its port fails on the host for ten names, although others work            port     the same
 *     always                                                                    name     name:NAME
 *
 * No change or reload is the cause for a server that an agent or a cluster has added or changed since.
 */

import { staleSinceOf } from '../agents/agent-status.ts';
import { type Family, families, familyOf } from '../answers/address-family.ts';
import { changesServer } from '../configuration/file-changes.ts';
import { checkIntervalMsOf, thresholdsOf } from '../health/check-settings.ts';
import { healthOf } from '../health/health.ts';
import { entriesOf } from '../intent/intent.ts';
import { serverName } from '../intent/intent-subjects.ts';
import type { ServedZone } from '../provider/served-zone.ts';
import { endpointText } from '../servers/endpoint.ts';
import type { State } from '../state.ts';
import { type FailedServer, type Failures, familyNames, groupsOf } from './failed-servers.ts';
import type { CauseKind } from './kinds.ts';
import type { PeerResults } from './outside-evidence.ts';

export interface Factor {
  readonly kind: CauseKind;
  /** The same on all overwatches. */
  readonly key: string;
  /** Such as `region eu`. */
  readonly subject: string;
  /** Continues the subject, such as `is down`. */
  readonly predicate: string;
}

export interface OwnView {
  /** The name of this overwatch. Omitted: not known. */
  readonly node?: string;
  /** The families of which a peer has a healthy server. Undefined: no peer responded. */
  readonly reachedByPeers?: readonly Family[] | undefined;
  /** Of the servers that `Causes.doubted` lists. Omitted: no peer was asked. */
  readonly peerResults?: PeerResults;
  /** Omitted: clients get the answers of this overwatch. */
  readonly served?: ServedZone | undefined;
}

/** A failure that begins later is not attributed to a change. */
const afterChangeMsMax = 300_000;
/** A check that was running, or a peer that receives the change a little later, still uses the earlier settings. */
const applyingMsMax = 5_000;
/** The start of a node, or the delivery of a change. A node that was away for longer has missed checks. */
const absenceMsMax = 30_000;
const hostsMin = 3;
const manyNames = 10;

function isDown({ tallies }: Failures, group: string): boolean {
  const tally = tallies.get(group);
  return tally !== undefined && tally.healthy === 0 && tally.failed > tally.unknown;
}

/** Returns a function that lists the rows that apply to a server, in their order. */
export function commonFactors(state: State, failures: Failures, view: OwnView): (failed: FailedServer) => readonly [Factor, ...Factor[]] {
  const count = (group: string) => failures.tallies.get(group)?.failed ?? 0;
  const views = viewFactors(state, failures, view);
  const lostHosts = new Map<string, Set<string>>();
  for (const { server, failedInUse } of failures.failed) {
    if (failedInUse && isDown(failures, groupsOf(server).host))
      lostHosts.getOrInsertComputed(server.region, () => new Set()).add(server.address);
  }
  return (failed) => {
    const { service, address, port, region, agent } = failed.server;
    const groups = groupsOf(failed.server);
    const isHostDown = isDown(failures, groups.host);
    const hosts = lostHosts.get(region)?.size ?? 0;
    const isStale = agent !== undefined && staleSinceOf(state.liveness, agent) !== null;
    const rows = [
      failed.isHeld && factor('held', `held:${address}`, `host ${address}`, 'fails during a freeze'),
      views.get(familyOf(address)),
      failed.evidence === 'reached' && viewFactor(view.node, '', 'misses servers that its peers reach'),
      changeBefore(state, failed),
      isDown(failures, groups.region) && factor('region', groups.region, `region ${region}`, 'is down'),
      isHostDown && hosts >= hostsMin && factor('hosts', `hosts:${region}`, `region ${region}`, `has lost ${hosts} hosts`),
      isStale && factor('agent', `agent:${agent}`, `agent ${agent}`, 'sends no heartbeats'),
      isHostDown && count(groups.host) > 1 && factor('host', groups.host, `host ${address}`, 'is down'),
      !isHostDown &&
        isDown(failures, groups.port) &&
        count(groups.port) > count(groups.endpoint) &&
        factor('port', groups.port, `port ${port}`, `fails on all hosts of region ${region}`),
      count(groups.endpoint) >= (isDown(failures, groups.endpoint) ? 2 : manyNames) &&
        factor('port', groups.endpoint, `port ${endpointText(address, port)}`, 'fails'),
      factor('name', `name:${service}`, service, 'has failed servers'),
    ];
    return rows.filter((row) => row !== undefined && row !== false) as [Factor, ...Factor[]];
  };
}

/** The keys that follow from the server alone, and that its failure may have. */
export function keysOfServer(server: FailedServer['server']): readonly string[] {
  const { region, host, port, endpoint } = groupsOf(server);
  return [
    region,
    `hosts:${server.region}`,
    ...(server.agent === undefined ? [] : [`agent:${server.agent}`]),
    host,
    port,
    endpoint,
    `name:${server.service}`,
  ];
}

const factor = (kind: CauseKind, key: string, subject: string, predicate: string): Factor => ({ kind, key, subject, predicate });

function viewFactor(node: string | undefined, suffix: string, predicate: string): Factor {
  return factor('view', `view:${node ?? ''}${suffix}`, node === undefined ? 'this overwatch' : `overwatch ${node}`, predicate);
}

function viewFactors(state: State, failures: Failures, { node, reachedByPeers }: OwnView): ReadonlyMap<Family, Factor> {
  const groupOf = (family: Family) => `family:${familyNames[family]}`;
  const used = families.filter((family) => failures.tallies.has(groupOf(family)));
  const lost = used.filter((family) => {
    if (!isDown(failures, groupOf(family))) return false;
    const checked = failures.failed.filter(
      ({ server, status }) => familyOf(server.address) === family && status.decidedBy === 'validation',
    );
    // The healthy server of a peer may be on its own host, behind a closed firewall.
    const evidence = new Set(checked.map((each) => each.evidence));
    if (evidence.has('fails-elsewhere') && !evidence.has('reached')) return false;
    if (reachedByPeers !== undefined) return checked.length > 0 && reachedByPeers.includes(family);
    const silent = checked.filter(({ server }) => healthOf(state.health, server.service, server.address, server.port)?.confirmed === false);
    return new Set(silent.map(({ server }) => server.region)).size > 1;
  });
  const others = reachedByPeers === undefined ? '' : ', unlike its peers';
  return new Map(
    lost.map((family) => {
      const [suffix, servers] = lost.length === used.length ? ['', 'server'] : [`:${familyNames[family]}`, `${familyNames[family]} server`];
      return [family, viewFactor(node, suffix, `reaches no ${servers}${others}`)];
    }),
  );
}

/** Whether the checks of the server began to fail soon after this time, and none has succeeded since. */
function failsSince(state: State, { server, status }: FailedServer, at: number, applyingMs = 0): boolean {
  if (status.decidedBy !== 'validation' || status.since < at || status.since - at > afterChangeMsMax) return false;
  // An undo of the earlier change would not take back what an agent has done since.
  const isOfAgent = server.source === 'agent';
  if (isOfAgent && server.updatedAt > at) return false;
  const lastOkAt = healthOf(state.health, server.service, server.address, server.port)?.lastOkAt ?? null;
  if (lastOkAt === null) return isOfAgent ? server.registeredAt < at : server.registeredAt - at <= absenceMsMax;
  // A node that was stopped or restored cannot tell whether the server worked meanwhile.
  const detectionMs = (thresholdsOf(state.configuration, server).failure + 1) * checkIntervalMsOf(state, server);
  return lastOkAt <= at + applyingMs && status.since - at <= detectionMs + absenceMsMax;
}

function changeBefore(state: State, failed: FailedServer): Factor | undefined {
  const { server } = failed;
  const [newest] = [
    ...entriesOf(state.intent, { section: 'server', name: serverName(server) }),
    ...entriesOf(state.intent, { section: 'domain', name: server.service }),
    ...entriesOf(state.intent, { section: 'region', name: server.region }),
  ]
    .map(({ change }) => change)
    .filter(({ at }) => failsSince(state, failed, at, applyingMsMax))
    .sort((a, b) => (a.version < b.version ? 1 : -1));
  const ofFile = state.fileChanges.findLast(
    (change) => failsSince(state, failed, change.at, applyingMsMax) && changesServer(change, server),
  );
  // Each overwatch reloads its own file, so the key has no id.
  if (ofFile !== undefined && (newest === undefined || newest.at < ofFile.at))
    return factor('change', 'change:reload', `${ofFile.way} ${ofFile.id}`, 'was followed by failures');
  return newest && factor('change', `change:${newest.id}`, `change ${newest.id}`, 'was followed by failures');
}
