/** Parts of the sentences about problems. The command line loads this file without the projections. */

/** As a subject. A client replaces it with the name by which it knows the node. */
export const thisNode = 'this node';

export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}

/** As the list of problems has them. */
interface NameCounts {
  readonly services: number;
  readonly failed_services?: number | undefined;
  readonly unknown_services?: number | undefined;
  readonly records_unknown?: true | undefined;
}

export function workingCount({
  services,
  failed_services: failed = 0,
  unknown_services: unknown = 0,
  records_unknown,
}: NameCounts): number {
  return records_unknown ? 0 : services - failed - unknown;
}

/** `scope` follows the verb. */
export function workingText(counts: NameCounts, scope = ''): string {
  const { services, records_unknown: isUnread, unknown_services: unknown = 0 } = counts;
  const names = `${counted(services, 'name')} ${services === 1 ? 'works' : 'work'}`;
  if (services > 0 && (isUnread || unknown === services)) return `it is unknown whether ${names}`;
  return `${workingCount(counts)} of ${names}${scope}${unknown === 0 ? '' : `, ${unknown} unknown`}`;
}

/** `a, b, 2 more`. `beforeRest` replaces the last comma. */
export function firstOf(texts: readonly string[], max = 5, beforeRest = ', '): string {
  return `${texts.slice(0, max).join(', ')}${texts.length > max ? `${beforeRest}${texts.length - max} more` : ''}`;
}

/** `a`, `a and b`, `a, b, c and 2 more`. */
export function firstThree(names: readonly string[]): string {
  const shown = names.length > 3 ? [...names.slice(0, 3), `${names.length - 3} more`] : names;
  return shown.length < 2 ? shown.join('') : `${shown.slice(0, -1).join(', ')} and ${shown.at(-1)}`;
}

/** The parts of a message. A reader who lacks the room for all omits the details. */
export interface Words {
  /** A headline without a full stop. */
  readonly title: string;
  /** Whole sentences: what visitors get, and what to do. */
  readonly effect: string;
  readonly advice: string;
  /** The evidence, without a full stop. */
  readonly details?: string | undefined;
}

export function textOfWords({ title, effect, advice, details }: Words, lengthMax = Infinity): string {
  const text = [`${title}.`, effect, advice].filter((part) => part !== '').join(' ');
  const whole = details === undefined ? text : `${text} Details: ${details}.`;
  return whole.length <= lengthMax ? whole : text;
}

/** By the verdict on an address. A later release may have others. */
export const verdictTexts: Readonly<Record<string, string>> = {
  ejected: 'outlier, ejected',
  staying: 'outlier, not ejected',
  kept: 'kept, fails in part',
};
