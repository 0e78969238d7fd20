/**
 * Compares the settings that no section contains: the compatibility mode, and the switches of `guards`. If a switch differs, a command
 * that one overwatch rejects succeeds through another.
 *
 *     the switch        nodes without `guards`, of releases up to 0.3.0   result
 *     `protect_people`  lack the guard, so it counts as off               a difference
 *     any other         are not compared                                  a note, because releases exit with 0 for it
 */

import { fourthRelease } from '../../base/compatibility/mode.ts';
import type { Difference } from '../../history/node-differences.ts';

export interface NodeGuards {
  readonly endpoint: string;
  readonly guards?: Readonly<Record<string, boolean>> | undefined;
  readonly compatibility?: string | undefined;
}

export interface Note {
  readonly subject: string;
  readonly text: string;
  readonly command: string | undefined;
  readonly nodes: readonly string[];
}

const ofPeople = 'protect_people';

export function guardDifferences(nodes: readonly NodeGuards[]): readonly Difference[] {
  return settingDifferences(`guards.${ofPeople}`, nodes, ['true', 'false'], ({ guards }) => guards?.[ofPeople] === true);
}

/** Only the mode of 0.3.0 changes answers by itself. Nodes up to that release are not compared, so that an upgrade shows no difference. */
export function modeDifferences(nodes: readonly NodeGuards[]): readonly Difference[] {
  const later = nodes.filter(({ guards }) => guards !== undefined);
  return settingDifferences(
    'compatibility',
    later,
    [fourthRelease, `not ${fourthRelease}`],
    (node) => node.compatibility === fourthRelease,
  );
}

function settingDifferences(
  subject: string,
  nodes: readonly NodeGuards[],
  [on, off]: readonly [string, string],
  isOn: (node: NodeGuards) => boolean,
): readonly Difference[] {
  const versions = [on, off].map((value) => ({
    value,
    nodes: nodes.flatMap((node) => (isOn(node) === (value === on) ? node.endpoint : [])),
  }));
  if (versions.some((version) => version.nodes.length === 0)) return [];
  versions.sort((a, b) => b.nodes.length - a.nodes.length);
  return [{ kind: 'configuration', subject, versions, cause: 'file' }];
}

export function guardNotes(nodes: readonly NodeGuards[]): readonly Note[] {
  const names = new Set(nodes.flatMap(({ guards = {} }) => Object.keys(guards).filter((name) => name !== ofPeople && guards[name])));
  const text = 'off here and on elsewhere, so this node accepts changes that others reject; set it in the file of each overwatch';
  return [...names]
    .map((name) => {
      const off = nodes.flatMap(({ endpoint, guards }) => (guards?.[name] === false ? endpoint : []));
      return { subject: `guards.${name}`, text, command: undefined, nodes: off };
    })
    .filter((note) => note.nodes.length > 0);
}
