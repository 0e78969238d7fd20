/**
 * Runs a commit, and writes its data and its interface to `test/releases/NAME`. `scripts/record-release.mjs` starts this file with the name
 * and the full hash. The folder appears only when the recording is complete.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { startPostgres } from '../support/postgres-server.ts';
import { siteNumbers } from './configurations.ts';
import { dumpOf, tableLines } from './database.ts';
import { declaredInterface } from './declared-interface.ts';
import { buildCommit, type Program } from './programs.ts';
import { type Interface, type Part, releasesFolder } from './recorded-releases.ts';
import { servedInterface } from './served-interface.ts';
import { openSite, type Site } from './site.ts';
import { makeData } from './stored-data.ts';

async function inSite<T>(number: number, work: (site: Site) => Promise<T>): Promise<T> {
  const site = await openSite(number);
  return work(site).finally(site.close);
}

/** Returns the layout of the tables. */
async function recordData(site: Site, program: Program, commit: string, folder: string): Promise<{ tables: readonly string[] }> {
  const server = await startPostgres();
  try {
    const recording = await makeData(site, program, server.url);
    site.write('database.sql', dumpOf(server));
    writeFileSync(join(folder, 'release.json'), `${JSON.stringify({ commit, ...recording }, null, 2)}\n`);
    // An archive keeps the modes of secrets, and the line endings.
    const options = [
      '--sort=name',
      '--owner=0',
      '--group=0',
      '--numeric-owner',
      '--exclude=LOG*',
      '--exclude=clock.cjs',
      '--exclude=monitoring',
      '--exclude=*.client.ndjson',
      '--exclude=*.expected.json',
    ];
    execFileSync('tar', ['-czf', join(folder, 'data.tar.gz'), ...options, '-C', site.folder, ...readdirSync(site.folder)]);
    return { tables: await tableLines(server) };
  } finally {
    await server.remove();
  }
}

/** On a busy machine, all three runs have these lines, because they show late checks or appear only after some time. */
const linesOfSlowRuns = [
  /^opengslb status .*\.(?:delays\[\]|problems\[\]\.(?:code = |since))/,
  /\.zone_warnings\[\]\.queries/,
  /opengslb_readiness_\w+\{/,
  /\{stage\} = announced$/,
  /opengslb_dns_quer\w+\{\w+\} = (?:REFUSED|TXT)$/,
];

/** The routes come from the schemas, so no timing changes them. */
const isSteady = (part: keyof Interface, line: string): boolean => part === 'routes' || !linesOfSlowRuns.some((slow) => slow.test(line));

/** The lines that three runs have in common. Others depend on timing, and are no promise. */
async function steadyInterface(program: Program): Promise<Interface> {
  const runs: Interface[] = [];
  for (const run of [1, 2, 3]) {
    console.error(`recording the interface, run ${run} of 3`);
    runs.push(await inSite(siteNumbers.interface, (site) => servedInterface(site, program)));
  }
  function common(part: Part): readonly string[] {
    const sets = runs.map((run) => new Set(run[part]));
    return runs[0]?.[part]?.filter((line) => isSteady(part, line) && sets.every((lines) => lines.has(line))) ?? [];
  }
  return { routes: common('routes'), metrics: common('metrics'), outputs: common('outputs') };
}

/** With the function of the recorded commit, which reads the schemas of that commit. */
async function recordLayouts({ root }: Program, folder: string): Promise<void> {
  // Node strips no types below node_modules, where the commit is built.
  const file = join(root, 'dist', 'layouts.js');
  await build({
    entryPoints: [join(root, 'test', 'releases', 'layouts.ts')],
    outfile: file,
    bundle: true,
    packages: 'external',
    format: 'esm',
  });
  const { currentLayouts } = (await import(pathToFileURL(file).href)) as { currentLayouts(): object };
  writeFileSync(join(folder, 'layouts.json'), `${JSON.stringify(currentLayouts(), null, 2)}\n`);
}

const [name = '', commit = ''] = process.argv.slice(2);
const program = await buildCommit(commit);
const folder = mkdtempSync(join(tmpdir(), 'opengslb-recording-'));
try {
  const declared = await declaredInterface(program);
  console.error('recording the data');
  const runs = [inSite(siteNumbers.data, (site) => recordData(site, program, commit, folder)), steadyInterface(program)] as const;
  // After a failure, the other run must still stop its nodes.
  await Promise.all(runs.map((run) => run.catch((error) => console.error(error.message))));
  const parts = { ...declared, ...(await runs[0]), ...(await runs[1]) };
  for (const [part, lines] of Object.entries(parts))
    writeFileSync(join(folder, `${part}.txt`), `${[...new Set(lines)].sort().join('\n')}\n`);
  await recordLayouts(program, folder);
  cpSync(folder, join(releasesFolder, name), { recursive: true });
  console.error(`recorded ${commit} in test/releases/${name}. Run "npm run test:releases", and commit the folder.`);
} finally {
  rmSync(folder, { recursive: true });
}
