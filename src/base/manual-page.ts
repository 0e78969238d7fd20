/**
 * Texts and fields cite a page of the manual by its path in the repository, such as `docs/readiness.md#overflow`. These functions turn
 * such a citation into what a reader without the repository can follow: a rendered file, or a command.
 */
import { shellCommand } from './shell-command.ts';

/** The only group is the whole citation, so `split` keeps it. */
export const citationPattern = /(?<![\w/])(docs\/(?:[\w-]+\/)*[\w-]+\.md(?:#[\w-]+)?)/;

/** Returns the short form, such as `readiness#overflow`. */
export const pageNameOf = (citation: string): string => citation.replace(/^docs\//, '').replace(/\.md(?=#|$)/, '');

/** Returns the place in the rendered manual, such as `readiness.html#overflow`. */
export function pageFileOf(citation: string): string {
  return pageNameOf(citation).replace(/^[^#]*/, (name) => `${name.replace(/(?<=^|\/)README$/, 'index')}.html`);
}

export const manualCommandOf = (citation: string): string => shellCommand`opengslb manual ${pageNameOf(citation)}`;

/** A heading with the Markdown up to the next heading. */
export interface PageSection {
  readonly anchor: string;
  /** The title of a page has the depth 1. */
  readonly depth: number;
  readonly markdown: string;
}

/** The content of `pages.json` in the rendered manual, by the name of each page. */
export type PageTexts = Readonly<Record<string, { readonly title: string; readonly sections: readonly PageSection[] }>>;
