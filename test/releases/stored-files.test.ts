/**
 * The logs, exports and examples of each release verify, import, replay and validate with this checkout. The command lines run in this
 * process, because there are over a hundred, and each would spend most of its time on its start.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runInProcess } from '../support/command-in-process.ts';
import { gossipKeys } from './configurations.ts';
import { checkout } from './programs.ts';
import { releases } from './recorded-releases.ts';
import { dayMs, type Site } from './site.ts';
import { headIn } from './stored-data.ts';
import { unpack } from './unpacked-site.ts';

/** The variables of example configurations that are no tokens. The examples are validated, and never started. */
const exampleVariables: Readonly<Record<string, string>> = {
  DOMAIN: 'shop.test',
  HOST: 'host-1',
  HOST1: '127.0.1.1',
  HOST2: '127.0.1.2',
  HOST3: '127.0.1.3',
  PUBLIC_ADDRESS: '127.0.1.1',
  OPENGSLB_BACKEND: '127.0.1.1',
  OPENGSLB_GOSSIP_KEY: gossipKeys[0],
};

function filesIn({ folder }: Site, path: string, ending: RegExp): readonly string[] {
  return readdirSync(join(folder, path)).flatMap((name) => (ending.test(name) ? [`${path}/${name}`] : []));
}

/** The command must succeed. Returns its output. */
async function run(line: string, variables: Readonly<Record<string, string>> = {}): Promise<string> {
  const result = await runInProcess(line.split(' '), { XDG_CONFIG_HOME: join(process.cwd(), 'client'), ...variables });
  assert.equal(result.code, 0, `opengslb ${line}: ${result.stderr}${result.stdout.slice(-1_000)}`);
  return result.stdout;
}

for (const release of releases)
  test(`${release.name} has a log, exports and examples that verify, import, replay and validate`, async (context) => {
    const { now } = Date;
    const aheadMs = Date.parse(release.stoppedAt) + dayMs - now();
    context.after(() => {
      Date.now = now;
      process.chdir(checkout.root);
    });
    const site = await unpack(context, release, 1);
    Date.now = () => now() + aheadMs;
    process.chdir(site.folder);

    await run('log export overwatch-1 --output again.ndjson');
    await run('log import exports/log.ndjson imported');
    for (const log of ['overwatch-1', 'exports/log.ndjson', 'again.ndjson', 'imported'])
      assert.equal(headIn(await run(`log verify ${log}`)), release.facts.head, log);
    for (const log of ['overwatch-1', ...filesIn(site, 'exports', /./), ...filesIn(site, 'replay-fixtures', /\.ndjson$/)])
      await run(`replay ${log}`);
    for (const file of filesIn(site, 'config', /\.yaml$/)) {
      const names = [...readFileSync(file, 'utf8').matchAll(/\$\{(\w+)\}/g)].map(([, name = '']) => name);
      const variables = Object.fromEntries(names.map((name) => [name, exampleVariables[name] ?? `a-secret-for-${name}`]));
      await run(`config validate ${file} --no-host`, variables);
    }
  });
