/**
 * Authorizes requests before anything else is processed: allow-list, identity, rate limit, cross-site protection and
 * the role that the route requires. The rate limit of an address applies only to requests without a valid token. A token
 * defines the client's name and role. Without tokens, local clients have every role and the rest of the allow-list can only
 * read, so remote changes require a configured token.
 *
 *     tokens   client         Authorization       identity           role
 *     none     this machine   ignored             a person, local    admin
 *     none     a proxy here   ignored             a person, remote   viewer
 *     none     elsewhere      ignored             a person, remote   viewer
 *     some     anywhere       none                401 token-missing
 *     some     anywhere       any other           401 token-unknown
 *     some     anywhere       one of the tokens   the token's name   the token's role
 *
 * A shared token (`shared-tokens.ts`) counts before this table, and changes nothing for requests without it. So does the token of an
 * identity provider (`provider-tokens.ts`), once there has been a rule for such tokens.
 */

import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { isDeepStrictEqual } from 'node:util';
import type { FastifyRequest } from 'fastify';
import { tryOr } from '../../base/try-or.ts';
import { allowList } from '../../base/values/allow-list.ts';
import type { Actor } from '../../events/event.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { IssuerKeys } from '../../inputs/issuers/issuer-keys.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Randomness } from '../../platform/host/randomness.ts';
import type { Logger } from '../../platform/logger.ts';
import type { Grant } from '../../projections/intent/api-tokens.ts';
import type { Maker } from '../../projections/intent/makers.ts';
import type { Authority } from '../../projections/overrides/overrides.ts';
import type { Access } from '../operations/operation.ts';
import { clientAddress, isForwarded, isLoopback } from './allowed-networks.ts';
import { cookieError, crossSiteError } from './cross-site.ts';
import { ApiError } from './errors.ts';
import { apiLimits } from './limits.ts';
import { findProviderToken } from './provider-tokens.ts';
import { createRateLimiter } from './rate-limit.ts';
import type { Api } from './server.ts';
import { findSharedToken, hashOfSecret, type SharedGrant, type TokenSource } from './shared-tokens.ts';
import { createServiceAccountLookup } from './socket-owner.ts';
import type { TokenLimits } from './token-limits.ts';

declare module 'fastify' {
  interface FastifyContextConfig {
    /** The role that the route requires. Routes without confidential data that load balancers must reach are open. */
    readonly access?: Access;
    /** The handler takes turns with others, so that only the encoding of its response counts as a long read. */
    readonly takesTurns?: boolean | undefined;
    /** The handler needs the client's complete role, not only the required one. */
    readonly tellsRole?: boolean | undefined;
  }
  interface FastifyInstance {
    /** Running reads of peers, by a random value that never leaves this process. */
    readonly peerReads: Map<string, Identity>;
  }
  interface FastifyRequest {
    /** The authenticated client; undefined on open routes. */
    identity: Identity | undefined;
  }
}

export interface AccessSettings {
  /** CIDRs; requests from other addresses are rejected. */
  readonly allowed_networks: readonly string[];
  readonly trust_proxy_headers: boolean;
  /** With their secrets. */
  readonly tokens: readonly Token[];
}

/**
 * Routes with the access `open` skip these checks. `access` returns the active settings, which a reload replaces: another object means
 * other settings.
 */
