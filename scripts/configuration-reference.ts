/**
 * Generates docs/configuration.md from the configuration schema.
 *
 *     node scripts/configuration-reference.ts
 *
 * Types, defaults and ranges are read from the schema, descriptions from its comments, and trade-offs from
 * `configuration-notes.ts`.
 */
import { readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import type { z } from 'zod';
import { configuration } from '../src/events/settings/configuration.ts';
import { backendCheck, healthCheck } from '../src/events/settings/health-check.ts';
import { restartRequired } from '../src/inputs/configuration/restart-required.ts';
import { retiredSettings } from '../src/migrations/retired-settings.ts';
import { laterSettings, notes, ownSettings, similarSections } from './configuration-notes.ts';
import { type SourceField, schemaComments } from './schema-comments.ts';

const folder = new URL('../src/events/settings/', import.meta.url);
/** The files with the schema. */
export const sources = readdirSync(folder).map((name) => new URL(name, folder));
export const target = new URL('../docs/configuration.md', import.meta.url);
const template = new URL('./configuration-introduction.md', import.meta.url);

export interface Setting {
  readonly path: string;
  readonly type: string;
  /** Default value of the schema; undefined: none, or described in the sentence. */
  readonly byDefault: string | undefined;
  readonly isNeeded: boolean;
  readonly range: string;
  /** The record types that have this field, if the list contains several types. */
  readonly kinds: readonly string[];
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
    const piped = () => (definitionOf(input as z.core.$ZodType).type === 'transform' ? out : pipeEnd(input, out));
    const next = innerType ?? (type === 'pipe' ? piped() : undefined);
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
  nameTarget: 'DNS name',
  hostTargetOrNone: 'DNS name or `.`',
  hostTargetOrOwner: 'DNS name or `.`',
};

/** Returns all settings of a schema in its order. A field of several record types is listed once, and a retired one is omitted. */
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
      if (retiredSettings.some((retired) => retired.path === fieldPath)) continue;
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

function rangeOfShape(schema: z.core.$ZodType, word: string | undefined) {
  if (word === 'duration') return leastOf(schema, '0s');
  return word === 'bytes' ? leastOf(schema, 1) : rangeText(limitsOf(schema));
}

function settingAt(path: string, field: z.core.$ZodType, { comment = '', shape }: Partial<SourceField> = {}): Setting {
  const { schema, byDefault, isNeeded } = unwrap(field);
  const isList = definitionOf(schema).type === 'array';
  const word = shape === undefined ? undefined : shapeNames[shape];
  const range = rangeOfShape(schema, word);
  const type = word !== undefined && isList ? `list of ${plural(word)}` : (word ?? typeText(schema));
  const written = typeof byDefault === 'string' && byDefault !== '' ? byDefault : JSON.stringify(byDefault);
  const plain = isPlain(byDefault) ? written : undefined;
  return {
    path,
    type,
    byDefault: plain,
    isNeeded,
    kinds: [],
    range,
    sentence: comment,
  };
}

const isPlain = (value: unknown) => value !== undefined && !(typeof value === 'object' && value !== null && !Array.isArray(value));
const plurals: Readonly<Record<string, string>> = {
  'DNS name or wildcard': 'DNS names or wildcards',
  'address and port': 'addresses and ports',
  'status or range': 'statuses or ranges',
};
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
  if (word === 'section' || word.includes('section')) return 'list of sections';
  return word === 'text' ? 'list of texts' : `list of ${word}`;
}

/** The longest note whose key the path ends with. */
export function noteKeyOf(path: string): string | undefined {
  return Object.keys(notes)
    .filter((key) => path === key || path.endsWith(`.${key}`))
    .sort((a, b) => b.length - a.length)[0];
}

const startsWithOneOf = (path: string, beginnings: readonly string[]) =>
  beginnings.some(
    (beginning) =>
      path === beginning || path.startsWith(beginning.endsWith('.') ? beginning : `${beginning}.`) || path.startsWith(`${beginning}[`),
  );

/** Moves the sentence `Default: ...` of a comment to the column for defaults, unless it explains a default of the schema. */
function splitDefault({ byDefault, isNeeded, sentence }: Setting): { readonly column: string; readonly description: string } {
  const [whole = '', described] = /(?<=\.) Default:? (.+?)\.(?= |$)/.exec(sentence) ?? [];
  const description = sentence.replace(whole, '');
  if (isNeeded) return { column: '**required**', description: sentence };
  if (byDefault === undefined) return { column: described ?? '', description };
  return { column: `\`${byDefault}\``, description: described?.replaceAll('`', '') === byDefault ? description : sentence };
}

