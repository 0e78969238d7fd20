/**
 * Secrets in a configuration: finds them, and replaces each by its digest under a key that only this node has, so that the configuration
 * can be stored and shown. Equal secrets have equal digests, so changes are visible, but without the key a guess cannot be tested.
 */

import { createHmac } from 'node:crypto';
import { keywordsToUrl } from '../../base/values/postgres-keywords.ts';
import { proxyWords } from '../../base/values/proxy-url.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import { pushUrl } from '../../events/settings/push-monitor.ts';
import { checkSections, pathsInCheck, secretPaths, urlPaths } from '../../events/settings/secret-paths.ts';
import { configurationDigest } from '../../projections/configuration/configuration.ts';
import type { Path } from './problem.ts';

export interface RedactedConfiguration {
  readonly configuration: Configuration;
  /** Digest of the redacted configuration; safe to publish. */
  readonly digest: string;
  /** Map from digest to plaintext, for the running node. Never leaves the process. */
  readonly secrets: ReadonlyMap<string, string>;
}

export function redactSecrets(configuration: Configuration, key: Uint8Array): RedactedConfiguration {
  const { redacted, secrets } = redact(configuration, keyedDigest(key));
  return { configuration: redacted, digest: configurationDigest(redacted), secrets };
}

/** The same for monitors from a database. */
export function redactMonitors(monitors: readonly MonitorSettings[], key: Uint8Array) {
  const { redacted, secrets } = redact({ monitor: { monitors } }, keyedDigest(key));
  return { monitors: redacted.monitor.monitors, secrets };
}

/** The same for some sections of a configuration. Without a key, all secrets have one digest. `plainPaths`: those of checks that stay. */
export function redactSections<C extends object>(sections: C, key: Uint8Array | undefined, plainPaths?: ReadonlySet<string>): C {
  return redact(sections, key === undefined ? () => '0'.repeat(64) : keyedDigest(key), plainPaths).redacted;
}

const keyedDigest = (key: Uint8Array) => (plaintext: string) => createHmac('sha256', key).update(plaintext).digest('hex');

/** `digestOf`: 64 hexadecimal digits. */
function redact<C extends object>(
  configuration: C,
  digestOf: (plaintext: string) => string,
  plainPaths?: ReadonlySet<string>,
): { readonly redacted: C; readonly secrets: ReadonlyMap<string, string> } {
  const redacted = { ...configuration };
  /**
   * Objects that belong to this configuration only. All others are shared, because they may be large, and are never
   * modified.
   */
  const own = new Set<object>([redacted]);
  const secrets = new Map<string, string>();
  const replacement = (plaintext: string) => {
    const digestText = `hmac-sha256:${digestOf(plaintext)}`;
    secrets.set(digestText, plaintext);
    return digestText;
  };
  for (const path of secretLocations(configuration)) replaceAt(redacted, path, own, replacement);
  for (const path of checkPathLocations(configuration)) {
    const text = textAt(configuration, path);
    if (hasPathSecret(text) && !plainPaths?.has(text)) replaceAt(redacted, path, own, () => replacePathSecrets(text, replacement));
  }
  for (const path of urlLocations(configuration)) {
    if (hasUrlSecret(textAt(configuration, path))) replaceAt(redacted, path, own, (text) => replaceUrlSecrets(text, replacement));
  }
  return { redacted, secrets };
}

/** The text with the secrets behind its digests. */
export function restoreSecrets(text: string, secrets: Pick<RedactedConfiguration['secrets'], 'get'>): string {
  return text.replace(/hmac-sha256:[0-9a-f]{64}/g, (digest) => secrets.get(digest) ?? digest);
}

/** A copy of a configuration, or of some of its sections, with the secrets at `secretPaths` instead of their digests. */
export function withSecrets<C extends Partial<Configuration>>(redacted: C, secrets: Pick<RedactedConfiguration['secrets'], 'get'>): C {
  const restored = { ...redacted };
  const own = new Set<object>([restored]);
  for (const path of secretLocations(redacted)) replaceAt(restored, path, own, (text) => restoreSecrets(text, secrets));
  return restored;
}

