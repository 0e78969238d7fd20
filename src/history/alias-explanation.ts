/** Explains the answer of an ALIAS record whose target is no service. It has no servers, and is the same for all clients. */

import type { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { type Family, families, familyOf } from '../projections/answers/address-family.ts';
import type { AliasRecord } from '../projections/configuration/alias-records.ts';
import type { AliasAddresses } from '../projections/configuration/alias-targets.ts';
import type { State } from '../projections/state.ts';
import type { familySchema } from './shapes/answers.ts';
import type { explanationSchema } from './shapes/explanation.ts';

export function explainAlias(
  state: State,
  { owner, target, ttlSeconds }: AliasRecord,
  { addresses, peer, problem, position }: AliasAddresses,
): z.output<typeof explanationSchema> {
  const shown = families.flatMap((family): readonly (readonly [Family, z.output<typeof familySchema>])[] => {
    const own = addresses.filter((address) => familyOf(address) === family);
    if (addresses.length === 0) return [[family, { tier: null, variants: [] }]];
    return own.length === 0 ? [] : [[family, { tier: 'healthy', variants: [{ addresses: own, share: 1 }] }]];
  });
  const since = problem?.since === undefined ? {} : { problem_since: formatTime(problem.since) };
  return {
    name: owner,
    algorithm: 'alias',
    ttl: ttlSeconds,
    regions: [],
    inactive_regions: [],
    unavailable_regions: [],
    dns_names: [
      {
        name: target,
        addresses: [...addresses],
        ...(problem && { problem: peer === undefined ? problem.reason : `${problem.reason}, but ${peer} resolves it` }),
        ...since,
      },
    ],
    families: Object.fromEntries(shown),
    records: addresses.map((address) => `${owner}. ${ttlSeconds} IN ${familyOf(address)} ${address}`),
    cached_seconds: ttlSeconds,
    candidates: [],
    events: position === undefined ? [] : [position],
    position: state.position,
    at: formatTime(state.at),
  };
}
