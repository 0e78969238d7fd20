/** From the claims of agents to the document. `integration/publishers/traefik-labels.test.ts` compares the meaning of labels with Traefik. */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { beforeEach, test } from 'node:test';
import { decide } from '../../../../../src/commands/decide.ts';
import type { NewEvent } from '../../../../../src/events/event.ts';
import { redactSecrets } from '../../../../../src/inputs/configuration/secrets.ts';
import { unservedBackends } from '../../../../../src/inputs/labels/server-routes.ts';
import { redactLabel } from '../../../../../src/inputs/secrets/label-secrets.ts';
import { createDocumentBuilder } from '../../../../../src/outputs/publishers/traefik/document-builder.ts';
import { machine } from '../../../../../src/platform/host/machine.ts';
import {
  a,
  app,
  at,
  b,
  claimed,
  claims,
  configurationOf,
  configured,
  heartbeat,
  order,
  pinned,
  restated,
  stateOf,
  unchecked,
} from '../../../../support/given.ts';

const wildcard = '*.example.com';
const label = (text: string) => (/^(?:http|tcp|udp)\./.test(text) ? `traefik.${text}` : `traefik.http.routers.r.${text}`);
const [third, guest, ofGuest] = ['192.0.2.8', '192.0.2.9', 'guest.example.com'];

const secrets = new Map<string, string>();
const known = { ofFile: () => secrets, ofLabels: () => secrets };
beforeEach(() => secrets.clear());

function replace(secret: string): string {
  const digest = `hmac-sha256:${createHash('sha256').update(secret).digest('hex')}`;
  secrets.set(digest, secret);
  return digest;
}

function overwatch(traefik: object = {}) {
  const configuration = configurationOf({
    ...unchecked,
    overwatch: { ...unchecked.overwatch, agent_tokens: { [wildcard]: 'a token of all services', [ofGuest]: 'the token of one service' } },
    regions: [{ name: 'eu' }],
    domains: [{ name: wildcard, aliases: ['example.com'], regions: ['eu'], discover: true }],
    publishers: { traefik },
  });
  const facts: NewEvent[] = [
    ...configured(configuration),
    ...[a, b, third].map((agent) => pinned(agent, { services: [wildcard] })),
    pinned(guest, { services: [ofGuest] }),
  ];
  const state = () => stateOf(at(1, ...facts));
  return {
    state,
    document: async () =>
      (await createDocumentBuilder(machine.time, state(), configuration.publishers.traefik as never, known).current()).document,
    /** The agent has the name of its address. Returns the types of the events. */
    claim(address: string, labels: readonly string[], words: Parameters<typeof claimed>[1] = {}) {
      const backend = claimed(address, words);
      const labelled =
        labels.length === 0
          ? []
          : [{ service: backend.service, address, port: 80, labels: labels.map((each) => redactLabel(label(each), replace)) }];
      const sent = heartbeat(facts.length, { agent: address, claims: claims(backend) });
      const decision = decide(order({ kind: 'receiveClaims', heartbeat: sent, labelled }), state());
      assert('facts' in decision);
      facts.push(...decision.facts);
      return decision.facts.map(({ type }) => type);
    },
    /** Each router with its servers, then the problems. */
    async published() {
      const { document, problems } = await createDocumentBuilder(
        machine.time,
        state(),
        configuration.publishers.traefik as never,
        known,
      ).current();
      const routers = Object.values(document.http?.routers ?? {}).map(({ rule, entryPoints, middlewares, tls, service }) => {
        const servers = JSON.stringify(document.http?.services?.[service]).match(/(?<=\/\/)[\d.]+/g);
        return [rule, entryPoints, middlewares, tls && JSON.stringify(tls), servers].filter(Boolean).join(' ');
      });
      return [...routers, ...problems.map(({ message }) => message)];
    },
  };
}
const host = `Host(\`${app}\`)`;
const differ = `${app}: the containers on ${a}, ${b} have different labels`;

