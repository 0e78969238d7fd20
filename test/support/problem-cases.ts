/** One case for each code of a problem. `test/e2e/problems.test.ts` shows each in `status`, on the dashboard and in the metric. */

import type { NewEvent } from '../../src/events/event.ts';
import type { Facts, PeerFacts } from '../../src/projections/problems/facts.ts';
import type { ProblemCode } from '../../src/projections/problems/problems.ts';
import type { Severity } from '../../src/projections/problems/severities.ts';
import type { State } from '../../src/projections/state.ts';
import { configurationWith, overwatchesWith, settingText } from './applied-files.ts';
import { frozen } from './freezes.ts';
import * as given from './given.ts';
import { muted } from './mutes.ts';
import { crashes, healthyPair, illness } from './partial-failures.ts';
import { failingBy, requestsCounted } from './request-counts.ts';
import { servedName, servedZone } from './served-zones.ts';
import { database, failingWithVotes } from './takeovers.ts';
import { overwatchState, regionDrained, shiftAborted, shifted } from './traffic-moves.ts';

const { a, a6, app, b, c, at, checked, configured, failing, oneDomain, settingOverride, stateOf } = given;

export interface ProblemCase {
  /** Default: a healthy service. */
  readonly state?: () => State;
  readonly facts?: Partial<Facts>;
  /** Default: a warning. */
  readonly severity?: Severity;
  /** A part of its line in `status`; `ENDPOINT` is that of the node. */
  readonly line: string;
  /** A part of its row on the dashboard. */
  readonly row: string;
}

const servers = [a, b, { address: c, region: 'us' }];
const healthyWith = (file: ReturnType<typeof oneDomain>, ...events: readonly NewEvent[]) =>
  stateOf(at(1_000, ...configured(file)), at(2_000, ...[a, b, c].map((address) => checked(address, 'ok'))), at(600_000, ...events));
/** For each name, the days for which the token was created, and those that are left. */
export function stateWithTokens(tokens: Readonly<Record<string, readonly [lifetime: number, left: number]>>): State {
  const state = healthyState();
  const entries = Object.entries(tokens).map(([name, [lifetime, left]], index) => {
    const [hash, until] = [String(index).repeat(64), state.at + left * 86_400_000];
    const change = { id: 'abcdef012345', version: '000000000005000-abcdef012345', node: 'two', at: until - lifetime * 86_400_000 };
    return [hash, [{ section: 'api-token', name: hash, value: { name, role: 'viewer', kind: 'tool' }, until, change }]] as const;
  });
  return { ...state, intent: new Map([...state.intent, ['api-token', new Map(entries)]]) } as State;
}
export const healthyState = (...events: readonly NewEvent[]) => healthyWith(oneDomain(servers), ...events);

export function peer(name: string, more: Partial<PeerFacts> = {}): PeerFacts {
  return {
    name,
    connection: 'connected',
    error: null,
    hasRemovedThisNode: false,
    isLogWritable: true,
    wrongClockMs: null,
    differing: [],
    ...more,
  };
}
const lost = { connection: 'unreachable', error: 'timeout', differing: null } as const;

export function withExposedContainer(traefik: { services?: Record<string, object> }, port = 80): State {
  const host = given.hostOf({ capabilities: [`opengslb.exposed=${port}:wiki`] });
  const heartbeat = given.heartbeat(1, { claims: { ...given.claims(a), host } });
  return healthyWith(oneDomain(servers, {}, { publishers: { traefik } }), given.pinned(), given.received(heartbeat));
}

const providerFailure = { message: 'no answer in time', remedy: 'check it', isUnauthorized: false, request: 'read', since: 1_000 };

/** The publisher lists its failure too, which must not be a second problem. */
function providerWith({ failure, tokenExpiresAt }: Partial<Facts['providerAccess'][number]>): Partial<Facts> {
  const name = 'cloudflare example.com';
  return { providerAccess: [{ publisher: name, failure, tokenExpiresAt }], publishers: [{ name, problems: failure ? [failure] : [] }] };
}

function emptiedByTwo(): State {
  const [fra, ams] = ['fra', 'ams'].map((node) => overwatchState(oneDomain([a, b], {}, given.unchecked), node));
  fra.execute(settingOverride(a, 'drain'));
  ams.execute(settingOverride(b, 'down'));
  fra.mergeFrom(ams.state);
  return fra.state;
}

const security_acknowledgment =
  'I understand that disabling DNSSEC removes cryptographic authentication of DNS responses and allows DNS spoofing attacks against my zones';

