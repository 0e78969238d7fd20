/** Queries each overwatch directly twice a second, and so shows current answers, independent of resolver caches. */

import { createResolver } from '../../src/demo/resolver.ts';
import { systemClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { nowMs } from './clients.ts';
import { overwatches, servers, www } from './sites.ts';

const everyMs = 500;

export interface Answer {
  readonly overwatch: string;
  /** Address of the overwatch. */
  readonly address: string;
  readonly askedMs: number;
  /** Undefined: no response. Empty: an error, such as SERVFAIL. */
  readonly addresses: readonly string[] | undefined;
}

export interface Observer {
  readonly answers: readonly Answer[];
  /** Whether the latest answer of each overwatch contained all servers. */
  isWhole(): boolean;
  stop(): Promise<void>;
}

export function startObserver(): Observer {
  const clock = systemClock(machine.time);
  const answers: Answer[] = [];
  const newest = new Map<string, Answer>();
  let stopped = false;
  const observing = overwatches.map(async ({ name, address }) => {
    const { query } = createResolver({ server: { address, port: 53 }, name: www, clock, by: 'witness', onResult: () => {} });
    while (!stopped) {
      const askedMs = nowMs();
      const seen = await query();
      const isError = seen.kind === 'no-answer' && seen.error.startsWith('the answer');
      const withoutAnswer = isError ? [] : undefined;
      const addresses = seen.kind === 'answer' ? seen.addresses : withoutAnswer;
      const answer = { overwatch: name, address, askedMs, addresses };
      answers.push(answer);
      newest.set(name, answer);
      await new Promise<void>((resolve) => void clock.schedule(clock.now() + everyMs, resolve));
    }
  });
  return {
    answers,
    isWhole: () => overwatches.every(({ name }) => newest.get(name)?.addresses?.length === servers.length),
    async stop() {
      stopped = true;
      await Promise.all(observing);
    },
  };
}
