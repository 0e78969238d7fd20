/** `npm run test:events -- [arguments]`: runs the table of single events (test/single-events/README.md). It needs no build. */
import { join } from 'node:path';
import { runNode } from './foreground.mjs';
import { install, root } from './ready.mjs';
import { simulationFlags } from './simulation-flags.mjs';
import { sourceLoader } from './source-loader.mjs';

install();
const path = join(root, 'test', 'single-events', 'main.ts');
const { options } = sourceLoader();
process.exitCode = await runNode([...simulationFlags, ...options, path, ...process.argv.slice(2)], { cwd: root }).ended;
