/** The frame of each page: header, search field, navigation and the list of sections. All links are relative, and only the search has a script. */
import { escaped, fileOf, hrefOf, type Page } from './render-page.ts';

interface Group {
  readonly title: string;
  /** The anchor of its heading in the index. */
  readonly anchor: string;
  readonly pages: readonly Page[];
}

export interface Site {
  readonly version: string;
  readonly groups: readonly Group[];
}

/** The headings of the index are the navigation. A page belongs to the first heading that links to all of it, or else to a section of it. */
export function groupsOf(pages: ReadonlyMap<string, Page>): readonly Group[] {
  const index = pages.get('docs/README.md') as Page;
  const links = index.sections.flatMap((section) => section.links.map((link) => ({ ...link, section })));
  const rankOf = ({ section, anchor }: (typeof links)[number]) => (section.depth === 1 ? 2 : Number(anchor !== ''));
  const ranked = links.filter(({ source }) => source !== index.source).sort((a, b) => rankOf(a) - rankOf(b));
  const placed = ranked.filter((link) => ranked.find(({ source }) => source === link.source) === link);
  return index.sections.flatMap((section) => {
    const own = placed.flatMap((link) => (link.section === section ? (pages.get(link.source) ?? []) : []));
    const { depth, heading, anchor } = section;
    if (depth === 1) return { title: 'Start', anchor, pages: [index, ...own] };
    return own.length === 0 ? [] : { title: heading, anchor, pages: own };
  });
}

function navigationOf({ groups }: Site, file: string): string {
  const isCurrent = ({ source }: Page) => fileOf(source) === file;
  const item = (page: Page) =>
    `<li><a href="${hrefOf(file, fileOf(page.source))}"${isCurrent(page) ? ' aria-current="page"' : ''}>${escaped(page.title)}</a></li>`;
  const items = groups.map(({ title, anchor, pages }) => {
    const list = pages.some(isCurrent) ? `<ul>${pages.map(item).join('')}</ul>` : '';
    return `<li><a class="group" href="${hrefOf(file, 'index.html', anchor)}">${escaped(title)}</a>${list}</li>`;
  });
  return `<nav class="pages" aria-label="Manual"><ul>${items.join('\n')}</ul></nav>`;
}

/** Ids of the frame contain a colon, which no anchor of a heading has. */
function framed(site: Site, file: string, title: string, main: string, after: string): string {
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<title>${escaped(title)} · opengslb</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta name="referrer" content="no-referrer">
<link rel="icon" href="${hrefOf(file, 'icon.svg')}">
<link rel="stylesheet" href="${hrefOf(file, 'manual.css')}">
</head>
<body>
<header>
<a class="skip" href="#page:content">Skip to content</a>
<a class="brand" href="${hrefOf(file, 'index.html')}"><img src="${hrefOf(file, 'icon.svg')}" alt=""><b>opengslb</b> <span>Manual ${site.version}</span></a>
<form role="search" action="${hrefOf(file, 'search.html')}">
<input type="search" name="q" aria-label="Search the manual" placeholder="Task, setting or error" autocapitalize="none" autocomplete="off">
<button>Search</button>
</form>
</header>
<div class="columns">
<main id="page:content">
${main}</main>
${navigationOf(site, file)}
${after}
</div>
</body>
</html>
`;
}

/** A wide screen shows the sections beside the text, and a narrow screen shows them folded above the text. */
export function pageHtml(site: Site, { source, title, sections }: Page): string {
  const items = sections
    .filter(({ depth }) => depth === 2 || depth === 3)
    .map(({ depth, anchor, heading }) => `<li class="depth-${depth}"><a href="#${anchor}">${escaped(heading)}</a></li>`);
  const list = items.length < 2 ? '' : `<ul>${items.join('')}</ul>`;
  const folded = list && `<details class="sections"><summary>On this page</summary>${list}</details>\n`;
  const beside = list && `<nav class="sections" aria-label="On this page"><b>On this page</b>${list}</nav>`;
  return framed(site, fileOf(source), title, `${folded}${sections.map(({ html }) => html).join('')}`, beside);
}

export function searchHtml(site: Site): string {
  const main = `<h1>Search</h1>
<noscript>The search needs JavaScript. The <a href="index.html">index</a> lists all pages.</noscript>
<p role="status"></p>
<ol class="results"></ol>
`;
  return framed(site, 'search.html', 'Search', main, '<script src="search.js" defer></script>');
}
