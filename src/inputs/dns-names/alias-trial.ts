/** Looks up the new targets of ALIAS records for a change or its dry run. A failure is only a warning: the target may be created later. */
import type { ZoneWarning } from '../../commands/configuration/zone-warnings.ts';
import { mayAliasPublish } from '../../commands/servers/server-networks.ts';
import { createAddressLookups } from '../../dns/resolution/address-lookup.ts';
import { noRecentAddresses, usedAddresses } from '../../dns/resolution/used-addresses.ts';
import type { Host } from '../../platform/host/host.ts';
import { aliasRecordsOf, outsideTargetOf } from '../../projections/configuration/alias-records.ts';
import { addressesUnder } from '../../projections/configuration/alias-targets.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import type { State } from '../../projections/state.ts';
import { usableForAlias } from './alias-lookups.ts';

/** The response waits for the trial, which leaves time for one silent resolver. */
const trialMsMax = 3_000;
const targetsMax = 64;

/** `before`: the state before the change, or a shallow copy of it. */
export async function tryAliasTargets(host: Host, before: State, next: State['configuration']): Promise<readonly ZoneWarning[]> {
  const active = before.configuration;
  if (active === undefined || next === undefined || next === active) return [];
  const changed = [...aliasRecordsOf(next).keys()].flatMap((owner) => {
    const target = outsideTargetOf(next, owner);
    if (target === undefined || target === outsideTargetOf(active, owner)) return [];
    return { owner, target, hasAddresses: [active, next].some((each) => addressesUnder(each, before.aliasTargets, owner).length > 0) };
  });
  const targets = [...new Set(changed.map(({ target }) => target))];
  const tried = targets.slice(0, targetsMax).map(async (target) => [target, await failureOf(host, next, target)] as const);
  const failures = new Map(await Promise.all(tried));
  const warnings = changed.flatMap(({ owner, target, hasAddresses }) => {
    const failure = failures.get(target);
    if (failure === undefined) return [];
    const effect = `until an overwatch resolves the target, the alias ${hasAddresses ? 'keeps its present addresses' : 'gets SERVFAIL'}`;
    const message = `${owner} is an alias of ${target}, which this overwatch cannot resolve: ${failure}; ${effect}`;
    return warning(owner, message, 'check the spelling of the target, and the resolvers of this overwatch');
  });
  const untried = changed.find(({ target }) => !failures.has(target));
  if (untried === undefined) return warnings;
  const message = `only ${targetsMax} of ${targets.length} new targets of aliases were tried`;
  return [...warnings, warning(untried.owner, message, 'run "opengslb status" after the change')];
}

function warning(name: string, message: string, remedy: string): ZoneWarning {
  return { kind: 'dangling-cname', name, message, remedy, queries: null, isGuarded: false };
}

async function failureOf(host: Host, { configuration }: ActiveConfiguration, target: string): Promise<string | undefined> {
  const found = await createAddressLookups(host, trialMsMax).lookUp(target, configuration.overwatch.resolvers);
  const usable = usableForAlias(found, [], (address) => mayAliasPublish(configuration, address));
  const { addresses, reason } = usedAddresses(usable, [], noRecentAddresses(), 0);
  return addresses.length === 0 ? reason : undefined;
}
