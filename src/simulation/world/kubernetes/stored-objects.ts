/**
 * The objects of a simulated cluster, as etcd keeps them: each change has the next version, and only the latest changes are remembered.
 * They outlive the process of the API server.
 */

export interface ApiObject {
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    /** These three are set when the object is stored. */
    readonly uid?: string;
    readonly creationTimestamp?: string;
    readonly resourceVersion?: string;
  };
  readonly [field: string]: unknown;
}

export interface ObjectChange {
  readonly version: number;
  /** Such as `services`. */
  readonly resource: string;
  readonly key: string;
  /** Undefined: it did not exist, or no longer does. */
  readonly before: ApiObject | undefined;
  readonly after: ApiObject | undefined;
}

/** A key is `NAMESPACE/NAME`, with an empty namespace for an object that has none. */
export interface StoredObjects {
  version(): number;
  get(resource: string, key: string): ApiObject | undefined;
  /** Creates or replaces it, and returns it as it is stored. */
  put(resource: string, object: ApiObject): ApiObject;
  remove(resource: string, key: string): void;
  /** The objects as they were at a version, ordered by key. Undefined: the version has expired. */
  listAt(resource: string, version: number): readonly ApiObject[] | undefined;
  /** Undefined: the version has expired. */
  changesAfter(version: number): readonly ObjectChange[] | undefined;
  /** Returns a function that removes the listener. */
  onChange(listener: (change: ObjectChange) => void): () => void;
  /** Call it when the API server has ended: a process that is killed removes none. */
  readonly dropListeners: () => void;
}

/** A leader renews its Lease so often in five minutes, which is how long etcd remembers. */
const changesMax = 100;

export const storedKey = ({ metadata }: ApiObject): string => `${metadata.namespace ?? ''}/${metadata.name}`;

export function createStoredObjects(now: () => number, uuid: () => string): StoredObjects {
  const resources = new Map<string, Map<string, ApiObject>>();
  const listeners = new Set<(change: ObjectChange) => void>();
  const changes: ObjectChange[] = [];
  let version = 1;
  const objectsOf = (resource: string) => resources.getOrInsertComputed(resource, () => new Map<string, ApiObject>());
  const changesAfter = (from: number) => (version - from > changes.length ? undefined : changes.filter((one) => one.version > from));

  function record(resource: string, key: string, after: ApiObject | undefined): void {
    const change = { version: ++version, resource, key, before: objectsOf(resource).get(key), after };
    setOrDelete(objectsOf(resource), key, after);
    if (changes.push(change) > changesMax) changes.shift();
    for (const listener of listeners) listener(change);
  }

  return {
    version: () => version,
    get: (resource, key) => objectsOf(resource).get(key),
    put(resource, object) {
      const key = storedKey(object);
      const { uid = uuid(), creationTimestamp = wholeSeconds(now()) } = objectsOf(resource).get(key)?.metadata ?? {};
      const stored = { ...object, metadata: { ...object.metadata, uid, creationTimestamp, resourceVersion: String(version + 1) } };
      record(resource, key, stored);
      return stored;
    },
    remove(resource, key) {
      if (objectsOf(resource).has(key)) record(resource, key, undefined);
    },
    listAt(resource, at) {
      const later = changesAfter(at);
      if (later === undefined) return undefined;
      const objects = new Map(objectsOf(resource));
      for (const change of later.reverse()) if (change.resource === resource) setOrDelete(objects, change.key, change.before);
      return [...objects].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, object]) => object);
    },
    changesAfter,
    dropListeners: () => listeners.clear(),
    onChange(listener) {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}

const wholeSeconds = (time: number): string => new Date(time).toISOString().replace(/\.\d+/, '');

function setOrDelete(objects: Map<string, ApiObject>, key: string, object: ApiObject | undefined): void {
  if (object === undefined) objects.delete(key);
  else objects.set(key, object);
}
