/**
 * `npm run bench -- NAME [arguments]`: runs test/bench/NAME.ts. Without a name it lists the benchmarks. Subfolders of
 * test/bench contain shared code.
 */
import { basename, dirname, join } from 'node:path';
import { killGroupAtExit, runNode } from './foreground.mjs';
import { ownNetwork } from './own-network.mjs';
import { build, filesBelow, install, root } from './ready.mjs';
import { simulationFlags } from './simulation-flags.mjs';
import { sourceLoader } from './source-loader.mjs';

/** These run only simulations. They need no build. */
const simulations = ['lost-requests'];

install();
const folder = join(root, 'test', 'bench');
const files = filesBelow(folder).filter((path) => dirname(path) === folder && path.endsWith('.ts'));
const benches = new Map(files.map((path) => [basename(path, '.ts'), path]));
const [name, ...rest] = process.argv.slice(2);
const path = benches.get(name);
if (path !== undefined) {
  const isSimulation = simulations.includes(name);
  // Some benchmarks start the built program.
  if (!isSimulation) build();
  const options = isSimulation ? [...simulationFlags, ...sourceLoader().options] : [];
  const { child, ended } = runNode([...options, path, ...rest], { within: ownNetwork().within, cwd: root });
  // An interrupted benchmark leaves servers behind, some of them stopped.
  killGroupAtExit(child);
  process.exitCode = await ended;
} else {
  console.error(
    `bench: ${name === undefined ? 'missing name' : `unknown benchmark ${name}`}; available: ${[...benches.keys()].join(', ') || 'none'}`,
  );
  process.exitCode = 2;
}
