/** Merges lists of changes that have the newest first. The first list keeps its order, and a change that several lists have appears once. */
export function mergedChanges<Change extends { readonly id: string; readonly at: string }>(
  first: readonly Change[],
  others: readonly Change[] = [],
): Change[] {
  const all = [...first];
  for (const change of others) {
    if (all.some(({ id }) => id === change.id)) continue;
    const older = all.findIndex(({ at }) => at < change.at);
    all.splice(older < 0 ? all.length : older, 0, change);
  }
  return all;
}
