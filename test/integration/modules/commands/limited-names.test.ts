/** What a token with `services` can apply, and which effects on other names are rejected. */
import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { permitted } from '../../../../src/api/http/token-limits.ts';
import { statementOf } from '../../../../src/commands/configuration/apply-shared-file.ts';
import { allPendingChecks } from '../../../../src/projections/health/pending-checks.ts';
import { assertionsIn } from '../../../../src/projections/intent/assertions.ts';
import { applyingFile, configurationWith, meet, overwatchesWith, pipeline } from '../../../support/applied-files.ts';
import { a, app, b, changing, checked, configurationOf, server_networks, times, unchecked } from '../../../support/given.ts';
import { bearer, runApi } from '../../../support/running-api.ts';
import { drain, drainHost, shift, undrain, undrainHost } from '../../../support/traffic-moves.ts';

const [shop, pay, api] = ['shop.example.com', 'pay.example.com', 'api.example.org'];
const services = [shop, `*.${shop}`, api, 'a.b.example.com', 'new.example.com', 'x.proxy.example.org', '_dmarc.example.com'];
const limit = { token: 'team', services };
const domain = (name: string, settings = {}) => ({ name, regions: ['eu'], ...settings });
const server = (service: string, address = a) => ({ service, address });
const eu = { name: 'eu', weight: 7, health_check: { path: '/eu' } };
const names = [shop, pay, api, '*.example.com', '*.proxy.example.org'];
const records = ['old.shop', 'pay'].map((name) => ({ name, type: 'TXT', text: 'x' }));
const sections = {
  regions: [{ ...eu, servers: names.map((name) => server(name)) }],
  domains: names.map((name) => domain(name, name === api ? { aliases: ['legacy.example.org'] } : {})),
  dns: { zones: [{ name: 'example.com', records }, 'example.org'] },
};
const configuration = configurationOf({ ...unchecked, ...sections });
const tokens = [
  { name: 'team', services, actions: ['apply', 'domains', 'records'] },
  { name: 'released', services },
  { name: 'drains', services, actions: ['drains'] },
  { name: 'files', actions: ['apply'] },
].map((token) => ({ ...token, role: 'operator', kind: 'tool', token: token.name.padEnd(32, '-') }));

async function running(test: TestContext) {
  const { ask, engine } = await runApi(test, { configuration, intent: true, tokens });
  const send = async (method: string, path: string, body?: unknown, name = 'team') =>
    (await ask(method, path, { body, headers: bearer(name.padEnd(32, '-')) })).body;
  return {
    send,
    state: engine.state,
    apply: (file: object, query = '', name = 'team') => send('POST', `/config/apply?${query}`, file, name),
  };
}

const zone = (name: string, ...own: readonly object[]) => ({ dns: { zones: [{ name, records: own }] } });
const listed = ({ differences }) => differences.map(({ action, section, name }) => `${action} ${section} ${name}`);
const force = 'force=true&reason=test';

