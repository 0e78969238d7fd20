/** Writes the manual to dist/manual. A broken link is reported, and fails only `npm run manual`: a draft must not stop the build. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { renderManual } from './manual/render-manual.ts';
import { manualSourcesList, root } from './ready.mjs';

const { files, sources, brokenLinks } = await renderManual(root);
const output = join(root, 'dist', 'manual');

rmSync(output, { recursive: true, force: true });
for (const [name, content] of files) {
  mkdirSync(dirname(join(output, name)), { recursive: true });
  writeFileSync(join(output, name), content);
}
writeFileSync(manualSourcesList, sources.join('\n'));

for (const link of brokenLinks) console.error(`opengslb: broken link in ${link}`);
if (process.argv.includes('--for-hosting')) {
  if (brokenLinks.length > 0) process.exitCode = 1;
  else console.log(`Open ${join(output, 'index.html')}, or copy its folder to a web server.`);
}
