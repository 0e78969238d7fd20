/**
 * Settings of the publishers, which copy the answers of an overwatch to other systems: to Traefik, and to DNS zones of other providers.
 */
import { z } from 'zod';
import { canonicalAddressOr } from '../../base/values/addresses.ts';
import { redaction } from '../../base/values/redaction.ts';
import { domainName, port, serviceName } from '../../base/values/scalars.ts';
import { traefik } from './traefik.ts';

/** Policies for records that opengslb created and that are no longer needed. */
const recordPolicies = ['sync', 'upsert-only'] as const;

const records = {
  /** Zone at the provider. */
  zone: domainName,
  /** `sync`: creates, changes and deletes its own records. `upsert-only`: deletes none. */
  policy: z.enum(recordPolicies),
  /** Load-balanced names that are published. Default: all domains in the zone, and their aliases. */
  names: z.array(serviceName).min(1).optional(),
  /** Whether each host that an agent describes has a record `*.HOST.ZONE` with its public addresses. */
  host_names: z.boolean().default(false),
  /** TTL in seconds. Default: that of the domain. */
  ttl: z.int().min(1).max(86_400).optional(),
  /** Owner in the ownership records. The same on all overwatches that publish these records, and unique among other writers. */
  owner: z
    .string()
    .regex(/^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/, 'expected lower-case letters, digits and dashes')
    .register(redaction, { as: 'word' })
    .default('opengslb'),
};

const cloudflare = z.strictObject({
  ...records,
  /** API token with the permission `Zone / DNS / Edit` for this zone. */
  token: z.string().min(1),
  /** Whether clients connect through Cloudflare's proxy. */
  proxied: z.boolean().default(false),
  /** URL of the API. */
  api_url: z.url({ protocol: /^https?$/ }).default('https://api.cloudflare.com/client/v4'),
});
export type CloudflareSettings = z.output<typeof cloudflare>;

const dnsUpdate = z.strictObject({
  ...records,
  /** IP address of the primary nameserver. */
  server: canonicalAddressOr('expected an IP address such as 192.0.2.53'),
  port: port.default(53),
  /** Key that signs the updates (TSIG, RFC 8945). */
  tsig: z.strictObject({
    /** Name of the key at the nameserver. */
    name: domainName,
    algorithm: z.enum(['hmac-sha256', 'hmac-sha384', 'hmac-sha512']).default('hmac-sha256'),
    /** Key in base64. */
    secret: z.string().min(1),
  }),
});
export type DnsUpdateSettings = z.output<typeof dnsUpdate>;

/** Settings that every publisher of records has. */
export type RecordSettings = Pick<CloudflareSettings, keyof typeof records>;

export const publishers = z.strictObject({
  /** Document for the HTTP provider of Traefik. Left out: none is served. */
  traefik: traefik.optional(),
  /** Zones at Cloudflare. */
  cloudflare: z.array(cloudflare).default([]),
  /** Zones on nameservers with dynamic updates (RFC 2136), such as BIND, Knot DNS and PowerDNS. */
  dns_update: z.array(dnsUpdate).default([]),
});
type Publishers = z.output<typeof publishers>;

/** Every publisher except Traefik is a provider of DNS zones. */
export type DnsProvider = Exclude<keyof Publishers, 'traefik'>;
export type ZoneSettings<P extends DnsProvider> = NonNullable<Publishers[P]>[number];

/** The paths of the secrets in the settings of a zone. */
export const providerSecrets: Readonly<Record<DnsProvider, readonly (readonly string[])[]>> = {
  cloudflare: [['token']],
  dns_update: [['tsig', 'secret']],
};
export const dnsProviders = Object.keys(providerSecrets) as readonly DnsProvider[];

export interface PublishedZone<P extends DnsProvider = DnsProvider> {
  readonly provider: P;
  /** Among the zones of its provider. */
  readonly index: number;
  readonly settings: ZoneSettings<P>;
}

/** The zones of all providers. */
export function publishedZones(all: Partial<Publishers> = {}): readonly PublishedZone[] {
  return dnsProviders.flatMap((provider) => (all[provider] ?? []).map((settings, index) => ({ provider, index, settings })));
}
