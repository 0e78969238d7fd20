/** What a trial found, by region: for the dry run, the response to a change, and a rejection. */

import { endpointText } from '../../projections/servers/endpoint.ts';
import type { NewCheck } from './new-checks.ts';

export interface RegionTrial {
  readonly region: string;
  /** With a new check; of these, those that were tried; of these, those that passed. */
  readonly servers: number;
  readonly tried: number;
  readonly passed: number;
  /** The first ones. */
  readonly failures: Failure[];
  readonly summary: string;
}

interface Failure {
  readonly service: string;
  readonly address: string;
  readonly port: number;
  readonly error: string;
}

const failuresMax = 10;
const errorsInSummaryMax = 3;

export function trialReport(
  checks: readonly NewCheck[],
  results: ReadonlyMap<string, string | null>,
  isCrowded: boolean,
): readonly RegionTrial[] {
  const cause = isCrowded ? 'within the limits of a trial' : 'because this overwatch was too busy';
  const regions = Map.groupBy(checks, (check) => check.server.region);
  return Array.from(regions, ([region, all]) => {
    const tried = all.filter(({ request }) => results.has(request));
    const failures = tried.flatMap(({ server: { service, address, port }, request }) => {
      const error = results.get(request);
      return typeof error === 'string' ? [{ service, address, port, error }] : [];
    });
    const counts = { servers: all.length, tried: tried.length, passed: tried.length - failures.length };
    return { region, ...counts, failures: failures.slice(0, failuresMax), summary: `${region}: ${summaryOf(counts, failures, cause)}` };
  });
}

function summaryOf(
  { servers, tried, passed }: Pick<RegionTrial, 'servers' | 'tried' | 'passed'>,
  failures: readonly Failure[],
  cause: string,
): string {
  const untried = `not tried ${cause}: ${serversText(servers - tried)}`;
  if (tried === 0) return untried;
  const errors = failures.length === 0 ? '' : `: ${errorsText(failures)}`;
  return `${passed} of ${serversText(tried)} ${tried === 1 ? 'passes' : 'pass'} the new check${errors}${tried < servers ? `; ${untried}` : ''}`;
}

const serversText = (count: number): string => `${count} ${count === 1 ? 'server' : 'servers'}`;

/** Each error with the first server that has it. */
function errorsText(failures: readonly Failure[]): string {
  const byError = Map.groupBy(failures, (failure) => failure.error);
  const texts = [...byError.values()].slice(0, errorsInSummaryMax).map(([first, ...others]) => {
    const { service, address, port, error } = first as Failure;
    return `${error} (${endpointText(address, port)} of ${service}${others.length === 0 ? '' : ` and ${others.length} more`})`;
  });
  return [...texts, ...(byError.size > texts.length ? ['other errors'] : [])].join('; ');
}
