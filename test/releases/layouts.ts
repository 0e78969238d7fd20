/**
 * The layout of everything that is stored, as lines of text, and the rule that a recorded layout never changes. Settings are the exception,
 * because they are part of several events: they may gain optional keys and values, which no stored event contains.
 */
import { z } from 'zod';
import { termValue } from '../../src/cluster/leases/etcd-leases.ts';
import { membershipRecord } from '../../src/cluster/recovery/membership-record.ts';
import { backupHeader, backupHeaderV1 } from '../../src/engine/backup/backup-file.ts';
import { snapshotHeader } from '../../src/engine/snapshots.ts';
import { bundleEnd, bundleEndV1, bundleHeader } from '../../src/events/bundle.ts';
import { domainSettings, regionSettings } from '../../src/events/configuration/runtime-changes.ts';
import type { EventDefinition } from '../../src/events/define-event.ts';
import { actor, catalogue, idempotencyKey } from '../../src/events/event.ts';
import { configuration } from '../../src/events/settings/configuration.ts';
import { healthCheck } from '../../src/events/settings/health-check.ts';
import { monitorSettings } from '../../src/events/settings/monitor.ts';
import { type EventVersion, openCatalogue } from '../../src/events/versions.ts';
import { drainsSchema } from '../../src/nodes/agent/backends/drains.ts';
import { pinsSchema } from '../../src/nodes/agent/state-folder.ts';
import { note } from '../../src/outputs/notifications/lease-note.ts';

export type Layouts = Record<string, readonly string[]>;

const settings = new Map<unknown, string>([
  [configuration, 'settings of a node'],
  [healthCheck, 'settings of a health check'],
  [domainSettings, 'settings of a domain'],
  [regionSettings, 'settings of a region'],
  [monitorSettings, 'settings of a monitor'],
]);

const others = {
  'actor of an event': actor,
  'idempotency key of an event': idempotencyKey,
  'snapshot header v1': snapshotHeader,
  'bundle header v1': bundleHeader,
  'bundle end v1': bundleEndV1,
  'bundle end v2': bundleEnd,
  'backup header v1': backupHeaderV1,
  'backup header v2': backupHeader,
  'membership record v1': membershipRecord,
  'agent state: drains.json': drainsSchema,
  'agent state: overwatches.json': pinsSchema,
  'sent notifications v1': note,
  'lease in etcd': termValue,
};

export function currentLayouts(): Layouts {
  const named = [...Object.entries(others), ...[...settings].map(([schema, name]) => [name, schema as z.ZodType] as const)];
  return { ...eventLayouts(catalogue), ...Object.fromEntries(named.map(([name, schema]) => [name, linesOf(schema)])) };
}

export const eventVersions = (definitions: readonly EventDefinition[]): readonly EventVersion[] =>
  definitions.flatMap((definition) => openCatalogue([definition]).byType(definition.type) ?? []);

export const layoutName = ({ type, v }: EventVersion): string => `event ${type} v${v}`;

export function eventLayouts(definitions: readonly EventDefinition[]): Layouts {
  return Object.fromEntries(eventVersions(definitions).map((version) => [layoutName(version), eventLines(version)]));
}

/** The log stores the fields of an event and of its rows by position. All other objects are maps with sorted keys, and have no order. */
export function eventLines(version: EventVersion, schema = jsonSchemaOf(version.data)): readonly string[] {
  const order = ({ fields, rows }: EventVersion) =>
    fields.map((field, index) => (rows[index] === undefined ? field : `${field}[${rows[index].fields.join(' ')}]`)).join(' ');
  const earlier = version.earlier === undefined ? [] : [`earlier order ${order(version.earlier)}`];
  return [`code ${version.code}`, `order ${order(version)}`, ...earlier, ...schemaLines(schema)];
}

export type Schema = z.core.JSONSchema.JSONSchema;

/** Settings inside it have a title, because they have layouts of their own. */
export function jsonSchemaOf(root: z.ZodType): Schema {
  const override = ({ zodSchema, jsonSchema }: { zodSchema: unknown; jsonSchema: Schema }) => {
    if (zodSchema !== root && settings.has(zodSchema)) jsonSchema.title = settings.get(zodSchema) as string;
  };
  return z.toJSONSchema(root, { io: 'input', unrepresentable: 'any', override });
}

export const linesOf = (root: z.ZodType): readonly string[] => schemaLines(jsonSchemaOf(root));

/**
 * `PATH is TYPE` and `PATH = VALUE` for what is accepted, `PATH RULE: VALUE` for each restriction. Alternatives share their path, except
 * objects, so that a line stays the same when an alternative is added.
 */
