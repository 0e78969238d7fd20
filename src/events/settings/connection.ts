/** How a connection is opened: the settings that health checks, monitors and webhooks share (docs/connections.md). */
import { z } from 'zod';
import { canonicalNetwork } from '../../base/values/addresses.ts';
import { parseProxyUrl, proxyWords } from '../../base/values/proxy-url.ts';
import { redaction } from '../../base/values/redaction.ts';
import { domainName } from '../../base/values/scalars.ts';
import { fileHeadersOf, sharedHeadersOf } from '../../base/values/shared-headers.ts';
import { path } from './fields.ts';

const proxyExpected = 'expected environment, none, or a URL such as http://proxy.example.com:3128 (also https, socks5), without a path';
const hostsExpected = 'expected one domain, address or network, such as example.com, .example.com, 192.0.2.7:8080 or 10.0.0.0/8';

export const connectionFields = {
  /** With TLS: whether the certificate must be valid for the server name. Default true. */
  verify_tls: z.boolean().optional(),
  /** With TLS: [server name](connections.md#server-name) (SNI), which the certificate must contain. Default: the host of the request. */
  server_name: domainName.optional(),
  /** With TLS: lowest version that is accepted. Default `TLSv1.2`. */
  min_tls_version: z.enum(['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3']).optional(),
  /** With TLS: PEM file with the [certificate authorities](connections.md#authorities) of the server, instead of the built-in ones. */
  ca_path: path.optional(),
  /** With TLS: whether the authorities of the operating system are trusted instead of the built-in ones, beside `ca_path`. Default false; without `ca_path`, both are trusted. */
  system_ca: z.boolean().optional(),
  /** With TLS: PEM file with the client certificate, for servers that require one. Needs `client_key_path`. */
  client_cert_path: path.optional(),
  /** With TLS: PEM file with the private key of the client certificate, without a passphrase. */
  client_key_path: path.optional(),
  /**
   * URL of an HTTP or SOCKS5 [proxy](connections.md#proxies), whose login is treated as a secret; `environment`: as `https_proxy` and its
   * like say; or `none`. Default `environment` for monitors and webhooks with HTTP, WebSocket or gRPC, else `none`.
   */
  proxy: z
    .string()
    .max(2_000)
    .refine((text) => proxyWords.includes(text) || parseProxyUrl(text) !== undefined, proxyExpected)
    .register(redaction, { as: 'pseudonym', except: proxyWords })
    .optional(),
  /** Domains, addresses and networks that are reached without the proxy. Default with `proxy: environment`: the variable `no_proxy`. */
  no_proxy: z
    .array(
      z
        .string()
        .refine((text) => (text.includes('/') ? canonicalNetwork(text) !== undefined : /^[^\s,]+$/.test(text)), hostsExpected)
        .register(redaction, { as: 'pseudonym' }),
    )
    .max(100)
    .optional(),
};

/** For those that connect to a name. A health check has an address. */
export const namedConnectionFields = {
  ...connectionFields,
  /** The only family of addresses to which a name is resolved. Default: both, IPv6 first. */
  address_family: z.enum(['ipv4', 'ipv6']).optional(),
};

export type Connection = z.output<z.ZodObject<typeof namedConnectionFields>>;

/** Settings that name files or the network of one node. Only its configuration file can contain them, not the API, a probe or a peer. */
export const nodeConnectionMask = {
  ca_path: true,
  system_ca: true,
  client_cert_path: true,
  client_key_path: true,
  proxy: true,
  no_proxy: true,
} as const;

type FileOnly = keyof typeof nodeConnectionMask | 'headers';
const fileOnly: readonly string[] = ['headers', ...Object.keys(nodeConnectionMask)];

/** These settings of a health check, and the headers that no command has set. */
export function fileOnlySettings<Check extends object>(check: Check): Partial<Check> {
  const ofNode = Object.entries(check).filter(([name, value]) => Object.hasOwn(nodeConnectionMask, name) && value !== undefined);
  return { ...Object.fromEntries(ofNode), ...fileHeadersOf(check) } as Partial<Check>;
}

export function withoutFileOnlySettings<Check extends object>(check: Check): Omit<Check, FileOnly> {
  const others = Object.entries(check).filter(([name]) => !fileOnly.includes(name));
  return { ...Object.fromEntries(others), ...sharedHeadersOf(check) } as Omit<Check, FileOnly>;
}
