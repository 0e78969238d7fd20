/** A team's token sends every operation of the API. The reference responder then answers all other names as before. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { decode, encode } from 'dns-packet';
import { tokenActions } from '../../src/base/values/token-rule.ts';
import { createResponder } from '../../src/dns/authority/responder.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { proxyDomains } from '../../src/projections/configuration/wildcards.ts';
import { hostsOf } from '../../src/projections/hosts/hosts.ts';
import { serversOf } from '../../src/projections/servers/registry.ts';
import type { State } from '../../src/projections/state.ts';
import { choicesFrom } from '../../src/simulation/search/choices.ts';
import { seededRandom } from '../../src/simulation/world/seeded-random.ts';
import { answersOf } from '../support/answers-of.ts';
import { configurationOf, unchecked } from '../support/given.ts';
import { bearer, type RunningApi, runApi } from '../support/running-api.ts';
import { seed, triesAtLeast } from '../support/tries.ts';
import { addresses, limitedRequests, otherNames, ownNames, type Request } from './limited-requests.ts';

const otherDomains = ['pay.example.com', '*.example.com', '*.proxy.example.org', 'pay.api.example.org'];
const domains = [...ownNames.slice(0, 3), ...otherDomains];
const configuration = configurationOf({
  ...unchecked,
  regions: ['eu', 'us'].map((name, index) => ({ name, servers: domains.map((service) => ({ service, address: addresses[index] })) })),
  domains: domains.map((name) => ({ name, regions: ['eu', 'us'], ...(name === 'api.example.org' && { aliases: ['legacy.example.org'] }) })),
  dns: {
    zones: [
      { name: 'example.com', records: [{ name: 'shop', type: 'TXT', text: 'shop' }] },
      { name: 'example.org', records: ['@', 'verify.sub'].map((name) => ({ name, type: 'TXT', text: 'other' })) },
    ],
  },
});
const services = [...ownNames, '_acme-challenge.api.example.org'];
const tokens = [
  { name: 'team', role: 'operator', kind: 'human', services, actions: tokenActions },
  { name: 'admin', role: 'admin', kind: 'human' },
].map((token) => ({ ...token, token: token.name.padEnd(32, '-') }));

/** These are above, below and beside the names of the team. */
const watched = [...otherNames, ...otherDomains, ...ownNames.slice(5, 9).map((name) => `x.${name}`), 'x.api.example.org']
  .concat('er.example.com', 'x.er.example.com', 'example.com', 'verify.sub.example.org')
  .filter((name) => name !== 'legacy.example.org')
  .map((name) => name.replace('*', 'any'));

const unsigned = { signingOf: () => undefined, signatures: { signaturesOver: () => [] } };

/** The records and referrals for other names, and all that decides their later answers. An alias of a team's name follows that name. */
function othersIn(state: State): unknown {
  const responder = createResponder(answersOf(machine.network, state, unsigned));
  const respond = (name: string, type: string, turn: number): string => {
    const client = { address: '198.51.100.1', port: 53, transport: 'udp' } as const;
    const selector = { sequence: () => turn, random: () => turn / 2 };
    const { reply } = responder.respond(encode({ type: 'query', questions: [{ name, type }] }), client, selector);
    const { answers, authorities, rcode } = decode(reply);
    return JSON.stringify([rcode === 'NXDOMAIN' ? 'NOERROR' : rcode, answers, authorities.filter((record) => record.type === 'NS')]);
  };
  const { regions, zones, aliases, domains: active } = state.configuration;
  return {
    responses: Object.fromEntries(watched.map((name) => [name, [respond(name, 'A', 0), respond(name, 'A', 1), respond(name, 'TXT', 0)]])),
    servers: otherDomains.map((name) => [active.get(name), Array.from(serversOf(state.registry, name), (server) => ({ ...server }))]),
    regions: Array.from(regions.values(), ({ servers: _servers, ...settings }) => settings),
    shared: [[...zones], aliases.get('legacy.example.org'), state.freezes.has('*'), JSON.stringify([...state.geoMappings])],
    proxies: [...proxyDomains(active.values())].filter((name) => !services.includes(name)),
  };
}

function send({ ask }: RunningApi, token: string, operation: string, { params = {}, query = {}, body }: Request) {
  const [method = '', template = ''] = operation.split(' ');
  const path = template.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(params[name] ?? ownNames[0]));
  const search = new URLSearchParams(Object.entries(query).filter(([, text]) => text !== undefined));
  return ask(method, `${path}?${search}`, { body, headers: bearer(token.padEnd(32, '-')) });
}

/** Each operation that the node serves, with its role. */
async function operationsOf(running: RunningApi): Promise<readonly (readonly [operation: string, role: string])[]> {
  const { paths } = (await send(running, 'team', 'GET /openapi.json', {})).body;
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, each]) => [`${method.toUpperCase()} ${path.replace('/api/v1', '')}`, each['x-role']]),
  );
}

const changes = ([operation, role]: readonly [string, string]): boolean => !operation.startsWith('GET ') && role !== 'admin';

it('has requests for every operation, except for reads and those of admins, which record nothing', async (test) => {
  const running = await runApi(test, { configuration, intent: true, tokens });
  const operations = await operationsOf(running);
  const covered = Object.keys(limitedRequests(choicesFrom(() => 0)));
  assert.deepEqual(covered.sort(), Array.from(operations.filter(changes), ([operation]) => operation).sort());
  const { position } = running.engine.state;
  for (const [operation, role] of operations.filter((each) => !changes(each))) {
    const { status } = await send(running, 'team', operation, {});
    if (role === 'admin') assert.equal(status, 403, operation);
    assert.equal(running.engine.state.position, position, operation);
  }
});

