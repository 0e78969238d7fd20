/** Every type of event and deadline has a sentence. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { commandCheckFails } from '../../../../src/events/agents/heartbeats.ts';
import { catalogue, type NewEvent } from '../../../../src/events/event.ts';
import { type DeadlineKind, deadlineKinds } from '../../../../src/projections/deadlines.ts';
import { advanceOnce } from '../../../../src/projections/evolve.ts';
import { describeDeadline, describeEvent } from '../../../../src/projections/explain/events.ts';
import { initialState } from '../../../../src/projections/state.ts';
import { freezeEnded, frozen } from '../../../support/freezes.ts';
import {
  a,
  a6,
  agent1,
  app,
  at,
  b,
  b6,
  c,
  checked,
  claimed,
  claims,
  cleared,
  configured,
  cordoned,
  cpuPolicy,
  deregistered,
  domainChanged,
  drained,
  draining,
  events,
  heartbeat,
  keyEntered,
  keyImported,
  keyMade,
  keyRemoved,
  mapped,
  measuring,
  oneDomain,
  overridden,
  pinned,
  received,
  regionChanged,
  registered,
  requested,
  reset,
  resolved,
  restated,
  someone,
  started,
  stateOf,
  uncordoned,
  unmapped,
  updated,
} from '../../../support/given.ts';
import {
  monitorChecked,
  monitorDefined,
  monitorMissed,
  monitorOutdated,
  monitorPaused,
  monitorRemoved,
  monitorResumed,
} from '../../../support/given-monitors.ts';
import { detecting, resultOf } from '../../../support/ill-servers.ts';
import { requestsCounted } from '../../../support/request-counts.ts';
import { addressDrained, regionDrained, regionUndrained, shiftAborted, shifted, shiftId } from '../../../support/traffic-moves.ts';

const digest = `0123456789ab${'f'.repeat(52)}`;
const [keyA, keyB] = ['0123456789abcdef', 'fedcba9876543210'] as const;
const by = <F extends NewEvent>(fact: F): F => ({ ...fact, actor: someone });

const change = {
  id: '0123456789ab',
  version: '000000000000001-0123456789ab',
  node: 'fra',
  at: 0,
  entries: [{ section: 'cordon', name: 'web-1', value: null }],
};

const table: readonly (readonly [fact: NewEvent, sentence: string])[] = [
  [started(), 'the node started (version 1.2.3)'],
  [
    { type: 'check.tried', data: { service: app, address: a, port: 80, changedBy: 7, error: 'status 404' } },
    'new check of 192.0.2.1:80 failed, so the old one counts: status 404',
  ],
  [{ type: 'name_check.tried', data: { region: 'eu', services: [app], error: null } }, 'check by name in eu passed'],
  [resultOf(a, 'l', true), 'closer look at 192.0.2.1:80 succeeded in 6000.0 ms, after the timeout'],
  [resultOf(a, 'x', true), 'closer look at 192.0.2.1:80 failed: status 500'],
  [{ type: 'alias.resolved', data: { name: 'cdn.example.net', addresses: [a] } }, 'cdn.example.net resolves to 192.0.2.1'],
  [
    { type: 'alias.resolved', data: { name: 'cdn.example.net', addresses: [], problem: 'NXDOMAIN' } },
    'cannot resolve cdn.example.net: NXDOMAIN; its aliases answer with SERVFAIL',
  ],
  [{ type: 'peers.reported', data: { service: app, addresses: [] } }, 'no peer sees its servers any more'],
  [
    {
      type: 'peers.reported',
      data: {
        service: app,
        addresses: [
          { address: a, passes: [], fails: ['ns2', 'ns3'] },
          { address: '192.0.2.2', passes: ['ns2'], fails: ['ns3'] },
        ],
      },
    },
    'checks of peers: 192.0.2.1 fails from ns2, ns3; 1 of 2 addresses pass',
  ],
  [
    { type: 'hold.ended', data: { service: app, address: a, repairedAt: 0 } },
    `${a} of ${app} declared repaired, which ends an earlier hold`,
  ],
  [{ type: 'check.forced', data: { region: 'eu', services: [app] } }, 'new checks in eu forced'],
  [{ type: 'outside.reported', data: { service: app, address: a, port: 80, kind: 'outside', peers: ['ns2'] } }, `${a}:80 fails from ns2`],
  [
    { type: 'outside.reported', data: { service: app, address: a, port: 80, kind: 'cut-off', peers: ['ns2'] } },
    `${a}:80 is answered while ns2 may be cut off`,
  ],
  [{ type: 'outliers.adopted', data: { service: app, peer: 'ns2', outliers: [{ address: a }] } }, `holds of outliers taken from ns2: ${a}`],
  [
    { type: 'uplink.judged', data: { service: app, addresses: [a], witnesses: [{ address: '192.0.2.53', sent: 12, lost: 5 }] } },
    'the host of this overwatch loses packets: 5 of 12 queries to 192.0.2.53',
  ],
  [requestsCounted({ [a]: 38 }), `access logs: ${a} failed 38 of 100 requests`],
  [{ type: 'balancer.reported', data: { service: app, address: a, port: 80, fails: ['ns2'] } }, `load balancer ${a}:80 fails from ns2`],
  [
    {
      type: 'vote.recorded',
      data: {
        service: app,
        address: a,
        port: 80,
        votes: [
          { site: 'va', ok: true, error: null },
          { site: 'ny', ok: false, error: 'connection refused' },
          { site: 'fra', ok: null, error: 'connection reset' },
        ],
      },
    },
    'check of 192.0.2.1:80 failed here; works from va; also fails from ny with "connection refused"; no vote from fra',
  ],
  [{ type: 'node.stopped', data: { reason: 'asked to' } }, 'the node stopped: asked to'],
  [{ type: 'node.attested', data: { answers: digest } }, 'the node recorded its current answers'],
  [{ type: 'primaries.recorded', data: { primaries: [] } }, 'the node recorded the primaries of its failover names'],
  [{ type: 'node.stalled', data: { forMs: 2_500 } }, 'the node stalled for 2s500ms'],
  [{ type: 'clock.stepped', data: { fromMs: 5_000, toMs: 65_000 } }, 'the system clock stepped forward by 1m'],
  [{ type: 'clock.stepped', data: { fromMs: 65_000, toMs: 5_000 } }, 'the system clock stepped back by 1m'],
  [
    { type: 'log.gap', data: { since: 1, until: 2, dropped: [{ type: 'validation.recorded', repetitions: 3, lost: 4 }] } },
    '7 observations were dropped',
  ],
  [
    { type: 'export.gap', data: { exporter: 'heartbeats', from: 11, to: 15, since: 1, until: 2 } },
    '5 events were deleted before their export (heartbeats)',
  ],
  [restated(initialState()), 'checkpoint: the whole state was recorded'],
  [{ type: 'log.checkpoint_part', data: { part: 2, parts: 3, path: ['health'], elements: [] } }, 'checkpoint: part 2 of 3'],
  [by({ type: 'configuration.applied', data: { digest, configuration: {} as never } }), 'configuration 0123456789ab applied by human kim'],
  [registered(a), `server ${a}:80 registered (api)`],
  [by(updated(a6)), `server [${a6}]:80 updated by human kim`],
  [deregistered(a), `server ${a}:80 deregistered`],
  [resolved('alb.example.net', a, b), `alb.example.net resolves to ${a}, ${b}`],
  [resolved('alb.example.net', a, b, c, a6, b6), `alb.example.net resolves to ${a}, ${b}, ${c}, 2 more`],
  [checked(a, 'ok', { status: 404 }), `check of ${a}:80 got status 404 in 1.1 ms`],
  [checked(a, 'ok', { totalUs: 1_260 }), `check of ${a}:80 succeeded in 1.3 ms`],
  [checked(a, 'failed', { error: 'connection refused' }), `check of ${a}:80 failed: connection refused`],
  [by(overridden(a, 'drain', { port: 81, reason: 'upgrade' })), `override drain on ${a}:81 set by human kim: upgrade`],
  [by(overridden(a6, 'down')), `override down on ${a6} set by human kim: because`],
  [by(cleared(a, { reason: 'done' })), `override on ${a} cleared by human kim: done`],
  [cleared(a), `override on ${a} cleared`],
  [pinned(), 'agent web-1 pinned for app.example.com'],
  [pinned(agent1, { legacy: true }), 'agent web-1 accepted without authentication for app.example.com'],
  [
    { type: 'agent.rotated', data: { agent: agent1, fingerprint: digest, previous: digest, certificate: '' } },
    'agent web-1 replaced its certificate',
  ],
  [
    by({ type: 'agent.revoked', data: { agent: agent1, fingerprint: digest, reason: 'stolen' } }),
    'agent web-1 revoked by human kim: stolen',
  ],
  [{ type: 'agent.rejected', data: { agent: agent1, reason: 'revoked', address: null, count: 1 } }, 'agent web-1 rejected: revoked'],
  [
    { type: 'agent.rejected', data: { agent: agent1, reason: 'wrong-token', address: '192.0.2.50:7946', count: 7 } },
    'agent web-1 rejected (192.0.2.50:7946): wrong-token, 7 times',
  ],
  [
    { type: 'domain.discovered', data: { agent: agent1, behind: '*.example.com', services: ['a.example.com', 'b.example.com'] } },
    'agent web-1 added a.example.com, b.example.com behind *.example.com',
  ],
  [domainChanged('a.test'), 'name a.test changed'],
  [{ ...regionChanged('eu', null), actor: someone }, 'region eu removed by human kim'],
  [{ ...reset('region', 'eu'), actor: someone }, 'change of region eu ended by human kim'],
  [reset('domain', 'a.test', 'the configuration file changed it'), 'change of name a.test ended: the configuration file changed it'],
  [{ type: 'domain.removed', data: { services: ['a.test', 'b.test', 'c.test', 'd.test'] } }, 'a.test, b.test, c.test, 1 more removed'],
  [{ type: 'agent.left', data: { agent: agent1, boot: 1, sequence: 2 } }, 'agent web-1 left'],
  [received(heartbeat(1)), 'agent web-1 sent a heartbeat'],
  [received(heartbeat(1), heartbeat(1, { agent: 'web-2' })), '2 agents sent heartbeats'],
  [received(heartbeat(1, { claims: claims(a, claimed(b, { healthy: false })) })), `agent web-1 reports ${a}:80 healthy, ${b}:80 unhealthy`],
  [
    received(heartbeat(1, { claims: claims(a, b, c, a6, b6) })),
    `agent web-1 reports ${a}:80 healthy, ${b}:80 healthy, ${c}:80 healthy, 2 more`,
  ],
  [received(heartbeat(1, { claims: claims() })), 'agent web-1 reports no backends'],
  [draining(a), `agent web-1 started to drain ${a}:80: deploy`],
  [cordoned(), 'agent web-1 cordoned by human kim: new disk'],
  [addressDrained(a), `address ${a} drained: reboot`],
  [
    { type: 'address.undrained', data: { address: a, port: 80, service: app, authority: 'human', reason: 'done' } },
    `address ${a}:80 for ${app} undrained: done`,
  ],
  [regionDrained('eu'), 'region eu drained: power work'],
  [regionUndrained('eu', { service: app, overMs: 600_000 }), `region eu for ${app} undrained over 10m: done`],
  [shifted('us', { steps: [1, 50], everyMs: 60_000 }), 'shift of 1, 50 % to region us, a step every 1m started: canary'],
  [{ type: 'shift.ended', data: { service: app, id: shiftId, reason: null } }, 'shift ended'],
  [
    { type: 'shift.paused', data: { service: app, id: shiftId, countedMs: 90_000, reason: 'drained' } },
    'shift paused after 90 s of its steps: drained',
  ],
  [{ type: 'shift.resumed', data: { service: app, id: shiftId, countedMs: 90_000 } }, 'shift continues from 90 s of its steps'],
  [shiftAborted('us'), 'shift to region us aborted at 10 % by overwatch fra: timeout'],
  [frozen({ service: app }), `${app} frozen until 1970-01-01T01:00:00.000Z: new firewall`],
  [
    {
      type: 'takeovers.adopted',
      data: {
        service: app,
        after: '',
        peer: 'ns2',
        primaries: { A: a, AAAA: null },
        takeovers: [{ generation: 1, from: { A: '192.0.2.2', AAAA: null }, to: { A: a, AAAA: null }, isConfirmed: false, at: 0 }],
      },
    },
    `${a} took over as primary of ${app} on ns2, while this overwatch was away or without sight`,
  ],
  [
    { type: 'primary.chosen', data: { service: app, primaries: [{ A: a, AAAA: null }], reason: 'promoted' } },
    `${a} chosen as primary of ${app}: promoted`,
  ],
  [{ type: 'domain.derived', data: { wildcard: '*.example.com', services: [app] } }, `${app} added with the settings of *.example.com`],
  [
    { type: 'cluster.reported', data: { agent: 'eu', names: [], removed: [app], isListed: true, problems: [] } },
    `cluster eu deleted ${app}`,
  ],
  [
    { type: 'cluster.bound', data: { agent: 'eu', uid: 'one', displaced: null } },
    'the identity of cluster eu was bound to the cluster with the UID one',
  ],
  [freezeEnded, 'freeze of all names ended'],
  [uncordoned(), 'agent web-1 uncordoned: done'],
  [
    {
      type: 'labels.changed',
      data: { agent: agent1, backends: [{ service: 'app.example.com', address: '10.0.0.1', port: 80, labels: [] }] },
    },
    'agent web-1 changed the labels of app.example.com',
  ],
  [
    {
      type: 'labels.changed',
      data: {
        agent: agent1,
        backends: [{ service: 'a-b.test', address: '10.0.0.1', port: 80, labels: [], derived: { name: 'a.test', project: 'b' } }],
      },
    },
    'agent web-1 changed the labels of a-b.test; a-b.test has its project in the name, because another application had a.test first',
  ],
  [
    { type: 'container.restarted', data: { agent: agent1, container: 'app', reason: 'unhealthy for 30s', at: 0 } },
    'agent web-1 restarted the container app: unhealthy for 30s',
  ],
  [{ ...draining(a), data: { ...draining(a).data, reason: commandCheckFails } }, `check with a command of ${a}:80 failed on agent web-1`],
  [
    { ...drained(a), data: { ...drained(a).data, reason: commandCheckFails } },
    `check with a command of ${a}:80 no longer fails on agent web-1`,
  ],
  [drained(a), `agent web-1 ended the drain of ${a}:80`],
  [
    by({ type: 'gossip_key.rotated', data: { action: 'installed', fingerprint: keyB, keys: [keyA, keyB] } }),
    `gossip key ${keyB} installed by human kim: 2 keys, ${keyA} encrypts`,
  ],
  [
    { type: 'gossip_key.rotated', data: { action: 'removed', fingerprint: keyA, keys: [keyB] } },
    `gossip key ${keyA} removed: ${keyB} is the only key`,
  ],
  [keyMade(7), `key 7 of ${app} generated`],
  [{ ...keyMade(8, { successorOf: 7 }), actor: someone }, `key 8 of ${app} generated by human kim, successor of 7`],
  [keyEntered(8, 'announced'), `key 8 of ${app} is announced: it was seen`],
  [keyImported(8), `key 8 of ${app} imported from overwatch-2`],
  [keyRemoved(7), `key 7 of ${app} removed: because`],
  [mapped('10.0.0.0/8', 'eu'), 'clients of 10.0.0.0/8 mapped to eu'],
  [mapped('10.0.0.0/8', 'eu', 'offices'), 'clients of 10.0.0.0/8 mapped to eu: offices'],
  [
    { type: 'latency.entered', data: { network: '10.1.2.0/24', region: 'eu', rttUs: 12_000, samples: 1 } },
    '12.0 ms from 10.1.2.0/24 to eu entered',
  ],
  [{ type: 'latency.cleared', data: { network: '10.1.2.0/24', region: 'eu' } }, 'entered latency from 10.1.2.0/24 to eu removed'],
  [{ type: 'latency.sampled', data: { agent: 'web-1', networks: [{}, {}] } }, 'agent web-1 has its first samples of 2 client networks'],
  [
    {
      type: 'latency_groups.learned',
      data: {
        groups: [{ asn: 64500, country: 'MA', prefix: null, regions: ['eu'], candidate: 'us' }],
        removed: [{ asn: null, country: null, prefix: '10.1.0.0/16' }],
      },
    },
    'provider AS64500 in MA is nearest to eu, and explores us, and 1 more',
  ],
  [unmapped('10.0.0.0/8'), 'mapping of clients of 10.0.0.0/8 removed'],
  [
    { type: 'geo_database.loaded', data: { type: 'GeoLite2-Country', builtAt: 86_400_000, digest } },
    'country database GeoLite2-Country of 1970-01-02 loaded',
  ],
  [
    { type: 'latency.reported', data: { agent: agent1, networks: [{ network: '192.0.2.0/24', rttUs: 12_345, samples: 7 }] } },
    'agent web-1 measured 12.3 ms to 192.0.2.0/24',
  ],
  [
    { type: 'key.refused', data: { zone: app, keyTag: 9, from: 'overwatch-2', reason: 'it is unrelated' } },
    `key 9 of ${app} from overwatch-2 rejected: it is unrelated`,
  ],
  [monitorDefined(), 'monitor shop defined by the configuration'],
  [monitorRemoved(), 'monitor shop removed'],
  [monitorChecked('ok'), 'check of monitor shop succeeded in 110.0 ms'],
  [monitorChecked('failed'), 'check of monitor shop failed: status 500, expected 200-299'],
  [monitorPaused(), 'monitor shop paused until 1970-01-01T00:10:00.000Z: deployment'],
  [monitorOutdated(), 'monitor shop is unknown: another node has held the lease'],
  [monitorResumed(), 'monitor shop resumed'],
  [monitorMissed(), '3 checks of monitor shop missed: the node was down'],
  [monitorMissed({ checks: 1 }), 'a check of monitor shop missed: the node was down'],
  [{ type: 'lease.gained', data: { lease: 'datacenter 1', token: 7, beganAt: 1 } }, 'lease datacenter 1 acquired (token 7)'],
  [
    { type: 'lease.lost', data: { lease: 'datacenter 1', token: 7, reason: 'b holds the lease' } },
    'lease datacenter 1 lost: b holds the lease',
  ],
  [
    {
      type: 'nameservers.observed',
      data: {
        publisher: 'cloudflare example.com',
        nameservers: [{ name: 'ns1.example.net', doubt: 'silent' }, { name: 'ns2.example.net' }],
        names: [{ name: app, addresses: [b], differing: [{ nameserver: 'ns2.example.net', addresses: [a], isOwned: true }] }],
        removed: [],
      },
    },
    `cloudflare example.com: ${app} has ${b}; ns2.example.net has ${a}; ns1.example.net is unknown (silent)`,
  ],
  [
    {
      type: 'records.published',
      data: { publisher: 'cloudflare example.com', changes: [{ name: app, type: 'A', before: [], after: [a, b] }], token: null },
    },
    `cloudflare example.com: ${app} A changed to ${a}, ${b}`,
  ],
  [
    {
      type: 'drain.measured',
      data: {
        service: app,
        servers: 1,
        ttlSeconds: 5,
        perMinute: 90,
        observedMs: 60_000,
        ceased: true,
        p50Ms: 3_200,
        p95Ms: 25_000,
        p99Ms: null,
      },
    },
    `clients left drained servers of ${app}: 50 % after 4 s, 95 % after 25 s (TTL 5 s)`,
  ],
  [{ type: 'domain.suspended', data: { name: app, reason: 'no region' } }, `change of name ${app} suspended: no region`],
  [{ type: 'region.suspended', data: { name: 'eu', reason: 'no service' } }, 'change of region eu suspended: no service'],
  [
    {
      type: 'configuration.changed',
      data: { domains: { changed: [{ name: app, settings: null }], reset: [] }, regions: { changed: [], reset: ['eu'] } },
    },
    `eu, ${app} changed`,
  ],
  [{ type: 'agent.forgotten', data: { agent: 'web-1', reason: 'sold' } }, 'agent web-1 forgotten: sold'],
  [{ type: 'intent.changed', data: { change } }, 'change 0123456789ab accepted'],
  [{ type: 'intent.merged', data: { from: 'ams', changes: [change] } }, 'change 0123456789ab of fra received from ams'],
  [{ type: 'intent.merged', data: { from: 'fra', changes: [{ ...change, entries: [] }] } }, 'new SOA serial of fra received'],
  [{ type: 'intent.merged', data: { from: 'fra', changes: [change, change] } }, '2 changes received from fra'],
  [{ type: 'intent.compacted', data: { changes: [change.id] } }, 'earlier values dropped; changes that can no longer be undone: 1'],
];

describe('describeEvent', () => {
  for (const [fact, sentence] of table) {
    it(`${fact.type}: ${sentence}`, () => assert.deepEqual(events(at(0, fact)).map(describeEvent), [sentence]));
  }

  it('describes every event type', () => {
    assert.deepEqual(new Set(table.map(([{ type }]) => type)), new Set(catalogue.map(({ type }) => type)));
  });
});

describe('describeDeadline', () => {
  const sentences: Readonly<Record<DeadlineKind, string>> = {
    'override-expires': `the tool override on [${a6}]:81 expired`,
    'idempotency-key-expires': 'the idempotency key my key expired',
    'agent-stale': 'agent web-1 is stale: it sent no heartbeat in time',
    'weight-step': 'weight reduction of agent web-1 changed by a tenth',
    'comparison-due': 'the servers were compared with each other',
    'key-due': `the next key rotation step of ${app} was due`,
    'drain-step': 'the drain or return of region eu reached a step or its end',
    'shift-step': `the shift of ${app} reached a step or its expiry`,
    'freeze-expires': 'the freeze of all names expired',
    'address-drain-expires': `the drain of address ${a} expired`,
    'answer-due': 'a takeover, failback or slow start step was due',
  };
  const slow = oneDomain([a], { routing_algorithm: 'weighted', slow_start: '10s' });
  const given: Readonly<Record<DeadlineKind, readonly NewEvent[]>> = {
    'override-expires': [overridden(a6, 'down', { port: 81, authority: 'tool', until: 5 })],
    'idempotency-key-expires': [requested(started(), 'my key')],
    'agent-stale': [pinned(), received(heartbeat(1))],
    'weight-step': [pinned(), received(heartbeat(1, { claims: { ...claims(a), predictive: cpuPolicy }, signals: measuring(99) }))],
    'drain-step': [regionDrained('eu', { overMs: 5_000 })],
    'shift-step': [shifted('us', { until: 5 })],
    'freeze-expires': [frozen()],
    'address-drain-expires': [addressDrained(a, { until: 5 })],
    'answer-due': [...configured(slow), checked(a, 'ok')],
    'comparison-due': [...configured(oneDomain([a], {}, detecting())), resultOf(a, 'x', true)],
    'key-due': [...configured(oneDomain([a])), keyMade(7), keyMade(8, { successorOf: 7, waitSeconds: 60 })],
  };
  for (const kind of deadlineKinds) {
    it(`${kind}: ${sentences[kind]}`, () => {
      const state = stateOf(at(0, ...given[kind]));
      const fired = advanceOnce(state, 1e12);
      assert.equal(fired && describeDeadline(fired.deadline), sentences[kind]);
    });
  }
});
