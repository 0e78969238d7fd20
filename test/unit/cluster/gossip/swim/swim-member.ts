/** One member on virtual time: tests pass messages and time to it, and check its outputs. */
import type { Address } from '../../../../../src/cluster/gossip/swim/address.ts';
import { addressBytes } from '../../../../../src/cluster/gossip/swim/address.ts';
import { createSwim, swimSettings } from '../../../../../src/cluster/gossip/swim/swim.ts';
import type { Input, Output, SwimSettings } from '../../../../../src/cluster/gossip/swim/swim-interface.ts';
import { timingPresets } from '../../../../../src/cluster/gossip/swim/timing.ts';
import type { Alive, Message, NodeRecord } from '../../../../../src/cluster/gossip/wire/messages.ts';
import { drawsFrom } from '../../../../torture/chance.ts';

const vsn = Uint8Array.of(1, 5, 2, 0, 0, 0);

/** The address of a member follows from its name: `b` has 10.0.0.98. */
export const addressOf = (name: string): Address => ({ address: `10.0.0.${name.charCodeAt(name.length - 1)}`, port: 7946 });

export const text = (words: string) => new TextEncoder().encode(words);

export function alive(name: string, incarnation = 1, change: Partial<Alive> = {}): Message {
  const { address, port } = addressOf(name);
  return { type: 'alive', node: name, incarnation, addr: addressBytes(address), port, meta: text(''), vsn, ...change };
}
export const suspect = (name: string, incarnation: number, from: string): Message => ({ type: 'suspect', node: name, incarnation, from });
export const dead = (name: string, incarnation: number, from: string): Message => ({ type: 'dead', node: name, incarnation, from });

export function record(name: string, state: NodeRecord['state'], incarnation = 1, change: Partial<NodeRecord> = {}): NodeRecord {
  const { address, port } = addressOf(name);
  return { name, state, incarnation, addr: addressBytes(address), port, meta: text(''), vsn, ...change };
}
export const pushPull = (nodes: readonly NodeRecord[], join = false, userState = text('')): Message => ({
  type: 'pushPull',
  join,
  nodes,
  userState,
});

export type Kind<T extends Output['type']> = Extract<Output, { type: T }>;
export function only<T extends Output['type']>(outputs: readonly Output[], type: T): readonly Kind<T>[] {
  return outputs.filter((output): output is Kind<T> => output.type === type);
}

/** Membership events as text: `joined b`. */
export const changes = (outputs: readonly Output[]) => only(outputs, 'member').map(({ change, member }) => `${change} ${member.name}`);

/** All messages in datagrams, to one member or to all. */
export function sent(outputs: readonly Output[], to?: string): readonly Message[] {
  return only(outputs, 'send')
    .filter((output) => to === undefined || output.to.address === addressOf(to).address)
    .flatMap(({ messages }) => messages);
}
export function sentOf<T extends Message['type']>(
  outputs: readonly Output[],
  type: T,
  to?: string,
): readonly Extract<Message, { type: T }>[] {
  return sent(outputs, to).filter((message): message is Extract<Message, { type: T }> => message.type === type);
}

export interface MemberOptions extends Partial<SwimSettings> {
  readonly peers?: readonly string[];
  readonly seed?: number;
  readonly vsn?: Uint8Array;
}

/** The member `a` with some known members, after all its broadcasts are complete. */
export function memberA({ peers = [], seed = 1, vsn: ownVersions, ...change }: MemberOptions = {}) {
  const settings = { ...swimSettings(timingPresets.lan), rejoinIntervalMs: 0, ...change };
  const self = { name: 'a', ...addressOf('a'), meta: text(''), ...(ownVersions !== undefined && { vsn: ownVersions }) };
  const swim = createSwim(settings, self, drawsFrom(seed).fraction, 0);
  let now = 0;
  const step = (input: Input) => swim.step(input, now);
  const a = {
    swim,
    now: () => now,
    step,
    /** A datagram from `b`. */
    receive: (...messages: readonly Message[]) => step({ type: 'datagram', messages, from: addressOf('b') }),
    receiveFrom: (name: string, ...messages: readonly Message[]) => step({ type: 'datagram', messages, from: addressOf(name) }),
    /** Advances the time with all ticks. `answer` may return an input for each output. */
    moveTo(to: number, answer: (output: Output) => Input | undefined = () => undefined): readonly Output[] {
      const outputs: Output[] = [];
      for (let at = swim.nextDeadline(); at <= to; at = swim.nextDeadline()) {
        now = Math.max(now, at);
        const results = [...step({ type: 'tick' })];
        for (const output of results) {
          const input = answer(output);
          if (input !== undefined) results.push(...step(input));
        }
        outputs.push(...results);
      }
      now = Math.max(now, to);
      return outputs;
    },
    /** Advances the time without ticks, like a stalled process. */
    stallUntil(to: number) {
      now = to;
    },
    stateOf: (name: string) => swim.members().find((member) => member.name === name)?.state,
    member: (name: string) => swim.members().find((member) => member.name === name),
    rejected: () => swim.counters().rejected,
  };
  a.receive(...peers.map((name) => alive(name)));
  // Completes all broadcasts and acknowledges all probes.
  a.moveTo(peers.length > 0 ? 10_000 : 0, acknowledged);
  return a;
}

/** Acknowledges every ping of `a`. */
export function acknowledged(output: Output): Input | undefined {
  if (output.type !== 'send') return undefined;
  const ping = output.messages.find((message) => message.type === 'ping');
  if (ping === undefined) return undefined;
  return { type: 'datagram', messages: [{ type: 'ack', seqNo: ping.seqNo, payload: text('') }], from: output.to };
}
