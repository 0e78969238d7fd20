/** Kills the process groups of a session on Linux, which has no system call for that. Programs such as `timeout` start their own group. */

import { readdirSync, readFileSync } from 'node:fs';
import { tryOr } from '../base/try-or.ts';

/** Up to so many ids are read one by one instead of all processes. */
const recentIdsMax = 200;
/** A process may start a group during a search. */
const searchesMax = 5;

/** `onlyRecent`: searches only the ids that follow that of the leader. That is fast, but misses processes if the ids wrapped around since. */
export function killSession(leader: number, { onlyRecent }: { readonly onlyRecent: boolean }): void {
  const killed = new Set([leader]);
  for (let search = 0, before = 0; search < searchesMax && killed.size > before; search++) {
    before = killed.size;
    for (const id of (onlyRecent ? idsAfter(leader) : undefined) ?? allIds()) {
      // A process may have ended, or belong to another user.
      const stat = tryOr(() => readFileSync(`/proc/${id}/stat`, 'latin1'), '');
      // The name of the program, in parentheses, may contain anything.
      const [_state, _parent, group = leader, session] = stat
        .slice(stat.lastIndexOf(')') + 2)
        .split(' ', 4)
        .map(Number);
      if (session !== leader || killed.has(group)) continue;
      killed.add(group);
      tryOr(() => process.kill(-group, 'SIGKILL'), false);
    }
  }
}

/** Undefined: too many, or unknown. */
function idsAfter(leader: number): readonly number[] | undefined {
  const length = Number(tryOr(() => readFileSync('/proc/sys/kernel/ns_last_pid', 'latin1'), undefined)) - leader;
  return length >= 0 && length <= recentIdsMax ? Array.from({ length }, (_, index) => leader + 1 + index) : undefined;
}

const allIds = (): readonly number[] =>
  tryOr(() => readdirSync('/proc'), [])
    .map(Number)
    .filter(Number.isInteger);
