/** Parts of the sentences about problems. The command line loads this file without the projections. */

/** As a subject. A client replaces it with the name by which it knows the node. */
export const thisNode = 'this node';

export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}

export function workingText(working: number, names: number): string {
  return `${working} of ${counted(names, 'name')} ${names === 1 ? 'works' : 'work'}`;
}

export function firstOf(texts: readonly string[], max = 5): string {
  return (texts.length > max ? [...texts.slice(0, max), `${texts.length - max} more`] : texts).join(', ');
}

/** Begins the last sentence of the text of a cause. */
export const detailsMark = 'Details: ';

/** The first sentence without its full stop, and the others without the details. */
export function sentencesOf(text: string): { readonly title: string; readonly effect: string } {
  const [title = '', ...others] = (text.split(` ${detailsMark}`)[0] ?? '').split('. ');
  return { title: title.replace(/\.$/, ''), effect: others.join('. ') };
}

/** By the verdict on an address. A later release may have others. */
export const verdictTexts: Readonly<Record<string, string>> = {
  ejected: 'outlier, ejected',
  staying: 'outlier, not ejected',
  kept: 'kept, fails in part',
};