export const problemCases: Record<ProblemCode, ProblemCase> = {
  'node-not-ready': {
    facts: { unready: ['health checks are not complete'] },
    severity: 'critical',
    line: 'ENDPOINT: not ready: health checks are not complete',
    row: 'This node is not ready',
  },
  'log-not-writable': {
    facts: { isLogWritable: false },
    line: 'ENDPOINT: log is not writable, commands are rejected',
    row: 'The disk of this node is full or fails',
  },
  'retention-cut-short': {
    facts: { logReach: { bytes: 8 * 2 ** 30, bytesMax: 8 * 2 ** 30, ms: 5 * 86_400_000 } },
    line: 'ENDPOINT: the log reaches back 5d instead of 720h, because log.max_bytes is 8GiB by default on this disk; it needs about 64GiB',
    row: 'The log is shorter than its retention',
  },
  'changes-not-stored': {
    facts: { changesError: 'ENOSPC: no space left on device' },
    line: 'ENDPOINT: the history of changes cannot be stored: ENOSPC: no space left on device',
    row: 'The history cannot be stored',
  },
  'geo-database-unusable': {
    facts: { databaseErrors: ['geo.mmdb is missing'] },
    line: 'ENDPOINT: geo.mmdb is missing',
    row: 'geo.mmdb is missing',
  },
  'latency-providers-unknown': {
    facts: { lacksProviders: true },
    severity: 'notice',
    line: 'no database has autonomous systems',
    row: 'The providers of clients are unknown',
  },
  'node-recovering': {
    facts: { dataStatus: 'recovering' },
    severity: 'critical',
    line: 'ENDPOINT: recovering: its log was lost',
    row: 'This node has lost its data',
  },
  'restore-unconfirmed': {
    facts: { dataStatus: 'restored' },
    severity: 'critical',
    line: 'ENDPOINT: restored: no peer has confirmed its data',
    row: 'No peer has confirmed the restored data',
  },
  'dns-flood': {
    facts: { floodedNetwork: '10.0.1.0/24' },
    line: 'ENDPOINT: queries from 10.0.1.0/24 exceed the rate limit, and get full responses because that network is private',
    row: 'A private network floods DNS',
  },
  'metrics-large': {
    facts: { scrapeBytes: 21_262_374 },
    severity: 'notice',
    line: 'ENDPOINT: a scrape of the metrics has 21 MB; "metrics.detail: summary" merges the series of names and servers',
    row: 'The metrics are large',
  },
  'status-page-closed': {
    facts: { statusPageError: 'the status page cannot listen on 192.0.2.1:8082: address already in use' },
    line: 'ENDPOINT: the status page cannot listen on 192.0.2.1:8082',
    row: 'The status page cannot listen',
  },
  'configuration-rejected': {
    facts: { isReloadRejected: true },
    line: 'ENDPOINT: the last reload was rejected',
    row: 'The configuration file was rejected',
  },
  'configuration-overridden': {
    state: () => healthyState({ type: 'domain.changed', data: { name: app, settings: { ...oneDomain(servers).domains[0], ttl: 77 } } }),
    severity: 'notice',
    line: 'ENDPOINT: changes at run time override the configuration file: name app.example.com',
    row: 'Changes override the configuration file',
  },
  'restart-required': {
    facts: { needRestart: ['dns.workers'] },
    severity: 'notice',
    line: 'ENDPOINT: these settings wait for a restart: dns.workers',
    row: 'Settings wait for a restart',
  },
  'checks-late': {
    facts: { delays: [{ message: 'checks are 3s late', remedy: 'raise the limit' }] },
    line: 'ENDPOINT: checks are 3s late: raise the limit',
    row: 'Health checks are late',
  },
  'servers-failed': {
    state: () => healthyState(...failing(a)),
    line: `${a}:80 is unhealthy: status 500`,
    row: `${a} is down`,
  },
  'new-check-fails': {
    state() {
      const file = oneDomain(servers);
      const changed = given.updated(c, { region: 'us', host: 'wrong.example.com' });
      const changedBy = healthyWith(file, changed).position;
      const data = { service: app, address: c, port: 80, changedBy, error: 'status 404' };
      return healthyWith(file, changed, { type: 'check.tried', data });
    },
    severity: 'critical',
    line: 'the new check fails on 1 server of app.example.com in us: status 404; the old check still counts',
    row: 'A new health check fails in us',
  },
  'name-check-fails': {
    state: () => healthyState({ type: 'name_check.tried', data: { region: 'us', services: [app], error: 'status 301' } }),
    line: 'app.example.com can pass while the site is down, because the check by name has never passed; for app.example.com in us: status 301',
    row: 'Some health checks do not test their site',
  },
  'name-check-lapsed': {
    state: () =>
      healthyState(
        { type: 'name_check.tried', data: { region: 'eu', services: [app], error: null } },
        { type: 'name_check.tried', data: { region: 'eu', services: [app], error: 'status 301', server: { address: a, port: 80 } } },
        { type: 'name_check.tried', data: { region: 'eu', services: [app], error: 'status 401', server: { address: b, port: 80 } } },
      ),
    line: `the check for ${app} at ${a} has passed in its region before, and now gets: status 301. In all, 2 servers of ${app} fail so`,
    row: `The site of ${app} no longer passes its health check on ${a}`,
  },
  'shift-rolled-back': {
    state: () => healthyState(shifted('us'), shiftAborted('us')),
    line: 'was aborted by overwatch',
    row: 'the shift of visitors to it was rolled back',
  },
  'service-affected': {
    state: () => healthyState(...[a, b, c].flatMap((address) => failing(address))),
    severity: 'critical',
    line: `${app}: `,
    row: app,
  },
  'service-impaired': {
    state: () => healthyState(given.overridden(a, 'drain')),
    severity: 'notice',
    line: `${app}: ${a}:80 is draining: because`,
    row: '1 name with an override, a drain or a shift',
  },
  'service-drained': {
    state: () => healthyState(regionDrained('us')),
    severity: 'notice',
    // The drain has the line, which `status` reads from another route.
    line: '',
    row: 'The drain of a region moves clients of 1 name',
  },
  'server-still-drained': {
    state: () => stateOf(...healthyPair(), at(10_000, given.overridden(b, 'drain')), at(90_000_000, checked(a, 'ok'))),
    severity: 'notice',
    line: `server ${b}: has been out of use for over a day`,
    row: `${b} has been drained for over a day`,
  },
  'standby-unusable': {
    state: () =>
      healthyWith(oneDomain([a, { address: c, region: 'us', weight: 0 }], { routing_algorithm: 'failover', failback: 'manual' })),
    line: `${app}: no standby can take over: ${c} has weight 0`,
    row: `${app} has no standby that can take over`,
  },
  'a-record-missing': {
    state() {
      const manual = { routing_algorithm: 'failover', failback: 'manual', address_families: 'ipv4_first' } as const;
      return stateOf(at(1_000, ...configured(oneDomain([a6, { address: c, region: 'us' }], manual)), checked(a6, 'ok'), checked(c, 'ok')));
    },
    line: `${app}: IPv4 clients receive no address, because the region of ${a6} has only IPv6`,
    row: `${app} has no address for IPv4 clients`,
  },
  'health-frozen': {
    state: () => healthyState(frozen()),
    line: 'freeze of all services: frozen until',
    row: 'A freeze has switched off failover for all names',
  },
  'region-overloaded': {
    facts: { overloads: [{ region: 'eu', load: 600, capacity: 500 }] },
    line: 'region eu: its load at peak is 120 % of the capacity',
    row: 'Region eu is above its capacity',
  },
  'service-overloaded': {
    state: () => stateOf(...healthyPair(), ...illness([a, b])),
    severity: 'critical',
    line: `${app}: 2 servers are overloaded or ill`,
    row: `${app} is overloaded, or all its servers fail in part`,
  },
  'server-outlier': {
    state: () => stateOf(...healthyPair(), ...illness([a])),
    line: `server ${a}: for ${app}, it is an outlier: failed 10 of 19 checks`,
    row: `${a} fails some requests for ${app}, or is slow`,
  },
  'server-errors': {
    state: () =>
      stateOf(
        ...healthyPair(),
        ...[60_000, 62_000].map((moment) => given.at(moment, requestsCounted({ [a]: 38, [b]: 1 }, { doubt: 'proxy' }))),
      ),
    line: `server ${a}: 38 % of 100 requests failed in 20 seconds, in 20 of 20 networks; on ${b}, 1 of 100 failed`,
    row: `${a} responds with errors for ${app}`,
  },
  'standby-worse': {
    state() {
      const groups = [0, 1, 2, 3, 4, 5];
      const logOf = (address: string, errors: number, percent: number) => ({
        address,
        counts: failingBy(errors),
        successes: { shares: groups.map((group): [number, number] => [group, percent]), visitors: groups, usualPercent: 100 },
      });
      const counted = { type: 'requests.counted', data: { service: app, servers: [logOf(a, 30, 90), logOf(b, 0, 0)] } } as const;
      return stateOf(...healthyPair(), ...[60_000, 70_000, 80_000, 81_000].map((moment) => given.at(moment, counted)));
    },
    line: `server ${b}: visitors of ${app} have returned until`,
    row: `${b} served ${app} worse than ${a}`,
  },
  'access-log-unusable': {
    facts: { unusableLogs: [{ agent: 'web1', reason: 'access.log: the file is missing', remedy: 'correct the path' }] },
    line: 'agent web1: access.log: the file is missing',
    row: 'Errors in an access log of web1 would move no clients',
  },
  'server-flapping': {
    state: () => stateOf(...healthyPair({}, {}), ...crashes(10_000, 100_000)),
    line: `server ${a}: for ${app}, ${a}:80 became unhealthy 2 times in 10 minutes`,
    row: `${a} fails again and again`,
  },
  'change-suspended': {
    state: () =>
      healthyState(given.domainChanged('new.example.com', { regions: ['us'] }), {
        type: 'domain.suspended',
        data: { name: 'new.example.com', reason: 'there is no region us' },
      }),
    severity: 'critical',
    line: 'domain new.example.com: clients receive no address, because its change at run time is suspended',
    row: 'The change of name new.example.com is suspended',
  },
  'nameserver-name-taken': {
    state: () => healthyWith(oneDomain(servers, { aliases: ['ns1.example.com'] }, { dns: { zones: ['example.com'] } })),
    line: 'ns1.example.com: is the name of a nameserver',
    row: 'The nameserver ns1.example.com has the same name as a load-balanced name',
  },
  'node-removed': {
    facts: { peers: [peer('ams', { ...lost, hasRemovedThisNode: true, error: 'this node was removed' })] },
    severity: 'critical',
    line: 'peers: this node was removed',
    row: 'Overwatch test was removed by its peers',
  },
  'node-cut-off': {
    facts: { peers: [peer('ams', lost), peer('sin', lost)] },
    line: 'peers: test reaches none of ams, sin',
    row: 'Overwatch test is cut off from its peers',
  },
  'peer-unreachable': {
    facts: { peers: [peer('ams', lost)] },
    line: 'peer ams: unreachable: timeout',
    row: 'The nameserver on ams does not respond',
  },
  'peer-log-not-writable': {
    facts: { peers: [peer('ams', { isLogWritable: false })] },
    line: 'peer ams: its log is not writable',
    row: 'Overwatch ams cannot write its log',
  },
  'problems-incomplete': {
    facts: { faults: [{ part: 'webhooks', error: new Error('a fault') }] },
    line: 'ENDPOINT: cannot detect problems of webhooks',
    row: 'The list of problems is incomplete',
  },
  'peer-outdated': {
    facts: { peers: [peer('ams', { connection: 'outdated', error: 'it runs 0.1.0', differing: null })] },
    line: 'peer ams: outdated: it runs 0.1.0',
    row: 'Overwatch ams runs a release that is too old',
  },
  'peer-stuck': {
    facts: { stuckPeers: [{ name: 'ams', since: 1_000 }] },
    severity: 'critical',
    line: 'peer ams: is stuck, and still answers DNS with an old state; stop it',
  },
  'overwatch-not-joined': {
    facts: { unjoinedOverwatches: [{ name: 'ams', address: '100.64.0.2' }] },
    line: 'overwatch ams: runs at 100.64.0.2, but is no peer, so drains and other changes do not reach it',
    row: 'Overwatch ams has not joined',
  },
  'peer-differs': {
    facts: { peers: [peer('ams', { differing: ['drain', 'zone'] })] },
    line: 'peer ams: differs in: drain, zone',
    row: 'The nameservers on ams and test have different settings',
  },
  'peer-has-local-override': {
    facts: { peers: [peer('ams', { localOverrides: 2 })] },
    severity: 'notice',
    line: 'peer ams: has 2 overrides of its own, so its clients may receive other answers',
    row: 'Overwatch ams has 2 overrides of its own',
  },
  'node-joining': {
    facts: { node: 'ns2', joining: { waitsFor: ['the key of example.com has not arrived'], since: 0, isLate: true } },
    line: 'join: not a nameserver yet: the key of example.com has not arrived',
    row: 'Overwatch ns2 is still joining',
  },
  'primaries-differ': {
    facts: {
      primaryDifferences: [
        {
          service: app,
          since: 0,
          toleratedMs: 10_000,
          nodes: [
            { node: 'fra', runningMs: 9_000, primaries: [{ A: a, AAAA: null }] },
            { node: 'ams', runningMs: 1_000, primaries: [{ A: b, AAAA: null }] },
          ],
        },
      ],
    },
    severity: 'critical',
    line: `${app}: its primary is ${a} on fra, ${b} on ams`,
    row: `Overwatches have different primaries for ${app}`,
  },
  'answers-differ': {
    facts: {
      answerDifferences: [
        {
          service: app,
          address: a,
          since: 0,
          answers: [
            { node: 'fra', service: app, answered: [a], confirmed: [a], withheld: [] },
            { node: 'ams', service: app, answered: [b], confirmed: [b], withheld: [a] },
          ],
        },
      ],
    },
    line: `${a}: passes the checks of fra and fails those of ams`,
    row: `${a} works from one host and fails from another`,
  },
  'primary-disputed': {
    state: () => healthyWith(database(), ...failingWithVotes(a, '++')),
    line: `${app}: its primary ${a} fails here (status 500), and stays by the majority: works from ns2, ns3`,
    row: `The primary of ${app} fails from some overwatches`,
  },
  'standby-responds': {
    state: () =>
      healthyWith(
        oneDomain(servers, { routing_algorithm: 'failover', failback: 'manual', when_all_unhealthy: 'last_healthy' }),
        ...[a, b, c].flatMap((address) => failing(address, { status: 403, error: 'status 403' })),
        ...failing(a),
      ),
    severity: 'critical',
    line: `its primary ${a} fails (status 500), and ${b} still responds (status 403)`,
    row: `The primary of ${app} is dead, and its standby may work`,
  },
  'own-host-unreachable': {
    facts: { unreachedBehindNat: [{ publicAddress: '203.0.113.1', localAddress: '10.0.0.1', port: 443 }] },
    line: 'server 203.0.113.1:443: peers reach it, but this overwatch is behind its NAT, and the check fails at 10.0.0.1:443 too',
    row: 'NAT keeps this overwatch from checking its own host',
  },
  'family-unusable': {
    facts: { node: 'ns2', borrowedFamilies: [{ family: 'IPv6', error: 'network unreachable' }] },
    severity: 'warning',
    line: 'this overwatch follows the checks of its peers, because its own checks fail with "network unreachable"',
    row: 'Overwatch ns2 cannot use IPv6',
  },
  'ping-unavailable': {
    facts: { node: 'ns2', withoutPing: { error: 'this machine does not permit ICMP', unchecked: [] } },
    severity: 'critical',
    line: 'it depends on the results of its peers, because this machine does not permit ICMP',
    row: 'Overwatch ns2 cannot ping',
  },
  'names-unchecked': {
    facts: { node: 'ns2', withoutPing: { error: 'this machine does not permit ICMP', unchecked: ['vpn.example.com'] } },
    severity: 'critical',
    line: 'the servers of vpn.example.com keep their last status, because this machine does not permit ICMP',
    row: 'Overwatch ns2 cannot ping, so it does not check 1 name',
  },
  'node-copied': {
    facts: { identityProblem: 'a copy runs at 127.0.0.2' },
    severity: 'critical',
    line: 'identity: a copy runs at 127.0.0.2',
    row: 'A copy of this overwatch is running',
  },
  'service-emptied': {
    state: emptiedByTwo,
    line: `${app}: changes on several overwatches together left no healthy server`,
    row: `Concurrent changes left ${app} without a healthy server`,
  },
  'apply-conflict': {
    state() {
      const [one, two] = overwatchesWith(2);
      one.apply(configurationWith({ x: 'theirs' }));
      two.receive(one);
      one.run(settingText('x', 'mine'));
      two.assert(configurationWith({ x: 'theirs' }));
      two.receive(one);
      return two.state;
    },
    line: 'record x.example.com TXT: its change by on-call on ns1 at',
    row: 'A change of record x.example.com TXT conflicts with an applied file',
  },
  'change-conflict': {
    state() {
      const [one, two] = overwatchesWith(2);
      one.run({ ...settingText('x', 'v=spf1 mx -all'), only: 'add' });
      two.run({ ...settingText('x', 'v=spf1 a -all'), only: 'add' });
      two.receive(one);
      return two.state;
    },
    line: 'record x.example.com TXT: its change on ns2 at',
    row: 'A change of record x.example.com TXT was dropped',
  },
  'shared-change-suspended': {
    facts: { suspensions: [{ section: 'drain', name: 'ap', reason: 'there is no region ap' }] },
    line: 'drain ap: its change is suspended: there is no region ap',
    row: 'The change of drain ap is suspended',
  },
  'peer-clock-wrong': {
    facts: { peers: [peer('ams', { wrongClockMs: -125_000 })] },
    line: 'peer ams: its clock is 2m behind; synchronize the clocks',
    row: 'The clocks of ams and test differ',
  },
  'dns-name-unresolved': {
    state() {
      const named = [{ service: app, dns_name: 'web.example.net' }, ...[a, b, c].map((address) => ({ service: app, address }))];
      const file = given.configurationOf({ regions: [{ name: 'eu', servers: named }], domains: [{ name: app, regions: ['eu'] }] });
      return healthyWith(file);
    },
    facts: { failedLookups: new Map([['web.example.net', { reason: 'NXDOMAIN', since: 1_000 }]]) },
    line: `${app}: cannot resolve web.example.net: NXDOMAIN; no address is known`,
    row: `A server of ${app} cannot be resolved`,
  },
  'alias-unresolved': {
    state() {
      const file = oneDomain(servers);
      const records = [{ name: 'shop', type: 'ALIAS' as const, target: 'cdn.example.net' }];
      const zones = [{ name: app, nameservers: [], records }];
      const data = { name: 'cdn.example.net', addresses: ['198.51.100.7'], problem: 'SERVFAIL' };
      return healthyWith({ ...file, dns: { ...file.dns, zones } }, { type: 'alias.resolved', data });
    },
    line: `shop.${app}: cannot resolve its target cdn.example.net: SERVFAIL; the last known addresses are in use`,
    row: `The alias shop.${app} cannot be resolved`,
  },
  'vantage-point-unreachable': {
    facts: { vantagePoints: [{ name: 'va', error: 'timeout' }] },
    line: 'vantage point va unreachable: timeout',
    row: 'Vantage point va is unreachable',
  },
  'issuer-unreachable': {
    facts: {
      tokenIssuers: [
        { name: 'https://id.example.com', rule: 'sre', error: 'timeout', hasKeys: true },
        { name: 'https://id.example.com', rule: 'ci', error: undefined, hasKeys: true },
      ],
    },
    line: 'issuer https://id.example.com: timeout; the last known keys are in use for the rule sre',
    row: 'The keys of https://id.example.com cannot be updated',
  },
  'records-outdated': {
    facts: { served: servedZone({ at: 600_000, readAt: 600_000, names: new Map([[app, servedName([a], [b], { differsSince: 1_000 })]]) }) },
    line: `${app}: the writer web1 has not changed the records; Cloudflare had ${a} with TTL 60 s`,
    row: `but it should have ${b}`,
  },
  'records-kept': {
    facts: { keptRecords: [{ name: app, targets: ['198.51.100.7'], family: undefined }] },
    line: `${app}: keeps 198.51.100.7`,
    row: 'until a server works',
  },
  'records-unproven': {
    facts: {
      node: 'web2',
      served: servedZone({
        at: 10_000,
        role: 'standby',
        names: new Map([[app, servedName([a], [a], { isOwned: false, untakenSince: 0 })]]),
      }),
    },
    line: `${app}: its ownership record is missing in the zone that web2 reads`,
    row: 'the writer web1 changes another view',
  },
  'nameserver-unknown': {
    facts: { served: servedZone({ nameservers: [{ name: 'ns2.example.net', doubt: 'silent', isAsked: true }] }) },
    line: 'ns2.example.net (cloudflare example.com): what visitors get from it is unknown',
    row: 'it does not respond',
    severity: 'notice',
  },
  'hosts-cut-off': {
    facts: { served: servedZone({ union: { hosts: ['web1', 'web2'], isCutOff: true } }) },
    line: 'web1 and web2: are cut off from each other',
    row: 'the working addresses of both',
  },
  'publisher-failing': {
    facts: { publishers: [{ name: 'traefik', problems: [{ message: 'a label is invalid', remedy: 'correct it' }] }] },
    line: 'publisher traefik: 1 problem',
    row: 'a label is invalid: correct it',
  },
  'provider-token-rejected': {
    facts: providerWith({ failure: { ...providerFailure, message: 'the token is revoked', isUnauthorized: true } }),
    line: 'publisher cloudflare example.com: this overwatch cannot write a failover: the token is revoked',
    row: 'the token is revoked',
  },
  'provider-unreachable': {
    facts: providerWith({ failure: providerFailure }),
    line: 'publisher cloudflare example.com: this overwatch cannot write a failover: no answer in time',
    row: 'no answer in time',
  },
  'provider-token-expiring': {
    facts: providerWith({ tokenExpiresAt: 3 * 86_400_000 }),
    line: 'publisher cloudflare example.com: its token expires at 1970-01-04',
    row: 'and then nothing fails over',
  },
  'webhook-failing': {
    facts: { webhooks: [{ name: 'chat', error: '<b>refused</b>' }] },
    line: 'webhook chat: fails: <b>refused</b>',
    row: 'fails: <b>refused</b>',
  },
  'messages-muted': {
    state: () => healthyState(muted(app)),
    severity: 'notice',
    line: `mute of ${app}: no new messages until`,
    row: `Messages about ${app} are muted`,
  },
  'export-failing': {
    facts: { exports: [{ name: 'heartbeats', error: 'connection refused' }] },
    line: 'export of heartbeats: fails: connection refused',
    row: 'The export of heartbeats fails',
  },
  'lease-unconfirmed': {
    facts: { leases: [{ lease: 'leader', state: 'unconfirmed' }] },
    line: 'leader: unconfirmed holder; see "lease store failed"',
    row: 'The holder of the lease leader is unconfirmed',
  },
  'lease-store-missing': {
    facts: { unleasedWork: ['publishers.cloudflare'] },
    line: 'publishers.cloudflare: without a lease store, every overwatch that has this setting is active',
    row: 'Several overwatches may do the work of one',
  },
  'lease-work-failed': {
    facts: { leases: [{ lease: 'leader', state: 'standby', problem: 'on_gained failed' }] },
    line: 'leader: the node cannot be the holder: on_gained failed',
    row: 'This node cannot hold the lease leader',
  },
  'token-expiring': {
    state: () => stateWithTokens({ ci: [90, 6] }),
    line: 'token ci: expires at ',
    row: 'The API token ci expires soon',
  },
  'server-certificate-expiring': {
    facts: {
      serverCertificates: [
        { name: 'shop', from: 0, until: 60_000, leftMs: 1_000, service: app, address: '192.0.2.1', port: 443, isVerified: true },
      ],
    },
    severity: 'warning',
    line: `certificate shop: expires at 1970-01-01T00:01:00.000Z, on 192.0.2.1:443, for ${app}`,
  },
  'certificate-expiring': {
    facts: {
      certificates: [
        {
          setting: 'api.tls.cert_path',
          path: '/etc/api.crt',
          readAt: 'use',
          name: 'CN=ns1',
          from: 0,
          until: 90 * 86_400_000,
          leftMs: 1_000,
        },
      ],
    },
    line: 'certificate /etc/api.crt: CN=ns1 of api.tls.cert_path expires at 1970-04-01T00:00:00.000Z',
    row: 'The certificate of api.tls.cert_path expires soon',
  },
  'agent-stale': {
    state: () => healthyState(given.pinned()),
    line: 'agents: 1 agent without heartbeats: web-1',
    row: 'The agent of opengslb is silent on web-1',
  },
  'agent-rejected': {
    facts: { rejectedAgents: [{ agent: 'web-9', address: '127.0.0.9:7946', reason: 'malformed', isPinned: false }] },
    line: 'agents: 1 agent rejected: web-9 at 127.0.0.9:7946 (malformed, unverified name)',
    row: '1 agent rejected',
  },
  'backend-rejected': {
    facts: { rejectedBackends: [{ agent: 'web-1', reason: 'unknown-service', count: 2, remedy: 'Add the name.' }] },
    line: 'web-1: 2 backends rejected (unknown-service): Add the name.',
    row: 'Backends of agent web-1 are rejected',
  },
  'cluster-failing': {
    state: () =>
      healthyState({
        type: 'cluster.reported',
        data: {
          agent: 'eu',
          names: [],
          removed: [],
          isListed: true,
          problems: [{ reason: 'ingresses are forbidden', remedy: 'Allow them.' }],
        },
      }),
    line: 'eu: ingresses are forbidden',
    row: 'Changes in cluster eu may not reach DNS',
  },
  'cluster-awaited': {
    state() {
      const state = healthyState();
      const change = { id: 'abcdef012345', version: '000000000000000-abcdef012345', node: 'two', at: state.at };
      const entry = { section: 'cluster', name: 'eu', value: { region: 'eu', names: ['*.example.com'], dns_suffixes: [] }, change };
      return { ...state, intent: new Map([...state.intent, ['cluster', new Map([['eu', [entry]]])]]) } as State;
    },
    severity: 'notice',
    line: 'eu: it is invited, but its agent has not reported yet; until then, names without an answer below *.example.com get SERVFAIL',
    row: 'Cluster eu has not reported yet',
  },
  'cluster-names-rejected': {
    facts: {
      rejectedNames: [
        { cluster: 'eu', count: 2, first: 'a.example.com of Ingress shop/web', reason: 'it is taken', remedy: 'Use another.' },
      ],
    },
    line: 'eu: 2 names rejected, such as a.example.com of Ingress shop/web: it is taken',
    row: 'Names of cluster eu are rejected',
  },
  'cluster-names-waiting': {
    facts: { waitingNames: [{ cluster: 'eu', name: 'a.example.com', object: 'Ingress shop/web', since: 0 }] },
    severity: 'notice',
    line: 'eu: 1 name without an address: a.example.com of Ingress shop/web',
    row: 'Names of cluster eu wait for an address',
  },
  'balancer-unchecked': {
    facts: { uncheckedBalancers: [{ cluster: 'eu', endpoint: '192.0.2.80:443', since: 0 }] },
    line: 'eu: the checks of this overwatch bypass 1 load balancer, 192.0.2.80:443, and no peer checks from outside',
    row: 'A failure of the load balancer of cluster eu would go unnoticed',
  },
  'route-failing': {
    facts: { routeFailures: [{ service: app, kind: 'route', isCritical: true, reason: 'Traefik has not loaded its router' }] },
    severity: 'critical',
    line: `${app}: Traefik has not loaded its router`,
    row: `${app} has a route that fails`,
  },
  'certificate-missing': {
    facts: { routeFailures: [{ service: app, kind: 'certificate', isCritical: true, reason: 'it has the default certificate' }] },
    severity: 'critical',
    line: `${app}: it has the default certificate`,
    row: `${app} lacks a certificate`,
  },
  'packet-loss': {
    facts: { lossyRegions: [{ region: 'eu', lossy: 18, measured: 20, best: { region: 'us', lossy: 1, measured: 25 }, since: 0 }] },
    line: 'region eu: 18 of 20 measured client networks lose packets; in us, 1 of 25 do',
    row: 'Clients of region eu lose packets',
  },
  'container-exposed': {
    state: () => withExposedContainer({ services: { [app]: {} } }),
    line: 'container wiki on web-1: its port is published at a public address',
    row: 'Container wiki on web-1 is open to everyone',
  },
  'zone-key-unusable': {
    facts: { zonesWithoutKey: [{ zone: 'example.com', error: 'the file is damaged' }] },
    line: 'example.com: no DNSSEC key: the file is damaged',
    row: 'The key of zone example.com cannot be used',
  },
  'zone-without-key': {
    facts: { zonesWithoutKey: [{ zone: 'example.com', error: undefined }] },
    line: 'zones: zones without a key: example.com',
    row: '1 zone without a DNSSEC key',
  },
  'dnssec-disabled': {
    state: () => healthyWith(oneDomain(servers, {}, { overwatch: { dnssec: { enabled: false, security_acknowledgment } } })),
    severity: 'notice',
    line: 'zones: DNSSEC is disabled: overwatch.dnssec.enabled is false',
    row: 'Answers are not signed',
  },
  'delegation-differs': {
    facts: { delegations: [{ zone: 'example.com', status: 'differs', messages: ['com does not delegate to ns2', 'more'], since: 0 }] },
    line: 'example.com: the delegation differs from the zone: com does not delegate to ns2 (and 1 more)',
    row: 'The delegation of example.com at its registrar or parent zone differs from the zone',
  },
  'delegation-unchecked': {
    facts: { delegations: [{ zone: 'example.com', status: 'nameserver-silent', messages: ['cannot ask ns2'], since: 0 }] },
    line: 'example.com: the delegation has a nameserver that does not respond: cannot ask ns2',
    row: 'The delegation of example.com at its registrar or parent zone has a nameserver that does not respond',
  },
  'zone-moving': {
    facts: { delegations: [{ zone: 'example.com', status: 'moving', messages: ['resolvers ask ns1'], since: 0 }] },
    severity: 'notice',
    line: 'example.com: the delegation is moving: resolvers ask ns1',
    row: 'The delegation of example.com at its registrar or parent zone is moving',
  },
  'zone-not-delegated': {
    facts: { delegations: [{ zone: 'example.com', status: 'not-delegated', messages: ['com has no NS records'], since: 0 }] },
    severity: 'notice',
    line: 'example.com: the delegation is not set up yet: com has no NS records',
    row: 'The delegation of example.com at its registrar or parent zone is not set up yet',
  },
  'clock-offset': {
    facts: { clockOffsetSeconds: 90 },
    severity: 'notice',
    line: 'ENDPOINT: event timestamps are 1m30s ahead of the system clock',
    row: 'The system clock was set',
  },
};
