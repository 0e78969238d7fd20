/**
 * Validates SVCB and HTTPS records (RFC 9460), also in the generic form. Address hints are rejected for load-balanced names: clients
 * connect to them without a query for addresses, so they would reach unhealthy servers.
 */

import { genericBytes } from '../../base/values/record-data.ts';
import type { StaticRecord } from '../../events/settings/zones.ts';
import { type ConfigurationPath, type ConfigurationProblem, error } from './problem.ts';

/** `isLoadBalanced`: whether a name is a domain. `owner`: the full name of the record. */
export function* serviceBindingProblems(
  record: StaticRecord,
  path: ConfigurationPath,
  owner: string,
  zone: string,
  isLoadBalanced: (name: string) => boolean,
): Iterable<ConfigurationProblem> {
  function hinted(target: string): string | undefined {
    // The target `.` is the owner itself.
    const names = target === '.' ? [owner] : [owner, target];
    return names.map((name) => (name === '@' ? zone : name)).find(isLoadBalanced);
  }
  const hintProblem = (at: ConfigurationPath, name: string) =>
    error(at, `${name} is a load-balanced name, and address hints would bypass its health checks`, 'remove the hints');

  if ('data' in record) {
    if (record.type !== 'TYPE64' && record.type !== 'TYPE65') return;
    const binding = decodeServiceBinding(genericBytes(record.data));
    const at = [...path, 'data'];
    if (binding === undefined) {
      yield error(at, 'is not a valid SVCB or HTTPS value (RFC 9460 section 2.2)', 'use type: HTTPS with priority, target and params');
      return;
    }
    const name = binding.keys.some((key) => hintKeys.has(key)) ? hinted(binding.target) : undefined;
    if (name !== undefined) yield hintProblem(at, name);
    return;
  }
  if (!('params' in record)) return;
  const { params, priority, target } = record;
  const at = [...path, 'params'];
  if (priority === 0 && Object.keys(params).length > 0) {
    yield error(at, 'a record with priority 0 is an alias, which has no parameters', 'remove params, or use priority 1');
  }
  for (const [index, key] of (params.mandatory ?? []).entries()) {
    if (params[key] === undefined || params[key] === false)
      yield error([...at, 'mandatory', index], `there is no parameter ${key}`, 'add it to params');
  }
  if (params['no-default-alpn'] === true && params.alpn === undefined) {
    yield error([...at, 'no-default-alpn'], 'without alpn no protocol remains', 'add alpn');
  }
  for (const key of ['ipv4hint', 'ipv6hint'] as const) {
    const name = params[key] === undefined ? undefined : hinted(target);
    if (name !== undefined) yield hintProblem([...at, key], name);
  }
}

/** ipv4hint and ipv6hint. */
const hintKeys: ReadonlySet<number> = new Set([4, 6]);

/** The target as text and the keys of the parameters, which must ascend. Undefined: malformed. */
function decodeServiceBinding(bytes: Uint8Array): { readonly target: string; readonly keys: readonly number[] } | undefined {
  const numberAt = (at: number) => ((bytes[at] ?? 0) << 8) | (bytes[at + 1] ?? 0);
  const labels: string[] = [];
  let at = 2;
  for (let length = bytes[at] ?? 64; length !== 0; length = bytes[at] ?? 64) {
    if (length > 63) return undefined;
    labels.push(String.fromCharCode(...bytes.subarray(at + 1, at + 1 + length)).toLowerCase());
    at += 1 + length;
  }
  const keys: number[] = [];
  for (at += 1; at < bytes.length; at += 4 + numberAt(at + 2)) {
    if (numberAt(at) <= (keys.at(-1) ?? -1)) return undefined;
    keys.push(numberAt(at));
  }
  return at === bytes.length ? { target: labels.join('.') || '.', keys } : undefined;
}