describe('the file of a team', () => {
  const file = {
    regions: [{ name: 'eu', servers: [server(shop, b), server(api)] }],
    domains: [domain(shop), domain(api, { aliases: ['legacy.example.org'] })],
    ...zone('example.com', { name: '_dmarc', type: 'TXT', text: 'v=DMARC1; p=none' }),
  };

  it('prunes only its names, and keeps the settings of a region that it names or repeats', async (test) => {
    const { apply, state } = await running(test);
    const applied = await apply(file, 'prune=true');
    assert.deepEqual(
      listed(applied).filter((each) => !each.startsWith('shared')),
      [
        `added server ${shop} ${b}:80`,
        'added record _dmarc.example.com TXT',
        `removed server ${shop} ${a}:80`,
        `removed record old.${shop} TXT`,
      ],
    );
    assert.deepEqual([applied.notes, state.configuration.regions.get('eu').weight, state.intent.has('region')], [[], 7, false]);
    assert.deepEqual(listed(await apply({ ...file, regions: [{ ...file.regions[0], ...eu }] }, 'prune=true')), []);
  });

  it('keeps its plan while other teams change their names', async (test) => {
    const { apply } = await running(test);
    const { plan } = await apply(file, 'prune=true&dry_run=true&save_plan=true');
    assert.equal((await apply({ regions: [{ ...eu, weight: 8 }], domains: [domain(pay, { ttl: 5 })] }, '', 'files')).drift, true);
    const { reason, error, remedy } = await apply({ ...file, plan }, 'prune=true', 'files');
    assert.equal(reason, 'plan-outdated');
    assert.match(`${error}: ${remedy}`, /^the plan was made with a token for shop\.example\.com.*: apply the plan with that token/);
    assert.equal((await apply({ ...file, plan }, 'prune=true')).drift, true);
  });

  it('is rejected with the subject that reaches another name, also with force and in a dry run', async (test) => {
    const { apply, state } = await running(test);
    const { position } = state;
    for (const [sent, subject, missing, query = ''] of [
      [{ domains: [domain(pay)] }, `name ${pay}`, pay],
      [{ regions: [{ name: 'eu', servers: [server(pay, b)] }] }, `server ${pay} ${b}:80`, pay],
      [zone('example.com', { name: 'pay', type: 'TXT', text: 'y' }), `record ${pay} TXT`, pay],
      [{ regions: [{ name: 'eu', weight: 1 }] }, 'region eu'],
      [{ regions: [{ name: 'ap' }] }, 'region ap'],
      [zone('example.net'), 'zone example.net', undefined, 'add_zones=true'],
      [{ domains: [] }, 'the name to prune *.example.com', '*.example.com', 'prune=true&prune_names=*.example.com'],
      [{ domains: [domain(shop, { aliases: ['free.example.org'] })] }, `name ${shop}, alias free.example.org`, 'free.example.org'],
      [{ domains: [domain(shop)] }, `name ${api}, alias legacy.example.org`, 'legacy.example.org', 'prune=true'],
      [zone('example.com', { name: 'a.b', type: 'TXT', text: 'y' }), 'record a.b.example.com TXT, which takes', '*.a.b.example.com'],
      [{ domains: [domain('new.example.com')] }, 'name new.example.com, which takes', '*.new.example.com'],
      [{ domains: [domain('x.proxy.example.org', { behind: '*.proxy.example.org' })] }, 'behind would change', '*.proxy.example.org'],
    ]) {
      for (const mode of ['', force, 'dry_run=true', `${force}&dry_run=true`]) {
        const { code, reason, error, remedy } = await apply(sent, `${mode}&${query}`);
        assert.deepEqual([code, reason, error?.startsWith(subject)], [403, 'token-limited', true], error ?? subject);
        assert(remedy.endsWith(missing === undefined ? 'not limited to names' : `may change ${missing}`), remedy);
      }
    }
    assert.match((await apply({ webhooks: [] }, 'prune=true', 'files')).error, /no action permits it to set webhooks/);
    assert.equal(state.position, position);
  });

  it('is rejected for its limits before a guard advises force', () => {
    const [node] = overwatchesWith(1, configurationWith({}, { aliases: ['www.example.com'] }));
    node.record(...[a, b].flatMap((address) => times(3, checked(address, 'ok'))));
    const own = { token: 'team', services: [app, 'www.example.com'] };
    const reasonOf = (file: object) =>
      node.run(permitted(applyingFile(file, { prune: true }), { ...own, actions: ['apply'] }, 'team'), pipeline, { limit: own }).rejected;
    assert.equal(reasonOf(configurationWith()), 'would-empty-service');
    assert.equal(reasonOf(configurationWith({}, { aliases: ['foreign.example.com'] })), 'token-limited');
    node.run(shift(b));
    assert.equal(reasonOf(configurationWith({}, { aliases: ['www.example.com'] }, {}, [a])), 'outranked');
  });

  it('asserts only its names, and replaces no assertion about others', () => {
    const [ns1, ns2] = overwatchesWith(2);
    const own = { token: 'team', services: ['x.example.com'] };
    ns2.apply(configurationWith({ x: '1', y: '1' }));
    ns1.assert(configurationWith({ x: '2' }));
    const file = { ...configurationWith({ x: '3' }), regions: [{ ...configurationWith().regions[0], servers: [] }], domains: [] };
    const command = permitted(applyingFile(file, { prune: true }), { ...own, actions: ['apply'] }, 'team');
    ns1.run({ ...command, assertion: { node: 'ns1', statement: statementOf(command), services: own.services } }, pipeline, { limit: own });
    const [newest, ...earlier] = assertionsIn(ns1.state.intent);
    assert.deepEqual([Object.keys(newest.subjects), earlier.length], [['record x.example.com TXT'], 1]);
    meet(ns1, ns2);
    assert.deepEqual(ns2.texts(), { x: '3', y: '1' });
  });

  it('ends only the proof of its own checks with force', () => {
    const [node] = overwatchesWith(1, configurationOf({ ...sections, overwatch: { server_networks } }));
    const own = (check: object) => {
      const file = configurationOf({ regions: [{ ...eu, ...check, servers: [server(shop)] }] });
      const command = permitted(applyingFile({ ...file, domains: [] }, { force: true }), { services, actions: ['apply'] }, 'team');
      return node.run(command, pipeline, { limit });
    };
    own({});
    node.record(...[shop, pay].flatMap((service) => times(3, checked(a, 'ok', { service }))));
    node.run(changing('region', 'eu', { health_check: { path: '/new' } }));
    const pending = () =>
      Array.from(allPendingChecks(node.state.pendingChecks), ({ service }) => service).filter((name) => [shop, pay].includes(name));
    assert.deepEqual(pending().sort(), [pay, shop]);
    own({ health_check: { path: '/new' } });
    assert.deepEqual(pending(), [pay]);
  });
});

