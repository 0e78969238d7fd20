/**
 * Reads a configuration on a machine that lacks its variables and secret files, such as that of a pipeline. Each missing value is replaced
 * by a placeholder, so that all rules still run. The first placeholder that causes no problem at the place of the value is used. If none
 * fits, the value is reported as missing.
 */
import { createHash } from 'node:crypto';
import type { Host } from '../../platform/host/host.ts';
import { ConfigurationError, formatLocation } from './problem.ts';
import { type ReadConfiguration, type ReadConfigurationOptions, readConfiguration } from './read.ts';

export interface ReadWithoutSecrets {
  readonly found: ReadConfiguration | ConfigurationError;
  /** The references that got a placeholder, as they are written between `${` and `}`. */
  readonly replaced: readonly string[];
}

/** They differ by `number`, because two tokens or two addresses must often differ. An empty value selects the default. */
function placeholders(number: number): readonly string[] {
  const bytes = createHash('sha256').update(String(number)).digest();
  const [hex, host, address] = [bytes.toString('hex'), `host${number}.example.com`, `198.18.${number >> 8}.${number & 255}`];
  const secrets = [hex.slice(0, 32), bytes.toString('base64'), hex, `https://${host}`, `postgres://${host}/db`];
  return [...secrets, '', address, `${address}:${1_024 + number}`, `${address}/32`, host, `user@${host}`, String(number), '30s'];
}

export function readWithoutSecrets(host: Host, options: ReadConfigurationOptions): ReadWithoutSecrets {
  const missing = new Map<string, { readonly places: Set<string>; readonly values: string[] }>();
  for (;;) {
    const replaced = [...missing].filter(([, { values }]) => values.length > 0);
    const found = readOrError(host, {
      ...options,
      environment: { ...options.environment, ...Object.fromEntries(replaced.map(([reference, { values }]) => [reference, values[0]])) },
    });
    const problems = found instanceof ConfigurationError ? found.problems : [];
    const unfit = replaced.filter(([, { places }]) =>
      problems.some((each) => !each.missing && (places.has(formatLocation(each)) || places.has(each.path))),
    );
    for (const [, { values }] of unfit) values.shift();
    const known = missing.size;
    for (const { missing: reference, ...problem } of problems) {
      if (reference === undefined) continue;
      const { places } = missing.getOrInsertComputed(reference, () => ({ places: new Set(), values: [...placeholders(missing.size + 1)] }));
      // The problem of an empty value is located at its key.
      places.add(formatLocation(problem)).add(problem.path || formatLocation(problem));
    }
    if (unfit.length > 0 || missing.size > known) continue;
    const places = replaced.flatMap(([, each]) => [...each.places]);
    const isOwn = (warning: string) => !places.some((place) => warning.startsWith(`${place}:`) || warning.includes(`: ${place}: `));
    return {
      found: found instanceof ConfigurationError ? found : { ...found, warnings: found.warnings.filter(isOwn) },
      replaced: replaced.map(([reference]) => reference),
    };
  }
}

export function readOrError(host: Host, options: ReadConfigurationOptions): ReadConfiguration | ConfigurationError {
  try {
    return readConfiguration(host, options);
  } catch (error) {
    if (error instanceof ConfigurationError) return error;
    throw error;
  }
}
