/**
 * The values of ACME challenges (RFC 8555 section 8.4) in the intent. A subject is `OWNER HOLDER`, and each value is one of its settings, so
 * concurrent orders all hold. The entry of the whole subject removes the earlier values of that holder. An expiry writes nothing.
 */
import { isDomainName } from '../../base/values/dns-name.ts';
import { ownerOfSet } from '../configuration/record-sets.ts';
import type { Entry, Intent } from './intent.ts';

export const challengePrefix = '_acme-challenge.';

export interface Challenge {
  /** The owner of the TXT record. */
  readonly name: string;
  /** `key NAME`, `token NAME`, or `api` for requests without a token. */
  readonly holder: string;
  readonly value: string;
  readonly until: number;
}

export const isChallengeName = (name: string): boolean => isDomainName(name) && name.lastIndexOf(challengePrefix) === 0;

/** Those of ACME have 43 characters. */
export const isChallengeValue = (value: string): boolean => /^[\x20-\x7e]{1,100}$/.test(value);

/** The challenges of one subject that have not expired. */
export function challengesOf(entries: readonly Entry[], now: number): readonly Challenge[] {
  return entries.flatMap(({ name: subject, setting, value, until = 0 }) => {
    if (setting === undefined || value === null || until <= now) return [];
    const name = ownerOfSet(subject);
    return isChallengeName(name) && isChallengeValue(setting)
      ? [{ name, holder: subject.slice(name.length + 1), value: setting, until }]
      : [];
  });
}

export function challengesIn(intent: Intent, now: number): readonly Challenge[] {
  return [...(intent.get('challenge')?.values() ?? [])].flatMap((entries) => challengesOf(entries, now));
}

/** Whether a key with these names of certificates may set the challenge. `*.NAME` permits that of NAME and of all names below it. */
export function permitsChallenge(names: readonly string[], challenge: string): boolean {
  const name = challenge.slice(challengePrefix.length);
  const covers = (each: string) => each === name || (each.startsWith('*.') && `.${name}`.endsWith(each.slice(1)));
  return isChallengeName(challenge) && names.some(covers);
}
