/** What happens to an overwatch, and the steps of `docs/replace-an-overwatch.md` that follow. Each fault ends with the node running. */
import assert from 'node:assert/strict';
import { copyFileSync, rmSync } from 'node:fs';
import { read } from '../../house/source.ts';
import type { Draws } from '../chance.ts';
import { type Installation, type Seat, seats } from './installation.ts';

export interface Fault {
  readonly seat: Seat;
  readonly kind: 'wipe' | 'restore' | 'replace' | 'move' | 'restart';
  /** The variant, for the output. */
  readonly how: string;
  /** The offset of the clock at the start of the node. It is corrected when the node is whole. */
  readonly clock?: string | undefined;
  /** A second overwatch that is down meanwhile. */
  readonly absent?: Seat | undefined;
}

const variants = {
  wipe: ['log', 'secrets', 'log secrets', 'all but credentials'],
  restore: ['oldest', 'newest'],
  replace: ['same address', 'new address'],
  move: ['new address'],
  restart: ['crash'],
} as const;

export const wrongClocks = ['+3y', '-3y'] as const;

export function drawFault(draws: Draws, seat: Seat, kind: Fault['kind']): Fault {
  const absent = draws.happens(0.3) ? draws.pick(seats.filter((other) => other !== seat)) : undefined;
  // The commands of a replacement exit with 3 while a peer is down.
  return { seat, kind, how: draws.pick(variants[kind]), absent: kind === 'replace' ? undefined : absent };
}

const page = read('docs/replace-an-overwatch.md');

export function createFaults({ hosts, addresses, shortenTimes, delegate }: Installation, start: (seat: Seat) => Promise<void>) {
  /** `knows`: the peers that were not replaced since. A backup that is older than all peers needs an edit, which another test makes. */
  const backups: Record<Seat, { file: string; knows: Set<Seat> }[]> = { ns1: [], ns2: [], ns3: [] };
  let serial = 1;
  const newAddress = (seat: Seat) => addresses[seat].replace(/\d+$/, String(++serial));

  /** Runs a section of the manual up to the start of the node, with `seat` in the place of ns1. */
  function follow(title: string, seat: Seat): Promise<void> {
    const names = { ns1: seat, ns2: seats.find((other) => other !== seat), '192.0.2.53': addresses[seat] };
    const section = page.split(/^## /m).find((text) => text.startsWith(`${title}\n`)) as string;
    return hosts.follow(section.replace(/^systemctl start .*?^```/ms, '```').replace(/ns[12]|192\.0\.2\.53/g, (name) => names[name]));
  }

  const kinds: Record<Fault['kind'], (fault: Fault) => Promise<unknown>> = {
    restart: async () => {},
    async wipe({ seat, how }) {
      if (how === 'all but credentials') return hosts.loseData(seat, 'credentials');
      for (const part of how.split(' ')) rmSync(hosts.at(seat, 'data', part), { recursive: true });
    },
    async restore({ seat, how, absent }) {
      await hosts.loseData(seat);
      const usable = backups[seat].filter(({ knows }) => [...knows].some((peer) => peer !== absent));
      copyFileSync(usable.at(how === 'oldest' ? 0 : -1).file, hosts.at(seat, `${seat}.tar.gz`));
      await follow('A disk is lost', seat);
    },
    async replace({ seat, how }) {
      rmSync(hosts.at(seat), { recursive: true });
      backups[seat] = [];
      for (const { knows } of Object.values(backups).flat()) knows.delete(seat);
      if (how === 'new address') addresses[seat] = newAddress(seat);
      // Exit code 3: a slow peer has not confirmed the join yet. As the manual says, the node is valid all the same.
      await follow('A host is lost', seat).catch((error) => assert.match(error.message, /this node is set up, but the old/));
      shortenTimes(seat);
    },
    async move({ seat }) {
      await hosts.move(seat, newAddress(seat));
      backups[seat] = [];
    },
  };

  async function backUp(seat: Seat): Promise<void> {
    const file = `/run/backup-${++serial}.tar.gz`;
    await hosts.run(seat, 'backup', file);
    backups[seat].push({ file, knows: new Set(seats.filter((other) => other !== seat)) });
  }

  return {
    /** The node is down. */
    async repair(fault: Fault): Promise<void> {
      await kinds[fault.kind](fault);
      await start(fault.seat);
      if (fault.how === 'new address') await delegate();
    },
    /** As the manual asks: each overwatch after a join, and one that has moved. */
    async backUpAfter({ kind, seat }: Pick<Fault, 'kind' | 'seat'>): Promise<void> {
      if (kind === 'replace') await Promise.all(seats.map(backUp));
      if (kind === 'move') await backUp(seat);
    },
  };
}