/** Without ranges that the type implies. */
function typeColumn({ type, range }: Setting): string {
  const name = type.replace('`true`, `false`', 'switch').replace('whole number', 'integer');
  if (range === '' || range === 'from 0s' || type === 'port') return name;
  return `${name}, ${range.replace(/^from (?=\S+ to)/, '')}`;
}

/** The columns after the name. */
function columnsOf(setting: Setting): readonly string[] {
  const { path, range, kinds } = setting;
  const { column, description } = splitDefault(setting);
  const sentences = [
    kinds.length > 0 && kinds.length < recordKinds ? `For ${kinds.join(', ')}.` : '',
    description.replace(` ${range.replace('from', 'At least')}.`, range === '' ? '$&' : ''),
    notes[noteKeyOf(path) ?? ''] ?? '',
    startsWithOneOf(path, laterSettings) ? 'Has no effect in this version.' : '',
  ];
  return [typeColumn(setting), column, sentences.filter((sentence) => sentence !== '').join(' ')];
}

/** The columns by path. A setting that equals the one of a similar section has no row: the row of its section names it. */
function rowsOf(settings: readonly Setting[]): ReadonlyMap<string, readonly string[]> {
  const rows = new Map(settings.map((setting) => [setting.path, columnsOf(setting)]));
  for (const [section, earlier] of Object.entries(similarSections)) {
    const shared = [...rows.keys()]
      .filter((path) => path.startsWith(`${section}.`) && isDeepStrictEqual(rows.get(path), rows.get(path.replace(section, earlier))))
      .map((path) => path.slice(section.length + 1));
    if (shared.length === 0) throw new Error(`${section} shares no setting with ${earlier}. Correct scripts/configuration-notes.ts.`);
    for (const name of shared) rows.delete(`${section}.${name}`);
    const path = section.replace(/\[\]$/, '');
    const [type = '', byDefault = '', description] = rows.get(path) ?? [];
    rows.set(path, [type, byDefault, `${description} As in \`${earlier}\`: ${shared.map((name) => `\`${name}\``).join(', ')}.`]);
  }
  return rows;
}

function row(path: string, columns: readonly string[]): string {
  const name = `\`${path}\`${startsWithOneOf(path, ownSettings) ? '' : '†'}`;
  return `| ${[name, ...columns].map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
}

/** Number of record types. */
const recordKinds = 13;

const heading = '| setting | type and range | default | description |\n|---|---|---|---|';
const sectionIntroductions: Readonly<Record<string, string>> = {
  health_check:
    'These settings are the same in every section. Missing ones are taken from the name of the server, then from its region, then from `overwatch.validation`.\n\n',
};

/** The settings of health checks: those of servers, then those that only backends of agents have. */
export function checkSettings(comments: ReadonlyMap<string, SourceField>): readonly Setting[] {
  const commentsBelow = (section: string) =>
    new Map([...comments].map(([path, field]) => [path.startsWith(section) ? path.slice(section.length) : path, field]));
  const common = settingsOf(healthCheck, commentsBelow('regions[].health_check.')).filter(({ path }) => path !== 'command');
  const ofBackends = settingsOf(backendCheck, commentsBelow('agent.backends[].health_check.'));
  const all = [...common, ...ofBackends.filter(({ path }) => !common.some((setting) => setting.path === path))];
  // Parts have the settings of a check.
  return all.filter(({ path }) => !path.includes('[]')).map((setting) => ({ ...setting, path: `health_check.${setting.path}` }));
}

/** The complete document. */
export function configurationReference(): string {
  const comments = schemaComments(sources);
  const rows = [...rowsOf([...settingsOf(configuration, comments), ...checkSettings(comments)])];
  const sectionOf = (path: string) => /^[a-z_]+/.exec(path)?.[0] ?? '';
  const sections = [...new Set(rows.map(([path]) => sectionOf(path)))];
  const texts = sections.map((name) => {
    const lines = rows.filter(([path]) => sectionOf(path) === name).map(([path, columns]) => row(path, columns));
    return `## ${name}\n\n${sectionIntroductions[name] ?? ''}${heading}\n${lines.join('\n')}\n`;
  });
  const contents = `Sections: ${sections.map((name) => `[${name}](#${name})`).join(', ')}.\n`;
  const introduction = readFileSync(template, 'utf8').replace(/\{restart:(\w+)\}/g, (_, mode: keyof typeof restartRequired) =>
    restartRequired[mode].map((path) => `\`${path}\``).join(', '),
  );
  return `${introduction.trimEnd()}\n\n${[contents, ...texts].join('\n')}`;
}

if (process.argv[1] !== undefined && realpathSync(process.argv[1]) === fileURLToPath(import.meta.url)) {
  writeFileSync(target, configurationReference());
}
