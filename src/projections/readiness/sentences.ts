/** The words of readiness, for reports and previews. */
import { firstThree } from '../problems/words.ts';
import type { Failure } from './flows.ts';
import type { RegionLoad } from './region-loads.ts';

export interface StrandedClients {
  readonly service: string;
  readonly client: string | null;
}

/** A region that is overloaded already is so after almost every loss, so each text names only the first of them. */
export const overloadsNamedMax = 5;

const failureTexts: Readonly<Record<Failure, string>> = {
  none: 'would have no address',
  dead: 'would answer with addresses of failed servers',
  drained: 'would have only drained servers',
  A: 'would have no working address for clients with only IPv4',
  AAAA: 'would have no working address for clients with only IPv6',
};

export function failureText(failure: Failure, names: readonly string[]): string {
  return `${firstThree(names)} ${failureTexts[failure]}`;
}

export function strandedText(stranded: readonly StrandedClients[]): string {
  const clients = new Set(stranded.map(({ client }) => client ?? 'unknown places'));
  const services = new Set(stranded.map(({ service }) => service));
  return `clients of ${firstThree([...clients])} would have no allowed region for ${firstThree([...services])}`;
}

export function overloadText({ region, load, capacity }: RegionLoad): string {
  return capacity ? `${region} would be at ${usedText(load / capacity)} of its capacity` : `${region} would have no healthy capacity`;
}

/** For a region whose load the loss does not change. */
export function presentOverloadText({ region, load, capacity }: RegionLoad): string {
  return capacity ? `${region} is at ${usedText(load / capacity)} of its capacity already` : `${region} has no healthy capacity even now`;
}

/** Of a capacity. An overload is never rounded to 100 %. */
export function usedText(share: number): string {
  return share > 1 && share < 1.005 ? `${Math.max(100.1, 100 * share).toFixed(1)} %` : percentText(share);
}

export function percentText(share: number): string {
  return `${Math.round(100 * share)} %`;
}
