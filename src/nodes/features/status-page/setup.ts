/**
 * The public status page of an overwatch. It combines its own record of availability with those of its peers, so that neither its downtime
 * nor a lost uplink appears as an outage. An overwatch without a page answers its peers too.
 */
import { domainToUnicode } from 'node:url';
import { z } from 'zod';
import { servedPage } from '../../../api/operations/configuration/status-page.ts';
import type { Steps } from '../../../base/steps.ts';
import { minuteMs } from '../../../base/values/duration.ts';
import { type Peer, PeerError, type Peers } from '../../../cluster/peers/operation.ts';
import { lowestShare } from '../../../history/availability/price-text.ts';
import { publicHistory, publicStatusOf, reachesOtherHost, timelinesIn } from '../../../history/availability/public-history.ts';
import { changeFrom, copyPeriod, type Period, type Timeline } from '../../../history/uptime/timeline.ts';
import { hearsNoPeer } from '../../../outputs/notifications/isolation.ts';
import type { PublicMonitor } from '../../../outputs/status-page/render.ts';
import { runInSlices } from '../../../platform/run-in-slices.ts';
import { publicNamesOf, sharedPageOf } from '../../../projections/intent/status-page.ts';
import type { Situation } from '../../../projections/situation/situation.ts';
import type { Node } from '../../node.ts';
import type { NodeAvailability } from '../availability/setup.ts';
import type { NodeProblems } from '../problems/setup.ts';
import { createPage, servePage, shownDays, shownPeriod } from './listener-setup.ts';
import { statusPageRoutes } from './routes.ts';
import { followSharedPage } from './shared-setup.ts';

/** The response has one timeline for each service, whose last state lasts. */
const listTimelines = {
  path: '/v1/availability',
  request: z.object({ services: z.array(z.string().max(300)) }),
  response: z.object({ timelines: z.array(z.array(z.tuple([z.number(), z.enum(['u', 's', 'd', 'm', '-'])]))) }),
  requestBytesMax: 4 * 1024 * 1024,
  responseBytesMax: 16 * 1024 * 1024,
};
const getServed = { path: '/v1/status-page', request: z.object({}), response: servedPage, requestBytesMax: 100, responseBytesMax: 10_000 };
const requestMsMax = 1_000;
/** Also without visitors, because a peer may be gone when the first one comes. */
const refreshMs = minuteMs;
const harms = { down: 'd', degraded: 's', unknown: '-', up: '-' } as const;
const emptyText = 'No name is public yet. Add one with "opengslb names set NAME public=true".';

