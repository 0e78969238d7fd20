/** One round of the recovery campaign (`round.ts`), in a network of its own. */
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import { inOwnNetwork } from '../../e2e/network-namespaces.ts';

/** Returns the figures of the round. The seed repeats its faults, but not their timing. */
export async function playRecovery(seed: number): Promise<object> {
  const program = fileURLToPath(new URL('round.ts', import.meta.url));
  const { code, stdout, stderr } = await inOwnNetwork([program, String(seed)], 900_000);
  assert.equal(code, 0, `${stdout}${stderr}The same again: npm run torture -- recovery --rounds 1 --seed ${seed}`);
  return JSON.parse(stdout.trim().split('\n').at(-1) as string);
}