test('labels are recorded before their server and only when they change, and a checkpoint has them', async () => {
  const { claim, published, state } = overwatch();
  const internal = ['entrypoints=internal'];
  assert.deepEqual(claim(a, internal), ['heartbeat.received', 'labels.changed', 'domain.discovered', 'server.registered']);
  assert.deepEqual(claim(a, internal, { healthy: false }), ['heartbeat.received']);
  assert.deepEqual(stateOf(at(2, restated(state()))).labels, state().labels);
  assert.deepEqual(claim(a, []), ['heartbeat.received', 'labels.changed']);
  assert.deepEqual([await published(), state().labels.size], [[`${host} ${a}`], 0]);
});

test('hosts that disagree are reported, and each server stays behind its own routers', async () => {
  const { claim, published } = overwatch();
  for (const address of [a, b]) claim(address, ['entrypoints=internal']);
  assert.deepEqual(await published(), [`${host} internal ${a},${b}`]);
  claim(b, []);
  assert.deepEqual(await published(), [`${host} internal ${a}`, `${host} ${b}`, differ]);
  claim(a, ['middlewares=auth@file']);
  assert.deepEqual(await published(), [`${host} auth@file ${a}`, differ]);
  claim(a, ['middlewares=auth@file'], { draining: 'replaced' });
  assert.deepEqual(await published(), [`${host} ${b}`, differ]);
});

test('labels that an agent should have refused take no other name, and do not reach the document', async () => {
  const { claim, published } = overwatch();
  claim(a, ['rule=Host(`other.example.org`) || PathPrefix(`/`)', 'tls.domains[0].main=other.example.org']);
  claim(b, ['priority=high']);
  const refused = `${app}: ${b}:80 is not used: the label ${label('priority')} is invalid`;
  assert.deepEqual(await published(), [`${host} && PathPrefix(\`/\`) {} ${a}`, refused]);
});

test('options after Traefik 3.0 reach the document only with the version', async () => {
  const login = ['middlewares=sso', `http.middlewares.sso.forwardauth.address=https://${app}/verify`];
  for (const [text, option, isServed] of [
    ['observability.metrics=false', 'observability.metrics', false],
    ['http.services.s.loadbalancer.strategy=p2c', 'loadBalancer.strategy', false],
    ['http.middlewares.sso.forwardauth.forwardbody=true', 'forwardAuth.forwardBody', false],
    ['http.middlewares.sso.forwardauth.maxresponsebodysize=8192', 'forwardAuth.maxResponseBodySize', true],
  ] as const) {
    const [older, current] = [overwatch(), overwatch({ version: '3.7' })];
    for (const { claim } of [older, current]) claim(a, [...login, text]);
    const field = `"${option.split('.')[1]}":`;
    assert.ok(JSON.stringify(await current.document()).includes(field), option);
    assert.equal((await current.published()).length, 1);
    assert.ok(!JSON.stringify(await older.document()).includes(field), option);
    const [router = '', problem = ''] = await older.published();
    assert.deepEqual(
      [router.endsWith(a), problem.endsWith(`the option ${option} in its labels is later than Traefik 3.0`)],
      [isServed, true],
    );
  }
});

test('the settings of a service restrict its labels, also for the names of hosts', async () => {
  const { claim, published } = overwatch({
    host_names: true,
    services: { [app]: { entry_points: ['internal'], middlewares: ['first@file'] } },
  });
  claim(a, ['entrypoints=web,internal', 'middlewares=second@file']);
  claim(b, ['entrypoints=web']);
  assert.deepEqual(await published(), [
    `${host} internal first@file,second@file ${a}`,
    `Host(\`app.${a}.example.com\`) internal first@file,second@file ${a}`,
    `${app}: ${b}:80 is not used: a router has none of the entry_points of the service`,
  ]);
});