/** Call it before the port of peers opens. `open` serves the page of the configuration file. */
export function setupPublicNames(node: Node, channel: Peers, availability: NodeAvailability, situationOf: NodeProblems['situation']) {
  const { host, engine, world, logger } = node;
  async function ownTimelines(services: readonly string[]) {
    const [from] = shownPeriod(world.clock.now());
    const { records } = await availability.recordsSince(from, 0);
    return runInSlices(host.time, timelinesIn(records, services, engine.state, from));
  }
  channel.serve(listTimelines, async ({ services }) => ({ timelines: await ownTimelines(services) }));
  /** service -> fingerprint -> what that peer has reported. It stays while the peer is away. */
  let reported = new Map<string, Map<string, Timeline>>();
  let shown = new Map<string, Timeline>();

  function* rowsOf(
    own: readonly Timeline[],
    services: readonly string[],
    period: Period,
    at: number,
    served: Awaited<ReturnType<NodeAvailability['servedTime']>> | undefined,
    situation: Situation,
  ): Steps<PublicMonitor[]> {
    const isCutOff = hearsNoPeer(channel) && !reachesOtherHost(engine.state);
    const cutOffAt = isCutOff ? at - Math.min(...channel.peers().map((peer) => peer.contact().silentMs)) : Infinity;
    const rows: PublicMonitor[] = [];
    for (const [index, name] of services.entries()) {
      const ofPeers = [...(reported.get(name)?.values() ?? [])];
      const seen = { own: own[index] ?? [], ofPeers, cutOffAt, shown: shown.get(name) ?? [], stops: served?.stops ?? [] };
      const behind = engine.state.configuration?.domains.get(name)?.behind;
      const found = publicStatusOf([name, ...(behind === undefined ? [] : [behind])].map(situation.serviceOf));
      // A failure may be that of the own uplink. But a server that works for this overwatch also works for a visitor who reaches its page.
      const judged = isCutOff && found !== 'up' ? 'unknown' : found;
      const grade = seen.own.findLast(([since]) => since <= at)?.[1];
      // The records of peers may overrule an outage in the own record, as just after a partition, so the page does not keep it too.
      changeFrom(seen.shown, [at, grade === 'd' ? '-' : harms[judged]]);
      for (const timeline of [...ofPeers, seen.shown]) while ((timeline[1]?.[0] ?? Infinity) <= period[0]) timeline.shift();
      // The history knows harms that no check sees, and the share knows the errors before each failover.
      const estimate = served?.services[index];
      const figure = isCutOff ? undefined : estimate;
      const history = publicHistory({ ...seen, incidents: figure?.incidents ?? [] }, period, shownDays, at);
      const limited = (share?: number | null) =>
        served === undefined || history.uptime === null ? null : Math.min(history.uptime, share ?? 1);
      rows.push({
        id: name,
        name: domainToUnicode(name) || name,
        group: undefined,
        status: judged === 'up' && grade === 'm' ? 'maintenance' : judged,
        strip: history.strip,
        uptime: limited(figure?.served_share),
        lowestUptime: limited(estimate && lowestShare(estimate)),
        isIncomplete: served?.missing_overwatches.length !== 0,
      });
      yield;
    }
    return rows;
  }

  async function read(period: Period) {
    const services = publicNamesOf(engine.state);
    if (services.length === 0) return { isCurrent: true, monitors: [], emptyText };
    const none = (error: unknown) => (error instanceof PeerError ? { timelines: [] } : Promise.reject(error));
    const peers = channel.peers();
    const { records, isComplete } = await availability.recordsSince(period[0], 0);
    const [served, ...responses] = await Promise.all([
      availability.servedTime(records, services, { from: period[0], to: world.clock.now() }),
      ...peers.map((peer) => peer.request(listTimelines, { services }, requestMsMax).catch(none)),
    ]);
    const situation = await situationOf();
    const [own, at] = [await ownTimelines(services), world.clock.now()];
    reported = new Map(services.map((service) => [service, reported.get(service) ?? new Map()]));
    shown = new Map(services.map((service) => [service, shown.get(service) ?? []]));
    for (const [index, byPeer] of [...reported.values()].entries()) {
      for (const [place, { fingerprint }] of peers.entries()) {
        const [known, timeline = []] = [byPeer.getOrInsertComputed(fingerprint, () => []), responses[place]?.timelines[index]];
        // A peer that has just started has not read its past yet.
        copyPeriod(known, timeline, [timeline[0]?.[0] ?? Infinity, at + 1]);
      }
    }
    // A figure of only the minutes since the start would pass for that of 90 days.
    const rows = rowsOf(own, services, period, at, isComplete ? served : undefined, situation);
    return { isCurrent: true, monitors: await runInSlices(host.time, rows) };
  }

  let cancel = () => {};
  function refresh(): void {
    cancel = world.clock.schedule(world.clock.now() + refreshMs, refresh);
    if (ofFile === undefined && !sharedPageOf(engine.state.intent)?.enabled) shown.clear();
    else read(shownPeriod(world.clock.now())).catch((error: Error) => logger.error({ error: error.message }, 'status page failed'));
  }

  const { status_page: ofFile } = node.configuration.overwatch;
  const titleOf = () => sharedPageOf(engine.state.intent)?.title;
  const shared = followSharedPage(node, createPage(node, titleOf, read));
  channel.serve(getServed, shared.served);
  const servedBy = (peer: Peer) =>
    peer
      .request(getServed, {}, requestMsMax)
      .catch((error: Error) => ({ node: peer.name ?? peer.url, urls: [], note: `unknown: ${error.message}` }));
  node.routes(statusPageRoutes(() => Promise.all([shared.served(), ...channel.peers().map(servedBy)])));

  async function open(): Promise<void> {
    if (ofFile !== undefined) await servePage(node, ofFile, read);
    node.onStart(refresh, () => cancel());
  }
  return { open, facts: { statusPageError: shared.problem } };
}
