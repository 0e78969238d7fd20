/** Warns the objects of the names that overwatches do not answer with this cluster: once for a name, however many overwatches list it. */
import { clusterLimits, type UnservedName } from '../../../events/kubernetes/clusters.ts';
import type { ObjectEvents } from './object-events.ts';
import type { ObjectReference } from './objects.ts';

export interface UnservedNames {
  /** Replaces the list of the overwatch. */
  set(overwatch: string, names: readonly UnservedName[]): void;
  /** Call it when the objects of a name may have changed. */
  refresh(name: string): void;
}

const sentence = (text: string) => text.replace(/\.$/, '').replace(/^[a-z]+ /, (word) => word.charAt(0).toUpperCase() + word.slice(1));

export function trackUnservedNames(
  events: Pick<ObjectEvents, 'set' | 'forget'>,
  objectsOf: (name: string) => readonly ObjectReference[],
): UnservedNames {
  const lists = new Map<string, ReadonlyMap<string, UnservedName>>();

  function refresh(name: string, mayBeCutOff = false): void {
    const overwatches = [...lists.keys()].filter((overwatch) => lists.get(overwatch)?.has(name)).sort();
    const entry = lists.get(overwatches[0] ?? '')?.get(name);
    const topic = `unserved ${name}`;
    if (entry !== undefined) {
      const text = `${name} is not answered with the current load balancer of this cluster by ${overwatches.join(', ')}: ${entry.reason.replace(/\.$/, '')}`;
      const warning = { reason: 'NotServed', subject: '', text, remedy: sentence(entry.remedy) } as const;
      const warnings = objectsOf(name).map((object) => ({ ...warning, object }));
      events.set(topic, warnings);
    } else if (mayBeCutOff) events.forget(topic);
    else events.set(topic, []);
  }

  return {
    set(overwatch, names) {
      const before = lists.get(overwatch)?.keys() ?? [];
      if (names.length === 0) lists.delete(overwatch);
      else lists.set(overwatch, new Map(names.map((entry) => [entry.name, entry])));
      for (const name of new Set([...before, ...names.map((entry) => entry.name)]))
        refresh(name, names.length >= clusterLimits.unservedMax);
    },
    refresh,
  };
}