test('a container serves the apex that is an alias of the wildcard', async () => {
  const { claim, published } = overwatch({ host_names: true });
  claim(a, [], { service: 'example.com' });
  assert.deepEqual(await published(), [`Host(\`example.com\`) ${a}`]);
});

test('a router without a server name gets only entry points that are reserved for its service', async () => {
  const { claim, document, state } = overwatch({ reserved_entry_points: { ssh: app, dns: app }, cert_resolver: 'acme' });
  const ssh = (entryPoint: string) => ['tcp.routers.r.rule=HostSNI(`*`)', `tcp.routers.r.entrypoints=${entryPoint}`];
  const dns = (port: number) => ['udp.routers.r.entrypoints=dns', `udp.services.r.loadbalancer.server.port=${port}`];
  const summary = async () =>
    JSON.stringify(await document())
      .match(/"(?:entryPoints|address|tls)":[^,}]+/g)
      ?.join(' ')
      .replaceAll('"', '');
  claim(a, [...ssh('ssh'), ...dns(1)]);
  claim(b, [...ssh('ssh'), ...dns(2)]);
  assert.equal(await summary(), `entryPoints:[ssh] address:${a}:80 address:${b}:80 entryPoints:[dns] address:${a}:1 address:${b}:2`);
  claim(b, [...ssh('ssh'), ...dns(2)], { healthy: false });
  for (const [labels, reason] of [
    [ssh('web'), /would take all of web/],
    [ssh('ssh'), /reserved for/],
    [['entrypoints=ssh'], /reserved for/],
  ] as const) {
    claim(guest, labels, { service: ofGuest });
    assert.match(`${unservedBackends(state(), guest, secrets)[0]?.reason}`, reason);
    assert.equal(await summary(), `entryPoints:[ssh] address:${a}:80 entryPoints:[dns] address:${a}:1`);
  }
});

test('a TCP router cannot bypass the middlewares of the settings', async () => {
  const { claim, document } = overwatch({ services: { [app]: { middlewares: ['auth@file'] } } });
  claim(a, [`tcp.routers.r.rule=HostSNI(\`${app}\`)`, 'tcp.routers.r.tls=true']);
  assert.deepEqual(await document(), {});
});

test('a middleware of another container applies, or the router has no servers', async () => {
  const { claim, document, published, state } = overwatch();
  const defining = (address: string) => [`http.middlewares.sso.forwardauth.address=${address}`];
  const auth = { service: 'auth.example.com' };
  const isClosed = async (reason: RegExp) => {
    assert.equal((await published())[0], host);
    assert.match(`${unservedBackends(state(), a, secrets)[0]?.reason}`, reason);
  };
  const asked = async () => [Object.values((await document()).http?.middlewares ?? {}), unservedBackends(state(), a, secrets)];
  claim(a, ['middlewares=sso@docker']);
  // It has no token for the name.
  claim(guest, ['http.middlewares.sso.compress=true'], { service: ofGuest });
  await isClosed(/no container defines/);
  claim(b, defining('http://authelia:9091/verify'), auth);
  assert.deepEqual(await asked(), [[{ forwardAuth: { address: `http://${b}:80/verify` } }], []]);
  claim(b, defining('http://authelia:9091/verify'), { ...auth, healthy: false });
  await isClosed(/authelia is not healthy/);
  claim(b, defining('https://auth.example.com/verify'), auth);
  assert.deepEqual(await asked(), [[{ forwardAuth: { address: 'https://auth.example.com/verify' } }], []]);
  claim(b, defining('https://example.org/'), auth);
  await isClosed(/no name of its token/);
});

test('a middleware of a reverse proxy applies while no container defines it differently', () => {
  const { claim, state } = overwatch();
  claim(a, ['http.middlewares.m.compress=true'], { service: wildcard });
  claim(b, ['middlewares=m']);
  assert.deepEqual([unservedBackends(state(), a, secrets), unservedBackends(state(), b, secrets)], [[], []]);
  claim(third, ['http.middlewares.m.retry.attempts=2'], { service: 'other.example.com' });
  assert.match(`${unservedBackends(state(), b, secrets)[0]?.reason}`, /define differently/);
});

