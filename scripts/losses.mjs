/** `npm run test:losses -- [arguments]`: runs the test of losses (test/losses/README.md). It opens no socket, and needs no build. */
import { join } from 'node:path';
import { runNode } from './foreground.mjs';
import { install, root } from './ready.mjs';
import { simulationFlags } from './simulation-flags.mjs';
import { sourceLoader } from './source-loader.mjs';

install();
const path = join(root, 'test', 'losses', 'main.ts');
const { options } = sourceLoader();
process.exitCode = await runNode([...simulationFlags, ...options, path, ...process.argv.slice(2)], { cwd: root }).ended;
