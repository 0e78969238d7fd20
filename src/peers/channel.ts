/**
 * The authenticated connections between overwatches. Features register operations, and send requests to the current members; the channel
 * knows nothing about their content. Membership follows the state, so a reload or a join takes effect at once.
 */
import { readCertificate } from '../identity/certificate.ts';
import { openOverwatchIdentity } from '../identity/node-identity.ts';
import { IdentityError, type OwnIdentity } from '../identity/own-certificate.ts';
import type { Clock } from '../platform/clock.ts';
import type { Logger } from '../platform/logger.ts';
import { membersOf, peerSettings } from '../projections/peers.ts';
import type { State } from '../projections/state.ts';
import { connectPeer, type PeerClient } from './client.ts';
import { channelLimits, type Peers } from './operation.ts';
import { type PeerServer, type Service, startPeerServer } from './server.ts';

export interface ChannelParts {
  /** With a configuration. */
  readonly state: State;
  readonly clock: Pick<Clock, 'systemNow'>;
  /** `DATA_DIR/secrets`. */
  readonly secrets: string;
  /** The name of this node. */
  readonly node: string;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
}

export interface Channel extends Peers {
  /** Opens the port, if one is configured; all operations must be registered by then. Rejects with a `ListenError`. */
  listen(): Promise<void>;
  /** null: closed. */
  port(): number | null;
  /** Of this node's certificate; null: none was needed or available. */
  fingerprint(): string | null;
  /** Rejected requests from unknown clients, since the start. */
  unknownPeerRequests(): number;
  /** Cancels running requests. */
  close(): Promise<void>;
}

/** Throws an `IdentityError` if there are peers, and the certificate is not available. */
export function openChannel({ state, clock, secrets, node, logger }: ChannelParts): Channel {
  const services = new Map<string, Service>();
  const unknownClients = new Set<string | null>();
  let clients = new Map<string, PeerClient>();
  let ownIdentity: OwnIdentity | undefined;
  let server: PeerServer | undefined;
  let unknownPeerRequests = 0;
  let lastProblem: string | undefined;
  let isClosed = false;

  /** Opened on first use, because a reload can add peers. */
  const identity = (): OwnIdentity => (ownIdentity ??= openOverwatchIdentity({ secrets, node, now: clock.systemNow(), logger }));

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

  function peers(): readonly PeerClient[] {
    const members = isClosed ? [] : membersOf(state);
    const own = members.length === 0 ? undefined : availableIdentity();
    const previous = own?.rotation && readCertificate(own.rotation.previousCertificate)?.fingerprint;
    const next = new Map<string, PeerClient>();
    for (const member of members) {
      if (own === undefined || member.fingerprint === own.certificate.fingerprint || member.fingerprint === previous) continue;
      const key = `${member.url} ${member.fingerprint}`;
      const remedy = 'configure the new fingerprint before the next change';
      const onRenewed = (fingerprint: string) => logger.warn({ peer: member.url, fingerprint, remedy }, 'peer certificate changed');
      next.set(key, clients.get(key) ?? connectPeer(member, own, onRenewed));
    }
    for (const [key, client] of clients) if (!next.has(key)) client.close();
    clients = next;
    return [...clients.values()];
  }

  if (membersOf(state).length > 0) identity();
  return {
    peers,
    serve: (operation, handle) => void services.set(operation.path, { operation, handle }),
    async listen() {
      const listenAddress = state.configuration && peerSettings(state.configuration.configuration.overwatch).listenAddress;
      if (listenAddress === undefined) return;
      server = await startPeerServer({
        listenAddress,
        identity: identity(),
        peers,
        services,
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
    unknownPeerRequests: () => unknownPeerRequests,
    async close() {
      isClosed = true;
      peers();
      await server?.close();
    },
  };
}
