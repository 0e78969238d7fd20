/** Which sentences of the changelog excuse a removal from the recorded interface. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Part } from '../../releases/recorded-releases.ts';
import { unnamedRemovals } from '../../releases/unnamed-removals.ts';

const present = {
  commands: ['opengslb status', 'opengslb status --json', 'opengslb explain', 'opengslb zones', 'opengslb zones list'],
  settings: ['dns.rate_limit.mode', 'dns.rate_limit.mode = enforce'],
  exports: ['./services', './services Service', './services Service.image'],
  routes: ['overwatch GET /hosts/*', 'overwatch GET /hosts/* 200.name', 'overwatch GET /problems', 'overwatch GET /problems 200.code'],
  metrics: ['overwatch opengslb_problems: gauge', 'overwatch opengslb_problems{code}'],
  outputs: ['opengslb config reload --context one exits 6', 'overwatch GET /hosts/web1 200', 'overwatch GET /hosts/web1 200 .name'],
};

/** A removed line, a sentence that names the removal, and similar sentences that do not. */
const rows: readonly (readonly [Part, string, string, ...string[]])[] = [
  ['commands', 'opengslb sync --json', '`opengslb sync` is removed.', 'Run `opengslb sync`.', 'sync is removed.', '`--json` is removed.'],
  ['commands', 'opengslb zones export', '`zones export` is removed.', '`zones` no longer waits.', '`export` is removed.'],
  ['commands', 'opengslb explain --draw VALUE', '`--draw` is removed.', '`explain` no longer waits.'],
  ['commands', 'opengslb explain --json', '`explain` no longer has `--json`.', '`status` no longer has `--json`.'],
  ['settings', 'dns.workers', '`dns.workers` is removed.', '`workers` is removed.', '`dns` is removed.'],
  ['settings', 'dns.rate_limit.mode = log', 'The value `log` is removed.', '`dns.rate_limit.mode` no longer has a default.'],
  ['exports', './services Service.user', 'The field `user` is removed.', '`./services Service` no longer has a default.'],
  ['routes', 'overwatch GET /commands 200.name', '`GET /commands` is removed.', '`POST /commands` is removed.', '`name` is removed.'],
  ['routes', 'overwatch GET /hosts/* ?draw', '`draw` is removed.', '`GET /hosts/{host}` no longer waits.'],
  ['routes', 'overwatch GET /hosts/* 200.older[].name', '`older` is removed.', '`name` is removed.'],
  [
    'routes',
    'overwatch GET /hosts/* 200.status',
    '`GET /hosts/{host}` no longer has `status`.',
    '`status` no longer prints runbooks.',
    '`GET /problems` no longer has `status`.',
    '`GET /hosts/{host}` is faster. `status` no longer prints runbooks.',
    '`GET /hosts/{host}` no longer waits\n- `status` no longer prints runbooks',
  ],
  ['routes', 'overwatch GET /problems 200.code = peer-old', '`peer-old` is removed.', '`GET /problems` no longer sorts by `code`.'],
  ['routes', 'overwatch GET /hosts/* 200.peers[].code', '`peers[].code` is removed.', '`hosts[].code` is removed.', '`code` is removed.'],
  ['metrics', 'agent opengslb_beats: counter', '`opengslb_beats` is removed.', '`opengslb_problems` is removed.'],
  ['metrics', 'overwatch opengslb_problems{name}', '`opengslb_problems` no longer has `name`.', '`name` is removed.'],
  ['outputs', 'opengslb config reload --context one exits 0', '`config reload` no longer exits with `0`.', '`config reload` is removed.'],
  ['outputs', 'overwatch GET /hosts/web1 200 .code: string', '`GET /hosts/{host}` no longer has `code`.', '`code` is removed.'],
];

const changelogOf = (newest: string, older = '') => `# Changelog\n\n## 2.0.0\n\n- ${newest}\n\n## 1.0.0\n\n- ${older}\n`;

for (const [part, line, naming, ...others] of rows)
  test(`accepts the removal of "${line}" only if the newest section names it`, () => {
    const found = (changelog: string) => unnamedRemovals({ [part]: [...present[part], line] }, present, changelog);
    assert.deepEqual(found(changelogOf(naming)), []);
    for (const changelog of [changelogOf('Nothing.', naming), ...others.map((other) => changelogOf(other))])
      assert.deepEqual(found(changelog), [`${part}.txt: ${line}`], changelog);
  });
