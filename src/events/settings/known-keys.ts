/** The keys that the schema allows at a path, for suggestions. */
import { z } from 'zod';

/** Keys and indexes that lead to a setting. */
export type SettingPath = readonly (string | number)[];

type Schema = z.core.$ZodType;

/** The keys of the map at `path`; of a union, those of the form that `value`, the configuration as written, chose. */
export function knownKeys(schema: Schema, path: SettingPath, value: unknown): readonly string[] {
  const schemas = schemasAt(schema, path, value);
  return [...new Set(schemas.flatMap((form) => (form instanceof z.ZodObject ? Object.keys(form.shape) : [])))];
}

/** The schemas that a value at `path` may match: none for an unknown path, several for a union. */
export function schemasAt(schema: Schema, path: SettingPath, value: unknown): readonly Schema[] {
  let schemas = formsOf(schema, value);
  let inner = value;
  for (const step of path) {
    inner = typeof inner === 'object' && inner !== null ? Reflect.get(inner, step) : undefined;
    schemas = schemas.flatMap((outer) => {
      const next = schemaAt(outer, step);
      return next === undefined ? [] : formsOf(next, inner);
    });
  }
  return schemas;
}

function schemaAt(schema: Schema, step: string | number): Schema | undefined {
  if (schema instanceof z.ZodObject) return Object.hasOwn(schema.shape, step) ? schema.shape[step] : undefined;
  if (schema instanceof z.ZodArray) return schema.element;
  if (schema instanceof z.ZodTuple) return schema.def.items[Number(step)];
  if (schema instanceof z.ZodRecord) return schema.valueType;
  return undefined;
}

/** The forms behind defaults, transforms and unions. */
function formsOf(schema: Schema, value: unknown): readonly Schema[] {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault) {
    return formsOf(schema.def.innerType, value);
  }
  if (schema instanceof z.ZodPipe) return formsOf(schema.def.in, value);
  if (schema instanceof z.ZodUnion) {
    const forms = schema.options.flatMap((option) => formsOf(option, value));
    const chosen = forms.filter((form) => acceptsType(form, value));
    return chosen.length > 0 ? chosen : forms;
  }
  return [schema];
}

/** Whether a form has the `type` that is written, if it has one at all. */
function acceptsType(form: Schema, value: unknown): boolean {
  const type = form instanceof z.ZodObject ? form.shape.type : undefined;
  const written = typeof value === 'object' && value !== null ? Reflect.get(value, 'type') : undefined;
  return type === undefined || z.safeParse(type, written).success;
}
