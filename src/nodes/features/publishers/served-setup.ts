/** Follows what the zones at their provider and their nameservers serve, and records each change. */
import type { Peers } from '../../../cluster/peers/operation.ts';
import { type NameserverWatch, watchNameservers } from '../../../outputs/publishers/nameservers/nameserver-watch.ts';
import { observedChanges } from '../../../outputs/publishers/nameservers/observed-changes.ts';
import { followPeerViews } from '../../../outputs/publishers/nameservers/peer-views.ts';
import type { RecordPublishers } from '../../../outputs/publishers/record-publishers.ts';
import { followServedRecords, type ServedRecords } from '../../../outputs/publishers/records/served-records.ts';
import { every } from '../../../platform/clock.ts';
import { joinedZones, type ServedZone, zonesOf } from '../../../projections/provider/served-zone.ts';
import type { Node } from '../../node.ts';

export interface NodeServedZone {
  /** It sends no request. Undefined: no zone stays at a provider. */
  current(): ServedZone | undefined;
  /** Requests a read of the zones, and queries to their nameservers. */
  refresh(): void;
}

/** It looks every second, so that a difference has its true age. */
export function setupServedZone(
  node: Node,
  { providers, refresh }: Pick<RecordPublishers, 'providers' | 'refresh'>,
  channel: Peers,
): NodeServedZone {
  const { engine, host, world } = node;
  const [{ state }, { clock, log }] = [engine, world];
  const stopping = new AbortController();
  /** By publisher. */
  const followed = new Map<string, { readonly records: ServedRecords; readonly watch: NameserverWatch }>();
  const peers = followPeerViews(channel, current, clock.now);
  const askedAt = new Map<string, number>();
  let joined: ServedZone | undefined;
  let recordedRevision: number | undefined;
  let cancel: (() => void) | undefined;

  function follow(): { readonly records: ServedRecords; readonly watch: NameserverWatch } {
    const watch = watchNameservers(host, { state, clock, signal: stopping.signal, onDifference: refresh, askedAt });
    return { watch, records: followServedRecords(state, log.node, { watch, peers }, clock.now) };
  }

  function current(): ServedZone | undefined {
    const views = providers();
    for (const publisher of followed.keys()) if (!views.some((view) => view.publisher === publisher)) followed.delete(publisher);
    const zones = views.map((view) => followed.getOrInsertComputed(view.publisher, follow).records.current(view));
    joined = joinedZones(zones, joined);
    return joined;
  }

  function look(): void {
    const served = current();
    for (const { watch } of followed.values()) watch.tick();
    peers.tick();
    // An overwatch that does not write must see soon that a harm has ended.
    if (served?.role !== 'writer' && zonesOf(served).some(awaitsRepair)) refresh();
    if (served?.revision === recordedRevision) return;
    recordedRevision = served?.revision;
    for (const data of observedChanges(state, zonesOf(served))) engine.observe({ type: 'nameservers.observed', data });
  }

  function begin(): void {
    if (providers().length > 0) cancel ??= every(clock, 1_000, look);
  }
  node.onChange(({ services }) => {
    if (services.length > 0) for (const { records } of followed.values()) records.outdate();
  });
  node.onStart(begin, () => {
    cancel?.();
    stopping.abort();
  });
  node.onReload(begin);
  return {
    current,
    refresh() {
      refresh();
      for (const { watch } of followed.values()) watch.hurry();
    },
  };
}

const awaitsRepair = ({ hasHarm, failure, names }: ServedZone): boolean =>
  hasHarm && failure === undefined && [...names.values()].some(({ isHarmful, differsSince }) => isHarmful && differsSince !== undefined);
