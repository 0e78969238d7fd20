/**
 * The remedy for a server or backend without `service`. Configurations of the original OpenGSLB may omit it, and then all domains
 * of the region use the server.
 */
import type { Problem } from './problem.ts';

/** Adds the possible names to the problem, if that is what is missing. `written`: the configuration as written. */
export function withServiceNames(problem: Problem, written: object): Problem {
  if (problem.message !== 'is missing') return problem;
  if (/^agent\.backends\[\d+\]\.service$/.test(problem.path)) {
    return { ...problem, remedy: 'write the name that it serves, as in the configuration of the overwatches, such as app.example.com' };
  }
  const region = /^regions\[(\d+)\]\.servers\[\d+\]\.service$/.exec(problem.path)?.[1];
  if (region === undefined) return problem;
  const { regions, domains } = written as { readonly regions: readonly Named[]; readonly domains?: unknown };
  const names = (Array.isArray(domains) ? (domains as readonly Named[]) : [])
    .filter((domain) => Array.isArray(domain?.regions) && domain.regions.includes(regions[Number(region)]?.name))
    .map(({ name }) => String(name));
  const remedy =
    names.length === 0 ? 'write a name that has this region' : `write the name that it serves: ${names.slice(0, 10).join(', ')}`;
  return { ...problem, remedy: `${remedy}; "opengslb config migrate FILE" adds it to configurations of the original` };
}

interface Named {
  readonly name?: unknown;
  readonly regions?: unknown;
}
