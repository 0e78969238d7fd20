/** Reads the zones at a provider for a command. Any overwatch may read, also one that is not the writer. */

import type { ProviderLookup, ProviderName, ReadZone } from '../../../commands/names/name-commands.ts';
import type { RecordSettings } from '../../../events/settings/publishers.ts';
import type { Clock } from '../../../platform/clock.ts';
import { deadlineSignal } from '../../../platform/deadline-signal.ts';
import type { Host } from '../../../platform/host/host.ts';
import { closestZoneName } from '../../../projections/configuration/record-sets.ts';
import type { ProviderView } from '../writer/provider-publisher.ts';
import { recordsOfWildcard } from './handover-changes.ts';
import { obstacleAt } from './record-obstacles.ts';
import type { FoundRecords, RecordTarget, TargetError } from './record-target.ts';
import { zoneContents } from './zone-contents.ts';

/** The request of the command line must also have time for the trial. */
const timeoutMs = 4_000;
/** The commands of a script share a read, so that they leave the provider's limit of requests to the failover. */
const sharedMs = 1_000;

type Place = Pick<RecordSettings, 'zone' | 'owner'>;

interface ZoneSource {
  readonly place: Place;
  readonly open: () => RecordTarget;
  /** The regular reads of its publisher. */
  readonly view: Pick<ProviderView, 'records' | 'failure'> | undefined;
}

export interface ZoneReader {
  /** Reads these names at once. It never rejects. */
  readonly lookUpAtProvider: (names: readonly string[]) => Promise<ProviderLookup>;
  /** Reads the zones of these names again, and has the others as they were read last. It never rejects. */
  readonly providerZones: (names: readonly string[] | 'all') => Promise<readonly ReadZone[]>;
}

export function createZoneReader(host: Host, clock: Pick<Clock, 'now'>, sources: () => readonly ZoneSource[]): ZoneReader {
  /** By zone, the end of the last read for a command. `found` is undefined if it failed. */
  const attempts = new Map<string, { readonly at: number; readonly found: FoundRecords | undefined }>();

  async function read({ place, open }: ZoneSource, names: readonly string[]): Promise<ProviderLookup> {
    const { found, ...lookup } = await lookUpAtProvider(host, open(), place, names);
    attempts.set(place.zone, { at: clock.now(), found });
    return lookup;
  }

  function byZone(names: readonly string[]): ReadonlyMap<string | undefined, readonly string[]> {
    const zones = new Set(sources().map(({ place }) => place.zone));
    return Map.groupBy(names, (name) => closestZoneName(zones, name));
  }

  /** A provider that is known to fail delays no command. */
  const isDue = ({ place, view }: ZoneSource): boolean =>
    view?.failure?.request !== 'read' && clock.now() - (attempts.get(place.zone)?.at ?? -Infinity) >= sharedMs;

  function newest({ place, view }: ZoneSource): ReadZone {
    const attempt = attempts.get(place.zone);
    const own = attempt !== undefined && attempt.at >= (view?.records?.at ?? -Infinity) ? attempt : undefined;
    const found = own?.found ?? view?.records?.found;
    const hasFailed = own === undefined ? view?.failure?.request === 'read' : own.found === undefined;
    return { name: place.zone, contents: found && (() => zoneContents(found, place.owner)), hasFailed };
  }

  return {
    async lookUpAtProvider(names) {
      const wanted = byZone(names);
      const asked = sources().filter(({ place }) => wanted.has(place.zone));
      const lookups = await Promise.all(asked.map((source) => read(source, wanted.get(source.place.zone) ?? [])));
      return { ...lookups.find(({ failure }) => failure !== undefined), names: new Map(lookups.flatMap((each) => [...each.names])) };
    },
    async providerZones(names) {
      const wanted = names === 'all' ? undefined : byZone(names);
      const due = sources().filter((source) => (wanted?.has(source.place.zone) ?? true) && isDue(source));
      await Promise.all(due.map((source) => read(source, [])));
      return sources().map(newest);
    },
  };
}

/** Closes the target afterwards. */
export async function lookUpAtProvider(
  host: Host,
  target: RecordTarget,
  place: Place,
  names: readonly string[],
): Promise<ProviderLookup & { readonly found?: FoundRecords }> {
  const signal = deadlineSignal(host.time, timeoutMs);
  try {
    const found = await target.read(signal);
    return { found, names: new Map(names.map((name) => [name, providerName(name, found, place)])) };
  } catch (error) {
    const { message, remedy } = error as TargetError;
    return { names: new Map(), failure: signal.aborted ? `no response within ${timeoutMs / 1_000} s` : `${message} (${remedy})` };
  } finally {
    await target.close();
  }
}

function providerName(name: string, found: FoundRecords, { zone, owner: ownOwner }: Place): ProviderName {
  const records = found.recordsOf?.(name) ?? [];
  const owned = found.sets.filter((set) => set.name === name && set.owner !== undefined);
  return {
    records,
    unowned: records.filter(({ type }) => !owned.some((set) => set.type === type)),
    otherOwner: owned.find(({ owner }) => owner !== ownOwner)?.owner,
    obstacle: obstacleAt(name, found, zone),
    isAnswered: records.length > 0 || recordsOfWildcard(name, found).length > 0,
  };
}
