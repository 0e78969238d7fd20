/** Runs the scenario of peers with many seeds. A failure includes the command that repeats its seed. */
import { playScenario } from './scenario.ts';

export interface PeersCampaign {
  readonly seeds: number;
  readonly firstSeed: number;
  /** Receives the number of seeds that have passed. */
  readonly onSeed?: (passed: number) => void;
}

/** Resolves to how often each fault and outcome occurred. */
export async function playPeersCampaign({ seeds, firstSeed, onSeed = () => {} }: PeersCampaign): Promise<Readonly<Record<string, number>>> {
  const counts = new Map<string, number>();
  for (let seed = firstSeed; seed < firstSeed + seeds; seed += 1) {
    await playScenario(seed, (what) => counts.set(what, (counts.get(what) ?? 0) + 1)).catch((cause) => {
      throw new Error(`seed ${seed} failed; \`npm run torture -- peers --seeds 1 --seed ${seed}\` plays it again`, { cause });
    });
    onSeed(seed - firstSeed + 1);
  }
  return Object.fromEntries([...counts].sort(([a], [b]) => (a < b ? -1 : 1)));
}
