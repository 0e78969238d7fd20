/** Members of a real gossip on loopback, with everything that they were told kept for a test to look at. */
import { randomBytes } from 'node:crypto';
import type { Gossip, GossipOptions, JoinOutcome, MemberUpdate, UserMessage } from '../../src/cluster/gossip/host/gossip.ts';
import { startGossip } from '../../src/cluster/gossip/host/start-gossip.ts';
import type { Member } from '../../src/cluster/gossip/swim/swim-interface.ts';
import { machine } from '../../src/platform/host/machine.ts';

export const makeKey = () => randomBytes(32).toString('base64');

export interface TestMember {
  readonly gossip: Gossip;
  /** `127.0.0.1:port`. */
  readonly place: string;
  /** All news so far, oldest first. */
  readonly news: MemberUpdate[];
  readonly messages: UserMessage[];
  readonly failures: Error[];
  /** `joined b`, `left c`, in order. */
  told(): readonly string[];
  /** What it thinks of the other; undefined: it does not know it. */
  view(name: string): Member | undefined;
  /** Messages as text. */
  texts(): readonly string[];
}

export async function startTestMember(
  options: Omit<GossipOptions, 'listeners' | 'bind'> & { readonly bind?: string },
): Promise<TestMember> {
  const [news, messages, failures]: [MemberUpdate[], UserMessage[], Error[]] = [[], [], []];
  const gossip = await startGossip(machine, {
    preset: 'local',
    bind: '127.0.0.1:0',
    ...options,
    listeners: {
      members: (batch) => void news.push(...batch),
      messages: (batch) => void messages.push(...batch),
      failed: (error) => void failures.push(error),
    },
  });
  return {
    gossip,
    place: `${gossip.advertised.address}:${gossip.port}`,
    news,
    messages,
    failures,
    told: () => news.map(({ change, member }) => `${change} ${member.name}`),
    view: (name) => gossip.members().find((member) => member.name === name),
    texts: () => messages.map(({ bytes }) => Buffer.from(bytes).toString()),
  };
}

/** The failure of each join; undefined: joined. */
export function failuresOf(outcomes: readonly JoinOutcome[]): readonly (string | undefined)[] {
  return outcomes.map(({ failure }) => failure);
}

/** For `until`: members agree within seconds. */
export const gossipWaiting = { withinMs: 15_000, pause: 5 };
