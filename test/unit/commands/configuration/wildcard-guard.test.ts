/** Commands that would take the addresses from names that a wildcard serves. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Command } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import { challengeAliases } from '../../../../src/commands/settings/hidden-names.ts';
import { staticRecord } from '../../../../src/events/settings/zones.ts';
import { a, app, at, b, changing, configurationOf, configured, order, stateOf, unchecked } from '../../../support/given.ts';

const wildcard = '*.example.com';
const [shop, api] = ['shop.example.com', 'api.shop.example.com'];
const txt = { type: 'TXT', text: 'text' };

function configurationWith({ records = [] as object[], aliases = undefined as string[] | undefined, isServed = true, rest = {} } = {}) {
  const servers = [app, ...(isServed ? [wildcard] : [])].map((service) => ({ service, address: a }));
  return configurationOf({
    ...unchecked,
    ...rest,
    dns: { zones: [{ name: 'example.com', records: [{ name: '*.static', type: 'A', address: a }, ...records] as never }] },
    regions: [{ name: 'eu', servers }],
    domains: [
      { name: wildcard, regions: ['eu'], ...(aliases && { aliases }) },
      { name: app, regions: ['eu'] },
    ],
  });
}

function rejectionOf(command: Command, configuration = configurationWith()) {
  const decision = decide(order(command), stateOf(at(0, ...configured(configuration))));
  if (!('rejected' in decision)) return undefined;
  assert.equal(decision.rejected, 'would-hide-wildcard', decision.error);
  return decision;
}

const adding = (name: string, settings = {}, force = false) =>
  changing('domain', name, { action: 'add', settings: { regions: ['eu'], ...settings } }, force);
function setting(owner: string, fields: { readonly type: string }, force = false): Command {
  return { kind: 'setRecords', owner, type: fields.type, records: [staticRecord.parse({ name: `${owner}.`, ...fields })], force };
}
function applyingShop(aliases?: readonly string[]): Command {
  const { regions, domains } = configurationOf({
    regions: [{ name: 'eu', servers: [{ service: shop, address: b }] }],
    domains: [{ name: shop, regions: ['eu'], ...(aliases && { aliases: [...aliases] }) }],
  });
  return { kind: 'applyFile', file: { regions, domains }, prune: false, force: false };
}

for (const [what, command, lost] of [
  ['a domain below a served name', adding(api), `${shop}, *.${shop}, ${api}, *.${api}`],
  ['a closer wildcard', adding(`*.${shop}`), `${shop}, *.${shop}`],
  ['an alias', changing('domain', app, { aliases: [shop] }), `*.${shop}`],
  ['a text record', setting(shop, txt), `${shop}, *.${shop}`],
  ['a record with an underscore below a served name', setting(`_dmarc.${shop}`, txt), `${shop}, *.${shop}`],
  ['an address record', setting(shop, { type: 'A', address: b }), `*.${shop}`],
  ['a zone cut', setting(shop, { type: 'NS', target: 'ns.example.net' }), `${shop}, *.${shop}`],
  ['an applied file', applyingShop(), `*.${shop}`],
  [
    'a challenge below a wildcard record',
    setting('_acme-challenge.a.static.example.com', txt),
    'a.static.example.com, *.a.static.example.com',
  ],
  ['an applied file with addresses for all', applyingShop([`*.${shop}`])],
  ['a forced domain', adding(api, {}, true)],
  ['a forced record', setting(shop, txt, true)],
  ['a domain behind the wildcard', adding(api, { behind: wildcard })],
  ['a name below one that hides the wildcard already', adding(`api.${app}`)],
  ['a record that is no host name', setting('_dmarc.example.com', txt)],
  ['a challenge', setting(`_acme-challenge.${shop}`, txt)],
] as const) {
  it(`${what} is ${lost === undefined ? 'accepted' : 'rejected'}`, () => {
    assert.equal(rejectionOf(command)?.error.split(': ').at(-1), lost);
  });
}

it('the remedy is accepted, and then the record', () => {
  const aliases = /'aliases=([^']+)'/.exec(rejectionOf(setting(shop, txt))?.remedy ?? '')?.[1]?.split(',') ?? [];
  assert.equal(rejectionOf(changing('domain', wildcard, { aliases })), undefined);
  assert.equal(rejectionOf(setting(shop, txt), configurationWith({ aliases })), undefined);
});

it('a wildcard without a healthy server is not guarded, and neither is any without the guard', () => {
  assert.equal(rejectionOf(adding(api), configurationWith({ isServed: false })), undefined);
  assert.equal(rejectionOf(adding(api), configurationWith({ rest: { guards: { min_healthy_servers: 0 } } })), undefined);
});

it('the names above a challenge keep the answer of the wildcard, and are still guarded', () => {
  const records = ['_acme-challenge.api.shop', '_acme-challenge.app', '_acme-challenge'].map((name) => ({ name, ...txt }));
  const configuration = configurationWith({ records });
  assert.deepEqual([...challengeAliases(configuration)], [[wildcard, [shop, `*.${shop}`, api, `*.${api}`]]]);
  assert.ok(rejectionOf(setting(shop, txt), configuration));
});
