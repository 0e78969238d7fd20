/** `docs/api.md` compared with a running API: every example is run with curl, and every route that it names exists. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import { configurationOf } from '../support/given.ts';
import { bearer, runApi } from '../support/running-api.ts';

const text = readFileSync(new URL('../../docs/api.md', import.meta.url), 'utf8');
const blocks = [...text.matchAll(/^```(\w+)\n(.*?)^```$/gms)].map(([, language, code = '']) => ({ language, code }));
const configuration = configurationOf(parse(blocks.find(({ language }) => language === 'yaml')?.code ?? ''));
const { tokens } = configuration.api;
const [variables, ...commands] = blocks.filter(({ language }) => language === 'sh').map(({ code }) => code);
const answers = blocks.filter(({ language }) => language === 'json').map(({ code }) => code);

it('every example returns the documented response, in sequence', async (test) => {
  const answered = ['192.0.2.2', '198.51.100.1'].map((address) => ({ address, region: undefined, queries: 450 }));
  const recentQueries = () => ({ seconds: 290, queries: 900, names: new Map([['app.example.com', answered]]) });
  const { port } = await runApi(test, { configuration, tokens, recentQueries });
  assert.deepEqual([commands.length, commands.length > 5], [answers.length, true]);
  for (const [index, command] of commands.entries()) {
    const script = `${variables?.replace(':8080', `:${port}`)}\n${command}`;
    const { stdout } = await promisify(execFile)('sh', ['-c', script], { env: { PATH: process.env.PATH } });
    // The hash in a cursor covers the default of every setting.
    const stable = (json: string) => ({ ...JSON.parse(json.replace(/(?<="\d+-)[0-9a-f]{16}/, '')), decision_time_us: 0 });
    assert.deepEqual(stable(stdout), stable(answers[index] ?? ''), command);
  }
});

it('every documented route exists, and docs/routes.md lists every route', async (test) => {
  const { ask } = await runApi(test, { configuration, tokens });
  const headers = bearer(tokens[0]?.token ?? '');
  const { paths } = (await ask<{ paths: Record<string, object> }>('GET', '/openapi.json', { headers })).body;
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path.replace('/api/v1', '')}`),
  );
  // The routes of monitor nodes are in a section of their own.
  const ofOverwatch = text.replace(/^## Monitors\n.*?^(?=## )/ms, '');
  const written = Array.from(ofOverwatch.matchAll(/`([A-Z]+ \/[^`?]+)/g), ([, route = '']) => route);
  assert.deepEqual(
    written.filter((route) => !routes.includes(route)),
    [],
  );
  const listed = readFileSync(new URL('../../docs/routes.md', import.meta.url), 'utf8');
  assert.deepEqual(
    routes.filter((route) => !listed.includes(`\`${route}\``)),
    [],
  );
});
