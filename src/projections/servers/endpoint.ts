/** Identifies a server of a service: `192.0.2.7:80`, `[2001:db8::7]:80`. */

import { memoizePairs } from '../../base/memoize.ts';
import { joinHostPort } from '../../base/values/host-port.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** The key of a server within its service, also for display. */
export function endpointText(address: string, port: number): string {
  return joinHostPort(address, port);
}

const cachedTextsMax = 10_000;
const cachedText = memoizePairs((port: number, address: string) => endpointText(address, port), cachedTextsMax, interned);

/** The same as `endpointText`, for each check result: a map would have to hash and compare each new string. */
export function cachedEndpointText(address: string, port: number): string {
  return cachedText(port, address);
}

/** V8 interns the names of properties, and compares interned strings by their address. */
function interned(text: string): string {
  const named: Record<string, true> = Object.create(null);
  named[text] = true;
  return Object.keys(named)[0] as string;
}

/** An address with or without a port, as overrides name their targets. */
export function targetText(address: string, port: number | null): string {
  return port === null ? address : endpointText(address, port);
}
