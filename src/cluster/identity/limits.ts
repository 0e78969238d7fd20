/** Every limit of identity and of the messages between agents and overwatches, in one table (I9). Input beyond a limit is rejected. */
import { claimedBackendsMax } from '../../events/agents/heartbeats.ts';

export const identityLimits = {
  /** Longest name of an agent, in bytes of UTF-8: the limit of event fields. */
  agentBytesMax: 128,
  /** Longest name of an overwatch, in bytes of UTF-8: the limit of member names. */
  overwatchBytesMax: 255,
  /** Longest certificate of another node, in DER. Typical ones have 400 bytes, and 800 with the longest name. */
  certificateBytesMax: 2_048,
  /** Largest difference between the dates of a certificate and the clock when it is pinned. */
  certificateSkewMs: 24 * 60 * 60 * 1000,
  /** Validity of a certificate. */
  certificateLifeMs: 365 * 24 * 60 * 60 * 1000,
  /** Time before its expiry when a certificate is renewed. */
  rotateBeforeMs: 30 * 24 * 60 * 60 * 1000,
  /** Earlier certificates that a node keeps with their keys. A renewal is accepted by those who pinned one of them. */
  earlierCertificatesMax: 32,
  /** Nonce period: a nonce is valid for one to two periods. */
  nonceLifeMs: 30_000,
  /** Longest message of any kind, sent over TCP. */
  messageBytesMax: 512 * 1024,
  /** Longest message that is sent in a datagram; longer ones are sent over TCP. */
  datagramBytesMax: 1_200,
  /** Peers that an overwatch announces, and the newest removed ones. About ten peers fit into a datagram. */
  peersMax: 64,
  removedPeersMax: 16,
  /** Encrypted tokens of all services of an agent, with the tokens that they replace. */
  credentialsBytesMax: 256 * 1024,
  /** Services of one agent. */
  servicesMax: 256,
  /** Backends of one agent. */
  backendsMax: claimedBackendsMax,
  /** Longest region and version, in bytes of UTF-8. */
  labelBytesMax: 255,
  /** Longest reason for a drain or a restart, in bytes of UTF-8. */
  reasonBytesMax: 512,
  /** Nesting of arrays: message, list of endpoints, endpoint, counts, list of networks, network. */
  nestingMax: 6,
  /** Largest weight. */
  weightMax: 2 ** 31 - 1,
  /** Longest heartbeat interval. */
  intervalMsMax: 24 * 60 * 60 * 1000,
  /** Longest message of an agent of the original OpenGSLB, decompressed. */
  legacyBytesMax: 256 * 1024,
  /** Metadata of a member: the limit of memberlist. */
  metadataBytesMax: 512,
} as const;