function valueAt(root: unknown, path: Path): unknown {
  return path.reduce<unknown>((value, step) => Reflect.get(value as object, step), root);
}

const textAt = (root: object, path: Path): string => String(valueAt(root, path));

const shallowCopy = (value: object): object => (Array.isArray(value) ? [...value] : { ...value });

function replaceAt(root: object, path: Path, own: Set<object>, replace: (text: string) => string): void {
  let owner = root;
  for (const step of path.slice(0, -1)) {
    const inner = Reflect.get(owner, step) as object;
    const copy = own.has(inner) ? inner : shallowCopy(inner);
    own.add(copy);
    Reflect.set(owner, step, copy);
    owner = copy;
  }
  const last = path.at(-1) as string | number;
  Reflect.set(owner, last, replace(Reflect.get(owner, last) as string));
}

/*
 * Locations: the `secretPaths` of the catalogue with their `*` filled in. For storage and display, every health check header counts as a
 * secret. For the check of file permissions only headers with a sensitive name count, because a `User-Agent` in a world-readable file
 * does no harm.
 */

/** Returns every path at which this configuration has a secret. */
export function secretLocations(configuration: unknown): readonly Path[] {
  return secretPaths.flatMap((pattern) => fill(pattern, configuration, []));
}

/** Returns every path at which this configuration has the path of a health check. */
export function checkPathLocations(configuration: unknown): readonly Path[] {
  // The servers are searched once, not for each of the paths.
  return checkSections
    .flatMap((pattern) => fill(pattern, configuration, [], 'object'))
    .flatMap((check) => pathsInCheck.flatMap((pattern) => fill(pattern, valueAt(configuration, check), check)));
}

/** Returns every path at which this configuration has a URL that may contain a secret. */
export function urlLocations(configuration: unknown): readonly Path[] {
  return urlPaths.flatMap((pattern) => fill(pattern, configuration, []));
}

function fill(pattern: readonly string[], value: unknown, path: Path, type: 'string' | 'object' = 'string'): readonly Path[] {
  const [step, ...rest] = pattern;
  if (step === undefined) return typeof value === type || typeof value === 'number' ? [path] : [];
  if (typeof value !== 'object' || value === null) return [];
  if (step !== '*' && !Object.hasOwn(value, step)) return [];
  const keys = step === '*' ? Object.keys(value) : [step];
  return keys.flatMap((key) => {
    const inner = Reflect.get(value, key);
    // Most servers do not configure a health check of their own, so no path is created for them.
    const [next] = rest;
    if (next !== undefined && next !== '*' && !Object.hasOwn(Object(inner), next)) return [];
    return fill(rest, inner, [...path, Array.isArray(value) ? Number(key) : key], type);
  });
}

const checkPaths = checkSections.flatMap((check) => pathsInCheck.map((path) => [...check, ...path]));

/** Whether a value at this path may contain a secret, including one that was written a level too high or too low. */
export function mayHoldSecret(path: Path): boolean {
  if (String(path[0]).startsWith('x-')) return true;
  return [...secretPaths, ...checkPaths, ...urlPaths].some((pattern) =>
    pattern.every((step, index) => index >= path.length || step === '*' || step === path[index]),
  );
}

const secretHeader = /auth|cookie|token|secret|passw|credential|api[-_]?key|session|signature/i;

/** Whether a secret at this path must not be in a world-readable file. */
export function mustBePrivate(path: Path): boolean {
  return path.at(-2) !== 'headers' || secretHeader.test(String(path.at(-1)));
}

