/**
 * Selects the servers of a service with the algorithm `latency`: all that are about as fast as the fastest one, so that it is not flooded.
 * The margin is that of `latencies.ts`. A selected server stays until it is slower by twice the margin, so small differences change
 * nothing.
 *
 *     latency of the address                 selected before                      selected
 *     fewer than `min_samples` measurements  any                                  yes: neither preferred nor excluded
 *     above `max_latency_ms`                 any                                  no, unless this leaves none; then the rows below apply
 *     within the margin of the fastest       any                                  yes
 *     within twice the margin                yes                                  yes
 *     within twice the margin                no                                   no
 *     within twice the margin                no, but that fastest server is gone  yes: fewer would keep all clients
 *     higher                                 any                                  no
 *
 * Servers that agents added (`added-servers.ts`) are selected by the same rows, but are never the fastest, and never what `max_latency_ms`
 * leaves: otherwise a stolen token could exclude configured servers. Without configured servers, they are compared with each other.
 *
 * Only addresses that the same clients may receive are compared: of the answering tier, of the same family, and in each view those of its
 * regions (`client-views.ts`). The latency of an address is that of its slowest port.
 */

import { addedServersOf } from '../agents/added-servers.ts';
import { clientViewsOf, viewKey } from '../clients/client-views.ts';
import { isClearlyLower } from '../clients/latencies.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { type LatencySettings, latencySettingsOf, type ServerLatency, type StoredLatency } from '../health/server-latencies.ts';
import { endpointText } from '../servers/endpoint.ts';
import type { MutableState } from '../state.ts';
import { families } from './address-family.ts';
import { candidatesWithin } from './answers.ts';
import type { Candidate } from './candidate-tiers.ts';

/** Returns whether another selection results. Must be called after every change that may affect the answer of the service. */
export function updateLatencySelection(state: MutableState, service: string): boolean {
  const latencies = state.serverLatencies.get(service);
  if (latencies === undefined) return false;
  const settings = latencySettingsOf(state.configuration, service);
  const domain = state.configuration?.domains.get(service);
  if (settings === undefined || domain === undefined) return state.serverLatencies.delete(service);
  const views = clientViewsOf(state.configuration as ActiveConfiguration, domain);
  const existing = new Set(views.map(({ allowed }) => viewKey(allowed)));
  const { isAdded } = addedServersOf(state, service, []);
  const isConfigured = ({ servers }: Candidate) => servers.some(({ server }) => !isAdded(server));
  let isChanged = false;
  for (const { allowed } of views) {
    const answering = candidatesWithin(state, service, allowed).filter(({ answers }) => answers);
    for (const family of families) {
      const candidates = answering.filter((each) => each.family === family);
      for (const [{ servers }, slowerThanUs] of compare(candidates, candidates.filter(isConfigured), settings)) {
        for (const { server, latency } of servers) {
          if (latency === undefined || latency.slowerThanUs === slowerThanUs) continue;
          const endpoint = endpointText(server.address, server.port);
          latencies.set(endpoint, inView(latencies.get(endpoint) as StoredLatency, viewKey(allowed), slowerThanUs, existing));
          isChanged ||= latency.slowerThanUs === undefined || slowerThanUs === undefined;
        }
      }
    }
  }
  return isChanged;
}

/** `existing`: all views; others are forgotten. */
function inView(
  { slowerThan = {}, ...measured }: StoredLatency,
  view: string,
  slowerThanUs: number | undefined,
  existing: ReadonlySet<string>,
): StoredLatency {
  const others = Object.entries(slowerThan).filter(([each]) => each !== view && existing.has(each));
  const all = slowerThanUs === undefined ? others : [...others, [view, slowerThanUs] as const];
  return all.length === 0 ? measured : { slowerThan: Object.fromEntries(all), ...measured };
}

/** Implements the truth table above: for each candidate, `slowerThanUs`; undefined: it is selected. */
function compare(
  candidates: readonly Candidate[],
  configured: readonly Candidate[],
  settings: LatencySettings,
): ReadonlyMap<Candidate, number | undefined> {
  const measured = new Map(candidates.map((candidate) => [candidate, latencyOfAddress(candidate, settings.min_samples)]));
  const averageOf = (candidate: Candidate) => measured.get(candidate)?.averageUs;
  const isAllowed = (candidate: Candidate) => (averageOf(candidate) ?? 0) <= 1_000 * settings.max_latency_ms;
  const deciding = configured.length > 0 ? configured : candidates;
  const hasAllowed = deciding.some(isAllowed);
  const compared = hasAllowed ? deciding.filter(isAllowed) : deciding;
  const fastestUs = compared.reduce((least, candidate) => Math.min(least, averageOf(candidate) ?? least), Number.MAX_SAFE_INTEGER);
  const slowerThanUs = (candidate: Candidate): number | undefined => {
    const latency = measured.get(candidate);
    if (latency === undefined) return undefined;
    const { averageUs, slowerThanUs: before } = latency;
    const isStillThere = before !== undefined && !isClearlyLower(before, fastestUs);
    const isSelected = (isAllowed(candidate) || !hasAllowed) && !isClearlyLower(fastestUs, averageUs, isStillThere ? 1 : 2);
    if (isSelected) return undefined;
    return isStillThere ? Math.min(before, fastestUs) : fastestUs;
  };
  return new Map(candidates.map((candidate) => [candidate, slowerThanUs(candidate)]));
}

/** Undefined: no port has enough measurements. */
export function latencyOfAddress({ servers }: Candidate, samplesMin: number): ServerLatency | undefined {
  const all = servers.flatMap(({ latency }) => (latency !== undefined && latency.samples >= samplesMin ? [latency] : []));
  return all.reduce<ServerLatency | undefined>(
    (slowest, one) => (slowest && slowest.averageUs >= one.averageUs ? slowest : one),
    undefined,
  );
}
