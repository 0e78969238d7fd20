/** The reference of event types, from the catalogue: its meanings and schemas, and the comments of their fields. */
import { readdirSync } from 'node:fs';
import { z } from 'zod';
import { catalogue } from '../../src/events/event.ts';
import { schemaComments } from '../schema-comments.ts';
import { generatedNote, markdownTable, plainText } from './markdown.ts';

type Schema = z.core.JSONSchema.JSONSchema;

const folder = new URL('../../src/events/', import.meta.url);

/** An object with more fields than this is a configuration or a part of the state, which would fill pages. */
const nestedFieldsMax = 24;
/** Programs rely on all fields of these types, however many they have. */
const listedWhole = ['requests.counted'];

const alternativesOf = (schema: Schema): readonly Schema[] => (schema.anyOf ?? schema.oneOf)?.flatMap(alternativesOf) ?? [schema];
const itemsOf = ({ items }: Schema): Schema | undefined => (typeof items === 'object' && !Array.isArray(items) ? items : undefined);

function typeText(schema: Schema): string {
  const texts = alternativesOf(schema).flatMap((each) => {
    const values = each.enum ?? (each.const === undefined ? undefined : [each.const]);
    if (values !== undefined) return values.map((value) => `\`${value}\``);
    const items = itemsOf(each);
    return items === undefined ? (each.type ?? 'any') : `list of ${typeText(items)}`;
  });
  return [...new Set(texts)].join(', ');
}

interface Field {
  readonly path: string;
  readonly type: string;
}

/** In a union, the first alternative with a field describes it. */
function fieldsOf(schema: Schema, path: string, max: number): readonly Field[] {
  const fields = alternativesOf(schema).flatMap((each) => {
    const items = itemsOf(each);
    if (items !== undefined) return fieldsOf(items, `${path}[]`, max);
    return (Object.entries(each.properties ?? {}) as [string, Schema][]).flatMap(([name, value]) => {
      const nested = fieldsOf(value, `${path}.${name}`, max);
      const type = `${typeText(value)}${each.required?.includes(name) ? '' : '; optional'}`;
      return [{ path: `${path}.${name}`, type }, ...(nested.length > max ? [] : nested)];
    });
  });
  return fields.filter((field, index) => fields.findIndex((other) => other.path === field.path) === index);
}

const envelope = [
  ['`position`', 'The number of the event in the log of this node, from 1 on and without gaps'],
  ['`at`', 'Its time in milliseconds since 1970, which never decreases. Times in `data` have the same unit'],
  ['`node`', 'The node that recorded it'],
  ['`type`', 'One of the types below. A later release can add types and fields'],
  ['`v`', 'The version of `data`. The API returns old events in the newest version too'],
  ['`actor`', 'Optional: the `kind`, `name` and `address` of the person or program that caused it'],
  ['`request`', 'Optional: the idempotency `key` of the request, and a `digest` of its content'],
  ['`cause`', 'Optional: the position of the event that led to this one'],
  ['`data`', 'The fields of its type'],
];

export function eventReference(): string {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
  const comments = schemaComments(files.sort().map((name) => new URL(name, folder)));
  const sections = catalogue
    .toSorted((a, b) => Number(a.type > b.type) - Number(a.type < b.type))
    .flatMap(({ type, meaning, data }) => {
      const max = listedWhole.includes(type) ? Infinity : nestedFieldsMax;
      const fields = fieldsOf(z.toJSONSchema(data, { io: 'input', unrepresentable: 'any' }), '', max);
      // A checkpoint has the whole state, whose details are of use only to a replay.
      const shown = type === 'log.checkpoint' ? fields.filter(({ path }) => path.lastIndexOf('.') === 0) : fields;
      const rows = shown.map((field) => [
        `\`${field.path.slice(1)}\``,
        field.type,
        plainText(comments.get(`${type}:${field.path}`)?.comment ?? ''),
      ]);
      return [`## ${type}`, plainText(meaning), ...(rows.length === 0 ? [] : [markdownTable(['field', 'type', 'note'], rows)])];
    });
  const parts = [
    '# Event types',
    'Look up an event that you have received from [the API](api.md#events) or from `opengslb events`. Events record what was observed or requested. ' +
      'A failover is an effect of them, which [the stream sends as a change](following-events.md). Every event has these fields:',
    generatedNote('src/events'),
    markdownTable(['field', 'meaning'], envelope),
    'The tables below list the fields of `data`. Large objects with settings have the fields of [the configuration](configuration.md), which are not repeated here.',
    ...sections,
  ];
  return `${parts.join('\n\n')}\n`;
}
