/**
 * Rewrites JSON, and the JSON Schema that describes it, in the words of an earlier release. A translation has the form of the value:
 * it names each place, so text of users that equals a word is never changed. Lists are transparent: a translation applies to each item.
 *
 *     a field has      current name          old name
 *     no `was`         translated value      -
 *     `was`            unchanged value       translated value, without current names inside
 *     `was`, `only`    omitted               the same
 */

export interface Translation {
  /** The old name of this field. */
  readonly was?: string;
  /** Old values by current values. */
  readonly values?: Readonly<Record<string, string>>;
  readonly fields?: Translations;
  /** Further translations of an event, by its `type`. */
  readonly types?: Translations;
  /** From here down, old names replace current ones, because the keys are data. */
  readonly only?: true;
}
export type Translations = Readonly<Record<string, Translation>>;

type JsonObject = Readonly<Record<string, unknown>>;
const isObject = (value: unknown): value is JsonObject => typeof value === 'object' && value !== null;

/** The entry of a table. Keys come from users, so inherited properties do not count. */
export function entryOf<T>(table: Readonly<Record<string, T>> | undefined, key: unknown): T | undefined {
  return table !== undefined && typeof key === 'string' && Object.hasOwn(table, key) ? table[key] : undefined;
}

/** Returns a copy; the value is not changed. */
export function translate(value: unknown, translation: Translation, isOnly = false): unknown {
  if (Array.isArray(value)) return value.map((item) => translate(item, translation, isOnly));
  if (!isObject(value)) return entryOf(translation.values, value) ?? value;
  return translateFields(value, entryOf(translation.types, value.type) ?? translation, isOnly, translate);
}

export function translateText(json: string, translation: Translation): string {
  return JSON.stringify(translate(JSON.parse(json), translation));
}

/** The schema of the translated values. */
export function translateSchema(schema: unknown, translation: Translation, isOnly = false): unknown {
  if (Array.isArray(schema)) return schema.map((part) => translateSchema(part, translation, isOnly));
  if (!isObject(schema)) return schema;
  const translated = { ...schema };
  for (const keyword of ['items', 'anyOf', 'oneOf', 'allOf'])
    if (keyword in schema) translated[keyword] = translateSchema(schema[keyword], translation, isOnly);
  for (const keyword of ['enum', 'const']) if (keyword in schema) translated[keyword] = translate(schema[keyword], translation);
  if (isObject(schema.properties)) translated.properties = translateFields(schema.properties, translation, isOnly, translateSchema);
  if (Array.isArray(schema.required)) {
    const required = Object.fromEntries(schema.required.map((name) => [name, true]));
    translated.required = Object.keys(translateFields(required, translation, isOnly, translate));
  }
  return translated;
}

function translateFields(object: JsonObject, { fields, only }: Translation, isInsideOnly: boolean, inner: typeof translate): JsonObject {
  const isOnly = isInsideOnly || only === true;
  return Object.fromEntries(
    Object.entries(object).flatMap(([name, value]) => {
      const field = entryOf(fields, name);
      if (field === undefined) return [[name, value]];
      if (field.was === undefined) return [[name, inner(value, field, isOnly)]];
      const old = [field.was, inner(value, field, true)];
      return isOnly ? [old] : [[name, value], old];
    }),
  );
}