test('HostRegexp is bound to the names below its service, follows other routers, and needs their tokens', async () => {
  const { claim, document, state } = overwatch();
  const rule = (name: string) => `HostRegexp(\`^.+\\.${name.replaceAll('.', '\\.')}$\`)`;
  claim(a, [`rule=${rule(app)} || HostRegexp(\`.\`) && Host(\`a.example.org\`)`, 'priority=2000000000']);
  claim(b, [`rule=${rule('example.com')}`], { service: 'example.com' });
  claim(guest, [`rule=${rule(ofGuest)}`], { service: ofGuest });
  const routers = Object.values((await document()).http?.routers ?? {}).map((router) => [router.rule, router.priority]);
  assert.deepEqual(routers, [[`${rule(app)} && ${rule(app)}`, -1e9]]);
  for (const agent of [b, guest]) assert.match(`${unservedBackends(state(), agent, secrets)[0]?.reason}`, /lacks a token/);
});

const login = (user: string) => ['middlewares=login', `http.middlewares.login.basicauth.users=${user}`];

test('the document has the secrets of labels, and the state has none', async () => {
  const { claim, document, state } = overwatch();
  claim(a, login('kim:made-up'));
  assert.deepEqual(Object.values((await document()).http?.middlewares ?? {}), [{ basicAuth: { users: ['kim:made-up'] } }]);
  assert.doesNotMatch(JSON.stringify(restated(state())), /made-up/);
});

test('a container whose secret is lost has no route, and other hosts keep theirs', async () => {
  const { claim, document, published } = overwatch();
  claim(a, login('kim:made-up'));
  secrets.clear();
  assert.deepEqual(await published(), [`${app}: ${a}:80 is not used: this overwatch has lost a secret of its labels`]);
  claim(b, login('kim:another'));
  assert.match(`${(await published())[0]}`, new RegExp(` label~\\w+ ${b}$`));
  assert.doesNotMatch(JSON.stringify(await document()), /hmac/);
});

test('a container gets no requests while the secret of a shared middleware is lost', async () => {
  const { claim, published } = overwatch();
  claim(a, login('kim:made-up'), { service: 'login.example.com' });
  claim(b, ['middlewares=login']);
  secrets.clear();
  assert.equal((await published())[0], host);
});

test('a problem does not repeat the secret in a rule', async () => {
  const { claim, published } = overwatch();
  const rule = `rule=${host} && Header(\`X-Key\`, \`made-up\`)`;
  claim(a, [rule, 'priority=1']);
  claim(b, [rule, 'priority=2']);
  assert.equal((await published()).at(-1), differ);
});

test('the document has the secrets of the middlewares in the configuration', async () => {
  const headers = { customRequestHeaders: { Authorization: 'Bearer "made-up"' } };
  const middlewares = { key: { headers }, ask: { forwardAuth: { address: 'https://kim:made-up@auth.example.com/' } } };
  const file = configurationOf({ publishers: { traefik: { middlewares } } });
  const redacted = redactSecrets(file, Buffer.alloc(32));
  assert.doesNotMatch(JSON.stringify(redacted.configuration), /made-up/);
  const state = stateOf(at(1, ...configured(redacted.configuration)));
  const started = { ...file.publishers.traefik, middlewares: { ofStart: { compress: {} } } } as never;
  const built = async (ofFile: ReadonlyMap<string, string>) =>
    (await createDocumentBuilder(machine.time, state, started, { ...known, ofFile: () => ofFile }).current()).document.http?.middlewares;
  assert.deepEqual(await built(redacted.secrets), middlewares);
  assert.deepEqual(await built(new Map()), { ofStart: { compress: {} } });
});
