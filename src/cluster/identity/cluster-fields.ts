/** The fields of the messages `names` and `names-ack`. See `events/kubernetes/clusters.ts` for their meaning. */
import { clusterCheckTypes, objectKinds } from '../../base/values/vocabulary.ts';
import { clusterLimits } from '../../events/kubernetes/clusters.ts';
import {
  address,
  boolean,
  type Field,
  integer,
  invalid,
  listOf,
  nullable,
  oneOf,
  optional,
  service,
  text,
  wireRecord,
} from './wire-fields.ts';

const { reportedMax, addressesMax, dnsNamesMax, sparesMax, pathBytesMax, weightMax, problemsMax, unservedMax } = clusterLimits;

function matching(field: Field<string>, pattern: RegExp): Field<string> {
  return {
    ...field,
    read(raw) {
      const value = field.read(raw);
      return value !== invalid && pattern.test(value) ? value : invalid;
    },
  };
}

const objectName = (bytesMax: number) => matching(text(1, bytesMax), /^[a-z0-9.-]+$/);

const dnsName = matching(service, /^[^*]/);

const addressOrDnsName: Field<string> = {
  ...address,
  read: (raw) => (address.read(raw) === invalid ? dnsName.read(raw) : address.read(raw)),
};

const clusterName = wireRecord(
  {
    name: service,
    kind: oneOf(objectKinds),
    namespace: objectName(63),
    object: objectName(253),
    isAssigned: boolean,
    addresses: listOf(address, addressesMax),
    dnsNames: listOf(dnsName, dnsNamesMax),
    port: integer(1, 65_535),
    check: oneOf(clusterCheckTypes),
    healthPath: nullable(matching(text(1, pathBytesMax), /^\/[!-~]*$/)),
    weight: integer(0, weightMax),
    draining: nullable(text(1, 512)),
  },
  { spares: optional(listOf(addressOrDnsName, sparesMax)) },
);

const problem = { reason: text(1, 1_000), remedy: text(1, 1_000) };

export const namesFields = {
  /** The kinds that the agent has listed completely. Names of another kind stay as they are. */
  kinds: listOf(oneOf(objectKinds), objectKinds.length),
  names: listOf(clusterName, reportedMax),
  removed: listOf(service, reportedMax),
  /** Set if `names` has all names greater than `after` and up to `through`, compared as text. Null: no bound on that side. */
  range: nullable(wireRecord({ after: nullable(service), through: nullable(service) })),
  problems: listOf(wireRecord(problem), problemsMax),
};

/** Null, unless the message had no names, removals or range. */
export const unservedNames = nullable(listOf(wireRecord({ name: service, ...problem }), unservedMax));
