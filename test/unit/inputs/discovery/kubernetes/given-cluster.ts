/** The claims and the name table, fed with objects as a watch would. Each name that changes must be valid for messages and events. */
import assert from 'node:assert/strict';
import { objectKinds } from '../../../../../src/base/values/vocabulary.ts';
import { namesFields } from '../../../../../src/cluster/identity/cluster-fields.ts';
import { clusterName } from '../../../../../src/events/kubernetes/clusters.ts';
import { createClusterClaims } from '../../../../../src/inputs/discovery/kubernetes/names/cluster-claims.ts';
import { type ClusterView, createNameTable } from '../../../../../src/inputs/discovery/kubernetes/names/name-table.ts';
import { createOwnership } from '../../../../../src/inputs/discovery/kubernetes/names/ownership.ts';
import type { ResourceName } from '../../../../../src/inputs/discovery/kubernetes/resources.ts';
import type { ObjectWarning } from '../../../../../src/inputs/discovery/kubernetes/warning.ts';
import { type BuiltObject, service, slice } from '../../../../support/kubernetes/source-objects.ts';

interface Settings {
  readonly assignments?: Readonly<Record<string, readonly string[]>>;
  readonly holders?: Readonly<Record<string, string>>;
  readonly kinds?: ClusterView['kinds'];
}

export const web = [service('web'), slice('web-1', 'web')];

/** Objects are as old as their first appearance. */
export function givenCluster(objects: readonly BuiltObject[], { assignments = {}, holders = {}, kinds = objectKinds }: Settings = {}) {
  const topics = new Map<string, readonly ObjectWarning[]>();
  const created = new Map<string, object>();
  const stored = [holders];
  const view = { now: 0, kinds, areEndpointsCurrent: true };
  let [count, computed] = [0, 0];
  const setWarnings = (topic: string, warnings: readonly ObjectWarning[]) => {
    computed += 1;
    topics.set(topic, warnings);
  };
  const index = createClusterClaims(setWarnings, () => {});
  const ownership = createOwnership(new Map(Object.entries(assignments)), { read: () => holders, write: (next) => stored.push(next) });
  const table = createNameTable(index, ownership, setWarnings);
  const idOf = ({ kind, metadata }: BuiltObject) => `${kind} ${metadata.namespace} ${metadata.name}`;
  const storeOf = ({ kind }: BuiltObject) => index.stores[`${kind.toLowerCase()}${kind === 'Ingress' ? 'es' : 's'}` as ResourceName];

  function rawOf(object: BuiltObject): unknown {
    if (!created.has(idOf(object))) created.set(idOf(object), { uid: `${++count}`, creationTimestamp: new Date(count * 1_000) });
    return JSON.parse(JSON.stringify({ ...object, metadata: { ...object.metadata, ...created.get(idOf(object)) } }));
  }

  /** Returns the names that changed. */
  function update(change: Partial<ClusterView> = {}): readonly string[] {
    const changed = table.update(Object.assign(view, change));
    for (const name of changed.flatMap((host) => table.names.get(host) ?? [])) {
      assert.deepEqual(namesFields.names.read(namesFields.names.write([name])), [clusterName.parse(name)]);
    }
    return changed;
  }

  function put(...changed: readonly BuiltObject[]): readonly string[] {
    for (const object of changed) storeOf(object).put(rawOf(object));
    return update();
  }

  const all = () => [...topics.values()].flat();
  put(...objects);
  return {
    table,
    index,
    stored,
    rawOf,
    update,
    put,
    remove(...removed: readonly BuiltObject[]) {
      for (const object of removed) {
        storeOf(object).remove(rawOf(object));
        created.delete(idOf(object));
      }
      return update();
    },
    wait: (ms: number) => update({ now: view.now + ms }),
    hosts: () => [...table.names.keys()].sort(),
    /** Compares the given fields. */
    expect(host: string, fields: object) {
      const name = table.names.get(host);
      assert.deepEqual(name, { ...name, ...fields });
    },
    /** `namespace/object reason` */
    reasons: () =>
      all()
        .map(({ object, reason }) => `${object.namespace}/${object.name} ${reason}`)
        .sort(),
    texts: () =>
      all()
        .map(({ text, remedy }) => `${text}. ${remedy}.`)
        .join('\n'),
    /** How many objects and hosts were computed. */
    computed: () => computed,
  };
}
