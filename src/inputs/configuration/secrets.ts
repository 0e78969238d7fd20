/**
 * Secrets in a configuration: finds them, and replaces each by its digest under a key that only this node has, so that the configuration
 * can be stored and shown. Equal secrets have equal digests, so changes are visible, but without the key a guess cannot be tested.
 */

import { createHmac } from 'node:crypto';
import { valueAt } from '../../base/plain-data.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { MonitorSettings } from '../../events/settings/monitor.ts';
import { checkSections, isForTraefik, pathsInCheck, secretPaths, urlPaths } from '../../events/settings/secret-paths.ts';
import { configurationDigest } from '../../projections/configuration/configuration.ts';
import { digestPrefix, hasPathSecret, hasUrlSecret, replacePathSecrets, replaceUrlSecrets } from '../secrets/text-secrets.ts';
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

export const keyedDigest = (key: Uint8Array) => (plaintext: string) => createHmac('sha256', key).update(plaintext).digest('hex');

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
    const digestText = `${digestPrefix}${digestOf(plaintext)}`;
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
  if (isForTraefik(path)) return false;
  return path.at(-2) !== 'headers' || secretHeader.test(String(path.at(-1)));
}
