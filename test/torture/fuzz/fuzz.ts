/**
 * Compares the answer table with the reference responder for a given number of packets: zones, answers and packets are
 * random, and every response must be equal byte for byte. The first difference ends the run, with a minimized
 * packet. Each world has its own seed, one higher than the previous one, so that it can be repeated separately.
 */
import { setImmediate as turn } from 'node:timers/promises';
import { answer as tableAnswer } from '../../../src/dns/compiled/answer.ts';
import { classIn, types } from '../../../src/dns/protocol/codes.ts';
import { headerBytes } from '../../../src/dns/protocol/wire.ts';
import { drawsFrom } from '../chance.ts';
import { type Answer, type Asker, askerOf, type Beside, beside, type Proofs, type Transport } from './beside.ts';
import { type Names, packetMaker } from './packets.ts';
import { clientAddresses } from './places.ts';
import { draftSecrets } from './secrets.ts';
import { makeWorld } from './world.ts';

export interface FuzzOptions {
  readonly seed: number;
  readonly packets: number;
  readonly packetsPerWorld?: number;
  /** The tested implementation. */
  readonly answer?: Answer;
  readonly onWorld?: (figures: FuzzFigures) => void;
}

export interface FuzzFigures {
  worlds: number;
  packets: number;
  changes: number;
  readonly proofs: Proofs;
}

export interface Difference {
  /** Seed of the world. The same seed and number of packets repeat it. */
  readonly seed: number;
  readonly packets: number;
  readonly transport: Transport;
  readonly client: string;
  readonly packet: string;
  /** A shorter packet that also causes a different response. */
  readonly shortest: string;
  readonly fault: string;
  readonly world: object;
}

export class FoundDifference extends Error {
  readonly #difference: Difference;
  constructor(difference: Difference) {
    const { seed, packets, transport, client, packet, shortest, fault, world } = difference;
    super(
      [
        `a packet from ${client} over ${transport} is not answered as the reference answers it: ${fault}`,
        `packet    ${packet}`,
        `shortest  ${shortest}`,
        `world     ${JSON.stringify(world)}`,
        `again by  npm run torture -- fuzz --seed ${seed} --packets ${packets}`,
      ].join('\n'),
    );
    this.#difference = difference;
  }

  get difference(): Difference {
    return this.#difference;
  }
}

const packetsBetweenChanges = 1_000;

const askers = clientAddresses.map(askerOf);

/** Rejects with `FoundDifference`. */
export async function playFuzz({
  seed,
  packets,
  packetsPerWorld = 40_000,
  answer = tableAnswer,
  onWorld,
}: FuzzOptions): Promise<FuzzFigures> {
  const figures: FuzzFigures = { worlds: 0, packets: 0, changes: 0, proofs: {} };
  while (figures.packets < packets) {
    playWorld(seed + figures.worlds, Math.min(packetsPerWorld, packets - figures.packets), answer, figures);
    figures.worlds += 1;
    onWorld?.(figures);
    // Pending tasks of a world run before the next one, and release it.
    await turn();
  }
  return figures;
}

function playWorld(seed: number, packets: number, answer: Answer, figures: FuzzFigures): void {
  const draws = drawsFrom(seed);
  const world = makeWorld(draws, 2);
  const secrets = draftSecrets(draws);
  const pair = beside(world, secrets, { seed, answer, proofs: figures.proofs });
  const maker = packetMaker(draws, world.names, secrets);
  let count = 1;
  const judge: Judge = (bytes, length, transport, asker) => {
    const fault = pair.compare(bytes, length, transport, asker);
    if (fault === undefined) return;
    const packet = Buffer.from(bytes.subarray(0, length));
    throw new FoundDifference({
      seed,
      packets: count,
      transport,
      client: asker.text,
      packet: packet.toString('hex'),
      fault,
      world: world.tell(),
      shortest: shortest(packet, pair, transport, asker).toString('hex'),
    });
  };
  for (; count <= packets; count += 1) {
    if (count % packetsBetweenChanges === 0) {
      world.change();
      figures.changes += 1;
      askForAll(world.names, judge);
    }
    const transport = draws.happens(0.1) ? 'tcp' : 'udp';
    const asker = draws.pick(askers);
    judge(maker.bytes, maker.make(asker.bytes), transport, asker);
    figures.packets += 1;
  }
}

type Judge = (bytes: Buffer, length: number, transport: Transport, asker: Asker) => void;

/** Queries the addresses of every name, because a change of one name can damage any other. */
function askForAll({ existing }: Names, judge: Judge): void {
  const [asker] = askers as [Asker, ...Asker[]];
  for (const [index, name] of existing.entries()) {
    for (const type of [types.A, types.AAAA]) {
      const packet = Buffer.alloc(headerBytes + name.length + 4);
      packet.writeUInt16BE(1, 4);
      name.copy(packet, headerBytes);
      packet.writeUInt16BE(type, headerBytes + name.length);
      packet.writeUInt16BE(classIn, headerBytes + name.length + 2);
      judge(packet, packet.length, index % 2 === 0 ? 'udp' : 'tcp', asker);
    }
  }
}

/** Removes parts and clears bytes as long as the responses still differ. */
function shortest(packet: Buffer, pair: Beside, transport: Transport, asker: Asker): Buffer {
  const differs = (bytes: Buffer) => pair.compare(bytes, bytes.length, transport, asker) !== undefined;
  let best = packet;
  let goesOn = true;
  while (goesOn) {
    goesOn = false;
    for (let length = best.length >> 1; length > 0; length >>= 1) {
      for (let from = best.length - length; from >= 0; from -= length) {
        const shorter = Buffer.concat([best.subarray(0, from), best.subarray(from + length)]);
        if (!differs(shorter)) continue;
        best = shorter;
        goesOn = true;
      }
    }
    for (let place = 0; place < best.length; place += 1) {
      if (best[place] === 0) continue;
      const plainer = Buffer.from(best);
      plainer[place] = 0;
      if (!differs(plainer)) continue;
      best = plainer;
      goesOn = true;
    }
  }
  return best;
}