describe('a single change of a team', () => {
  it('needs the names below a delegation to begin or end it, but not to change it', async (test) => {
    const { send, apply } = await running(test);
    const [path, delegation] = ['/records/_dmarc.example.com/NS', { records: [{ target: 'ns.example.net' }] }];
    assert.match((await send('PUT', path, delegation)).remedy, /may change \*\._dmarc\.example\.com$/);
    await apply(zone('example.com', { name: '_dmarc', type: 'NS', target: 'old.example.net' }), '', 'files');
    assert.equal((await send('PUT', path, delegation)).error, undefined);
    assert.equal((await send('DELETE', `${path}?${force}`)).reason, 'token-limited');
    assert.equal((await send('PUT', `/records/sub.${shop}/NS`, delegation)).error, undefined);
  });

  it('is told to name its services, if the command can', () => {
    const freezing = { kind: 'endFreeze', services: null, force: false };
    for (const command of [drainHost(a), undrainHost(a), drain('eu'), undrain('eu'), freezing])
      assert.throws(() => permitted(command, { services }, 'team'), { remedy: /^limit it with --service NAME/ });
    assert.throws(() => permitted(changing('region', 'eu', {}), { services }, 'team'), {
      remedy: 'use a token that is not limited to names',
    });
  });

  it('names the action that a token lacks', async (test) => {
    const { send, apply } = await running(test);
    const text = { records: [{ text: 'x' }] };
    assert.match(
      (await apply({ domains: [domain(shop)] }, '', 'released')).error,
      /^token released lacks the action apply: a token that is limited/,
    );
    assert.match((await send('PUT', `/records/${shop}/TXT`, text, 'released')).error, /^token released lacks the action records: /);
    assert.match((await apply({ domains: [domain(shop)] }, '', 'drains')).error, /lacks the action apply: it permits only .*: drains$/);
    assert.match((await send('POST', '/changes/0123456789ab/undo')).error, /^token team is limited, and no action permits/);
  });
});
