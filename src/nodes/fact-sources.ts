/** How a feature contributes to the problems of its node: its setup function returns a source for each of its facts. */
import type { Facts, Fault } from '../projections/problems/facts.ts';

/** Read for each request and each scrape, so a source returns what its feature knows, and sends no request. */
export type FactSources<Name extends keyof Facts> = { readonly [Each in Name]: () => Facts[Each] | Promise<Facts[Each]> };

/** A source that throws has no fact, and is among the `faults`. */
export async function readFacts(sources: Partial<FactSources<keyof Facts>>): Promise<Partial<Facts> & Pick<Facts, 'faults'>> {
  const faults: Fault[] = [];
  const entries = Object.entries(sources).map(async ([part, read]) => {
    try {
      return [[part, await read()]];
    } catch (error) {
      faults.push({ part, error });
      return [];
    }
  });
  return { ...Object.fromEntries((await Promise.all(entries)).flat()), faults };
}