/*
 * Secrets in the path of a health check, such as `/health?token=...` or `/status/6f1c09...`. Each part of a path counts as a secret unless
 * it is clearly harmless. After a wrong guess, a digest is shown instead of a harmless part.
 *
 *     part                   is not a secret if it contains                                  example
 *     between two slashes    at most two words of up to 13 letters, or numbers of 3 digits   healthz, server-status, v1
 *     a parameter's value    up to five letters or three digits                              true, 1
 *     a parameter alone      as between two slashes                                          verbose
 */

const word = '(?:(?:[A-Z]?[a-z]){1,13}|v?\\d{1,3})';
const plainPart = new RegExp(`^[-._~]*(?:${word}(?:[-._~]${word})?)?$`);
const plainValue = /^(?:[a-z]{0,5}|\d{1,3})$/;

/** The path with each secret replaced. */
export function replacePathSecrets(path: string, replace: (secret: string) => string): string {
  const [route = '', ...query] = path.split('?');
  const parts = route.split('/').map((part) => (plainPart.test(part) ? part : replace(part)));
  if (query.length === 0) return parts.join('/');
  const parameters = query
    .join('?')
    .split('&')
    .map((parameter) => {
      const [name = '', ...value] = parameter.split('=');
      if (value.length === 0) return plainPart.test(name) ? name : replace(name);
      const text = value.join('=');
      return `${name}=${plainValue.test(text) ? text : replace(text)}`;
    });
  return `${parts.join('/')}?${parameters.join('&')}`;
}

export function hasPathSecret(path: string): boolean {
  return replacePathSecrets(path, () => '') !== path;
}

/*
 * A command cannot hide a part behind a digest, so a wrong guess would reject an ordinary path such as `/__heartbeat__`. Of the parts above,
 * it therefore rejects only those that look generated, and the values of parameters such as `token`. Each run of letters and digits counts:
 *
 *     the run has                                                   token                 no token
 *     a number of more than 6 digits                                12345678              404, 2024
 *     4 or more words and numbers, on average below 3.5 letters     6f1c09ab, dGhpcyBp    oauth2, v1beta1, isAliveAndWell
 *     a word of more than 13 letters, less than a quarter vowels    qwhzkdjfhsudhfks      loadbalancerhealth
 *
 * The second row spares a run that is mostly two or more real words, such as `S3HealthCheck`. Base64 for URLs has `-` and `_` among its
 * letters, so a long part of that form also counts as one run.
 */

function isMostlyWords(run: string): boolean {
  const words = (run.match(/[A-Z]?[a-z]{3,}/g) ?? []).filter((each) => /[aeiou]/i.test(each) && !/[^aeiouy]{4}/i.test(each));
  return words.length >= 2 && words.join('').length >= run.length * 0.75;
}

function looksGenerated(run: string): boolean {
  const pieces = run.match(/v\d(?:alpha|beta)\d|[A-Z]+(?![a-z])|[A-Z]?[a-z]+|\d+/g) ?? [];
  const isOdd = (piece: string) => /\d{7}/.test(piece) || (piece.length > 13 && piece.replace(/[^aeiou]/gi, '').length < piece.length / 4);
  return pieces.some(isOdd) || (run.length >= 8 && pieces.length >= 4 && run.length < pieces.length * 3.5 && !isMostlyWords(run));
}

const secretParameter = /^[^=]*(?:auth|token|secret|pass|pwd|credential|key|session|sig|code)[^=]*=/i;
/** The value of these may be a secret however short it is. They must end the name, so that `bypass=cache` and `token_type=jwt` pass. */
const secretName = /^(?:[^=]*(?:token|secret|password|passwd|pwd|credentials?|api[-_]?key)|(?:[^=]*[^a-z=])?(?:pw|pass))=./i;
const isSwitch = (parameter: string): boolean => /^[^=]*=(?:true|false|0|1)$/.test(parameter);
const namesSecret = (parameter: string): boolean => secretName.test(parameter.replace(/([a-z])([A-Z])/g, '$1_$2')) && !isSwitch(parameter);
const parametersOf = (path: string): readonly string[] => path.split(/[?&]/).slice(1);

