/** `opengslb changes` with filters, and a bare `opengslb undo` with and without a terminal. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { test } from 'node:test';
import { operatorAt } from '../e2e/operator.ts';
import { collectOutput, program } from '../e2e/overwatch-process.ts';
import { app } from '../support/given.ts';
import { missing } from '../support/programs.ts';
import { bearer, runApi } from '../support/running-api.ts';
import { other, threeRegions } from '../support/traffic-moves.ts';

const tokens = ['kim', 'lee'].map((name) => ({ name, role: 'admin', kind: 'human', token: `the-long-token-of-${name}` }));
const variablesOf = (name) => ({ OPENGSLB_TOKEN: `the-long-token-of-${name}`, OPENGSLB_TIMEOUT: '60s' });

async function withDrains(context) {
  const api = await runApi(context, { configuration: threeRegions(), intent: true, tokens });
  for (const [index, service] of [app, other].entries())
    await api.ask('POST', '/regions/eu/drain', { headers: bearer(tokens[index].token), body: { reason: 'repair', services: [service] } });
  return { ...api, url: `http://127.0.0.1:${api.port}` };
}

test('sends the filters to the node', async (context) => {
  const { url, folder } = await withDrains(context);
  const run = (api, ...flags) => operatorAt(folder, variablesOf('kim')).run('changes', '--api', api, '--limit', '1', ...flags);
  assert.match((await run(url, '--name', app, '--by', 'kim', '--since', '1h')).stdout, /^\w{12} .* by kim .*\n {2}~ region eu for app/);
});

test('asks on a terminal before it undoes an old change, or that of another person', {
  skip: missing('script', 'bsdutils'),
}, async (context) => {
  const { url, folder, engine, clock, ask } = await withDrains(context);
  function undoOnTerminal(name, typed, flags = '') {
    const env = { PATH: process.env.PATH, XDG_CONFIG_HOME: folder, NO_COLOR: '1', ...variablesOf(name) };
    const child = spawn('script', ['-qec', `"${process.execPath}" "${program}" undo --api ${url} ${flags}`, '/dev/null'], { env });
    child.stdout.on('data', (data) => String(data).includes('[y/N]') && child.stdin.write(typed));
    return collectOutput(child);
  }
  const drained = () => [...engine.state.regionDrains.get('eu').keys()];

  const declined = await undoOnTerminal('kim', '\n');
  assert.match(declined.stdout, /by lee .*region eu for other.*automatic move.*opengslb failover.*\[y\/N\].*nothing was undone/s);
  assert.deepEqual([declined.code, drained()], [1, [app, other]]);
  assert.deepEqual([(await undoOnTerminal('kim', 'y\n')).code, drained()], [0, [app]]);
  const own = await undoOnTerminal('kim', 'n\n');
  assert.deepEqual([own.code, own.stdout.includes('[y/N]'), drained()], [0, false, [app, other]]);
  const { code, stdout } = await operatorAt(folder, variablesOf('lee')).run('undo', '--api', url);
  assert.deepEqual([code, /^undo of \w{12} .* by kim /.test(stdout), drained()], [0, true, [app]]);

  const later = clock.now() + 16 * 60_000;
  while (clock.now() < later) clock.fireNext(later);
  const old = await undoOnTerminal('lee', 'n\n');
  assert.deepEqual([old.code, old.stdout.includes('older than a quarter of an hour'), drained()], [1, true, [app]]);
  assert.deepEqual([(await undoOnTerminal('lee', 'n\n', '--json')).code, drained()], [0, [app, other]]);

  const headers = bearer(tokens[0].token);
  for (const region of ['us', 'ap']) await ask('POST', `/regions/${region}/drain?force=true`, { headers, body: { reason: 'repair' } });
  await ask('DELETE', '/regions/ap/drain', { headers });
  const rejected = await undoOnTerminal('lee', 'y\n');
  assert.deepEqual([rejected.code, rejected.stdout.includes('[y/N]')], [1, false]);
  assert.match(rejected.stdout, /--force/);
});
