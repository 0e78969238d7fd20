/** Reads a list of further names to compare: one complete name on each line, perhaps with a type, as query logs and `dig axfr` have them. */
import { typeOfMnemonic } from '../export/record-text.ts';
import { isAtOrBelow, type Name, nameOfWire } from '../protocol/names.ts';

export interface ListedName {
  readonly name: Name;
  readonly type?: number | undefined;
}

interface NameList {
  readonly names: readonly ListedName[];
  /** The numbers of the lines that do not begin with a name in the zone. */
  readonly skipped: readonly number[];
}

/** Types that zones have beside those that the configuration knows by name. */
const furtherTypes: ReadonlyMap<string, number> = new Map(
  Object.entries({ HINFO: 13, RP: 17, AFSDB: 18, LOC: 29, KX: 36, CERT: 37, DNAME: 39, SMIMEA: 53, OPENPGPKEY: 61, SPF: 99, URI: 256 }),
);

export function readNameList(text: string, zone: Name): NameList {
  const names: ListedName[] = [];
  const skipped: number[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    // A TTL and a class may stand between the name and the type.
    const [first = '', ...words] = line.trim().split(/\s+/, 4);
    if (first === '' || first === '#' || first.startsWith(';')) continue;
    const name = nameOfEscapedText(first);
    const word = words.find((each) => !/^(\d+|IN)$/i.test(each))?.toUpperCase() ?? '';
    if (name !== undefined && isAtOrBelow(name, zone)) names.push({ name, type: typeOfMnemonic(word) ?? furtherTypes.get(word) });
    else skipped.push(index + 1);
  }
  return { names, skipped };
}

/** Any printable name, with the escapes of a zone file: the old zone may have names that the configuration rejects. */
export function nameOfEscapedText(text: string): Name | undefined {
  const labels = text.match(/(?:\\.|[^.\\])+/g) ?? [];
  if (/[^!-~]/.test(text) || ![text, `${text}.`].includes(`${labels.join('.')}.`)) return undefined;
  const unescaped = labels.map((label) =>
    label.replace(/\\(\d{3}|.)/g, (_, escaped: string) => (escaped.length === 3 ? String.fromCharCode(Number(escaped)) : escaped)),
  );
  const wire = `${unescaped.map((label) => String.fromCharCode(label.length) + label).join('')}\0`;
  const isValid = wire.length <= 255 && unescaped.every((label) => label.length <= 63 && !/[\u0100-\uffff]/.test(label));
  return isValid ? nameOfWire(Buffer.from(wire, 'latin1')) : undefined;
}