export function authenticateRequests(
  host: Host,
  api: Api,
  access: () => AccessSettings,
  clock: Clock,
  logger: Logger,
  shared?: TokenSource,
  keys?: IssuerKeys,
): void {
  let rules = accessRules(access());
  const rates = createRateLimiter(clock);
  const isServiceAccount = createServiceAccountLookup(host);
  let nextWarningAt = 0;

  function warnOfGuesses(address: string): void {
    if (clock.now() < nextWarningAt) return;
    nextWarningAt = clock.now() + apiLimits.guessWarningMs;
    logger.warn({ address }, 'many requests with unknown API tokens');
  }

  /**
   * Undefined: the node requires no token, and the client has sent none that counts. The rate limit applies only to rejected tokens, because
   * other clients may share the address. A genuine token that has ended has a limit of its own: an open dashboard goes on sending it.
   */
  async function identifyByToken(request: FastifyRequest, client: string): Promise<Identity | undefined> {
    const { identify, settings } = rules;
    const secret = secretIn(request.headers.authorization ?? browserAuthorization(request.headers));
    let isGenuine = false;
    try {
      const ofShared = shared && (await findSharedToken(shared, secret));
      const ofFile = ofShared === undefined && secret !== undefined ? identify(client, secret) : undefined;
      if (ofFile !== undefined) return ofFile;
      const currentGrant = ofShared ?? (shared && keys && (await findProviderToken(host.time, { ...shared, keys, clock }, secret)));
      isGenuine = currentGrant !== undefined;
      if (currentGrant !== undefined) return sharedIdentity(currentGrant, client);
      if (settings.tokens.length === 0) return secret === undefined ? undefined : ignoreToken(request, secret, shared);
      if (secret === undefined) throw new ApiError('token-missing', 'missing API token', `send the header ${howToSend}`);
      throw new ApiError(
        'token-unknown',
        'unknown API token',
        'each node has its own admin.token and api.tokens: use one of this node, or one of "opengslb tokens create", which all overwatches accept',
      );
    } catch (error) {
      rates.admit(isGenuine ? `token ${hashOfSecret(secret ?? '').slice(0, 12)}` : client);
      const isGuess = !isGenuine && error instanceof ApiError && error.body.reason === 'token-unknown';
      if (isGuess && rates.charge(client, apiLimits.unknownTokenCost) < 1) warnOfGuesses(client);
      throw error;
    }
  }

  api.decorate('peerReads', new Map());
  api.decorateRequest<Identity | undefined>('identity', undefined);
  api.addHook('onRequest', async (request) => {
    if (request.routeOptions.config.access === 'open') return;
    const asPeer = api.peerReads.get(request.headers[peerReadHeader] as string);
    if (asPeer !== undefined) return authorize(request, asPeer, neededRole(request));
    if (rules.settings !== access()) rules = accessRules(access());
    const { isAllowed, settings } = rules;
    const { trust_proxy_headers: trustProxyHeaders } = settings;
    const { headers, method } = request;
    const peer = request.socket.remoteAddress ?? '';
    const forwardedFor = headers['x-forwarded-for'];
    const client = clientAddress(peer, Array.isArray(forwardedFor) ? forwardedFor.join(',') : forwardedFor, trustProxyHeaders, isAllowed);
    if (client === undefined || !isAllowed(client)) throw notAllowed(client);
    if (request.routeOptions.config.access === 'network') return rates.admit(client);
    const tokenIdentity = await identifyByToken(request, client);
    const byToken = tokenIdentity !== undefined;
    if (!byToken) rates.admit(client);
    const fromLoopback = isLoopback(peer);
    const crossSite =
      crossSiteError({ method, host: headers.host, origin: headers.origin, fromLoopback, byToken }) ??
      (tokenIdentity?.maker?.kind === 'subject' ? cookieError(method, headers) : undefined);
    if (crossSite !== undefined) throw crossSite;
    const needed = neededRole(request);
    // Every client that gets here may read, so the slower lookup runs only for changes.
    const isRoleNeeded = needed !== 'viewer' || request.routeOptions.config.tellsRole === true;
    const mayBeLocal = !byToken && isRoleNeeded && fromLoopback && !isForwarded(request.raw);
    const identity = tokenIdentity ?? identifyByAddress(client, mayBeLocal && !(await isServiceAccount(request.socket)));
    authorize(request, identity, needed);
  });
}

/** A node that has lost data may have lost the token too. Its client would get the role admin, and could prune the names of other teams. */
function ignoreToken(request: FastifyRequest, secret: string, shared: TokenSource | undefined): undefined {
  if (neededRole(request) === 'viewer') return undefined;
  if (!shared?.isUnconfirmed()) {
    // A token of `tokens create` is lost for good if it has reached no peer.
    if (!secret.startsWith('opengslb_')) return undefined;
    throw new ApiError('token-unknown', 'unknown API token', 'create one with "opengslb tokens create"');
  }
  const error = 'this node has lost data, so it does not know the rights of the token until a peer confirms its data';
  throw new ApiError(
    'not-available',
    error,
    'use another overwatch. The administrator of this host needs no token, and then has all rights',
  );
}

function authorize(request: FastifyRequest, identity: Identity, needed: Role): void {
  const roleProblem = roleError(identity, needed);
  if (roleProblem !== undefined) throw roleProblem;
  request.identity = identity;
}

export const peerReadHeader = 'opengslb-peer-read';

/** The response to such a request is held in memory as a whole. */
export const isPeerRead = ({ headers }: FastifyRequest): boolean => peerReadHeader in headers;

/** Serves a read of a peer, which the channel has authenticated, with the role `viewer`. */
export async function readAsPeer(
  randomness: Randomness,
  api: Api,
  url: string,
  peer: string,
): Promise<{ readonly statusCode: number; readonly body: string }> {
  const id = randomness.uuid();
  api.peerReads.set(id, { actor: { kind: 'tool', name: `peer ${peer}` }, authority: 'tool', role: 'viewer', byToken: true, limits: {} });
  try {
    return await api.inject({ url, headers: { [peerReadHeader]: id } });
  } finally {
    api.peerReads.delete(id);
  }
}

/** The settings, prepared for each request. */
function accessRules(settings: AccessSettings) {
  return { settings, isAllowed: allowList(settings.allowed_networks), identify: createIdentify(settings.tokens) };
}

/** A route without a role requires admin. Where no route exists, any client with read access gets that answer. */
function neededRole({ is404, routeOptions }: FastifyRequest): Role {
  const { access } = routeOptions.config;
  if (is404) return 'viewer';
  return access === undefined || access === 'open' || access === 'network' ? 'admin' : access;
}

/** The authenticated client. Only authorized requests reach this code, so it is always defined. */
export function identityOf({ identity }: FastifyRequest): Identity {
  if (identity === undefined) throw new Error('request without identity');
  return identity;
}

