/**
 * `npm run torture -- [--rounds N] [--seed S] [--disk-seconds N]`: runs the tests of test/torture with the built
 * program. Installs and builds first if necessary. `mutants` has its own script, and needs no build.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runNode } from './foreground.mjs';
import { ownNetwork } from './own-network.mjs';
import { build, install, root } from './ready.mjs';
import { sourceLoader } from './source-loader.mjs';

/** Builds the packages of the last commit in two clones with different umasks, and returns the folder of these. */
function buildTwice() {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-builds-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  for (const step of ['git clone --quiet "$0" "$1"', 'cd "$1"; npm run --silent package']) {
    for (const umask of ['022', '077']) execFileSync('sh', ['-ec', `umask "$1"; ${step}`, root, umask], { cwd: folder, stdio: 'inherit' });
  }
  return folder;
}

install();
if (process.argv[2] === 'mutants') {
  const script = join(root, 'scripts', 'mutants.mjs');
  process.exit(await runNode([script, ...process.argv.slice(3)], { within: ownNetwork().within, cwd: root }).ended);
}
build();
// The tests themselves run without a network.
const packages = process.argv[2] === 'packages' ? ['--packages', buildTwice()] : [];
const main = join(root, 'test', 'torture', 'main.ts');
const { options, env } = sourceLoader();
process.exitCode = await runNode([...options, main, ...process.argv.slice(2), ...packages], {
  within: ownNetwork().within,
  cwd: root,
  env: { ...process.env, ...env },
}).ended;