function schemaLines(root: Schema): readonly string[] {
  const lines = new Set<string>();
  function add(path: string, schema: Schema): void {
    const { type, properties = {}, required = [], items, additionalProperties, propertyNames, anyOf, oneOf, ...rest } = schema;
    const { const: only, enum: values = only === undefined ? [] : [only], description, $schema, $defs, $ref, title, ...rules } = rest;
    if (title !== undefined) {
      lines.add(`${path} is ${title}`);
      return;
    }
    const { default: _given, ...limits } = rules;
    const alternatives = anyOf ?? oneOf ?? [];
    const objects = alternatives.filter((each) => each.properties !== undefined);
    for (const each of alternatives) add(objects.includes(each) && objects.length > 1 ? `${path}(${tagOf(each)})` : path, each);
    for (const value of values) lines.add(`${path} = ${JSON.stringify(value)}`);
    if (values.length === 0)
      for (const each of [type ?? (alternatives.length === 0 ? 'anything' : [])].flat()) lines.add(`${path} is ${each}`);
    for (const [rule, value] of Object.entries(limits)) lines.add(`${path} ${rule}: ${JSON.stringify(value)}`);
    for (const [key, inner] of Object.entries(properties as Record<string, Schema>)) {
      // A default is written into new events, and is missing in stored ones.
      if (required.includes(key) || 'default' in inner) lines.add(`${path} has: ${key}`);
      add(`${path}.${key}`, inner);
    }
    for (const [step, inner] of Object.entries({ '[]': items, '.*': additionalProperties, '.<key>': propertyNames }))
      if (typeof inner === 'object') add(`${path}${step}`, inner as Schema);
  }
  add('$', root);
  return [...lines].sort();
}

/** The value that tells an object from its alternatives, or its required keys. */
function tagOf({ properties = {}, required = [] }: Schema): string {
  const tag = Object.values(properties as Record<string, Schema>).find((each) => each.const !== undefined)?.const;
  return String(tag ?? required.join(','));
}

/** zod validates IPv6 with the parser of URLs. Its pattern only describes that format, and differs between its versions. */
const describesIpv6 = (line: string): boolean => /^\S+ pattern: "\^\(+\[0-9a-fA-F\]\{1,4\}:\)/.test(line);

/** One sentence for each recorded layout that has changed. */
export function layoutProblems(release: string, recorded: Layouts, current: Layouts): readonly string[] {
  return Object.entries(recorded).flatMap(([name, lines]) => {
    const now = current[name];
    if (now === undefined) return [`${name} is gone, but release ${release} stored it. Keep it, and add a version beside it.`];
    const isSettings = name.startsWith('settings');
    const [before, after] = [new Set(lines), new Set(now)];
    const removed = lines.filter((line) => !after.has(line) && !describesIpv6(line) && !(isSettings && isRule(line)));
    const added = now.filter((line) => !before.has(line) && !describesIpv6(line) && !(isSettings && acceptsStored(line, lines)));
    if (removed.length + added.length === 0) return [];
    const changes = [...removed.map((line) => `\n  - ${line}`), ...added.map((line) => `\n  + ${line}`)].slice(0, 10).join('');
    return [`${name} was edited, but release ${release} stored it. ${isSettings ? settingsRemedy : remedy}${changes}`];
  });
}

/** The same for the first release, of which only codes and orders are recorded. Its order is the earlier one, if a version has two. */
export function orderProblems(release: string, recorded: Layouts, current: Layouts): readonly string[] {
  function ordersOf(lines: readonly string[]): readonly string[] {
    const earlier = lines.find((line) => line.startsWith('earlier order '))?.replace('earlier ', '');
    return lines.filter((line) => /^(?:code|order) /.test(line)).map((line) => (line.startsWith('order') ? (earlier ?? line) : line));
  }
  return layoutProblems(release, recorded, Object.fromEntries(Object.entries(current).map(([name, lines]) => [name, ordersOf(lines)])));
}

const remedy =
  'Undo the edit and add a version: keep this layout, and convert it when it is read (for an event, in `older` with an `upcast`).';
const settingsRemedy =
  'Settings may only gain values, and optional keys whose default is applied where they are used. For anything else, add a version ' +
  'of each event that contains them, with an `upcast`.';

const rulePattern = /^(\S+) (\w+): (.*)$/;
const isRule = (line: string) => rulePattern.test(line);

/** Whether all that the recorded lines accept is still valid with this new line. */
function acceptsStored(line: string, recorded: readonly string[]): boolean {
  const [, path, rule = '', value] = rulePattern.exec(line) ?? [];
  const ofPath = recorded.filter((each) => each.startsWith(`${path} `));
  if (path === undefined || !ofPath.some((each) => each.includes(` is ${restrictedType(rule)}`))) return true;
  const limit = Number(ofPath.find((each) => each.startsWith(`${path} ${rule}: `))?.split(': ')[1]);
  return /min/i.test(rule) ? Number(value) <= limit : /max/i.test(rule) && Number(value) >= limit;
}

/** Empty: a number of any type. */
function restrictedType(rule: string): string {
  if (rule === 'has') return 'object';
  if (rule.endsWith('Items')) return 'array';
  return /imum$/.test(rule) ? '' : 'string';
}
