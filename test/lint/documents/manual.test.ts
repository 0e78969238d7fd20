/** The rendered manual: its links, the pages that the program cites, its search, and the command that prints it. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path/posix';
import { after, describe, test } from 'node:test';
import { renderManual } from '../../../scripts/manual/render-manual.ts';
import { citationPattern, pageFileOf } from '../../../src/base/manual-page.ts';
import { manualCommand } from '../../../src/cli/commands/manual.ts';
import { machineIo } from '../../../src/cli/machine-io.ts';
import { createManualResponder } from '../../../src/platform/manual/manual-responder.ts';
import { createSearch } from '../../../src/platform/manual/search.ts';
import { problemCodes, problemRules } from '../../../src/projections/problems/problems.ts';
import { filesBelow, read } from '../../house/source.ts';

const manual = await renderManual('.');
const search = createSearch(manual.entries);

function exists(href: string, from = 'index.html'): boolean {
  const [path, anchor] = href.split('#');
  const content = manual.files.get(path ? join(dirname(from), path) : from);
  return !href.startsWith('/') && content !== undefined && (anchor === undefined || String(content).includes(` id="${anchor}"`));
}

describe('the rendered manual', () => {
  test('has no broken link, anchor or search result, and loads nothing from elsewhere', () => {
    const links = [...manual.files]
      .filter(([name]) => name.endsWith('.html'))
      .flatMap(([name, html]) =>
        Array.from(String(html).matchAll(/(?<!"external") (?:href|src|action)="(.*?)"/g), ([, href]) => [href, name]),
      );
    assert(links.length > 1_000);
    const broken = [...links, ...manual.entries.map(({ href }) => [href])].filter(([href, from]) => !exists(href, from));
    assert.deepEqual([...manual.brokenLinks, ...broken], []);
  });

  test('has each page and section that the program, its scripts and its examples cite', () => {
    const paths = ['src', 'scripts', 'config'].flatMap((folder) => filesBelow(folder));
    const cited = paths.flatMap((path) => (read(path).match(new RegExp(citationPattern, 'g')) ?? []).map((page) => [page, path]));
    assert(cited.length > 100);
    const runbooks = problemCodes.map((code) => [problemRules[code].runbook, code]);
    assert.deepEqual(
      [...cited, ...runbooks].filter(([page]) => !exists(pageFileOf(page))),
      [],
    );
  });

  test('needs only files that .dockerignore passes to the build of the image', () => {
    const passed = read('.dockerignore').match(/(?<=^!).+/gm) ?? [];
    assert.deepEqual(
      manual.sources.filter((source) => !passed.some((path) => `${source}/`.startsWith(`${path}/`))),
      [],
    );
  });

  test('finds tasks, settings, alerts, misspelled words and each problem code among the first three results', () => {
    for (const [query, ...places] of [
      ['how do I evacuate a region?', 'evacuating-a-region.html'],
      ['rotating DNSSEC keys', 'dnssec.html'],
      ['dns.return_last_healthy', 'configuration.html#row-'],
      ['OpengslbNodeDown', 'runbooks/node-down.html'],
      ['bare domain', 'records.html#the-bare-domain'],
      ['mute alerts', 'notifications.html'],
      ['uninstall', 'packages.html#uninstall'],
      ['verify checksum', 'packages.html'],
      ['downgrade', 'upgrading.html#go-back'],
      ['kuberentes', 'kubernetes.html'],
      ['keep secrets out of git', 'deployment.html#create-the-secrets'],
      ['validate in CI', 'deployment.html#change-the-file'],
      ['DS record for my registrar', 'dnssec.html#publish-the-first-ds-record'],
      ['which event is a failover', 'following-events.html'],
      ...problemCodes.map((code) => [code, `problems.html#row-${code}`, pageFileOf(problemRules[code].runbook)]),
    ]) {
      const found = search(query)
        .slice(0, 3)
        .map(({ href }) => href);
      assert(
        found.some((href) => places.some((place) => href.startsWith(place))),
        `${query}: ${found}`,
      );
    }
    assert.deepEqual([search(''), search('(*'), search('qqqqzzzz')], [[], [], []]);
  });

  // Each edit of a page shifts the ranks a little, so a few questions may miss.
  test('answers 95 % of the everyday questions among the first three results', () => {
    const questions = Array.from(read('test/fixtures/manual-questions.txt').matchAll(/^(.+) \| (.+)$/gm));
    assert(questions.length >= 100);
    const missed = questions.flatMap(([, question, pages]) => {
      const found = search(question)
        .slice(0, 3)
        .map(({ section }) => section.split('#')[0]);
      return found.some((page) => pages.split(' ').includes(page)) ? [] : `${question}: ${found}`;
    });
    assert(missed.length <= 0.05 * questions.length, missed.join('\n'));
  });

  test('indexes each row of docs/search-phrases.txt with its section', () => {
    const indexed = manual.entries.map(({ section, asked }) => `${section} | ${asked}`);
    for (const row of read('docs/search-phrases.txt').match(/^\w.+/gm)) assert(indexed.includes(row), row);
  });

  test('begins with three different pages', () => {
    for (const query of ['canary', 'warp', 'dns.return_last_healthy']) {
      const pages = search(query).map(({ section }) => section.split('#')[0]);
      assert.equal(new Set(pages.slice(0, 3)).size, 3, query);
    }
  });

  test('puts the section with the right command first for urgent tasks', () => {
    for (const [query, section] of [
      ['force traffic to the standby now', 'routing#send-clients-to-the-standby-and-back'],
      ['my server has a new IP address', 'hosts#give-a-host-a-new-address'],
      ['my server has a new IP address, what do I do', 'hosts#give-a-host-a-new-address'],
    ])
      assert.equal(search(query)[0].section, section, query);
  });

  test('puts the usual guide first', () => {
    assert.match(search('install')[0].section, /^(packages|getting-started)/);
    for (const query of ['failover', 'certificate', 'drain', 'delegation']) assert.match(search(query)[0].part, /guide/, query);
  });
});

test('a node redirects the path that the API cites to the page', async () => {
  const { status, headers } = await createManualResponder('missing')('/manual/docs/runbooks/node-down.md', {});
  assert.deepEqual([status, headers.location], [302, '../../runbooks/node-down.html']);
});

describe('a small manual', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'opengslb-manual-'));
  after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'docs/runbooks'), { recursive: true });
  const section = '## `a.b_c` & Über\n\n[example](../../a.yaml)\n\n### Steps';
  writeFileSync(join(folder, 'a.yaml'), 'a: <b>');
  writeFileSync(
    join(folder, 'docs/README.md'),
    '# Index\n\n[a](gone.md) [b](runbooks/down.md#gone) [c](../..) <script><img/src=x></script>',
  );
  writeFileSync(join(folder, 'docs/runbooks/down.md'), `# Down\n\n${section}\n\n## Steps\n`);
  const { files, brokenLinks } = await renderManual(folder);
  for (const name of ['pages.json', 'search.json']) writeFileSync(join(folder, name), files.get(name));

  async function run(...words: string[]): Promise<string> {
    let output = '';
    const stdout = { write: (text: string) => (output += text) };
    await manualCommand({ ...machineIo, stdout }, folder).parseAsync(words, { from: 'user' });
    return output;
  }

  test('has the anchors of GitHub', () => {
    assert.deepEqual(String(files.get('runbooks/down.html')).match(/(?<=<h\d id=")[^"]+/g), ['down', 'ab_c--über', 'steps', 'steps-1']);
  });

  test('reports broken links, and keeps markup as text', () => {
    assert.deepEqual(brokenLinks, ['docs/README.md: gone.md', 'docs/README.md: ../..', 'docs/README.md: docs/runbooks/down.md#gone']);
    assert.doesNotMatch(String(files.get('index.html')), /<script|<img\//);
    assert.match(String(files.get('project/a.yaml.html')), /a: &#60;b&#62;/);
  });

  test('is printed by page or by section, with links that the command accepts', async () => {
    assert.match(await run(), /^runbooks\/down +Down$/m);
    assert.match(await run('runbooks/down'), /^# Down\n.*\n## Steps\n\nIn a browser: file:\S+\/runbooks\/down\.html\n$/s);
    assert.equal(JSON.parse(await run('docs/runbooks/down.md#ab_c--über', '--json')).markdown, section.replace('../..', 'project'));
    assert.match(await run('project/a.yaml'), /a: <b>/);
  });

  test('is searched for words that name no page, with results that the command accepts', async () => {
    assert.match(await run('why', 'is', 'it', 'down?'), /^Down\n {2}opengslb manual runbooks\/down\n.*search\.html\?q=why\+is/s);
    const { results } = JSON.parse(await run('steps', '--json'));
    assert.match(await run(results[0].page), /^#+ Steps/);
    assert.match(await run('--search', 'runbooks/down'), /^Down\n/);
  });

  test('rejects an unknown page or section with a suggestion', async () => {
    for (const page of ['down.md', 'runbooks/dwon', 'runbooks/down#gone'])
      await assert.rejects(run(page), { exitCode: 2, remedy: /"opengslb manual runbooks\/down"/ });
    await assert.rejects(run('constructor'), { exitCode: 2 });
  });
});
