/**
 * Reads the label and the annotations of an object. A mistake never removes a name:
 *
 *     value                                   result
 *     valid, or absent                        the value, or the default
 *     invalid, object was read before         the last good value
 *     invalid, object is new to this process  `unknown`: the names are reported without a load balancer, so overwatches keep theirs
 */
import { closestMatch } from '../../../../base/closest-match.ts';
import { canonicalAddress } from '../../../../base/values/addresses.ts';
import { serviceName } from '../../../../base/values/scalars.ts';
import { clusterCheckTypes } from '../../../../base/values/vocabulary.ts';
import { type ClusterName, clusterLimits } from '../../../../events/kubernetes/clusters.ts';
import { enabledLabel, type LabelledObject } from '../objects.ts';
import { type AddWarning, quotedValue } from '../warning.ts';

interface Values {
  readonly hosts: readonly string[];
  readonly address: readonly string[];
  readonly port: number;
  readonly weight: number;
  readonly check: ClusterName['check'];
  readonly 'health-path': string;
  readonly readiness: boolean;
}
type Key = keyof Values;

export interface ObjectSettings {
  /** Undefined: unknown. */
  readonly isEnabled: boolean | undefined;
  readonly values: Partial<Values>;
  readonly unknown: readonly Key[];
}

/** The canonical form of a name or wildcard. Undefined if it is none, or looks like an IPv4 address. */
export function canonicalHost(text: string): string | undefined {
  const name = serviceName.safeParse(text).data;
  return name === undefined || /(^|\.)\d+$/.test(name) ? undefined : name;
}

/** The canonical form of the address or host name of a load balancer. */
export function canonicalTarget(text: string): string | undefined {
  return canonicalAddress(text) ?? (text.includes('*') ? undefined : canonicalHost(text));
}

const entriesOf = (text: string) => text.split(',').flatMap((entry) => entry.trim() || []);

function parseList(text: string, canonical: (entry: string) => string | undefined): readonly string[] | undefined {
  const entries = entriesOf(text);
  const valid = entries.flatMap((entry) => canonical(entry) ?? []);
  return valid.length > 0 && valid.length === entries.length ? valid : undefined;
}

function parseInteger(text: string, min: number, max: number): number | undefined {
  return /^\d+$/.test(text) && Number(text) >= min && Number(text) <= max ? Number(text) : undefined;
}

const parseBoolean = (text: string) => (text === 'true' || text === 'false' ? text === 'true' : undefined);

const { weightMax, pathBytesMax } = clusterLimits;

const forms: { readonly [K in Key]: { readonly expected: string; parse(text: string): Values[K] | undefined } } = {
  hosts: { expected: 'DNS names with commas between them', parse: (text) => parseList(text, canonicalHost) },
  address: { expected: 'IP addresses or host names with commas between them', parse: (text) => parseList(text, canonicalTarget) },
  port: { expected: 'a port from 1 to 65535', parse: (text) => parseInteger(text, 1, 65_535) },
  weight: { expected: `a whole number from 0 to ${weightMax}`, parse: (text) => parseInteger(text, 0, weightMax) },
  check: { expected: 'http, https or tcp', parse: (text) => clusterCheckTypes.find((type) => type === text) },
  'health-path': {
    expected: `a path such as /healthz, of at most ${pathBytesMax} ASCII characters without spaces`,
    parse: (text) => (/^\/[!-~]*$/.test(text) && text.length <= pathBytesMax ? text : undefined),
  },
  readiness: { expected: '"true" or "false"', parse: parseBoolean },
};
const keys = Object.keys(forms) as readonly Key[];

const nearestKey = (written: string) => closestMatch(written.slice(written.indexOf('/') + 1), keys) as Key | undefined;
const consequence = (hasLastGood: boolean) => (hasLastGood ? 'The last valid value applies' : 'DNS stays as it is for this object');

function readLabel({ enabled }: LabelledObject, before: ObjectSettings | undefined, warn: AddWarning): boolean | undefined {
  const isEnabled = parseBoolean(enabled);
  if (isEnabled !== undefined) return isEnabled;
  const text = `The label ${enabledLabel} is ${quotedValue(enabled)}. ${consequence(before?.isEnabled !== undefined)}`;
  warn('InvalidLabel', enabledLabel, text, 'Set it to "true" or "false"');
  return before?.isEnabled;
}

/** Returns the keys that were probably meant. */
function warnOfUnknownKeys({ annotations, otherLabels }: LabelledObject, warn: AddWarning): readonly Key[] {
  for (const label of otherLabels) {
    warn('InvalidLabel', label, `The label ${label} has no effect`, `Remove it, or write an annotation: the only label is ${enabledLabel}`);
  }
  return Object.keys(annotations).flatMap((written) => {
    if (keys.some((key) => written === `opengslb/${key}`)) return [];
    const nearest = nearestKey(written);
    const remedy = nearest === undefined ? `Remove it, or use one of opengslb/${keys.join(', opengslb/')}` : `Write opengslb/${nearest}`;
    warn('UnknownAnnotation', written, `The annotation ${written} is unknown`, remedy);
    return nearest ?? [];
  });
}

export function readObjectSettings(object: LabelledObject, before: ObjectSettings | undefined, warn: AddWarning): ObjectSettings {
  const isEnabled = readLabel(object, before, warn);
  if (isEnabled === false) return { isEnabled, values: {}, unknown: keys };
  const meant = warnOfUnknownKeys(object, warn);
  const values: Partial<Values> = {};
  const unknown: Key[] = [];

  function read(key: Key, text: string | undefined): Values[Key] | undefined {
    if (text === undefined) return meant.includes(key) ? before?.values[key] : undefined;
    const value = forms[key].parse(text.trim());
    if (value !== undefined) return value;
    const hasLastGood = before !== undefined && !before.unknown.includes(key);
    const effect = key === 'hosts' ? 'Its valid names apply' : consequence(hasLastGood);
    warn('InvalidAnnotation', key, `The annotation opengslb/${key} is ${quotedValue(text)}. ${effect}`, `Write ${forms[key].expected}`);
    if (key === 'hosts') return withValidHosts(before?.values.hosts, text);
    if (!hasLastGood) unknown.push(key);
    return before?.values[key];
  }

  for (const key of keys) {
    const text = object.annotations[`opengslb/${key}`];
    if (key !== 'hosts' || object.kind === 'Service') {
      const value = read(key, text);
      if (value !== undefined) Object.assign(values, { [key]: value });
    } else if (text !== undefined) {
      warn('IgnoredAnnotation', key, 'The annotation opengslb/hosts applies only to a Service', 'Write the hosts in the spec');
    }
  }
  if (values.check === 'tcp' && values['health-path'] !== undefined) {
    const remedy = 'Remove it, or set opengslb/check to http or https';
    warn('IgnoredAnnotation', 'health-path', 'The annotation opengslb/health-path does not apply to a tcp check', remedy);
  }
  return { isEnabled, values, unknown };
}

/** One mistaken entry neither blocks the others, nor removes the name that it was before. */
function withValidHosts(before: readonly string[] = [], text: string): readonly string[] {
  return [...new Set([...before, ...entriesOf(text).flatMap((entry) => canonicalHost(entry) ?? [])])];
}