function runsOf(part: string): readonly string[] {
  const runs = part.replace(/%[0-9a-f]{2}/gi, '-').split(/[^a-z0-9]/i);
  const isBase64 = /^[\w-]{16,}$/.test(part) && /[a-z][A-Z\d].*[a-z][A-Z\d]/.test(part) && /[A-Z]{2}/.test(part);
  return isBase64 ? [...runs, runs.join('')] : runs;
}

export function hasPathToken(path: string): boolean {
  if (replacePathSecrets(path, (part) => (runsOf(part).some(looksGenerated) ? '' : part)) !== path) return true;
  return parametersOf(path).some((each) => (namesSecret(each) || secretParameter.test(each)) && hasPathSecret(`?${each}`));
}

/** A value that is too short to be rejected, as in `token=abc`, deserves a warning. */
export const hasSecretName = (path: string): boolean => parametersOf(path).some(namesSecret);

/*
 * Secrets in URLs:
 *
 *     scheme             user        password   path and query
 *     http, https, ws    secret      secret     as the path of a health check
 *     postgres           no secret   secret     no secret, except for parameters such as `password`
 *     any other          secret      secret     no secret: it names a service or a DNS name
 *
 * Many APIs expect a token as the user, with no password or a fixed one. The login ends at its last @.
 */

const urlForm = /^([a-z][a-z0-9]*):\/\/(?:([^/?#]*)@)?([^/?#]*)(.*)$/is;
/** A # or ? does not end the login here. A / in it is invalid, but is still part of a password, unless a parameter follows it. */
const postgresForm = /^(postgres(?:ql)?):\/\/(?:([^/]*(?:\/(?:(?!\?[\w%]+=).)*)?)@)?([^/?]*)(.*)$/is;

const urlParts = (url: string) => postgresForm.exec(url) ?? urlForm.exec(url) ?? [];

/** The URL with each secret replaced. */
function replaceUrlSecrets(url: string, replace: (secret: string) => string): string {
  const [, scheme = '', login, host = '', path = ''] = urlParts(url);
  if (proxyWords.includes(url) || url === pushUrl) return url;
  if (scheme === '') return replace(url);
  const shownLogin = login === undefined ? '' : `${replaceLoginSecrets(scheme, login, replace)}@`;
  if (/^postgres/i.test(scheme)) return `${scheme}://${shownLogin}${host}${replacePostgresParameters(path, replace)}`;
  const isPathSecret = /^(?:https?|wss?)$/i.test(scheme);
  return `${scheme}://${shownLogin}${host}${isPathSecret ? replacePathSecrets(path, replace) : path}`;
}

/** A name with a percent sign may be any name. */
function replacePostgresParameters(path: string, replace: (secret: string) => string): string {
  const secret = /([?&][^?&=/@]*(?:password|secret|_key|%)[^?&=/@]*=)([^&]+)/gi;
  return path.replace(secret, (_, name: string, value: string) => name + replace(value));
}

function replaceLoginSecrets(scheme: string, login: string, replace: (secret: string) => string): string {
  const [name = '', ...password] = login.split(':');
  const user = name === '' || /^postgres/i.test(scheme) ? name : replace(name);
  return password.length === 0 ? user : `${user}:${replace(password.join(':'))}`;
}

function hasUrlSecret(url: string): boolean {
  return replaceUrlSecrets(url, () => '') !== url;
}

/** Whether the URL must not be in a world-readable file: its login has a secret, or it is that of a webhook, which often contains a token. */
export function isPrivateUrl(path: Path, url: string): boolean {
  const asUrl = keywordsToUrl(url.trim());
  if (postgresForm.test(asUrl)) return hasUrlSecret(asUrl);
  const [, scheme = '', login = ''] = urlParts(url.trim());
  return replaceLoginSecrets(scheme, login, () => '') !== login || (path[0] === 'webhooks' && hasUrlSecret(url));
}
