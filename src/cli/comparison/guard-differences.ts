/**
 * Compares the switches of `guards`, which no section contains. If a switch differs, a command that one overwatch rejects succeeds through
 * another. That is a difference for `protect_people`, and a note for the others.
 */

import type { Difference } from '../../history/node-differences.ts';

export interface NodeGuards {
  readonly endpoint: string;
  readonly guards: Readonly<Record<string, boolean>>;
}

export interface Note {
  readonly subject: string;
  readonly text: string;
  readonly command: string | undefined;
  readonly nodes: readonly string[];
}

const ofPeople = 'protect_people';

export function guardDifferences(nodes: readonly NodeGuards[]): readonly Difference[] {
  const versions = [true, false].map((isOn) => ({
    value: String(isOn),
    nodes: nodes.flatMap(({ endpoint, guards }) => ((guards[ofPeople] === true) === isOn ? endpoint : [])),
  }));
  if (versions.some((version) => version.nodes.length === 0)) return [];
  versions.sort((a, b) => b.nodes.length - a.nodes.length);
  return [{ kind: 'configuration', subject: `guards.${ofPeople}`, versions, cause: 'file' }];
}

export function guardNotes(nodes: readonly NodeGuards[]): readonly Note[] {
  const names = new Set(nodes.flatMap(({ guards }) => Object.keys(guards).filter((name) => name !== ofPeople && guards[name])));
  const text = 'off here and on elsewhere, so this node accepts changes that others reject; set it in the file of each overwatch';
  return [...names]
    .map((name) => {
      const off = nodes.flatMap(({ endpoint, guards }) => (guards[name] === false ? endpoint : []));
      return { subject: `guards.${name}`, text, command: undefined, nodes: off };
    })
    .filter((note) => note.nodes.length > 0);
}
