/** Servers as parameters: an address with or without a port. */

import { z } from 'zod';
import { canonicalAddress } from '../../base/values/addresses.ts';
import { splitHostPort } from '../../base/values/host-port.ts';
import { parsedText } from '../../base/values/parsed-text.ts';
import { domainName, serviceName } from '../../base/values/scalars.ts';
import type { Endpoint } from '../../projections/servers/endpoint.ts';

export interface Target {
  readonly address: string;
  /** null: all ports of the address. */
  readonly port: number | null;
}

/** Without brackets, text with more than one colon is an IPv6 address without a port. */
export function parseTarget(text: string): Target | undefined {
  const { host, port = null } = splitHostPort(text);
  const address = canonicalAddress(host);
  if (address === undefined || (text.startsWith('[') && !address.includes(':'))) return undefined;
  if (port !== null && (port < 1 || port > 65_535)) return undefined;
  return { address, port };
}

const target = parsedText(parseTarget, () => 'expected ADDRESS or ADDRESS:PORT, with an IPv6 address in brackets');

/** A server of a service, in path syntax. */
export const endpoint = target.transform(({ address, port }, context): Endpoint => {
  if (port !== null) return { address, port };
  context.issues.push({ code: 'custom', input: address, message: 'expected ADDRESS:PORT, with an IPv6 address in brackets' });
  return z.NEVER;
});

/** Undefined: it is not NAME:PORT with a whole DNS name. */
export function parseNamedEndpoint(text: string): { readonly dnsName: string; readonly port: number } | undefined {
  const { host, port = 0 } = splitHostPort(text);
  const dnsName = domainName.safeParse(host).data;
  return dnsName !== undefined && /\.[^.]*[a-z][^.]*$/.test(dnsName) && port >= 1 && port <= 65_535 ? { dnsName, port } : undefined;
}

/** The same as `parseTarget`, but `address` may also be a name, with or without a dot. Its last label has a letter. */
export function parseServer(text: string): Target | undefined {
  const { host, port = null } = splitHostPort(text);
  const name = domainName.safeParse(host).data;
  const isName =
    name !== undefined && /[a-z][^.]*$/.test(name) && !text.startsWith('[') && (port === null || (port >= 1 && port <= 65_535));
  return isName ? { address: name, port } : parseTarget(text);
}

export const addressOrName = parsedText(parseServer, (text) =>
  parseServer(text.replace(/:[^:\]]*$/, ':1'))?.port
    ? 'expected a port from 1 to 65535'
    : 'expected ADDRESS or NAME, with or without :PORT, and an IPv6 address in brackets',
);

/** A server with a DNS name, in path syntax. */
export const namedEndpoint = parsedText(parseNamedEndpoint, () => 'expected NAME:PORT, such as lb.example.net:443');

/** The path of one override. */
export const overridePath = z.strictObject({ service: serviceName, target });
