/** A guard reports one reason, but lists every name that it protects, so that a start can keep all of them after one attempt. */
import type { Rejection } from './command.ts';

export function firstWithNames(byName: ReadonlyMap<string, Rejection>): Rejection | undefined {
  const [first] = byName.values();
  return first && { ...first, names: [...byName.keys()] };
}
