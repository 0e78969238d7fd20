/** The same change meets the same guard by a command, by `apply`, by a reload and at a start. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Command } from '../../../../src/commands/command.ts';
import { decide } from '../../../../src/commands/decide.ts';
import type { Configuration } from '../../../../src/events/settings/configuration.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  a,
  a6,
  app,
  applying,
  at,
  b,
  changing,
  checked,
  configurationOf,
  configured,
  deregistered,
  failing,
  oneDomain,
  order,
  registered,
  server_networks,
  settingOverride,
  stateOf,
  times,
  unchecked,
} from '../../../support/given.ts';

const [zone, child, wildcard, www] = ['example.com', 'dev.example.com', '*.example.com', 'www.example.com'];
const [ofChild, shop] = [`app.${child}`, 'shop.example.com'];

function fileWith({
  names = [app, wildcard],
  records = [] as object[],
  zones = [] as object[],
  ipv6 = [] as string[],
  rest = unchecked as object,
} = {}) {
  return configurationOf({
    ...rest,
    dns: { zones: [{ name: zone, records }, ...zones] as never },
    regions: [
      { name: 'eu', servers: [...names.map((service) => ({ service, address: a })), ...ipv6.map((service) => ({ service, address: a6 }))] },
    ],
    domains: [...names, ...ipv6].map((name) => ({ name, regions: ['eu'] })),
  });
}

const running = (file: Configuration) => stateOf(at(0, ...configured(file)));
const verdictOf = (command: Command, state: State) => Object(decide({ ...order(command), trial: 'pending' }, state)).rejected;
const ofFile = (file: Configuration, force = false) => [applying(file, { force }), applying(file, { force, isStart: true })];
const byApply = ({ regions, domains, dns }: Configuration): Command => ({
  kind: 'applyFile',
  file: { regions, domains, zones: dns.zones },
  prune: true,
  addsZones: true,
  force: false,
});

const txt = (name: string) => ({ name, type: 'TXT', text: 'text' });
const withChecks = { overwatch: { server_networks } };
const removal = changing('domain', app, { action: 'remove' });
const hiding = { kind: 'setRecords', owner: shop, type: 'TXT', records: [txt(`${shop}.`)], force: false } as Command;
const addChild = { kind: 'setZone', zone: child, isServed: true, force: false } as const;

for (const [what, before, after, reason, others] of [
  ['removing a name', fileWith(), fileWith({ names: [wildcard] }), 'would-empty-service', [removal]],
  [
    'removing an unchecked name',
    fileWith({ rest: withChecks }),
    fileWith({ names: [wildcard], rest: withChecks }),
    'would-empty-service',
    [removal],
  ],
  ['hiding a wildcard', fileWith(), fileWith({ records: [txt('shop')] }), 'would-hide-wildcard', [hiding]],
  [
    'hiding an unchecked wildcard',
    fileWith({ rest: withChecks }),
    fileWith({ records: [txt('shop')], rest: withChecks }),
    'would-hide-wildcard',
    [hiding],
  ],
  [
    'adding a zone above a name',
    fileWith({ names: [ofChild] }),
    fileWith({ names: [ofChild], zones: [{ name: child }] }),
    'configuration-inconsistent',
    [addChild],
  ],
  [
    'replacing IPv4 records by IPv6 servers',
    fileWith({ names: [app], records: [txt('@'), { name: 'www', type: 'A', address: a }] }),
    fileWith({ names: [app], records: [txt('@')], ipv6: [www] }),
    'would-break-zone',
    [],
  ],
] as const) {
  it(`${what} needs force on every way`, () => {
    const commands = [...ofFile(after), byApply(after), ...others];
    assert.deepEqual(
      commands.map((command) => verdictOf(command, running(before))),
      times(commands.length, reason),
    );
    for (const command of commands) assert.equal(verdictOf({ ...command, force: true } as Command, running(before)), undefined);
  });
}

it('rejects a file that moves the names or records of a child zone to its parent', () => {
  for (const [before, after] of [
    [fileWith({ names: [ofChild], zones: [{ name: child }] }), fileWith({ names: [ofChild] })],
    [fileWith({ names: [app], zones: [{ name: child, records: [txt('docs')] }] }), fileWith({ names: [app], records: [txt('docs.dev')] })],
  ] as const) {
    for (const command of ofFile(after))
      assert.match(Object(decide(order(command), running(before))).error, /would leave the zone dev.example.com/);
  }
});

it('rejects a file that takes the name to query from the check of an added server, except at a forced start', () => {
  const file = (health_check: object) => oneDomain([a], { health_check }, withChecks);
  const state = stateOf(
    at(0, ...configured(file({ type: 'dns', query_name: 'a.test' })), registered(b, { source: 'api', health_check: { type: 'dns' } })),
  );
  const verdicts = [...ofFile(file({ type: 'tcp' })), ...ofFile(file({ type: 'tcp' }), true)].map((command) => verdictOf(command, state));
  assert.deepEqual(verdicts, [...times(3, 'configuration-inconsistent'), undefined]);
});

it('rejects a file with a manual failback at a provider, if there are peers', () => {
  const file = (domain: object, peers: object[]) =>
    oneDomain([a, b], domain, {
      dns: { zones: [zone] },
      overwatch: { ...unchecked.overwatch, zone_at_provider: true, dnssec: { enabled: false }, peer_address: '10.0.0.5:8443', peers },
      publishers: { cloudflare: [{ zone, policy: 'sync', token: 'a token' }] },
    } as never);
  const verdictsWith = (...peers: object[]) =>
    ofFile(file({ routing_algorithm: 'failover', failback: 'manual' }, peers)).map((command) =>
      verdictOf(command, running(file({}, peers))),
    );
  assert.deepEqual(verdictsWith(), [undefined, undefined]);
  assert.deepEqual(verdictsWith({ url: 'https://10.0.0.6:8443', fingerprint: 'a'.repeat(64) }), times(2, 'zone-at-provider'));
});

describe('an unchecked server', () => {
  const file = (...addresses: string[]) => oneDomain(addresses, {}, withChecks);
  const withHealthyA = (...addresses: string[]) => at(0, ...configured(file(...addresses)), ...times(3, checked(a, 'ok')));
  const starting = (...addresses: string[]) => applying(file(...addresses), { isStart: true });

  it('needs a trial to replace a healthy one at a start, and none to join it', () => {
    const decided = (...addresses: string[]) => decide({ ...order(starting(...addresses)), trial: 'pending' }, stateOf(withHealthyA(a)));
    assert.deepEqual([decided(b).rejected, Object.keys(decided(a, b))], ['check-fails', ['facts']]);
  });

  it('differs from a failed one at a start', () => {
    assert.equal(verdictOf(starting(b), stateOf(withHealthyA(a, b), at(1, ...failing(b)))), 'would-empty-service');
  });

  it('is not taken out as the last one', () => {
    assert.equal(verdictOf(settingOverride(a, 'down'), running(file(a, b))), undefined);
    const alone = stateOf(at(0, ...configured(file(a, b)), deregistered(b)));
    for (const command of [settingOverride(a, 'down'), starting()]) assert.equal(verdictOf(command, alone), 'would-empty-service');
  });
});
