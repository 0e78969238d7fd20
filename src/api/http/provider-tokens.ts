/**
 * Identifies clients by the tokens of identity providers (JWT, RFC 7519). A token is rejected for the first cause that applies:
 *
 *     before its signature counts   too large, no signature, a symmetric or unknown algorithm, another type, an issuer without a rule,
 *                                   an unknown key, a wrong signature, no subject or expiry
 *     afterwards, at each use       expired, not valid yet, blocked, no audience or another one, no matching rule
 *
 * Errors repeat only the token's own values, never those of a rule. Times are compared with the system clock, as the provider set them by
 * its own.
 */
import { z } from 'zod';
import { formatTime } from '../../base/format-time.ts';
import type { TokenRule } from '../../base/values/token-rule.ts';
import { tokenBytesMax, tokenTooLarge } from '../../base/values/token-size.ts';
import type { KeySet } from '../../inputs/issuers/fetch-keys.ts';
import { type IssuerKeys, keySourceId } from '../../inputs/issuers/issuer-keys.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Time } from '../../platform/host/time.ts';
import { parseJson } from '../../platform/parse-json.ts';
import {
  blockVersionOf,
  type NamedRule,
  subjectBlockOf,
  subjectId,
  subjectName,
  tokenRulesIn,
} from '../../projections/intent/token-rules.ts';
import { ApiError, shortened } from './errors.ts';
import { apiLimits } from './limits.ts';
import type { SharedGrant, TokenSource } from './shared-tokens.ts';
import type { Signature } from './token-signature.ts';

export interface ProviderSource extends TokenSource {
  readonly keys: IssuerKeys;
  readonly clock: Pick<Clock, 'systemNow'>;
}

const algorithms = ['RS256', 'RS384', 'RS512', 'PS256', 'PS384', 'PS512', 'ES256', 'ES384', 'ES512', 'EdDSA', 'Ed25519'];

const headerSchema = z.looseObject({ alg: z.string(), typ: z.string().optional() });
/** Up to the year 9999. */
const seconds = z.number().min(0).max(253_402_300_799);
const claimsSchema = z.looseObject({ iss: z.string(), sub: z.string().min(1), exp: seconds, nbf: seconds.optional() });
type Claims = z.output<typeof claimsSchema>;

const rejected = (error: string, remedy: string): ApiError => new ApiError('token-rejected', error, remedy);
const quoted = (value: unknown): string => shortened(JSON.stringify(value) ?? 'none');
const decoded = (part = ''): unknown => parseJson(Buffer.from(part, 'base64url').toString());
const signedByProvider = 'send a token that the provider has signed with one of its published keys';
const withoutKeysRemedy = 'use another overwatch or a static token; "opengslb status" shows the cause';
const howClaimsMatch = 'a rule needs the whole value or one element of a list, and names a nested claim as /outer/inner';
const askForRule = 'an admin can compare it with "opengslb tokens list", and add a rule with "opengslb tokens trust"';

/**
 * Undefined: the secret is no JWT, or there has never been a rule. Rejects if no trusted issuer has signed the token. The returned function
 * throws if the token does not apply now.
 */
export async function findProviderToken(time: Time, source: ProviderSource, secret = ''): Promise<(() => SharedGrant) | undefined> {
  const [, first, second] = /^([\w-]+)\.([\w-]+)\.[\w-]*$/.exec(secret) ?? [];
  const header = first === undefined ? undefined : headerSchema.safeParse(decoded(first)).data;
  if (header === undefined) return undefined;
  await source.caughtUp;
  // A removed rule counts: without `api.tokens`, an ignored token would give a limited client on this host the role admin.
  if (!source.intent().get('token-rule')?.size) return undefined;
  const rules = tokenRulesIn(source.intent()).map(({ rule }) => rule);
  if (secret.length > tokenBytesMax) throw rejected(`the token ${tokenTooLarge.fault}`, tokenTooLarge.remedy);
  checkHeader(header);
  const payload: Readonly<Record<string, unknown>> = Object(decoded(second));
  const ofIssuer = rules.filter(({ issuer }) => issuer === payload.iss);
  if (ofIssuer.length === 0) throw rejected(`no rule trusts the issuer ${quoted(payload.iss)} of the token`, askForRule);
  const hasSigned = await verify(time, source.keys, ofIssuer, secret, header);
  const { data: claims, error } = claimsSchema.safeParse(payload);
  if (claims === undefined)
    throw rejected(`the token has no valid claim ${String(error.issues[0]?.path[0])}`, 'send a token with a subject and an expiry');
  const id = subjectId(claims.iss, claims.sub);
  return () => grantOf(source, claims, id, hasSigned);
}