const requestsPerRound = 300;
/** These need something that the node of this test lacks, and change nothing. */
const withoutSubject = ['POST /webhooks/{name}/test', 'POST /zones/{zone}/move-check'];

it('keeps the answers of all other names, whatever a limited token sends', async () => {
  const [accepted, limited] = [new Set<string>(), new Set<string>()];
  const choices = choicesFrom(seededRandom(seed, 'limited tokens'));
  const requests = limitedRequests(choices);
  const operations = [...Object.keys(requests), ...Array(12).fill('POST /config/apply'), ...Array(4).fill('PUT /records/{name}/{type}')];
  for (let round = 0; round < triesAtLeast(6).numRuns; round += 1) {
    const running = await runApi(undefined, { configuration, intent: true, tokens });
    try {
      const { state } = running.engine;
      // The team must neither end nor undo what others have set.
      const drain = {
        params: { host: addresses[1] },
        body: { reason: 'work', services: round % 2 === 0 ? undefined : ['pay.example.com'] },
      };
      const { id } = (await send(running, 'admin', 'POST /hosts/{host}/drain', drain)).body.change;
      const before = othersIn(state);
      const recorded: string[] = [];
      for (let count = 0; count < requestsPerRound; count += 1) {
        const operation = choices.oneOf(operations);
        const request = JSON.stringify(requests[operation]()).replace('CHANGE', id);
        const { position } = state;
        const { status, body } = await send(running, 'team', operation, JSON.parse(request));
        assert(status < 500, `${operation} ${request}: ${body?.error}`);
        if (status < 300) accepted.add(operation);
        if (body?.reason === 'token-limited') limited.add(operation);
        if (state.position === position) continue;
        recorded.push(`${operation} ${request}`);
        assert.deepEqual(othersIn(state), before, `seed ${seed}, round ${round}, after\n${recorded.join('\n')}`);
      }
    } finally {
      await running.close();
    }
  }
  const unreached = Object.keys(requests).filter((operation) => !accepted.has(operation) && !limited.has(operation));
  assert.deepEqual(unreached, withoutSubject, 'requests that are always invalid prove nothing');
  for (const operation of ['POST /config/apply', 'POST /domains', 'PUT /records/{name}/{type}', 'POST /hosts/{host}/drain'])
    assert(accepted.has(operation) && limited.has(operation), operation);
});

it('keeps the hosts, and what a later add of them publishes, whatever a limited token sends', async () => {
  const choices = choicesFrom(seededRandom(seed, 'hosts of limited tokens'));
  const requests = limitedRequests(choices);
  const operations = Object.keys(requests).filter((operation) => /apply|names|servers|backends$|domains\/\{name\}$/.test(operation));
  const [ofEu, ofUs] = [[addresses[0], '2001:db8::1'], [addresses[1]]];
  const empty = configurationOf({
    ...unchecked,
    regions: [],
    domains: [],
    dns: { zones: [{ name: 'example.com' }, { name: 'example.org' }] },
  });
  let recorded = 0;
  for (let round = 0; round < triesAtLeast(6).numRuns; round += 1) {
    const running = await runApi(undefined, { configuration: empty, intent: true, tokens });
    async function asAdmin(operation: string, request: Request) {
      const { status, body } = await send(running, 'admin', operation, { ...request, query: { force: 'true', reason: 'test' } });
      assert(status < 300, JSON.stringify(body));
      return body;
    }
    const add = (name: string, servers: unknown) => asAdmin('POST /names', { body: { url: `tcp://${name}:80`, servers } });
    try {
      const { state } = running.engine;
      // Only the names of the team have these hosts.
      for (const name of ownNames.slice(0, 1 + (round % 3)))
        await add(name, [
          { region: 'eu', addresses: ofEu },
          { region: 'us', addresses: ofUs },
        ]);
      const before = hostsOf(state);
      assert.deepEqual(
        before.map((host) => host.addresses),
        [ofEu, ofUs],
      );
      const sent: string[] = [];
      for (let count = 0; count < requestsPerRound / 2; count += 1) {
        const operation = choices.oneOf(operations);
        const request = JSON.stringify(requests[operation]()).replaceAll('192.0.2.3', choices.oneOf(['192.0.2.3', '2001:db8::66']));
        const id = (await send(running, 'team', operation, JSON.parse(request))).body?.change?.id;
        if (id === undefined) continue;
        recorded += 1;
        sent.push(`${operation} ${request}`);
        if (choices.chance(0.2)) {
          await send(running, 'admin', 'POST /changes/{id}/undo', { params: { id }, query: { force: 'true', reason: 'test' } });
          sent.push('undo');
        }
        assert.deepEqual(hostsOf(state), before, `seed ${seed}, round ${round}, after\n${sent.join('\n')}`);
      }
      await add('bank.example.com', [{ addresses: ['eu'] }, { addresses: ['us'] }, { addresses: ['2001:db8::66'] }]);
      assert.deepEqual(
        Array.from(serversOf(state.registry, 'bank.example.com'), ({ region, address }) => `${region} ${address}`),
        [`eu ${ofEu[0]}`, `eu ${ofEu[1]}`, `us ${ofUs[0]}`, 'site-2001-db8--66 2001:db8::66'],
      );
    } finally {
      await running.close();
    }
  }
  assert(recorded > 50, `only ${recorded} requests have changed something`);
});
