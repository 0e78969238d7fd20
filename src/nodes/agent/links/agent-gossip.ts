/** The agent as a gossip member: passes received messages and member updates to the links, and sends their messages. */
import type { Gossip } from '../../../cluster/gossip/host/gossip.ts';
import { type StoredKeys, withStoredKeys } from '../../../cluster/gossip/host/gossip-keys.ts';
import { startGossip } from '../../../cluster/gossip/host/start-gossip.ts';
import { memberNameOf, writeMetadata } from '../../../cluster/identity/member-metadata.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { AgentSettings } from '../agent-settings.ts';
import type { AgentTransport } from './link.ts';
import type { OverwatchLinks } from './overwatch-links.ts';

export interface AgentGossipOptions {
  readonly settings: Pick<AgentSettings, 'gossip'> & { readonly identity: Pick<AgentSettings['identity'], 'region'> };
  readonly keys: StoredKeys;
  readonly agent: string;
  readonly version: string;
  /** Milliseconds since 1970. */
  readonly now: number;
  /** Nodes whose route determines the advertised address. */
  readonly peers: readonly string[];
  readonly links: Pick<OverwatchLinks, 'receive' | 'memberJoined' | 'memberLost'>;
  /** The gossip failed: no node receives messages of this agent. */
  readonly failed: (error: Error) => void;
}

/** Rejects with an error that has a sentence and a remedy. */
export function startAgentGossip(host: Host, options: AgentGossipOptions): Promise<Gossip> {
  const { settings, keys, agent, version, now, peers, links, failed } = options;
  const { bind_address: bind, advertise_address: advertise, encryption_key: key, preset } = settings.gossip;
  const start = withStoredKeys(keys, (options) => startGossip(host, options));
  return start({
    name: memberNameOf(agent),
    bind,
    key,
    preset,
    peers,
    ...(advertise !== undefined && { advertise }),
    meta: writeMetadata({ role: 'agent', region: settings.identity.region, version }, now),
    listeners: {
      messages(batch) {
        for (const { bytes, from } of batch) links.receive(bytes, from);
      },
      members(updates) {
        for (const { change, member } of updates) {
          if (change === 'joined' || change === 'updated') links.memberJoined(member);
          else if (change === 'failed' || change === 'left') links.memberLost(member, lossReasons[change]);
        }
      },
      failed,
    },
  });
}

const lossReasons = { failed: 'it stopped responding', left: 'it left the gossip' } as const;

/** `gossip` is called when a message is sent, not before. */
export function gossipTransport(gossip: () => Pick<Gossip, 'join' | 'send' | 'authenticated' | 'answersUdp' | 'port'>): AgentTransport {
  return {
    async join(node) {
      const [outcome] = await gossip().join([node]);
      if (outcome?.joined === undefined) throw new Error(outcome?.failure);
      return outcome.joined;
    },
    send: (to, bytes, over) => gossip().send(to, bytes, { reliable: over !== 'udp', answered: over === 'tcp-with-answer' }),
    authenticated: (overwatch, at) => gossip().authenticated(overwatch, at),
    answersUdp: (to) => gossip().answersUdp(to),
    port: () => gossip().port,
  };
}
