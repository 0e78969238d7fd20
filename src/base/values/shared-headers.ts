/**
 * A header that a command gives to a health check has a reference to a shared secret in place of its value
 * (`cluster/peers/shared-secrets.ts`). Unlike the digests of a file's secrets, a reference is the same on all overwatches.
 */

type Headers = Readonly<Record<string, string>>;

export const sharedHeaderPrefix = 'shared-secret:';

const reference = new RegExp(`${sharedHeaderPrefix}([0-9a-f]{64})`, 'g');

export const isSharedHeader = (value: string): boolean => value.startsWith(sharedHeaderPrefix);

/** The digests of the secrets that any part of a value refers to. */
export const sharedHeaderDigestsIn = (value: unknown): readonly string[] =>
  Array.from(JSON.stringify(value ?? null).matchAll(reference), ([, digest]) => digest as string);

function headersOf(check: object | undefined, areShared: boolean): { readonly headers?: Headers } {
  const selected = Object.entries(Object(Object(check).headers)).filter(([, value]) => isSharedHeader(String(value)) === areShared);
  return selected.length === 0 ? {} : { headers: Object.fromEntries(selected) as Headers };
}

/** Both return the setting `headers` of a check with some of its headers, or no setting if there are none. */
export const sharedHeadersOf = (check: object | undefined) => headersOf(check, true);
export const fileHeadersOf = (check: object | undefined) => headersOf(check, false);

/** The names of headers ignore case. Null removes a header. */
export function mergedHeaders(before: Headers = {}, changes: Readonly<Record<string, string | null>> = {}): Headers {
  const changed = new Set(Object.keys(changes).map((name) => name.toLowerCase()));
  const kept = Object.entries(before).filter(([name]) => !changed.has(name.toLowerCase()));
  return Object.fromEntries([...kept, ...Object.entries(changes).filter(([, value]) => value !== null)]) as Headers;
}
