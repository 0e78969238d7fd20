/**
 * `npm run bench -- NAME [arguments]`: runs test/bench/NAME.ts. Without a name it lists the benchmarks. Subfolders of
 * test/bench contain shared code.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { compile } from './compilation-cache.mjs';
import { killGroupAtExit, runNode } from './foreground.mjs';
import { ownNetwork } from './own-network.mjs';
import { build, filesBelow, install, root } from './ready.mjs';
import { simulationFlags } from './simulation-flags.mjs';

/** These run only simulations. They need no build, and are faster with the compiled code of the tests than with tsx. */
const simulations = ['lost-requests'];

async function simulationOptions() {
  const sources = [join(root, 'tsconfig.json'), ...['src', 'test', 'scripts'].flatMap((name) => filesBelow(join(root, name)))];
  const outputs = await compile(sources, join(root, 'node_modules', '.cache', 'opengslb', 'tests'));
  const temporary = mkdtempSync(join(tmpdir(), 'opengslb-bench-'));
  process.on('exit', () => rmSync(temporary, { recursive: true, force: true }));
  const data = join(temporary, 'compiled.json');
  writeFileSync(data, JSON.stringify(outputs));
  const hook = `register(${JSON.stringify(new URL('compiled-typescript.mjs', import.meta.url))},${JSON.stringify({ data })})`;
  return [...simulationFlags, '--import', `data:text/javascript,${encodeURIComponent(`import{register}from'node:module';${hook}`)}`];
}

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
  const options = isSimulation ? await simulationOptions() : ['--import', 'tsx'];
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
