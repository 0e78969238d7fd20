/** Turns the headers in the health check of a request into shared secrets, so that its command contains only references to them. */
import { z } from 'zod';
import { lacksSharedHeaders } from '../base/oldest-release.ts';
import { httpHeaders } from '../base/values/scalars.ts';
import { fileHeadersOf, isSharedHeader, sharedHeaderPrefix } from '../base/values/shared-headers.ts';
import { digestOfSecret } from '../cluster/peers/secret-files.ts';
import { headerSecretOf, headerValueOf } from '../inputs/secrets/header-secrets.ts';
import { digestPrefix } from '../inputs/secrets/text-secrets.ts';
import type { Subject } from '../projections/intent/intent.ts';
import { type Settings, settingsIn } from '../projections/intent/intent-subjects.ts';
import { ApiError, rejectionError } from './http/errors.ts';
import type { OverwatchContext } from './route-context.ts';

/** With its escapes and its salt, the longest value fits into a shared secret. */
const limits = { headersMax: 16, nameCharactersMax: 100, valueCharactersMax: 4_000 } as const;

export const headerChanges = z
  .record(httpHeaders.keyType.max(limits.nameCharactersMax), httpHeaders.valueType.max(limits.valueCharactersMax).nullable())
  .refine((headers) => Object.keys(headers).length <= limits.headersMax, `expected at most ${limits.headersMax} headers`)
  .refine((headers) => new Set(Object.keys(headers).map(lowerCase)).size === Object.keys(headers).length, 'expected each header once')
  .describe('Request headers. Each value is stored as a secret, and responses have a reference in its place. Null removes a header.');

function lowerCase(name: string): string {
  return name.toLowerCase();
}

const ofConnection = /^(?:content-length|transfer-encoding|upgrade|te|trailer|expect)$/i;

const invalid = (name: string, problem: string, remedy: string) =>
  new ApiError('request-invalid', `health_check.headers.${name}: ${problem}`, remedy);

export interface PreparedHeaders {
  /** With references in place of the values of headers. */
  readonly settings: Settings;
  /** Runs a command or its dry run while the new secrets are stored. Those that no entry names afterwards are deleted. */
  withSecrets<T>(execute: () => Promise<T>): Promise<T>;
}

/** An unchanged value keeps its reference, so that a repeated command changes nothing. Throws for a header that cannot be set. */
export function prepareHeaders(context: OverwatchContext, subject: Subject, settings: Settings): PreparedHeaders {
  const { engine, host, sharedSecrets: secrets } = context;
  const written: Readonly<Record<string, string | null>> | null | undefined = settings.health_check?.headers;
  if (written === undefined) return { settings, withSecrets: (execute) => execute() };
  const { configuration } = engine.state;
  const check = configuration && settingsIn(configuration, subject)?.health_check;
  const present = new Map(Object.entries(check?.headers ?? {}).map(([name, value]) => [lowerCase(name), value]));
  const newSecrets: string[] = [];

  function referenceOf(name: string, value: string | null): string | null {
    const before = present.get(lowerCase(name));
    // A client may send back what it has read.
    if (value === before) return value;
    if (before !== undefined && !isSharedHeader(before))
      throw invalid(name, 'the configuration file sets this header', 'change it in the configuration file and reload');
    if (value === null) return null;
    if (lowerCase(name) === 'host') throw invalid(name, 'this header has a setting of its own', 'use health_check.host');
    if (ofConnection.test(name)) throw invalid(name, 'the check itself decides about this header', 'leave it out');
    if (value.includes(sharedHeaderPrefix) || value.includes(digestPrefix))
      throw invalid(name, 'this is a reference to a secret', 'give the value of the header itself');
    if (before !== undefined && headerValueOf(secrets.get(before.slice(sharedHeaderPrefix.length))) === value) return before;
    const secret = headerSecretOf(host.randomness, value);
    newSecrets.push(secret);
    return sharedHeaderPrefix + digestOfSecret(secret);
  }

  if (written === null) for (const name of Object.keys(fileHeadersOf(check).headers ?? {})) referenceOf(name, null);
  const headers = written && Object.fromEntries(Object.entries(written).map(([name, value]) => [name, referenceOf(name, value)]));
  return {
    settings: { ...settings, health_check: { ...settings.health_check, headers } } as Settings,
    async withSecrets(execute) {
      if (newSecrets.length === 0) return execute();
      await requireCapablePeers(context);
      try {
        for (const secret of newSecrets) secrets.add(secret);
        const result = await execute();
        await secrets.exchange();
        return result;
      } finally {
        for (const secret of newSecrets) secrets.remove(secret);
      }
    },
  };
}

/** Such a peer would check without the value, and could take working servers out of its answers. */
async function requireCapablePeers({ sharing }: OverwatchContext): Promise<void> {
  await sharing?.fetchSettings?.();
  const older = sharing?.peers?.().find(({ version }) => lacksSharedHeaders(version));
  if (older === undefined) return;
  const error = `${older.name} runs ${older.version}, which cannot send the headers of a command`;
  throw rejectionError({ rejected: 'unsupported-by-peer', error, remedy: 'upgrade all overwatches first' });
}
