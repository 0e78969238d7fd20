/**
 * An answer is *in doubt* while the newest check of one of its addresses has failed. DNS then gives it a short TTL, so that resolvers ask
 * again soon after further failures have removed that address. Doubt moves no client, so it needs no threshold, and is no change of the
 * answer: timelines, waits and records at a provider keep the full TTL.
 */
import { hasFallbackAddresses } from '../configuration/configuration.ts';
import { isValidationEnabled } from '../health/check-settings.ts';
import type { State } from '../state.ts';
import { families } from './address-family.ts';
import type { ServiceAnswer } from './answers.ts';
import { variantsOf } from './client-answers.ts';

/** The addresses of a service whose newest check has failed, on any port, unless a short TTL could only do harm. */
export function lastFailedAddressesOf(state: State, service: string): readonly string[] {
  const addresses: string[] = [];
  for (const { last } of state.health.get(service)?.values() ?? []) if (!last.ok) addresses.push(last.address);
  return addresses.length > 0 && isValidationEnabled(state.configuration) && !awaitsOnlyDenial(state, service) ? addresses : [];
}

/** All servers still respond, so they may serve their visitors. A short TTL would only bring those visitors the SERVFAIL sooner. */
function awaitsOnlyDenial({ configuration: active, health }: State, service: string): boolean {
  const domain = active?.domains.get(service);
  if (active === undefined || domain === undefined || domain.fallback_cname !== undefined) return false;
  if (hasFallbackAddresses(active.configuration, domain)) return false;
  return [...(health.get(service)?.values() ?? [])].every(({ last, respondedAgo }) => !last.ok && respondedAgo !== undefined);
}

/** Those of them that any client may receive. */
export function doubtedAddressesOf(state: State, answer: ServiceAnswer): readonly string[] {
  const failed = lastFailedAddressesOf(state, answer.fromWildcard ?? answer.service);
  if (failed.length === 0) return failed;
  const answered = new Set<string>();
  for (const family of families) {
    const ofFamily = answer.families[family];
    if (ofFamily !== undefined) for (const { addresses } of variantsOf(ofFamily)) for (const address of addresses) answered.add(address);
  }
  // An address with several ports is returned only once, because it is deleted.
  return failed.filter((address) => answered.delete(address));
}
