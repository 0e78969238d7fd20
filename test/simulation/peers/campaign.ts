/** Runs the scenario of peers with many seeds. A failure includes the command that repeats its seed. */
import assert from 'node:assert/strict';
import { playScenario } from './scenario.ts';

/** Without these, a run would show less than it claims. */
const required = [
  ...[2, 3, 4, 5].map((nodes) => `scenario with ${nodes} nodes`),
  ...['add', 'update', 'replace', 'remove', 'reset'].flatMap((action) => [`change: domain ${action}`, `change: region ${action}`]),
  ...['override', 'override with expiry', 'override clear', 'local override', 'local override clear'].map((kind) => `change: ${kind}`),
  ...['server add', 'server update', 'server remove', 'network', 'network remove', 'record', 'record remove'].map(
    (kind) => `change: ${kind}`,
  ),
  ...['cordon', 'uncordon', 'revocation', 'peer add', 'peer remove', 'undo', 'apply', 'apply --prune'].map((kind) => `change: ${kind}`),
  ...['drain', 'undrain', 'shift', 'shift end', 'shift abort'].map((kind) => `change: ${kind}`),
  ...['partition', 'partition, packets one way', 'partition, connections one way', 'request lost', 'response lost', 'message reordered'],
  ...['start from the whole log', 'start from a snapshot', 'start from a checkpoint', 'replay from a snapshot', 'replay from a checkpoint'],
  ...['restore', 'absence beyond retention', 'clocks a day or two apart', 'reload', 'late join', 'nodes begin with differing state'],
  ...['write concurrent with one of the same key', 'write concurrent with one of another setting', 'command recognized by its key'],
  ...['subject stayed deleted', 'subject ended by a file that was taken back', 'expiry compared', 'undo compared'],
  'scenario with writes on lost disks only',
  'restored by an assertion',
];

/** These occur in less than a quarter of the seeds, so only a long campaign requires them. */
const rare = [
  ...['domain reset', 'region reset', 'region remove', 'server remove', 'record remove'].map((kind) => `change: ${kind}`),
  ...['local override', 'local override clear', 'uncordon', 'revocation', 'peer remove'].map((kind) => `change: ${kind}`),
  ...['undrain', 'shift', 'shift end', 'shift abort'].map((kind) => `change: ${kind}`),
  ...['write concurrent with one of another setting', 'subject ended by a file that was taken back', 'restored by an assertion'],
];
const seedsMin = { required: 10, rare: 500 };
/** The network and the steps share their random numbers, so a new message changes the steps. Further seeds then supply a missing kind. */
const furtherSeedsMax = 20;

export interface PeersCampaign {
  readonly seeds: number;
  readonly firstSeed: number;
  /** Receives the number of seeds that have passed. */
  readonly onSeed?: (passed: number) => void;
}

/** Resolves to how often each fault and outcome occurred. */
export async function playPeersCampaign({ seeds, firstSeed, onSeed = () => {} }: PeersCampaign): Promise<Readonly<Record<string, number>>> {
  const counts = new Map<string, number>();
  const missing = () => required.filter((what) => !counts.has(what) && seeds >= seedsMin[rare.includes(what) ? 'rare' : 'required']);
  for (let seed = firstSeed; seed < firstSeed + seeds + (missing().length === 0 ? 0 : furtherSeedsMax); seed += 1) {
    await playScenario(seed, (what) => counts.set(what, (counts.get(what) ?? 0) + 1)).catch((cause) => {
      throw new Error(`seed ${seed} failed; \`npm run torture -- peers --seeds 1 --seed ${seed}\` plays it again`, { cause });
    });
    onSeed(seed - firstSeed + 1);
  }
  assert.deepEqual(missing(), [], 'these never occurred');
  return Object.fromEntries([...counts].sort(([a], [b]) => (a < b ? -1 : 1)));
}
