/**
 * `npm run record-release -- NAME [COMMIT]`: records a commit, by default HEAD, in `test/releases/NAME`. The commit is built first, because
 * that may install packages; `test/releases/record.ts` then runs it in a network namespace.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { buildCommit, hashOf } from '../test/releases/programs.ts';
import { runNode } from './foreground.mjs';
import { ownNetwork } from './own-network.mjs';
import { root } from './ready.mjs';

function fail(message) {
  console.error(`record-release: ${message}`);
  process.exit(1);
}

const [name = '', commit = 'HEAD', ...others] = process.argv.slice(2);
if (!/^\w[\w.-]*$/.test(name) || others.length > 0)
  fail('expected a name and at most one commit. Example: npm run record-release -- 53741fb10 53741fb10');
if (existsSync(join(root, 'test', 'releases', name)))
  fail(`test/releases/${name} exists, and a recording is never replaced. Use another name.`);
await buildCommit(commit).catch((error) => fail(error.message));
const args = [join(root, 'test', 'releases', 'record.ts'), name, hashOf(commit)];
process.exitCode = await runNode(args, { within: ownNetwork().within, cwd: root }).ended;
