/** The version of the program and the oldest Node that runs it, read from its package.json. Older versions of Node load this file too. */
import { readFileSync } from 'node:fs';

interface Manifest {
  readonly version: string;
  readonly engines: { readonly node: string };
}

const manifest = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')) as Manifest;

export const version: string = manifest.version;
export const minimumNode: string = manifest.engines.node.replace('>=', '');

/** Compares numbers of versions such as 20.10.0. */
export function isSupportedNode(node: string): boolean {
  const [actual, minimum] = [node, minimumNode].map((text) => text.replace(/\d+/g, (number) => number.padStart(4, '0')));
  return (actual as string) >= (minimum as string);
}
