/** The audit log of the original: pages, statistics and exports of the same entries. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { a, app, b, oneDomain, order, settingOverride } from '../../../../../support/given.ts';
import { isErrorShaped, runApi, start } from '../../../../../support/running-api.ts';

interface Entries {
  readonly entries: readonly { readonly id: string; readonly resource_id: string; readonly details: string }[];
  readonly total: number;
}

const dayMs = 86_400_000;

/** An override eight days ago, two a day ago, and one now. */
async function running(test: TestContext) {
  const api = await runApi(test, { configuration: oneDomain([a, b], {}, { overwatch: { validation: { enabled: false } } }) });
  for (const [days, reason] of [
    [0, 'old disk'],
    [7, '=1+1, "new"'],
    [0, 'fan'],
    [1, 'now'],
  ] as const) {
    await api.clock.moveTo(api.clock.now() + days * dayMs);
    await api.engine.execute(order(settingOverride(a, 'down', { reason, force: true })));
  }
  return api;
}

test('lists the newest entries of a period first', async (context) => {
  const { ask } = await running(context);
  const details = async (query: string) => {
    const { body } = await ask<Entries>('GET', `/audit-logs${query}`);
    return [body.total, ...body.entries.map((entry) => /(old disk|new|fan|now)/.exec(entry.details)?.[0])];
  };
  assert.deepEqual(await details(''), [3, 'now', 'fan', 'new']);
  assert.deepEqual(await details('?start_time=-30d&limit=2&offset=1&resources=override'), [4, 'fan', 'new']);
  assert.deepEqual(await details('?start_time=-30d&limit=2&offset=1&resources=override&sort_order=asc'), [4, 'new', 'fan']);
  assert.deepEqual(await details('?search=fan'), [1, 'fan']);
});

test('counts the entries of the whole log', async (context) => {
  const { ask } = await running(context);
  const { body } = await ask<{ stats: object }>('GET', '/audit-logs/stats');
  assert.deepEqual(body.stats, {
    total_entries: 7,
    entries_last_24h: 3,
    entries_last_7d: 3,
    by_action: { applied: 1, registered: 2, set: 4 },
    by_resource: { configuration: 1, server: 2, override: 4 },
    by_status: { success: 7 },
    by_actor_type: { user: 7 },
    top_actors: [{ actor: 'kim', count: 7 }],
    retention_days: 30,
    oldest_entry: new Date(start).toISOString(),
    newest_entry: new Date(start + 8 * dayMs).toISOString(),
  });
});

test('exports all entries of a period as JSON or CSV', async (context) => {
  const { ask, port } = await running(context);
  const exported = async (query: string) => {
    const response = await fetch(`http://127.0.0.1:${port}/api/v1/audit-logs/export${query}`);
    return [response.headers.get('content-type'), await response.text()] as const;
  };
  const { body } = await ask<Entries>('GET', '/audit-logs?start_time=-30d&sort_order=asc');
  const [type, text] = await exported('?start_time=-30d');
  assert.equal(type, 'application/json; charset=utf-8');
  assert.deepEqual(JSON.parse(text), body.entries);
  assert.equal((await exported('?actors=lee'))[1], '[]\n');

  const [csvType, csv] = await exported('?format=csv&search=new');
  assert.equal(csvType, 'text/csv; charset=utf-8');
  const [header, line, end] = csv.split('\r\n');
  assert.match(header ?? '', /^"id","timestamp","action","resource",/);
  assert.match(line ?? '', new RegExp(`"override","${app}","kim",.*""new""`));
  assert.equal(end, '');
});

test('rejects unknown formats and moments in the future', async (context) => {
  const { ask } = await running(context);
  for (const query of ['/export?format=xml', '/export?start_time=2099-01-01', '/stats?days=3', '?limit=1001']) {
    const answer = await ask('GET', `/audit-logs${query}`);
    assert(answer.status === 400 && isErrorShaped(answer), query);
  }
});

test('returns each listed entry by its id, and no other', async (context) => {
  const { ask } = await running(context);
  const { entries } = (await ask<Entries>('GET', '/audit-logs?start_time=-30d')).body;
  assert.equal(entries.length, 7);
  for (const entry of entries) assert.deepEqual((await ask('GET', `/audit-logs/${entry.id}`)).body, { entry });
  assert.equal((await ask<{ reason: string }>('GET', '/audit-logs/999')).body.reason, 'unknown-entry');
});
