/**
 * Generates docs/configuration.md from the configuration schema.
 *
 *     node --import tsx scripts/configuration-reference.ts
 *
 * Types, defaults and ranges are read from the schema, descriptions from its comments, and the effects of higher and lower
 * values from `configuration-notes.ts`. A numeric setting without a note is an error.
 */
import { readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { z } from 'zod';
import { restartRequired } from '../src/configuration/restart-required.ts';
import { configuration } from '../src/events/settings/configuration.ts';
import { backendCheck, healthCheck } from '../src/events/settings/health-check.ts';
import { laterSettings, ownSettings, tuningNotes } from './configuration-notes.ts';
import { type SourceField, schemaComments } from './schema-comments.ts';

const folder = new URL('../src/events/settings/', import.meta.url);
/** The files with the schema. */
export const sources = readdirSync(folder).map((name) => new URL(name, folder));
export const target = new URL('../docs/configuration.md', import.meta.url);
const template = new URL('./configuration-introduction.md', import.meta.url);

export interface Setting {
  readonly path: string;
  readonly type: string;
  /** Default value; undefined: none, or described in the sentence. */
  readonly byDefault: string | undefined;
  readonly isNeeded: boolean;
  readonly range: string;
  /** The record types that have this field, if the list contains several types. */
  readonly kinds: readonly string[];
  /** Whether it is a quantity, which can be higher or lower. */
  readonly isAmount: boolean;
  readonly sentence: string;
}

/** The parts of zod's schema definition that are used here. */
interface Definition {
  readonly type: string;
  readonly innerType?: z.core.$ZodType;
  readonly defaultValue?: unknown;
  readonly in?: z.core.$ZodType;
  readonly out?: z.core.$ZodType;
  readonly element?: z.core.$ZodType;
  readonly valueType?: z.core.$ZodType;
  readonly options?: readonly z.core.$ZodType[];
  readonly shape?: Readonly<Record<string, z.core.$ZodType>>;
  readonly entries?: Readonly<Record<string, string>>;
  readonly values?: readonly unknown[];
}

const definitionOf = (schema: z.core.$ZodType) => schema._zod.def as unknown as Definition;

interface Unwrapped {
  readonly schema: z.core.$ZodType;
  readonly byDefault: unknown;
  readonly isNeeded: boolean;
}

/** Removes the wrappers for optional values and defaults. */
function unwrap(schema: z.core.$ZodType): Unwrapped {
  let [current, byDefault, isNeeded]: [z.core.$ZodType, unknown, boolean] = [schema, undefined, true];
  for (;;) {
    const { type, innerType, defaultValue, in: input, out } = definitionOf(current);
    if (type === 'default' || type === 'prefault') byDefault ??= defaultValue;
    if (type === 'default' || type === 'prefault' || type === 'optional') isNeeded = false;
    const next =
      innerType ??
      (type === 'pipe' ? (definitionOf(input as z.core.$ZodType).type === 'transform' ? out : pipeEnd(input, out)) : undefined);
    if (next === undefined) return { schema: current, byDefault, isNeeded };
    current = next;
  }
}

/** If a normalized text must be one of a list, the list describes it better. */
function pipeEnd(input: z.core.$ZodType | undefined, out: z.core.$ZodType | undefined): z.core.$ZodType | undefined {
  return out !== undefined && definitionOf(out).type === 'enum' ? out : input;
}

const shapeNames: Readonly<Record<string, string>> = {
  duration: 'duration',
  bleedDuration: 'duration',
  listenAddress: 'address and port',
  listenAddresses: 'address and port, or a list',
  domainName: 'DNS name',
  serviceName: 'DNS name or wildcard',
  address: 'IP address',
  addressBesideName: 'IP address',
  port: 'port',
  path: 'path',
  token: 'secret text',
  cidr: 'network',
  byteSize: 'bytes',
  statusRange: 'status or range',
  hostTarget: 'DNS name',
  hostTargetOrNone: 'DNS name or `.`',
  hostTargetOrOwner: 'DNS name or `.`',
};

/** Returns all settings of a schema in its order. A field of several record types is listed once. */
export function settingsOf(root: z.core.$ZodType, comments: ReadonlyMap<string, SourceField>): readonly Setting[] {
  const settings = new Map<string, Setting>();

  function visit(schema: z.core.$ZodType, path: string): void {
    const { schema: inner } = unwrap(schema);
    const kind = kindOf(inner);
    if (path.endsWith('health_check')) return;
    const { shape, element, valueType, options } = definitionOf(inner);
    if (element !== undefined) visit(element, `${path}[]`);
    if (valueType !== undefined) visit(valueType, `${path}.*`);
    for (const option of options ?? []) visit(option, path);
    for (const [name, field] of Object.entries(shape ?? {})) {
      const fieldPath = path === '' ? name : `${path}.${name}`;
      const known = settings.get(fieldPath);
      const found = settingAt(fieldPath, field, comments.get(fieldPath));
      settings.set(fieldPath, {
        ...found,
        ...known,
        type: joined(known?.type ?? found.type, found.type),
        kinds: [...(known?.kinds ?? []), ...kind],
      });
      visit(field, fieldPath);
    }
  }

  visit(root, '');
  return [...settings.values()];
}

/** The record type of a schema with a fixed `type`, such as `MX`. */
function kindOf(schema: z.core.$ZodType): readonly string[] {
  const type = definitionOf(schema).shape?.type;
  const { type: kind, values = [] } = type === undefined ? { type: '' } : definitionOf(type);
  return kind === 'literal' ? values.map(String) : [];
}

const joined = (a: string, b: string) => [...new Set([...a.split(', '), ...b.split(', ')])].join(', ');

function settingAt(path: string, field: z.core.$ZodType, { comment = '', shape }: Partial<SourceField> = {}): Setting {
  const { schema, byDefault, isNeeded } = unwrap(field);
  const isList = definitionOf(schema).type === 'array';
  const word = shape === undefined ? undefined : shapeNames[shape];
  const isDuration = word === 'duration';
  const range = isDuration ? leastOf(schema, '0s') : word === 'bytes' ? leastOf(schema, 1) : rangeText(limitsOf(schema));
  const type = word === undefined ? typeText(schema) : isList ? `list of ${plural(word)}` : word;
  const plain = !isPlain(byDefault) ? undefined : typeof byDefault === 'string' && byDefault !== '' ? byDefault : JSON.stringify(byDefault);
  return {
    path,
    type,
    byDefault: plain ?? /\bDefault:? (.+?)\.(?: |$)/.exec(comment)?.[1],
    isNeeded,
    kinds: [],
    range,
    isAmount: isDuration || word === 'bytes' || (!isLabel(path) && /number/.test(type) && !isList),
    sentence: comment,
  };
}

/** Numbers that identify something and are not quantities. */
const isLabel = (path: string) => /\.(?:port|key_tag|algorithm|digest_type|usage|selector|matching_type)$/.test(path);
const isPlain = (value: unknown) => value !== undefined && !(typeof value === 'object' && value !== null && !Array.isArray(value));
const plurals: Readonly<Record<string, string>> = { 'address and port': 'addresses and ports', 'status or range': 'statuses or ranges' };
const plural = (word: string) => plurals[word] ?? (word.endsWith('s') ? `${word}es` : `${word}s`);

function limitsOf(schema: z.core.$ZodType): Limits {
  const { options } = definitionOf(schema);
  const number = definitionOf(schema).type === 'number' ? schema : options?.find((option) => definitionOf(option).type === 'number');
  if (number === undefined) return {};
  const { minValue, maxValue } = number as z.ZodNumber;
  const finite = (limit: number | null) => (limit !== null && Math.abs(limit) < Number.MAX_SAFE_INTEGER ? limit : undefined);
  const isOpen = checksOf(number).some(({ check, inclusive }) => check === 'greater_than' && inclusive === false);
  return { minimum: finite(minValue), maximum: finite(maxValue), isOpen };
}

interface Check {
  readonly check: string;
  readonly inclusive?: boolean;
}
const checksOf = (schema: z.core.$ZodType) =>
  ((schema._zod.def as { checks?: { _zod: { def: Check } }[] }).checks ?? []).map(({ _zod }) => _zod.def);

function rangeText({ minimum, maximum, isOpen = false }: Limits): string {
  const from = minimum === undefined ? '' : `${isOpen ? 'above' : 'from'} ${minimum}`;
  return [from, maximum === undefined ? '' : `${minimum === undefined ? 'up ' : ''}to ${maximum}`].filter((part) => part !== '').join(' ');
}

interface Limits {
  readonly minimum?: number | undefined;
  readonly maximum?: number | undefined;
  /** Whether the minimum itself is excluded. */
  readonly isOpen?: boolean;
}

/** The minimum of a duration or size, from the error message for a value that is too small. */
function leastOf(schema: z.core.$ZodType, tooLittle: unknown): string {
  const outcome = (schema as z.ZodType).safeParse(tooLittle);
  const least = /at least (\S+)/.exec(outcome.error?.issues[0]?.message ?? '')?.[1];
  return `from ${least ?? tooLittle}`;
}

function typeText(schema: z.core.$ZodType): string {
  const { type, entries, options, element, values } = definitionOf(schema);
  switch (type) {
    case 'enum':
      return Object.values(entries ?? {})
        .map((value) => `\`${value}\``)
        .join(', ');
    case 'literal':
      return (values ?? []).map((value) => `\`${value}\``).join(', ');
    case 'boolean':
      return '`true`, `false`';
    case 'number':
      return (schema as z.ZodNumber).isInt ? 'whole number' : 'number';
    case 'array':
      return element === undefined ? 'list' : listText(unwrap(element).schema);
    case 'tuple':
      return 'list';
    case 'record':
      return 'map';
    case 'object':
      return 'section';
    case 'union':
      return [...new Set((options ?? []).map((option) => typeText(unwrap(option).schema)))].join(', ');
    default:
      return 'text';
  }
}

function listText(element: z.core.$ZodType): string {
  const word = typeText(element);
  return word === 'section' || word.includes('section') ? 'list of sections' : word === 'text' ? 'list of texts' : `list of ${word}`;
}

/** The longest note whose key the path ends with. */
export function noteKeyOf(path: string): string | undefined {
  return Object.keys(tuningNotes)
    .filter((key) => path === key || path.endsWith(`.${key}`))
    .sort((a, b) => b.length - a.length)[0];
}

const startsWithOneOf = (path: string, beginnings: readonly string[]) =>
  beginnings.some(
    (beginning) =>
      path === beginning || path.startsWith(beginning.endsWith('.') ? beginning : `${beginning}.`) || path.startsWith(`${beginning}[`),
  );

function row(setting: Setting): string {
  const { path, type, byDefault, isNeeded, range, isAmount, sentence, kinds } = setting;
  const key = noteKeyOf(path);
  const note = key === undefined ? undefined : tuningNotes[key];
  if (isAmount && note === undefined)
    throw new Error(`${path} has no note. Describe the effect of higher and lower values in scripts/configuration-notes.ts.`);
  const unit = note?.unit === undefined ? '' : ` (${note.unit})`;
  const effect =
    isAmount && note !== undefined ? `${sentence === '' ? '' : '<br>'}*Higher:* ${note.raising}. *Lower:* ${note.lowering}.` : '';
  const origin = startsWithOneOf(path, ownSettings) ? 'ours' : 'original';
  const later = startsWithOneOf(path, laterSettings) ? ', later' : '';
  const missing = isNeeded ? '**required**' : byDefault === undefined ? '' : byDefault.includes('`') ? byDefault : `\`${byDefault}\``;
  const only = kinds.length > 0 && kinds.length < recordKinds ? `Only for ${kinds.join(', ')}. ` : '';
  const cells = [`\`${path}\``, `${type}${unit}`, missing, range, `${only}${sentence}${effect}`, origin + later];
  return `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}

/** Number of record types. */
const recordKinds = 13;

const heading = '| setting | type | default | range | description | source |\n|---|---|---|---|---|---|';

/** The settings of health checks: those of servers, then those that only backends of agents have. */
export function checkSettings(comments: ReadonlyMap<string, SourceField>): readonly Setting[] {
  const commentsBelow = (section: string) =>
    new Map([...comments].map(([path, field]) => [path.startsWith(section) ? path.slice(section.length) : path, field]));
  const common = settingsOf(healthCheck, commentsBelow('regions[].health_check.'));
  const ofBackends = settingsOf(backendCheck, commentsBelow('agent.backends[].health_check.'));
  const all = [...common, ...ofBackends.filter(({ path }) => !common.some((setting) => setting.path === path))];
  return all.map((setting) => ({ ...setting, path: `health_check.${setting.path}` }));
}

/** The complete document. */
export function configurationReference(): string {
  const comments = schemaComments(sources);
  const all = settingsOf(configuration, comments);
  const check = checkSettings(comments);
  const sections = [...new Set(all.map(({ path }) => /^[a-z_]+/.exec(path)?.[0] ?? ''))];
  const texts = sections.map((name) => {
    const rows = all.filter(({ path }) => /^[a-z_]+/.exec(path)?.[0] === name);
    return `## ${name}\n\n${heading}\n${rows.map(row).join('\n')}\n`;
  });
  const checkText = `## health_check\n\nThese settings are the same in every section. Missing ones are taken from the region of the server, then from \`overwatch.validation\`.\n\n${heading}\n${check.map(row).join('\n')}\n`;
  const introduction = readFileSync(template, 'utf8').replace(/\{restart:(\w+)\}/g, (_, mode: keyof typeof restartRequired) =>
    restartRequired[mode].map((path) => `\`${path}\``).join(', '),
  );
  return `${introduction.trimEnd()}\n\n${[...texts, checkText].join('\n')}`;
}

if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  writeFileSync(target, configurationReference());
}
