/** `opengslb manual`: prints a page of the installed manual. It needs neither a node nor a browser, so it also works during an outage. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Command } from 'commander';
import { closestMatch } from '../../base/closest-match.ts';
import { manualCommandOf, type PageSection, type PageTexts, pageFileOf, pageNameOf } from '../../base/manual-page.ts';
import { builtManual, readPageTexts } from '../../platform/manual/built-manual.ts';
import type { Io } from '../io.ts';
import { CommandFailure, exitCodes } from '../terminal/failure.ts';
import { commandWith, printJson } from '../terminal/node-flags.ts';

export function manualCommand(io: Io, folder = builtManual): Command {
  const examples = ['opengslb manual', 'opengslb manual runbooks/node-down', 'opengslb manual docs/readiness.md#overflow'];
  const urlOf = (page: string) => new URL(pageFileOf(page), pathToFileURL(join(folder, '/'))).href;
  return commandWith('manual', 'Show a page of the manual', ...examples)
    .argument('[page]', 'page or section, as a message names it (default: list the pages)')
    .option('--json', 'output as JSON')
    .action(async (citation: string | undefined, flags: { readonly json?: boolean }) => {
      const texts = await io.time.waitFor(readPageTexts(folder)).catch(({ message }: Error) => {
        const remedy = 'install the package again; in a clone, run "npm run manual"';
        throw new CommandFailure(`cannot read the manual: ${message}`, exitCodes.failed, remedy);
      });
      const shown = citation === undefined ? { pages: listPages(texts) } : findPage(texts, citation);
      const url = urlOf(citation ?? 'README');
      if (flags.json) return printJson(io, { ...shown, url });
      io.stdout.write(`${'pages' in shown ? listText(shown.pages) : shown.markdown}\n\nIn a browser: ${url}\n`);
    });
}

/** The list omits the pages for developers. */
function listPages(texts: PageTexts): readonly { readonly page: string; readonly title: string }[] {
  return Object.entries(texts).flatMap(([page, { title }]) => (/^(?:adr|project\/[^/]+)\//.test(page) ? [] : { page, title }));
}

function listText(pages: ReturnType<typeof listPages>): string {
  const width = Math.max(...pages.map(({ page }) => page.length));
  const lines = pages.map(({ page, title }) => `${page.padEnd(width)}  ${title}`);
  return [...lines, '', 'Show a page with "opengslb manual PAGE". Running nodes serve the pages with a search at /manual/.'].join('\n');
}

function findPage(texts: PageTexts, citation: string) {
  const [page = '', anchor] = pageNameOf(citation).split('#');
  const found = Object.hasOwn(texts, page) ? texts[page] : undefined;
  if (found === undefined) {
    const names = Object.keys(texts);
    const closest = names.find((name) => name.endsWith(`/${page}`)) ?? closestMatch(page, names);
    const remedy = closest === undefined ? 'list the pages with "opengslb manual"' : `try "${manualCommandOf(closest)}"`;
    throw new CommandFailure(`the manual of this version has no page ${page}`, exitCodes.usage, remedy);
  }
  const sections = anchor === undefined ? found.sections : sectionsBelow(found.sections, anchor);
  if (sections.length === 0)
    throw new CommandFailure(`the page ${page} has no section ${anchor}`, exitCodes.usage, `read all of it: "${manualCommandOf(page)}"`);
  return { page, title: found.title, markdown: sections.map(({ markdown }) => markdown).join('\n\n') };
}

/** Returns the section of an anchor with its subsections. */
function sectionsBelow(sections: readonly PageSection[], anchor: string): readonly PageSection[] {
  const start = sections.findIndex((section) => section.anchor === anchor);
  const first = sections[start];
  if (first === undefined) return [];
  const end = sections.findIndex(({ depth }, index) => index > start && depth <= first.depth);
  return sections.slice(start, end === -1 ? undefined : end);
}
