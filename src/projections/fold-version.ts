/**
 * The version of the projections. A snapshot stores their result; snapshots of another version are ignored.
 *
 * Raise it with every change after which the same events give another state, or the state has another structure: a new
 * field, a new rule, a fixed bug. An unnecessary increase costs one replay at the next start. Without a necessary one,
 * a node serves outdated results until its events are replayed. The test beside the projections detects a changed
 * structure, but not a changed rule.
 */
export const foldVersion = 83;
