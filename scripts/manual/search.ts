/** Finds and ranks the passages of the manual. It runs in the browser, so a query never reaches a search service. */
import MiniSearch, { type SearchOptions } from 'minisearch';

export interface Entry {
  readonly href: string;
  /** The title of the page. */
  readonly title: string;
  readonly heading: string;
  readonly text: string;
}

export interface Hit extends Entry {
  /** The stems that matched. They consist of letters and digits. */
  readonly terms: readonly string[];
}

const fillers = new Set('a an and are can do does for how i in is it my of on opengslb or the to what why with'.split(' '));

/** The name of an alert, such as `OpengslbNodeDown`, becomes the words of its runbook. */
function wordsOf(text: string): string[] {
  const spaced = text.replace(/\bOpengslb(\w+)/g, (_alert, name: string) => name.replace(/[A-Z]/g, ' $&'));
  return spaced.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
}

/** "Rotate", "rotates" and "rotation" have one stem. */
const stemOf = (word: string): string | null => (fillers.has(word) ? null : word.replace(/(?<=.{3})(?:ings?|ions?|ed|es|e|(?<!s)s)$/, ''));

/** Typing errors and missing words are tolerated only if the stricter attempt finds nothing. */
const attempts: readonly SearchOptions[] = [{ combineWith: 'AND' }, { combineWith: 'AND', fuzzy: 0.3 }, { combineWith: 'OR' }];

/** Runbooks and whole pages come before sections and rows, and pages for developers come last. */
function weightOfPlace(href: string): number {
  if (/^(?:adr|project)\/(?!SECURITY)/.test(href)) return 0.1;
  if (href.includes('#row-')) return 0.6;
  return (href.includes('#') ? 1 : 1.5) * (/^(?:runbooks|troubleshooting)/.test(href) ? 2 : 1);
}

/** A pasted setting, code or message should lead to the place that has exactly these words. */
function weightOfPhrase({ heading, text }: Entry, query: string, phrase: string): number {
  if (/[._-]/.test(query) && heading.split(/,? /).includes(query)) return 30;
  if (!phrase.includes(' ')) return 1;
  const own = wordsOf(heading).join(' ');
  if (own === phrase) return 5;
  if (own.includes(phrase)) return 2;
  return wordsOf(text).join(' ').includes(phrase) ? 1.5 : 1;
}

export function createSearch(entries: readonly Entry[]): (query: string) => readonly Hit[] {
  const index = new MiniSearch({
    fields: ['title', 'heading', 'text'],
    tokenize: wordsOf,
    processTerm: stemOf,
    searchOptions: { boost: { heading: 2, title: 1.5 }, prefix: (term) => term.length > 2 },
  });
  index.addAll(entries.map((entry, id) => ({ ...entry, id })));
  return (query) => {
    const phrase = wordsOf(query).join(' ');
    for (const options of attempts) {
      const hits = index.search(query, options).map(({ id, score, terms }) => {
        const entry = entries[id] as Entry;
        return { ...entry, terms, score: score * weightOfPlace(entry.href) * weightOfPhrase(entry, query, phrase) };
      });
      if (hits.length > 0) return hits.sort((a, b) => b.score - a.score);
    }
    return [];
  };
}