function notAllowed(address: string | undefined): ApiError {
  const source = address === undefined ? 'in X-Forwarded-For' : address;
  return new ApiError('address-not-allowed', `client address ${source} is not allowed`, 'add its network to api.allowed_networks');
}

export type Role = Configuration['api']['tokens'][number]['role'];

/** The roles that each role includes: read; set overrides, drains and servers; reload the configuration; check servers for other nodes. */
const included: Readonly<Record<Role, readonly Role[]>> = {
  viewer: ['viewer'],
  operator: ['viewer', 'operator', 'probe'],
  admin: ['viewer', 'operator', 'admin', 'probe'],
  probe: ['probe'],
};

export interface Identity {
  readonly actor: Actor;
  /** The source of the client's overrides. */
  readonly authority: Authority;
  readonly role: Role;
  /** Whether the client is identified by a token, not only by an address. */
  readonly byToken: boolean;
  /** Services and actions to which the token is limited. */
  readonly limits: TokenLimits;
  /** Of a shared token or one of a provider: whether it has ended, or its rights have changed, since the request began. */
  readonly hasEnded?: () => boolean;
  /** The credential. Omitted for a token of `api.tokens`, whose name identifies it, and without a token. */
  readonly maker?: Maker;
}

export type Token = Configuration['api']['tokens'][number];

/** Identifies the client by its token. Undefined: the file has no such token. */
function createIdentify(tokens: readonly Token[]): (address: string, presented: string) => Identity | undefined {
  const known = tokens.map((token) => ({ ...token, digest: digestOf(Buffer.from(token.token, 'utf8')) }));
  return (address, presented) => {
    // Node decodes header bytes as Latin-1. Every token is compared in constant time, to prevent timing attacks.
    const digest = digestOf(Buffer.from(presented, 'latin1'));
    const [token] = known.filter((candidate) => timingSafeEqual(candidate.digest, digest));
    return token && identityOfGrant(token, address);
  };
}

const secretIn = (authorization = ''): string | undefined => /^Bearer +(.*)$/i.exec(authorization)?.[1]?.trim();

function identityOfGrant({ name, kind, role, services, actions, rules }: Grant & Pick<SharedGrant, 'rules'>, address: string): Identity {
  return { actor: { kind, name, address }, authority: kind, role, byToken: true, limits: { services, actions, ...(rules && { rules }) } };
}

function sharedIdentity(currentGrant: () => SharedGrant, address: string): Identity {
  const grant = currentGrant();
  const hasEnded = (): boolean => tryOr(() => !isDeepStrictEqual(currentGrant(), grant), true);
  return { ...identityOfGrant(grant, address), hasEnded, maker: grant.maker };
}

const howToSend = 'Authorization: Bearer TOKEN';

/** The subprotocol of event streams. Browsers offer it together with a second one that contains the token. */
export const streamProtocol = 'opengslb.events';

/**
 * A browser cannot set `Authorization` for a WebSocket, and a token in a URL would be stored in logs and histories. So it offers the
 * subprotocols `opengslb.events` and `opengslb.token.BASE64URL`. The second one is never selected, so no response repeats it.
 */
function browserAuthorization({ 'sec-websocket-protocol': offered = '' }: IncomingHttpHeaders): string | undefined {
  const token = /(?:^|,)\s*opengslb\.token\.([\w-]+)\s*(?:,|$)/.exec(offered)?.[1];
  return token === undefined ? undefined : `Bearer ${Buffer.from(token, 'base64url').toString('latin1')}`;
}

/** `isLocal`: whether the client is on this machine and not a proxy for a remote client. */
function identifyByAddress(address: string, isLocal: boolean): Identity {
  return {
    actor: { kind: 'human', name: isLocal ? 'local' : 'remote', address },
    authority: 'human',
    role: isLocal ? 'admin' : 'viewer',
    byToken: false,
    limits: {},
  };
}

function digestOf(token: Buffer): Buffer {
  return createHash('sha256').update(token).digest();
}

/**
 * The client with the name that the log records. `source` is the name that the client gives itself: it grants no rights, and the
 * name of a token takes precedence.
 */
export function namedBy(identity: Identity, source: string | undefined): Identity {
  const { actor, byToken } = identity;
  return byToken || source === undefined ? identity : { ...identity, actor: { ...actor, name: source } };
}

/** Why the client's role is insufficient; undefined if it is sufficient. */
function roleError({ actor, role, byToken }: Identity, needed: Role): ApiError | undefined {
  if (included[role].includes(needed)) return undefined;
  if (byToken) {
    const error = `role ${needed} required, token ${actor.name} has role ${role}`;
    return new ApiError('role-insufficient', error, `use a token with role ${needed}${needed === 'admin' ? '' : ' or higher'}`);
  }
  return new ApiError(
    'tokens-needed',
    'no API tokens are configured, so remote clients, proxies and service accounts have read-only access',
    `configure api.tokens and send a token (${howToSend}), or send the request from this host as root, without a proxy`,
  );
}
