/**
 * Gives text the type of its setting, in files and on the command line. The same text is a number for `port` and a name for `region`, so
 * the text alone cannot decide it: `NO` is false for a switch, and Norway for a country.
 *
 *     setting accepts             text                          value
 *     numbers (also with texts)   8080, 1_000                   number
 *     true and false              true, yes, on, FALSE, no, off boolean
 *     one of some words           http, HTTP                    the word as the schema spells it
 *     anything else               any                           text
 */

import { z } from 'zod';
import { tryOr } from '../../base/try-or.ts';
import { schemasAt } from './known-keys.ts';

/** What the schema accepts at one place. Places below it are computed once, so that long lists cost no more than their values. */
export interface SettingType {
  readonly forms: readonly z.core.$ZodType[];
  /** Such as `string`, `number` and `record`. None: the schema has no such setting. */
  readonly kinds: ReadonlySet<string>;
  /** The accepted words, by their lower case. */
  readonly words: ReadonlyMap<string, string>;
  below(step: string | number): SettingType;
}

export function settingType(...schemas: readonly z.core.$ZodType[]): SettingType {
  const formsAt = (path: readonly (string | number)[]) => schemas.flatMap((schema) => schemasAt(schema, path, undefined));
  const forms = formsAt([]);
  const kinds = new Set(forms.map((form) => form._zod.def.type));
  const words = forms.flatMap((form) => {
    if (form instanceof z.ZodEnum) return form.options;
    return form instanceof z.ZodLiteral ? [...form.values] : [];
  });
  const known = new Map<string | number, SettingType>();
  return {
    forms,
    kinds,
    words: new Map(words.map((word) => [String(word).toLowerCase(), String(word)])),
    below(step) {
      const key = kinds.has('record') || (kinds.has('array') && typeof step === 'number') ? 0 : step;
      return known.getOrInsertComputed(key, () => settingType(...formsAt([step])));
    },
  };
}

const numeric = /^[-+]?(?:\.\d+|\d+(?:_\d{3})*(?:\.\d*)?)(?:[eE][-+]?\d+)?$/;

export function typedText(text: string, { kinds, words }: SettingType): string | number | boolean {
  if (kinds.has('number') && numeric.test(text.trim())) return Number(text.replaceAll('_', ''));
  if (kinds.has('boolean') && /^(?:true|yes|on|false|no|off)$/i.test(text)) return /^(?:true|yes|on)$/i.test(text);
  return words.size === 0 ? text : (words.get(text.trim().toLowerCase()) ?? text);
}

/** The value of `SETTING=VALUE`. A list is `a,b`, `a, b` or `["a", "b"]`; a map or a list of sections is JSON. */
export function typedArgument(text: string, type: SettingType): unknown {
  if (type.kinds.has('record') || type.below(0).kinds.has('object')) return jsonOrText(text);
  if (!type.kinds.has('array') && !type.kinds.has('tuple')) return typedText(text, type);
  // Texts in JSON may contain commas.
  const list = jsonOrText(text);
  if (Array.isArray(list) && list.every((item) => typeof item === 'string')) return list.map((item, at) => typedText(item, type.below(at)));
  const items = text.trim().replace(/^\[(.*)\]$/s, '$1');
  if (items.trim() === '') return [];
  return items.split(',').map((item, index) => typedText(item.trim().replace(/^(["'])(.*)\1$/s, '$2'), type.below(index)));
}

/** The schema rejects the text, with the name of the setting. */
function jsonOrText(text: string): unknown {
  return tryOr(() => JSON.parse(text), text);
}
