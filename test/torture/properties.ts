/**
 * Runs every test that generates its inputs, with another seed and many more cases than usual, so that rare failures are found here and
 * not by an unrelated change.
 */
import { fileURLToPath } from 'node:url';

const script = new URL('../../scripts/foreground.mjs', import.meta.url).href;
type RunNode = (args: readonly string[], options: object) => { readonly ended: Promise<number> };

/** Time limit for each multiple. */
const minutes = 15;

export async function tryProperties(times: number, seed: number): Promise<object> {
  const { runNode } = (await import(script)) as { readonly runNode: RunNode };
  const folders = 'test/property,test/unit,test/contract,test/integration';
  const limit = String(minutes * times);
  const { ended } = runNode(['scripts/run-tests.mjs', '--folders', folders, '--seeded', '--minutes', limit, '--file-minutes', limit], {
    cwd: fileURLToPath(new URL('../..', import.meta.url)),
    env: { ...process.env, OPENGSLB_PROPERTY_TIMES: String(times), OPENGSLB_SEED: String(seed) },
  });
  const code = await ended;
  if (code === 0) return { times, seed };
  throw new Error(
    `the tests exited with code ${code}. To repeat one file, set OPENGSLB_SEED=${seed} OPENGSLB_PROPERTY_TIMES=${times} for its suite`,
  );
}
