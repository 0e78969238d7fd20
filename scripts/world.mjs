/** `npm run world -- SCENARIO|all`: runs scenarios of test/world with the built program. Installs and builds first if necessary. */
import { join } from 'node:path';
import { runNode } from './foreground.mjs';
import { build, install, root } from './ready.mjs';

install();
build();
const main = join(root, 'test', 'world', 'main.ts');
process.exitCode = await runNode([main, ...process.argv.slice(2)], { cwd: root }).ended;
