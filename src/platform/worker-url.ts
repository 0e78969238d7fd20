/**
 * The URL from which a worker thread starts. Workers inherit nothing about how modules are loaded, so each first imports
 * `sequential-imports.ts`, or the loader of TypeScript if it runs from source.
 */

/** `name`: a module in the folder of the given `import.meta.url`, without its extension. */
export function workerUrl(moduleUrl: string, name: string): URL {
  const isSource = moduleUrl.endsWith('.ts');
  const setup = isSource
    ? `import { register } from ${JSON.stringify(import.meta.resolve('tsx/esm/api'))}; register();`
    : `import ${JSON.stringify(new URL('./sequential-imports.js', import.meta.url))};`;
  const script = `${setup} await import(${JSON.stringify(new URL(`./${name}.${isSource ? 'ts' : 'js'}`, moduleUrl))});`;
  return new URL(`data:text/javascript,${encodeURIComponent(script)}`);
}
