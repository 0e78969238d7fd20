/**
 * Settings that configurations of the original OpenGSLB contain and that have no meaning here, or had none there either. They are
 * removed with a warning before validation, so that such a configuration can start. Settings whose loss would change DNS answers
 * are not listed: they stay errors.
 */

import { type Path, pathText, quoted, type Report } from './problem.ts';
import { locationAt, type MapTree, type ScalarTree, type Tree } from './tree.ts';

interface Row {
  /** `*` stands for each entry of a list. */
  readonly path: readonly string[];
  /** The meaningless values. Default: all. */
  readonly values?: readonly string[];
  /** What happens instead. */
  readonly message: string;
  readonly remedy: string;
}

const remove = 'remove it';
const addressIsUsed = { values: [''], message: 'is empty, so the address of the server is used', remedy: remove };

const rows: readonly Row[] = [
  {
    path: ['latency_config'],
    message: 'ignored here, as in the original',
    remedy: 'move it to the names with routing_algorithm: latency, or remove it',
  },
  { path: ['geolocation'], message: 'ignored here, as in the original', remedy: 'move it to overwatch.geolocation, or remove it' },
  { path: ['api', 'enable_cors'], message: 'ignored: pages of other sites cannot use the API', remedy: remove },
  { path: ['api', 'cors'], message: 'ignored: pages of other sites cannot use the API', remedy: remove },
  {
    path: ['overwatch', 'dnssec', 'algorithm'],
    values: ['ED25519', 'RSASHA256', 'RSASHA512'],
    message: 'is not supported, so new keys use ECDSAP256SHA256',
    remedy: remove,
  },
  { path: ['overwatch', 'gossip', 'bind_address'], values: [''], message: 'is empty, so 0.0.0.0:7946 is used', remedy: remove },
  { path: ['regions', '*', 'health_check', 'host'], ...addressIsUsed },
  { path: ['regions', '*', 'servers', '*', 'host'], ...addressIsUsed },
  { path: ['agent', 'backends', '*', 'health_check', 'host'], ...addressIsUsed },
];

/** The tree without these settings. Each removed one is reported. */
export function withoutMeaninglessSettings(tree: MapTree, report: Report): MapTree {
  let rest: Tree = tree;
  for (const row of rows) {
    for (const [path, found] of settingsAt(tree, row.path, [])) {
      if (row.values !== undefined && !(found.kind === 'scalar' && row.values.includes(String(found.value)))) continue;
      rest = without(rest, path);
      const value = row.values === undefined || row.values.includes('') ? {} : { value: quoted((found as ScalarTree).value) };
      report({ ...locationAt(tree, path), path: pathText(path), message: row.message, remedy: row.remedy, ...value });
    }
  }
  return rest as MapTree;
}

/** All settings that match the steps, with their paths. */
function* settingsAt(tree: Tree | undefined, [step, ...others]: readonly string[], path: Path): Iterable<readonly [Path, Tree]> {
  if (tree === undefined) return;
  if (step === undefined) yield [path, tree];
  else if (tree.kind === 'map') yield* settingsAt(tree.entries.get(step)?.value, others, [...path, step]);
  else if (tree.kind === 'list' && step === '*') {
    for (const [index, item] of tree.items.entries()) yield* settingsAt(item, others, [...path, index]);
  }
}

function without(tree: Tree, [step, ...others]: Path): Tree {
  if (tree.kind === 'list') return { ...tree, items: tree.items.map((item, index) => (index === step ? without(item, others) : item)) };
  const entry = tree.kind === 'map' ? tree.entries.get(String(step)) : undefined;
  if (tree.kind !== 'map' || entry === undefined) return tree;
  const entries = new Map(tree.entries);
  if (others.length === 0) entries.delete(String(step));
  else entries.set(String(step), { ...entry, value: without(entry.value, others) });
  return { ...tree, entries };
}
