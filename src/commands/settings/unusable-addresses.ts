/** Addresses that no server can have, in the configuration or elsewhere. */

/** Patterns of canonical addresses. */
const unusableAddresses: readonly (readonly [pattern: RegExp, kind: string])[] = [
  [/^(?:0\.|::$)/, 'an unspecified address'],
  [/^(?:22[4-9]\.|23\d\.|ff..:)/, 'a multicast address'],
  [/^255\.255\.255\.255$/, 'the broadcast address'],
];

/** Why no server can have the address; undefined: one can. */
export function unusableAddressProblem(address: string): { readonly error: string; readonly remedy: string } | undefined {
  const kind = unusableAddresses.find(([pattern]) => pattern.test(address))?.[1];
  return kind === undefined ? undefined : { error: `${address} is ${kind}`, remedy: 'use the address at which clients reach the server' };
}
