/** What an overwatch checks at the provider before it adds or removes a zone there. */
import { ProgramError } from '../../../base/program-error.ts';
import type { Rejection } from '../../../commands/command.ts';
import { listed } from '../../../commands/configuration/zones.ts';
import type { PublishedZone } from '../../../events/settings/publishers.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import { furtherZone } from '../../../projections/configuration/provider-zone.ts';
import { tryToken } from '../provider-token.ts';
import type { RecordPublishers } from '../record-publishers.ts';

/** The writer releases a removed name within a second or two, and another overwatch reads the result within 5 s. */
const releaseMsMax = 10_000;
const stepMs = 250;

/** Each returns warnings or a rejection. */
export interface ProviderChecks {
  /** Tries the present token in a further zone. A dry run writes nothing. */
  tryZone(zone: string, isDryRun: boolean): Promise<readonly string[] | Rejection>;
  /** Waits briefly until no records of the zone belong to the overwatches. */
  awaitRelease(zone: string, force: boolean): Promise<readonly string[] | Rejection>;
}

export function providerChecks(
  host: Host,
  clock: Clock,
  { providers, refresh, firstWithSecret }: Pick<RecordPublishers, 'providers' | 'refresh' | 'firstWithSecret'>,
): ProviderChecks {
  const viewOf = (zone: string) => providers().find((each) => each.zone.settings.zone === zone);

  /** After a start or a new token, the records of the zone are unknown until its first read has ended. */
  function isFirstReadDue(zone: string): boolean {
    const view = viewOf(zone);
    return view !== undefined && view.records === undefined && view.failure === undefined;
  }

  function ownedNames(zone: string): readonly string[] {
    const view = viewOf(zone);
    const sets = view?.records?.found.sets.filter(({ owner }) => owner === view.zone.settings.owner) ?? [];
    return [...new Set(sets.map(({ name }) => name))];
  }

  return {
    async tryZone(zone, isDryRun) {
      try {
        return (await tryToken(host, clock, furtherZone(firstWithSecret() as PublishedZone, zone), { onlyReads: isDryRun })).warnings;
      } catch (error) {
        if (!(error instanceof ProgramError)) throw error;
        return { rejected: 'zone-at-provider', error: `${zone} is not added: ${error.message}`, remedy: String(error.remedy) };
      }
    },
    // Nobody reads the zone after its removal, so a release or an undo that the writer has not executed by then would never happen.
    async awaitRelease(zone, force) {
      const deadline = clock.now() + releaseMsMax;
      while ((isFirstReadDue(zone) || ownedNames(zone).length > 0) && clock.now() < deadline) {
        refresh();
        await host.time.sleep(stepMs);
      }
      const names = ownedNames(zone);
      if (names.length === 0) return [];
      const error = `the records of ${listed(names)} at the provider are not given back yet`;
      if (force) return [`${error}, so their addresses and ownership records stay as they are`];
      const remedy = 'correct what "opengslb publishers list" shows, or use force with a reason to leave them as they are';
      return { rejected: 'zone-at-provider', error, remedy };
    },
  };
}
