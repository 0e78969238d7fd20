import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { readAppliedFile } from '../../../../src/inputs/configuration/read-applied-file.ts';
import { machine } from '../../../../src/platform/host/machine.ts';

const folder = mkdtempSync(join(tmpdir(), 'opengslb-apply-'));
after(() => rmSync(folder, { recursive: true }));

function read(text: string, included = 'domains: []') {
  writeFileSync(join(folder, 'main.yaml'), text, { mode: 0o644 });
  writeFileSync(join(folder, 'more.yaml'), included, { mode: 0o644 });
  return readAppliedFile(machine, join(folder, 'main.yaml'), { TTL: '7' });
}
const variable = (name: string) => `"\${${name}}"`;

describe('an applied file', () => {
  it('has includes and variables, and names the settings that are not applied', () => {
    const main = `includes: [more.yaml]\napi: { tokens: [{ name: a, token: ${variable('UNSET')} }] }\ndns: { default_ttl: 5 }`;
    const { file, notApplied, locate } = read(main, `domains:\n  - { name: a.example.com, regions: [eu], ttl: ${variable('TTL')} }`);
    assert.deepEqual([file.domains?.[0]?.ttl, file.regions, notApplied], [7, undefined, ['api', 'dns.default_ttl']]);
    assert.match(locate('name a.example.com, regions.0: there is no region named eu') ?? '', /more.yaml:2:/);
  });

  it('has webhooks on request or if it has nothing else', () => {
    const webhooks = (name: string) => `webhooks: [{ name: chat, url: "http://127.0.0.1:\${${name}}/" }]`;
    assert.equal(read(webhooks('TTL')).webhooks?.[0]?.url, 'http://127.0.0.1:7/');
    assert.throws(() => read(webhooks('UNSET')), /UNSET/);
    const mixed = read(`domains: []\n${webhooks('UNSET')}`);
    assert.deepEqual([mixed.webhooks, mixed.notApplied], [undefined, ['webhooks']]);
    assert.throws(() => readAppliedFile(machine, join(folder, 'main.yaml'), {}, true), /UNSET/);
  });

  for (const [text, problem] of [
    ['domians: []', /main.yaml:1:1: domians: unknown key; did you mean domains/],
    ['dns:\n  zone: []', /main.yaml:2:3: dns.zone: unknown key/],
    ['api: {}', /contains nothing to apply/],
    [`domains: [{ name: ${variable('UNSET')}, regions: [eu] }]`, /UNSET/],
    ['regions:\n  - name: eu\n  - name: eu', /main.yaml:3:.*two regions named eu/],
    ['regions: [{ name: eu, servers: [{ service: a.org }] }]', /either address or dns_name/],
    [
      'domains: [{ name: a.org, regions: [us] }]\nregions: [{ name: eu, servers: [{ service: a.org, address: 10.0.0.1 }] }]',
      /main.yaml:2:.*does not include the region/,
    ],
    ['dns: { zones: [{ name: a.org, records: [{ name: www.a.org, type: TXT, text: x }] }] }', /expands to www.a.org.a.org/],
  ] as const) {
    it(`is rejected: ${problem.source}`, () => assert.throws(() => read(text), problem));
  }
});