function checkHeader({ alg, typ = 'JWT' }: z.output<typeof headerSchema>): void {
  if (/^none$/i.test(alg)) throw rejected('the token is not signed', signedByProvider);
  if (!algorithms.includes(alg)) {
    const error = `the token has the ${alg.startsWith('HS') ? 'symmetric' : 'unknown'} algorithm ${quoted(alg)}`;
    throw rejected(error, `let the provider sign with one of ${algorithms.join(', ')}`);
  }
  // A provider signs other messages with the same keys, such as logout tokens (RFC 8725 section 3.11).
  if (!/^(?:application\/)?(?:at\+)?jwt$/i.test(typ))
    throw rejected(`the token has the type ${quoted(typ)}`, 'send an ID token or an access token');
}

/** Returns a test for whether the keys of a rule have verified the token. Throws if those of no rule have. */
async function verify(
  time: Time,
  keys: IssuerKeys,
  rules: readonly TokenRule[],
  token: string,
  { alg, kid }: z.output<typeof headerSchema>,
): Promise<(rule: TokenRule) => boolean> {
  // Most installations have no rules, and need not load the library.
  const { checkSignature } = await time.waitFor(import('./token-signature.ts'));
  const results = new Map<KeySet | undefined, Signature>([[undefined, 'unknown-key']]);
  const verified = new Set<string>();

  async function checkAll(): Promise<void> {
    for (const rule of rules) {
      const set = keys.keysOf(rule);
      if (set !== undefined && !results.has(set)) results.set(set, await time.waitFor(checkSignature(token, alg, set)));
      if (results.get(set) === 'valid') verified.add(keySourceId(rule));
    }
  }

  await checkAll();
  if (verified.size === 0) {
    await Promise.all(rules.map((rule) => keys.refreshUnlessRecent(rule)));
    await checkAll();
  }
  if (verified.size > 0) return (rule) => verified.has(keySourceId(rule));
  if ([...results.values()].includes('invalid')) throw rejected('the signature of the token is not valid', signedByProvider);
  if (rules.every((rule) => keys.errorOf(rule) === undefined))
    throw rejected(`the token has the unknown key ${quoted(kid)}`, signedByProvider);
  const error = `the token has the unknown key ${quoted(kid)}, and this node cannot fetch the keys of its issuer`;
  throw rejected(error, withoutKeysRemedy);
}

function grantOf(source: ProviderSource, claims: Claims, id: string, hasSigned: (rule: TokenRule) => boolean): SharedGrant {
  checkTimes(claims, source.clock.systemNow());
  const intent = source.intent();
  const name = subjectName(labelOf(claims), id);
  if (subjectBlockOf(intent, id) !== undefined)
    throw rejected(`${name} is blocked`, 'an admin can end the block with "opengslb tokens unblock"');
  const [first, ...others] = matchingRules(source, claims, name, hasSigned);
  if (source.isUnconfirmed()) {
    const error = 'this node may lack blocks of subjects, so it accepts no token of a provider until a peer confirms its data';
    throw new ApiError('not-available', error, 'use another overwatch, or a token of api.tokens');
  }
  return { name, ...rightsOf(first, others), maker: { kind: 'subject', id, rule: first.name, blockVersion: blockVersionOf(intent, id) } };
}

/** In their order of precedence. Throws if there is none. */
function matchingRules(
  { intent, keys }: ProviderSource,
  claims: Claims,
  name: string,
  hasSigned: (rule: TokenRule) => boolean,
): readonly [NamedRule, ...NamedRule[]] {
  if (claims.aud === undefined)
    throw rejected('the token has no claim aud, which every rule requires', 'send an ID token, or let the provider add an audience');
  const ofAudience = tokenRulesIn(intent()).filter(({ rule }) => rule.issuer === claims.iss && [claims.aud].flat().includes(rule.audience));
  const matching = ofAudience.filter(({ rule }) => rule.claims.every((claim) => hasClaim(claims, claim)));
  const [first, ...others] = matching.filter(({ rule }) => hasSigned(rule));
  if (first !== undefined) return [first, ...others];
  const withoutKeys = matching.find(({ rule }) => keys.errorOf(rule) !== undefined);
  if (withoutKeys !== undefined)
    throw rejected(`the rule ${withoutKeys.name} matches the token, but this node cannot fetch the keys of its issuer`, withoutKeysRemedy);
  const rules = ofAudience.filter(({ rule }) => hasSigned(rule));
  if (rules.length === 0) throw rejected(`no rule of the issuer has the audience ${quoted(claims.aud)} of the token`, askForRule);
  throw rejected(
    `no rule matches the claims of ${name}: ${testedClaims(claims, rules)}${hintAt(claims)}`,
    `${howClaimsMatch}; ${askForRule}`,
  );
}

