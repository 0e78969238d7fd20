/**
 * Join tokens, and their redemption at the peer port of the inviter. A token is `opengslb-ROLE.URL.FINGERPRINT.SECRET`, in base64url. The
 * role only selects what `join` asks for: the inviter's record decides.
 */

import { z } from 'zod';
import { hostAddresses } from '../../base/values/addresses.ts';
import { sha256 } from '../../base/values/scalars.ts';
import type { Operation } from './operation.ts';

export interface JoinToken {
  readonly role: 'overwatch' | 'agent' | 'cluster';
  /** The peer port of the inviter, and its certificate. */
  readonly url: string;
  readonly fingerprint: string;
  /** 32 random bytes in base64url. */
  readonly secret: string;
  /** Whether the zone stays at its provider, so that `join` needs no DNS port. */
  readonly isAtProvider?: boolean;
}

/** The end of the URL in a token for a zone that stays at its provider. */
const providerMark = '#provider';

const peerUrl = z.url({ protocol: /^https$/ }).max(300);

export function formatJoinToken({ role, url: ofPeer, fingerprint, secret, isAtProvider }: JoinToken): string {
  const url = isAtProvider ? ofPeer + providerMark : ofPeer;
  return [`opengslb-${role}`, Buffer.from(url).toString('base64url'), Buffer.from(fingerprint, 'hex').toString('base64url'), secret].join(
    '.',
  );
}

/** Undefined: it is incomplete, or no join token. */
export function parseJoinToken(text: string): JoinToken | undefined {
  const [, role, host = '', pin = '', secret = ''] =
    /^opengslb-(overwatch|agent|cluster)\.([\w-]+)\.([\w-]{43})\.([\w-]{43})$/.exec(text) ?? [];
  const url = peerUrl.safeParse(Buffer.from(host, 'base64url').toString()).data;
  if (url === undefined) return undefined;
  const token = { role: role as JoinToken['role'], url, fingerprint: Buffer.from(pin, 'base64url').toString('hex'), secret };
  return url.endsWith(providerMark) ? { ...token, url: url.slice(0, -providerMark.length), isAtProvider: true } : token;
}

const secret = z.string().length(43);
const request = z.discriminatedUnion('role', [
  z.object({
    role: z.literal('overwatch'),
    secret,
    name: z.string().min(1).max(253),
    url: peerUrl,
    containers: z.literal(true).optional(),
    /** Of its program. */
    version: z.string().max(64).optional(),
    /** Of its host. */
    addresses: hostAddresses.optional(),
  }),
  z.object({
    role: z.literal('agent'),
    secret,
    region: z.string().max(100).optional(),
    /** The name with which it will enroll. */
    name: z.string().min(1).max(253).optional(),
    /** Of its host. */
    addresses: hostAddresses.optional(),
    /** Omitted: it has no access log. `names`: the first of `--access-log`. `isNamed`: whether the user has chosen the name of the agent. */
    logs: z.object({ names: z.array(z.string()), isNamed: z.boolean() }).optional(),
  }),
  z.object({
    role: z.literal('cluster'),
    secret,
    /** The identity that the agent has. The token of another cluster is rejected, and stays valid. */
    name: z.string().max(253).optional(),
  }),
]);
export type JoinRequest = z.output<typeof request>;

const forOverwatch = z.object({
  role: z.literal('overwatch'),
  /** The settings of the inviter's file that are not those of its host, with references to `secrets`. */
  settings: z.record(z.string(), z.unknown()),
  secrets: z.record(z.string().regex(/^[a-z0-9.-]{1,60}$/), z.string()),
  /** What the operator has to add by hand. */
  notes: z.array(z.string()),
  peers: z.array(z.object({ url: peerUrl, fingerprint: sha256 })),
  /** Omitted: the zones do not derive their nameservers. */
  nameserver: z.string().optional(),
  /** `address` and `second`: of its nameserver until now. `missing`: the peers that have not confirmed the replacement. */
  replaced: z
    .object({ name: z.string(), address: z.string().optional(), second: z.string().optional(), missing: z.array(z.string()) })
    .optional(),
  /** The name of the inviter, for the advice of `join`. */
  inviter: z.string().optional(),
  /** A name of the installation, for the advice of `join`. Omitted: it has none. */
  presentName: z.string().optional(),
  /** Those of the inviter's `api.allowed_networks` that are not its own host. */
  apiNetworks: z.array(z.string()).optional(),
  /** The zones of `opengslb zones add`, which have the nameservers of the first zone. */
  addedZones: z.array(z.string()).optional(),
  /** By zone, the zone that contains the names of its nameservers. */
  glueZones: z.record(z.string(), z.string()).optional(),
});
export type OverwatchAdmission = z.output<typeof forOverwatch>;

const forAgent = z.object({
  role: z.literal('agent'),
  region: z.string(),
  backends: z.array(z.object({ service: z.string(), port: z.int() })),
  /** By service, or by the wildcard that covers it. */
  tokens: z.array(z.tuple([z.string(), z.string()])),
  healthPath: z.string().optional(),
  gossip: z.object({ key: z.string(), preset: z.string().optional(), overwatches: z.array(z.string()) }),
  /** The name that a log reader must use. */
  name: z.string().optional(),
  /** Whether the host has an overwatch, which may be stopped at present. */
  hasOverwatch: z.boolean().optional(),
  logs: z
    .object({
      /** The names of the host. */
      services: z.object({ count: z.int(), names: z.array(z.string()) }),
      /** Other hosts of these names that have no agent. */
      siblings: z.array(z.object({ name: z.string(), addresses: z.array(z.string()) })),
    })
    .optional(),
});
export type AgentAdmission = z.output<typeof forAgent>;

export const forCluster = forAgent.pick({ region: true, tokens: true, gossip: true }).extend({
  role: z.literal('cluster'),
  /** Of the cluster, and so of its agent. */
  name: z.string(),
});
export type ClusterAdmission = z.output<typeof forCluster>;

const response = z.union([forOverwatch, forAgent, forCluster, z.object({ error: z.string(), remedy: z.string() })]);
export type JoinResponse = z.output<typeof response>;

export const redeem: Operation<JoinRequest, JoinResponse> = {
  path: '/v1/join',
  request,
  response,
  requestBytesMax: 2 * 1024,
  responseBytesMax: 128 * 1024 * 1024,
};
