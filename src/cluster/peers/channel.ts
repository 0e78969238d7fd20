/**
 * The authenticated connections between overwatches. Features register operations, and send requests to the current members; the channel
 * knows nothing about their content. Membership follows the state, so a reload or a join takes effect at once.
 */

import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { certificatesOf, isRemoved, membersOf, peerSettings } from '../../projections/intent/peers.ts';
import type { State } from '../../projections/state.ts';
import { isDueForRotation } from '../identity/certificate.ts';
import { openOverwatchIdentity } from '../identity/node-identity.ts';
import { IdentityError, type OwnIdentity } from '../identity/own-certificate.ts';
import { connectPeer, type PeerClient } from './client.ts';
import { compare } from './intent-protocol.ts';
import { type Caller, channelLimits, type Operation, type Peer, type Peers } from './operation.ts';
import { ownFingerprints } from './peer-identity.ts';
import type { ReleaseCheck } from './release-check.ts';
import { type PeerServer, type Service, startPeerServer } from './server.ts';

export interface ChannelParts {
  /** With a configuration. */
  readonly state: State;
  readonly clock: Pick<Clock, 'now' | 'systemNow'>;
  /** `DATA_DIR/secrets`. */
  readonly secrets: string;
  /** The name of this node. */
  readonly node: string;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

export interface Channel extends Peers {
  /** Serves an operation to any client. The handler authenticates it, and limits its rate. */
  serveOpenly<Request, Response>(
    operation: Operation<Request, Response>,
    handle: (message: Request, caller: Caller) => Promise<Response>,
  ): void;
  /** Applies the check to all later requests, in both directions. */
  setReleaseCheck(check: ReleaseCheck): void;
  /** Opens the port, if one is configured; all operations must be registered by then. Rejects with a `ListenError`. */
  listen(): Promise<void>;
  /** null: closed. */
  port(): number | null;
  /** The certificate of this node, renewed if that is due. The first call throws an `IdentityError` if it is not available. */
  identity(): OwnIdentity;
  /** Of this node's certificate; null: none was needed or available. */
  fingerprint(): string | null;
  /** The same, followed by those of its earlier certificates, newest first. */
  fingerprints(): readonly string[];
  /** Rejected requests from unknown clients, since the start. */
  unknownPeerRequests(): number;
  /** Cancels running requests. */
  close(): Promise<void>;
}

/** Throws an `IdentityError` if there are peers, and the certificate is not available. */
export function openChannel(host: Host, { state, clock, secrets, node, logger }: ChannelParts): Channel {
  const services = new Map<string, Service>();
  const openServices = new Map<string, Service<Caller>>();
  const unknownClients = new Set<string | null>();
  let clients = new Map<string, PeerClient>();
  let ownIdentity: OwnIdentity | undefined;
  let fingerprints: readonly string[] = [];
  let server: PeerServer | undefined;
  let unknownPeerRequests = 0;
  let lastProblem: string | undefined;
  let isClosed = false;
  let renewalAt = 0;
  let releaseCheck: ReleaseCheck | undefined;

  function openOrRenew(): OwnIdentity {
    ownIdentity = openOverwatchIdentity(host, { secrets, node, now: clock.systemNow(), logger });
    fingerprints = ownFingerprints(ownIdentity);
    server?.setIdentity(ownIdentity);
    return ownIdentity;
  }

  /** Opened on first use, because a reload can add peers. */
  function identity(): OwnIdentity {
    if (ownIdentity === undefined) return openOrRenew();
    if (isClosed || !isDueForRotation(ownIdentity.certificate, clock.systemNow()) || clock.now() < renewalAt) return ownIdentity;
    try {
      return openOrRenew();
    } catch (error) {
      if (!(error instanceof IdentityError)) throw error;
      logger.error({ code: error.code, reason: error.message, remedy: error.remedy }, 'certificate renewal failed');
      renewalAt = clock.now() + channelLimits.renewalRetryMs;
      return ownIdentity;
    }
  }

  /** After a reload, a missing certificate is logged and no peer is contacted. */
  function availableIdentity(): OwnIdentity | undefined {
    try {
      return identity();
    } catch (error) {
      if (!(error instanceof IdentityError)) throw error;
      if (lastProblem !== error.message)
        logger.error({ code: error.code, reason: error.message, remedy: error.remedy }, 'key sync unavailable');
      lastProblem = error.message;
      return undefined;
    }
  }

  function withReleaseCheck(client: PeerClient): PeerClient {
    const { request } = client;
    client.request = async (operation, message, timeoutMs) => {
      if (operation.path !== compare.path) releaseCheck?.beforeRequest(client);
      return request(operation, message, timeoutMs);
    };
    return client;
  }

  function peers(): readonly PeerClient[] {
    const members = isClosed ? [] : membersOf(state);
    const own = members.length === 0 ? undefined : availableIdentity();
    const next = new Map<string, PeerClient>();
    for (const member of members) {
      if (own === undefined || certificatesOf(member).some((each) => fingerprints.includes(each))) continue;
      const key = `${member.url} ${member.announcedUrl} ${certificatesOf(member)} ${own.certificate.fingerprint}`;
      const onRenewed = (fingerprint: string) => logger.warn({ peer: member.url, fingerprint }, 'peer certificate changed');
      next.set(key, clients.get(key) ?? withReleaseCheck(connectPeer(host, member, own, onRenewed)));
    }
    for (const [key, client] of clients) if (!next.has(key)) client.close();
    clients = next;
    return [...clients.values()];
  }

  if (membersOf(state).length > 0) identity();
  return {
    peers,
    identity,
    serve(operation, handle) {
      async function handleChecked(message: never, peer: Peer): Promise<unknown> {
        await releaseCheck?.beforeResponse(peer);
        return handle(message, peer);
      }
      services.set(operation.path, { operation, handle: handleChecked });
    },
    setReleaseCheck: (check) => void (releaseCheck = check),
    serveOpenly: (operation, handle) => void openServices.set(operation.path, { operation, handle }),
    async listen() {
      const listenAddress = state.configuration && peerSettings(state.configuration.configuration.overwatch).listenAddress;
      if (listenAddress === undefined) return;
      server = await startPeerServer(host.network, {
        listenAddress,
        identity: identity(),
        peers,
        services,
        openServices,
        isRemoved: (fingerprint) => isRemoved(state.intent, fingerprint),
        onPeer: ({ peer, fingerprint }) => (peer as PeerClient).seen(fingerprint),
        onUnknownPeer({ fingerprint, address }) {
          unknownPeerRequests += 1;
          if (unknownClients.has(fingerprint) || unknownClients.size >= channelLimits.unknownClientsMax) return;
          unknownClients.add(fingerprint);
          logger.warn({ address, fingerprint }, 'rejected key request from unknown peer');
        },
      });
    },
    port: () => server?.port ?? null,
    fingerprint: () => ownIdentity?.certificate.fingerprint ?? null,
    fingerprints: () => fingerprints,
    unknownPeerRequests: () => unknownPeerRequests,
    async close() {
      isClosed = true;
      peers();
      await server?.close();
    },
  };
}