/** The same for two lists with the same elements. Empty: not limited. */
const setText = (list: readonly string[] = []): string => [...new Set(list)].sort().join();

/** Rules that differ from the first one only in their services add these. Any other rule could give a right that no rule has. */
function rightsOf(first: NamedRule, others: readonly NamedRule[]): Omit<SharedGrant, 'name' | 'maker'> {
  const { role, kind, services, actions } = first.rule;
  const isAlike = ({ rule }: NamedRule): boolean => rule.role === role && rule.kind === kind && setText(rule.actions) === setText(actions);
  const applied = [first, ...others.filter(isAlike)];
  const changing = [first, ...others].filter(({ rule }) => rule.role !== 'viewer');
  return {
    role,
    kind,
    services: services && [...new Set(applied.flatMap(({ rule }) => rule.services ?? []))],
    actions,
    rules: {
      applied: applied.map(({ name }) => name),
      others: others.filter((other) => !isAlike(other)).map(({ name }) => name),
      differInServices: new Set(changing.map(({ rule }) => setText(rule.services))).size > 1,
    },
  };
}

function checkTimes({ exp, nbf = 0 }: Claims, now: number): void {
  const remedy = `get a new token from the provider, or correct the clock of the node, which shows ${formatTime(now)}`;
  if (now >= exp * 1_000 + apiLimits.tokenClockSkewMs)
    throw rejected(`the token expired at ${formatTime(Math.round(exp * 1_000))}`, remedy);
  if (now < nbf * 1_000 - apiLimits.tokenClockSkewMs)
    throw rejected(`the token is not valid before ${formatTime(Math.round(nbf * 1_000))}`, remedy);
}

/** Some providers send this claim as text. */
const isEmailVerified = ({ email_verified: isVerified }: Claims): boolean => isVerified === true || isVerified === 'true';

function labelOf(claims: Claims): string {
  const labels = [isEmailVerified(claims) && claims.email, claims.preferred_username];
  return labels.find((label): label is string => typeof label === 'string' && label !== '') ?? claims.sub;
}

/** A name that begins with a slash is a JSON pointer (RFC 6901). */
function claimAt(claims: Claims, name: string): unknown {
  const steps = name.startsWith('/')
    ? Array.from(name.slice(1).split('/'), (step) => step.replaceAll('~1', '/').replaceAll('~0', '~'))
    : [name];
  let found: unknown = claims;
  for (const step of steps) found = typeof found === 'object' && Object.hasOwn(found ?? {}, step) ? Object(found)[step] : undefined;
  return found;
}

/** Many providers let a user enter any address, so an unverified one is none. */
function hasClaim(claims: Claims, { name, value }: TokenRule['claims'][number]): boolean {
  if (/^(?:email$|\/email(?:\/|$))/.test(name) && !isEmailVerified(claims)) return false;
  return [claimAt(claims, name)].flat().some((each) => ['string', 'number', 'boolean'].includes(typeof each) && String(each) === value);
}

const shownClaimsMax = 10;

/** The token's own values of the claims that the rules test. */
function testedClaims(claims: Claims, rules: readonly NamedRule[]): string {
  const names = [...new Set(rules.flatMap(({ rule }) => rule.claims.map(({ name }) => name)))];
  const shown = names.slice(0, shownClaimsMax).map((name) => {
    const value = claimAt(claims, name);
    return `${name} is ${value === undefined ? 'missing' : quoted(value)}`;
  });
  return [...shown, ...(names.length > shownClaimsMax ? [`and ${names.length - shownClaimsMax} more`] : [])].join(', ');
}

/** Why a claim that the user expects does not count. Entra ID replaces many groups by a reference. */
function hintAt(claims: Claims): string {
  if (Object(claims._claim_names).groups !== undefined) return '; the provider has left the groups out of the token';
  return claims.email !== undefined && !isEmailVerified(claims) ? '; its email address is not verified' : '';
}
