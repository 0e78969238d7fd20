import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { configuration } from '../../../../src/events/settings/configuration.ts';
import { withFileDefaults } from '../../../../src/events/settings/file-defaults.ts';
import { changedEntries } from '../../../../src/inputs/configuration/reload/changed-entries.ts';
import { applyUnguardedEntries } from '../../../../src/inputs/configuration/reload/guarded-entries.ts';

const zone = 'example.com';
const a = (name: string) => ({ name, type: 'A', address: '192.0.2.9' });
const digest = (digit: string) => `hmac-sha256:${digit.repeat(64)}`;

/** `names` maps the first label of each name to its settings. */
function fileOf({ names = {}, records = [], zones = [], check = {}, ...others } = {}) {
  const domains = Object.entries(names).map(([label, settings]) => ({ name: `${label}.${zone}`, regions: ['eu'], ...settings }));
  const servers = domains.map(({ name }) => ({ service: name, address: '192.0.2.1' }));
  const dns = { zones: [{ name: zone, records }, ...zones] };
  return withFileDefaults(configuration.parse({ dns, regions: [{ name: 'eu', health_check: check, servers }], domains, ...others }));
}

describe('the entries of a changed file', () => {
  const below = { name: `sub.${zone}`, records: [a('www')] };
  for (const [title, before, after, expected] of [
    ['a region and a setting have their own', {}, { check: { path: '/up' }, guards: { max_shift: 0.5 } }, ['setting guards', 'region eu']],
    ['a name replaces its address records', { records: [a('www')] }, { names: { www: {} } }, [`name www.${zone}`]],
    [
      'a CNAME replaces them',
      { records: [a('www')] },
      { records: [{ name: 'www', type: 'CNAME', target: 'a.test' }] },
      [`name www.${zone}`],
    ],
    ['an alias replaces them', { records: [a('www')] }, { names: { app: { aliases: [`www.${zone}`] } } }, [`name app.${zone}`]],
    ['a wildcard replaces them', { records: [a('www')] }, { names: { '*': {} } }, [`name *.${zone}`]],
    ['a zone replaces them', { records: [a('www.sub')] }, { zones: [below] }, [`zone sub.${zone}`]],
    [
      'a delegation replaces them',
      { records: [a('www.sub')] },
      { records: [{ name: 'sub', type: 'NS', target: 'a.test' }] },
      [`record sub.${zone} NS`],
    ],
    [
      'other records are apart from their name',
      {},
      { records: [a('www'), { name: 'www', type: 'TXT', text: 'a' }] },
      [`name www.${zone}`, `record www.${zone} TXT`],
    ],
    ['a new secret is none', { check: { headers: { a: digest('1') } } }, { check: { headers: { a: digest('2') } } }, []],
  ])
    it(title, () => {
      const { entries, keeping } = changedEntries(fileOf(after), fileOf(before));
      assert.deepEqual([...entries.keys()], expected);
      if (entries.size > 0) assert.deepEqual(changedEntries(keeping(new Set(entries.keys())), fileOf(before)).entries, new Map());
    });

  it('gives a kept check the secret of the same parameter', () => {
    const [old, now] = [`/old?a=${digest('1')}&b=${digest('2')}`, `/new?b=${digest('3')}`].map((path) => fileOf({ check: { path } }));
    const { regions } = changedEntries(now, old).keeping(new Set(['region eu']));
    assert.equal(regions[0].health_check.path, `/old?a=${digest('1')}&b=${digest('3')}`);
  });

  it('leaves a name that does not apply out of a publisher, and the publisher out with its last name', () => {
    const published = (...labels: string[]) => {
      const publishers = { cloudflare: [{ zone, policy: 'sync', token: 'a-token', names: labels.map((label) => `${label}.${zone}`) }] };
      const { keeping } = changedEntries(fileOf({ names: { www: {}, new: {} }, publishers }), fileOf({ names: { www: {} } }));
      return keeping(new Set([`name new.${zone}`])).publishers.cloudflare.map(({ names }) => names);
    };
    assert.deepEqual([published('www', 'new'), published('new')], [[[`www.${zone}`]], []]);
  });
});

describe('the entries that a start keeps', () => {
  const objection = (names?: string[]) => ({ rejected: 'would-break-zone', error: 'no', remedy: 'none', names });

  /** `judge` gets the entries that would apply. */
  async function keptOf(entries: Record<string, string[]>, judge: (applying: string[]) => object | undefined) {
    let attempts = 0;
    const keeping = (kept) => Object.keys(entries).filter((label) => !kept.has(label));
    const kept = await applyUnguardedEntries({ entries: new Map(Object.entries(entries)), keeping }, async (applying) => {
      attempts += 1;
      return judge(applying);
    });
    return { kept: [...kept.keys()], attempts };
  }
  const many = Object.fromEntries(Array.from({ length: 1_000 }, (_, index) => [`${index}`, [`${index}`]]));

  it('are found in two attempts if the guard names them', async () => {
    const guarded = Object.keys(many).slice(1);
    const found = await keptOf(many, (applying) => (applying.length > 1 ? objection(guarded) : undefined));
    assert.deepEqual(found, { kept: guarded, attempts: 2 });
  });

  it('are found among a thousand if it does not', async () => {
    const guarded = ['7', '400', '999'];
    assert.deepEqual(
      (await keptOf(many, (applying) => (applying.some((each) => guarded.includes(each)) ? objection() : undefined))).kept,
      guarded,
    );
  });

  it('include no other entry of the same name', async () => {
    const found = await keptOf({ moved: ['apex'], mx: ['apex'] }, (applying) =>
      applying.includes('mx') ? objection(['apex']) : undefined,
    );
    assert.deepEqual(found.kept, ['mx']);
  });

  it('include those without which the mixture is invalid', async () => {
    function judge(applying: string[]) {
      if (applying.includes('name')) return objection(['retired']);
      return applying.includes('region') ? objection() : undefined;
    }
    assert.deepEqual((await keptOf({ moved: ['www'], name: ['retired'], region: [] }, judge)).kept, ['name', 'region']);
  });
});
