/**
 * Lets files outside this package import `opengslb/services`, also if the package is installed globally. Node runs `resolve` for each
 * import, in this thread or in a thread of its own, which loads this file again.
 */
import module from 'node:module';

const services = new URL(import.meta.url.endsWith('.ts') ? './services.ts' : './services.js', import.meta.url).href;

type NextResolve = (specifier: string, context: unknown) => unknown;

export function resolve(specifier: string, context: unknown, next: NextResolve): unknown {
  return specifier === 'opengslb/services' ? { url: services, shortCircuit: true } : next(specifier, context);
}

/** Since Node 22.15, and not yet in the types. Newer versions deprecate `register`. */
type WithHooks = { readonly registerHooks?: (hooks: { readonly resolve: typeof resolve }) => void };

export function registerPackage(): void {
  const { registerHooks } = module as WithHooks;
  if (registerHooks === undefined) module.register(import.meta.url);
  else registerHooks({ resolve });
}
