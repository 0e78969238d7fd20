/**
 * Adds to each row with a better region the command that moves its clients there. A place moves as a whole, with clients that the row
 * does not show, so the first obstacle that applies withholds the command:
 *
 *     the clients                                               obstacle
 *     follow a latency group                                    the group corrects itself
 *     are assigned by mappings, `asns` or `subdivisions`        these settings take precedence
 *     share their provider with public resolvers                these serve clients elsewhere
 *     would get other `allowed_regions`, or others might        latency must not decide where data may go
 *     share their provider with clients in other countries      unless all its measured countries belong to the same region
 */

import { shellCommand } from '../../base/shell-command.ts';
import { mapInSteps, type Steps } from '../../base/steps.ts';
import type { ProviderMap } from '../../dns/geography/provider-map.ts';
import { hasPublicResolvers, type MeasuredNetwork } from '../../projections/clients/group-survey.ts';
import { mayChangeRestriction } from '../../projections/clients/place-moves.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import type { AdviceRow } from '../shapes/client-advice.ts';

interface JudgedRow {
  readonly row: AdviceRow;
  /** The networks that its command would move. */
  readonly movable: readonly MeasuredNetwork[];
}

export function* withCommands(judged: readonly JudgedRow[], active: ActiveConfiguration, providers: ProviderMap): Steps<AdviceRow[]> {
  const { regions } = active.configuration;
  const byAsn = Map.groupBy(judged, ({ row }) => row.asn);

  function obstacleOf({ row, movable }: JudgedRow, best: string): string | undefined {
    const { asn, country } = row;
    if (row.learned_order.length > 0) return 'learned_latency already steers these clients by their measurements';
    if (movable.length === 0 && asn === null)
      return 'its measured networks are assigned by mappings or asns, or belong to public resolvers';
    if (movable.length === 0) return 'mappings assign its networks, and take precedence';
    if (asn === null && regions.some(({ subdivisions }) => subdivisions?.some((each) => each.toUpperCase().startsWith(`${country}-`))))
      return 'regions list its subdivisions, which take precedence';
    if (hasPublicResolvers(row)) return 'its public resolvers serve clients elsewhere';
    const moved = asn === null ? { place: `${country}` } : { place: asn, countries: providers.countriesOf(asn) };
    if (mayChangeRestriction(active.configuration, moved, best)) return 'the move could change the allowed_regions of clients';
    const rows = asn === null ? [row] : (byAsn.get(asn) ?? []).map((each) => each.row);
    return rows.some((each) => (each.best_region ?? each.region) !== best)
      ? 'asns would also move its clients in other countries, which belong elsewhere'
      : undefined;
  }

  return yield* mapInSteps(judged, (each) => {
    const { row } = each;
    if (row.finding !== 'better-region' || row.best_region === null) return row;
    const obstacle = obstacleOf(each, row.best_region);
    if (obstacle !== undefined) return { ...row, obstacle };
    const place = row.asn === null ? `${row.country}` : `AS${row.asn}`;
    return { ...row, command: shellCommand`opengslb geo move ${place} ${row.best_region} --dry-run` };
  });
}
