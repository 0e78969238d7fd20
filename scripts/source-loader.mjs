/** Prepares Node to run the sources of this clone. Node removes types itself, keeps the result in its compile cache, and needs no source maps. */
import { join } from 'node:path';
import { root } from './ready.mjs';

/** Returns the `options` of Node, and the further variables in `env`. */
export function sourceLoader(seed = 1) {
  const run = { seed, fastCheck: import.meta.resolve('fast-check') };
  const register = `import{registerHooks}from${JSON.stringify(new URL('loader-hooks.mjs', import.meta.url))};registerHooks(${JSON.stringify(run)})`;
  return {
    options: ['--import', `data:text/javascript,${encodeURIComponent(register)}`],
    env: { NODE_COMPILE_CACHE: join(root, 'node_modules', '.cache', 'opengslb', 'node') },
  };
}
