/** Reads a list of further names to compare: one complete name on each line, perhaps with a type, as query logs and `dig axfr` have them. */

import { tryOr } from '../../base/try-or.ts';
import { isAtOrBelow, type Name, rootName } from '../protocol/names.ts';
import { parseName } from '../zone-file/presentation.ts';
import { canonicalType, codeOfType } from '../zone-file/record-types.ts';

export interface ListedName {
  readonly name: Name;
  readonly type?: number | undefined;
}

interface NameList {
  readonly names: readonly ListedName[];
  /** The numbers of the lines that do not begin with a name in the zone. */
  readonly skipped: readonly number[];
}

export function readNameList(text: string, zone: Name): NameList {
  const names: ListedName[] = [];
  const skipped: number[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    // A TTL and a class may stand between the name and the type.
    const [first = '', ...words] = line.trim().split(/\s+/, 4);
    if (first === '' || first === '#' || first.startsWith(';')) continue;
    const name = nameOfEscapedText(first);
    const type = canonicalType(words.find((each) => !/^(\d+|IN)$/i.test(each)) ?? '');
    if (name !== undefined && isAtOrBelow(name, zone)) names.push({ name, type: type === undefined ? undefined : codeOfType(type) });
    else skipped.push(index + 1);
  }
  return { names, skipped };
}

/** Any printable name, with the escapes of a zone file: the old zone may have names that the configuration rejects. */
export function nameOfEscapedText(text: string): Name | undefined {
  return /[^!-~]/.test(text) ? undefined : tryOr(() => parseName(text, { origin: () => rootName, radix: 10 }), undefined);
}
