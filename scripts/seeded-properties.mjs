/** Gives every property the seed of the run, whichever options its test passes to fast-check. */

let seed;

/** Module loader hook: receives the seed. */
export function initialize(data) {
  seed = data;
}

/** Module loader hook: redirects `fast-check` to a module that configures it. */
export async function resolve(specifier, context, next) {
  if (specifier !== 'fast-check') return next(specifier, context);
  const library = JSON.stringify((await next(specifier, { ...context, parentURL: import.meta.url })).url);
  const source = `import fc from ${library}; fc.configureGlobal({ seed: ${seed} }); export * from ${library}; export default fc;`;
  return { url: `data:text/javascript,${encodeURIComponent(source)}`, shortCircuit: true };
}
