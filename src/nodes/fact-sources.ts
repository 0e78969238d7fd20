/** How a feature contributes to the problems of its node: its setup function returns a source for each of its facts. */
import type { Facts } from '../projections/problems/facts.ts';

/** Read for each request and each scrape, so a source returns what its feature knows, and sends no request. */
export type FactSources<Name extends keyof Facts> = { readonly [Each in Name]: () => Facts[Each] | Promise<Facts[Each]> };

export async function readFacts(sources: Partial<FactSources<keyof Facts>>): Promise<Partial<Facts>> {
  return Object.fromEntries(await Promise.all(Object.entries(sources).map(async ([name, read]) => [name, await read()])));
}
