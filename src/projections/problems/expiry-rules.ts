/**
 * Problems of tokens and certificates that end at a date. The table is for those of the node itself:
 *
 *     time left                 whole lifetime       severity
 *     more than two weeks       any                  none
 *     some                      less than a day      none: it is meant to run out, or a program renews it
 *     more than a quarter       up to two weeks      notice: it was made for so short a time
 *     any other                 any other            warning
 */

import { formatTime } from '../../base/format-time.ts';
import { dayMs } from '../../base/values/duration.ts';
import { renewalOverdueAfter } from '../health/certificate-renewal.ts';
import { sharedTokensIn } from '../intent/api-tokens.ts';
import { endpointText } from '../servers/endpoint.ts';
import type { ServerCertificate } from './facts.ts';
import { type Description, type Evidence, type Occurrence, type Rule, rebootMs } from './rule.ts';
import { firstOf } from './words.ts';

const expiryNoticeMs = 14 * dayMs;

export const expiryRules = {
  'token-expiring': {
    meaning:
      'A shared API token expires within two weeks. If its whole lifetime is at most two weeks, only a notice until the last quarter of that time',
    severities: ['warning', 'notice'],
    remedy: 'Create a token with another name, give the new token to the users of the old token, and then revoke the old token.',
    runbook: 'runbooks/credential-expiring.md',
    find: expiringTokens,
  },
  'provider-token-expiring': {
    meaning: 'The token of the DNS provider expires within two weeks. After that, nothing fails over',
    severities: ['warning'],
    graceMs: rebootMs,
    isCommon: true,
    remedy: 'Create a new token at the provider, and replace the present one.',
    runbook: 'runbooks/provider-problems.md#provider-token-expiring',
    find: expiringProviderToken,
  },
  'certificate-expiring': {
    meaning:
      'A certificate in a file that the configuration names expires within two weeks, or has expired. A short lifetime gives a notice first, as with `token-expiring`',
    severities: ['warning', 'notice'],
    remedy: 'Renew the certificate.',
    runbook: 'runbooks/credential-expiring.md',
    find: expiringCertificates,
  },
  'server-certificate-expiring': {
    meaning: 'A certificate that health checks see has less than two weeks and less than a sixth of its lifetime left, or has expired',
    severities: ['warning', 'notice'],
    graceMs: rebootMs,
    isCommon: true,
    remedy: 'Renew the certificate, and reload the servers that send it.',
    runbook: 'runbooks/server-certificate-expiring.md',
    find: expiringServerCertificates,
  },
} satisfies Record<string, Rule>;

/** Implements the table above. */
function urgencyOf(
  from: number,
  until: number,
  leftMs: number,
): { readonly severity: 'warning' | 'notice'; readonly since: number } | undefined {
  const lifetimeMs = until - from;
  if (leftMs > expiryNoticeMs || (leftMs > 0 && lifetimeMs < dayMs)) return undefined;
  const isEarly = lifetimeMs <= expiryNoticeMs && leftMs > lifetimeMs / 4;
  return { severity: isEarly ? 'notice' : 'warning', since: Math.max(from, until - expiryNoticeMs) };
}

function expiringTokens({ state: { intent, at } }: Evidence): readonly Occurrence[] {
  return sharedTokensIn(intent, at).flatMap(({ grant: { name }, status, until, change }) => {
    if (status !== 'valid' || until === undefined) return [];
    const urgency = urgencyOf(change.at, until, until - at);
    const words = { subject: `token ${name}`, title: `The API token ${name} expires soon`, text: `expires at ${formatTime(until)}` };
    return urgency === undefined ? [] : { ...urgency, ...words, command: 'opengslb tokens list' };
  });
}

/** The provider may have extended the token since, so only its rejection shows that the token has expired. */
function expiringProviderToken({ providerAccess = [], state }: Evidence): readonly Occurrence[] {
  const access = providerAccess.find(({ tokenExpiresAt }) => tokenExpiresAt !== undefined);
  const until = access?.tokenExpiresAt;
  if (!access || until === undefined || until <= state.at || until - state.at > expiryNoticeMs) return [];
  const title = `The token of the DNS provider expires on ${formatTime(until).slice(0, 10)}`;
  const text = `its token expires at ${formatTime(until)}, and then nothing fails over`;
  return [{ subject: `publisher ${access.publisher}`, title, text, command: 'opengslb publishers set-token' }];
}

const remedies = {
  use: 'Renew the certificate in that file. The node then uses it by itself.',
  reload: 'Renew the certificate in that file, and reload the configuration.',
  start: 'Renew the certificate in that file, and restart the node.',
} as const;

function expiringCertificates({ certificates = [] }: Evidence): readonly Occurrence[] {
  return certificates.flatMap(({ setting, path, name, readAt, from, until, leftMs }) => {
    const urgency = urgencyOf(from, until, leftMs);
    if (urgency === undefined) return [];
    return {
      ...urgency,
      subject: `certificate ${path}`,
      title: `The certificate of ${setting} ${leftMs > 0 ? 'expires soon' : 'has expired'}`,
      text: `${name} of ${setting} ${leftMs > 0 ? 'expires' : 'expired'} at ${formatTime(until)}`,
      remedy: remedies[readAt],
    };
  });
}

/** Clients evidently do not verify it either. */
const isAbandoned = ({ isVerified, leftMs }: ServerCertificate): boolean => !isVerified && leftMs < -expiryNoticeMs;

/** Thousands of servers may send one certificate, so the name of a certificate is one problem. */
function expiringServerCertificates({ serverCertificates = [] }: Evidence): readonly Occurrence[] {
  const expiring = serverCertificates
    .filter(({ from, until, leftMs }) => until - leftMs > renewalOverdueAfter(from, until))
    .sort((a, b) => a.until - b.until);
  return Array.from(Map.groupBy(expiring, ({ name }) => name).values(), (all) => {
    const urgent = all.filter((each) => !isAbandoned(each));
    const seen = urgent.length > 0 ? urgent : all;
    const { name, from, until, leftMs, address } = seen[0] as ServerCertificate;
    const harms = urgent.flatMap((each) => (each.leftMs > 0 ? [] : each.service));
    return {
      subject: `certificate ${name}`,
      severity: urgent.length > 0 ? 'warning' : 'notice',
      since: Math.floor(renewalOverdueAfter(from, until)),
      ...(harms.length > 0 && { harms, graceMs: 0 }),
      // A server that fails its checks because of that has a message already.
      topic: leftMs > 0 ? undefined : address,
      describe: () => describeCertificate(seen),
    };
  });
}

function describeCertificate(seen: readonly ServerCertificate[]): Description {
  const { name, until, leftMs, address } = seen[0] as ServerCertificate;
  const listed = (texts: readonly string[]) => firstOf([...new Set(texts)].sort());
  const servers = listed(seen.map((each) => endpointText(each.address, each.port)));
  return {
    title: `The TLS certificate ${name} on ${address} ${leftMs > 0 ? `expires on ${formatTime(until).slice(0, 10)}` : 'has expired'}`,
    text: `${leftMs > 0 ? 'expires' : 'expired'} at ${formatTime(until)}, on ${servers}, for ${listed(seen.map(({ service }) => service))}`,
  };
}
