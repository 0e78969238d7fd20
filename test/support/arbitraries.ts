/** Facts and events of every type in the catalogue, made up: the arbitraries that property tests draw from. */

import * as fc from 'fast-check';
import { agentRejectionReasons, clusterCheckTypes, keyStages, objectKinds } from '../../src/base/values/vocabulary.ts';
import { domainSettings, regionSettings } from '../../src/events/configuration/runtime-changes.ts';
import {
  type Actor,
  catalogue,
  type Event,
  type EventType,
  type IdempotencyKey,
  type NewEvent,
  type NewEventOf,
} from '../../src/events/event.ts';
import { requestFindings } from '../../src/events/health/requests.ts';
import { configuration } from '../../src/events/settings/configuration.ts';
import { monitorSettings } from '../../src/events/settings/monitor.ts';

const label = fc.stringMatching(/^[a-z0-9](?:[a-z0-9-]{0,8}[a-z0-9])?$/);
const domainName = fc.array(label, { minLength: 1, maxLength: 4 }).map((labels) => labels.join('.'));
const address = fc.oneof(fc.ipV4(), fc.constantFrom('::', '::1', '2001:db8::7', '2001:db8:0:1:1:1:1:1', 'fe80::1:0:0:1'));
const port = fc.integer({ min: 1, max: 65_535 });
const sha256 = fc.stringMatching(/^[0-9a-f]{64}$/);
const keyFingerprint = fc.stringMatching(/^[0-9a-f]{16}$/);
const microseconds = fc.oneof(fc.nat(), fc.maxSafeNat());
/** Text of at most `maxLength` UTF-16 units, plain or of any characters (of which one may be two units). */
const sentence = (maxLength: number) =>
  fc.oneof(fc.string({ minLength: 1, maxLength }), fc.string({ unit: 'binary', minLength: 1, maxLength: maxLength >> 1 }));
const record = <T extends object>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }) => fc.record<T>(model, { noNullPrototype: true });
/** The fields that are there, some of them left out. */
const some = <T extends object>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
  fc.record(model, { requiredKeys: [], noNullPrototype: true });

const healthCheck = some({
  type: fc.constantFrom('http' as const, 'https' as const, 'tcp' as const),
  interval: fc.constantFrom('1s', '30s', '5m'),
  timeout: fc.constantFrom('100ms', '900ms'),
  path: fc.constantFrom('/', '/health', '/ready?deep=1'),
  failure_threshold: fc.integer({ min: 1, max: 100 }),
  expected_status: fc.constantFrom<(string | number)[]>([200], ['200-299', 304]),
  headers: fc.dictionary(fc.stringMatching(/^[A-Za-z-]{1,12}$/), fc.stringMatching(/^[ -~]{0,20}$/), { maxKeys: 4, noNullPrototype: true }),
});

const backend = { service: domainName, address, port };
const attributes = { region: sentence(20), weight: fc.nat() };
const resolvedName = { name: domainName, addresses: fc.array(address, { minLength: 1, maxLength: 3 }) };
const agentName = sentence(64);
const optionalAttributes = some({ host: domainName, health_check: healthCheck, agent: agentName });

const wholeConfiguration = fc
  .record({
    regions: fc.uniqueArray(record({ name: label, health_check: healthCheck }), {
      selector: (region) => region.name,
      minLength: 1,
      maxLength: 3,
    }),
    domains: fc.array(record({ name: domainName, ttl: fc.nat(3600), answers: fc.constantFrom('single', 'all', 4) }), { maxLength: 3 }),
    zones: fc.array(domainName, { maxLength: 2 }),
    smoothing: fc.double({ min: 0.01, max: 1, noNaN: true }),
  })
  .map(({ regions, domains, zones, smoothing }) =>
    configuration.parse({
      regions,
      domains: domains.map((domain) => ({ ...domain, regions: [regions[0]?.name], latency_config: { smoothing_factor: smoothing } })),
      dns: { zones },
    }),
  );

/** Settings of a domain and of a region that were changed at run time; null: removed. */
const changedDomain = record({
  name: domainName,
  settings: fc.option(some({ ttl: fc.nat(3600), aliases: fc.array(domainName, { minLength: 1, maxLength: 2 }) }).map(withRegion)),
});
const changedRegion = record({
  name: label,
  settings: fc.option(some({ health_check: healthCheck, countries: fc.constant(['DE']) }).map((input) => regionSettings.parse(input))),
});

function withRegion(input: object) {
  return domainSettings.parse({ regions: ['eu'], ...input });
}

const authority = fc.constantFrom('human' as const, 'tool' as const);
const target = { service: domainName, address, port: fc.option(port) };

const measured = record({
  ...backend,
  ok: fc.boolean(),
  status: fc.option(fc.integer({ min: 100, max: 999 })),
  error: fc.option(sentence(200)),
  dnsUs: fc.option(microseconds),
  connectUs: fc.option(microseconds),
  tlsUs: fc.option(microseconds),
  firstByteUs: fc.option(microseconds),
  totalUs: microseconds,
});
const overrideWords = {
  ...target,
  action: fc.constantFrom('up' as const, 'down' as const, 'drain' as const),
  reason: sentence(500),
  authority,
  until: fc.option(fc.nat()),
};
const base64 = fc.base64String({ maxLength: 64 });
const mark = { boot: fc.nat(), sequence: fc.nat() };
const gossipAddress = sentence(100);
const measurement = fc.option(fc.double({ min: 0, max: 200, noNaN: true, noDefaultInfinity: true }).map((value) => value + 0));
const threshold = record({
  threshold: fc.double({ min: 0.5, max: 100, noNaN: true }),
  leave: fc.double({ min: 0.5, max: 100, noNaN: true }),
  bleedMs: fc.nat(),
});
const claimedBackend = { ...backend, weight: fc.nat(), healthy: fc.boolean(), draining: fc.option(sentence(100)) };
const hostDescription = record({
  publicAddresses: fc.array(address, { maxLength: 2 }),
  privateAddress: fc.option(address),
  priority: fc.integer({ min: 0, max: 100 }),
  capabilities: fc.array(label, { maxLength: 2 }),
  restarts: fc.array(record({ container: label, reason: sentence(100), at: fc.nat() }), { maxLength: 2 }),
});
const predictive = record({ cpu: threshold, memory: threshold, errorRate: threshold });
const missedThreshold = fc.integer({ min: 1, max: 1_000 });
const claims = fc
  .tuple(
    record({ missedThreshold, backends: fc.array(record(claimedBackend), { maxLength: 3 }) }),
    some({ predictive, host: hostDescription }),
  )
  .map(([required, optional]) => ({ ...required, ...optional }));
const heartbeat = fc
  .tuple(
    record({ agent: agentName, ...mark, intervalMs: fc.integer({ min: 1, max: 86_400_000 }) }),
    some({ signals: record({ cpu: measurement, memory: measurement, errorRate: measurement }), claims }),
  )
  .map(([required, optional]) => ({ ...required, ...optional }));
const drained = record({ agent: agentName, ...backend, reason: sentence(100) });
const pin = {
  agent: agentName,
  fingerprint: fc.option(sha256),
  certificate: fc.option(base64),
  region: sentence(20),
  services: fc.array(domainName, { maxLength: 3 }),
  address: gossipAddress,
  legacy: fc.boolean(),
};

const keyAlgorithm = fc.constantFrom(13 as const, 14 as const);
const keyTag = fc.integer({ min: 0, max: 65_535 });
const keyParts = { zone: domainName, keyTag, algorithm: keyAlgorithm, publicKey: base64, successorOf: fc.option(keyTag) };
const waitSeconds = fc.integer({ min: 0, max: 10_000_000 });

const actor: fc.Arbitrary<Actor> = fc
  .tuple(record({ kind: fc.constantFrom('human', 'tool', 'agent', 'system'), name: sentence(100) }), some({ address }))
  .map(([required, optional]) => ({ ...required, ...optional }) as Actor);

const network = fc.constantFrom('10.0.0.0/8', '10.1.0.0/16', '0.0.0.0/0', '2001:db8::/32', '::/0', '192.0.2.1/32');
const mapping = { cidr: network, region: fc.constantFrom('eu', 'us', 'a region'), comment: fc.option(sentence(100)) };

const moment = fc.maxSafeNat();
const geoDatabase = { type: sentence(50), builtAt: moment, digest: sha256 };
const groupName = { asn: fc.option(fc.nat()), country: fc.option(fc.constant('MA')), prefix: fc.option(network) };
const latencyGroup = {
  ...groupName,
  regions: fc.array(sentence(100), { maxLength: 4 }),
  candidate: fc.option(sentence(100)),
  evidence: fc.option(record({ other: sentence(100), compared: fc.nat(), agreeing: fc.nat(), rttUs: fc.nat(), otherRttUs: fc.nat() })),
};
const position = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });

/** Few, so that events are about the same monitors. */
const monitorId = fc.constantFrom('1', 'shop', 'a.b-c_d');
const limits = some({ dns: fc.constantFrom('1ms', '2s'), total: fc.constantFrom('100ms', '1h') });
const monitor = fc
  .tuple(
    record({
      id: monitorId,
      url: fc.constantFrom('https://shop.example.com/health', 'tcp://192.0.2.7:5432', 'tls://[2001:db8::7]', 'dns://a.test/b.test?type=MX'),
    }),
    some({ name: sentence(100), interval: fc.constantFrom('1s', '1m'), body: sentence(50), warning: limits, critical: limits }),
    some({
      failure_threshold: fc.integer({ min: 1, max: 3 }),
      success_threshold: fc.integer({ min: 1, max: 3 }),
      maintenance: fc.constant([{ cron: '0 3 * * 0', time_zone: 'Europe/Berlin', duration: '1h' }]),
    }),
  )
  .map(([required, ...optional]) => monitorSettings.parse(Object.assign({}, required, ...optional)));
const monitorSource = fc.constantFrom('configuration' as const, 'database' as const);
const fencingToken = fc.nat(3);
const monitorResult = {
  scheduledAt: moment,
  startedAt: moment,
  token: fencingToken,
  ok: fc.boolean(),
  error: fc.option(sentence(200)),
  status: fc.option(fc.integer({ min: 100, max: 999 })),
  address: fc.option(address),
  dnsUs: fc.option(microseconds),
  connectUs: fc.option(microseconds),
  tlsUs: fc.option(microseconds),
  firstByteUs: fc.option(microseconds),
  transferUs: fc.option(microseconds),
  totalUs: microseconds,
  certificateExpiresAt: fc.option(moment),
};
const header = fc.option(sentence(200));
const response = fc
  .tuple(
    record({ bytes: fc.nat(), contentType: header, server: header, cache: header }),
    some({ headers: fc.dictionary(label, sentence(20), { maxKeys: 3, noNullPrototype: true }), body: sentence(50) }),
  )
  .map(([required, optional]) => ({ ...required, ...optional }));
const requestCounts = record({
  spanMs: fc.nat(640_000),
  requests: fc.nat(1_000),
  errors: fc.nat(1_000),
  networks: fc.nat(30),
  failingNetworks: fc.nat(30),
  failedPercent: fc.nat(100),
  lastingPercent: fc.nat(100),
});

const few = <T>(of: fc.Arbitrary<T>) => fc.array(of, { maxLength: 3 });
const checkCounts = { checks: fc.nat(), failed: fc.nat(), slow: fc.nat() };
const adoptedOutlier = record({
  address,
  since: fc.nat(),
  until: fc.nat(),
  relapses: fc.nat(),
  pattern: fc.constantFrom('failures', 'removals', 'slowness'),
  spanMs: fc.nat(),
  own: record(checkCounts),
  others: record({ ...checkCounts, servers: fc.nat() }),
});
const registeredServer = fc
  .tuple(
    record({ ...backend, source: fc.constantFrom('static' as const, 'agent' as const, 'api' as const), ...attributes }),
    optionalAttributes,
    record({ position, registeredAt: moment, updatedAt: moment }),
  )
  .map(([required, optional, since]) => ({ ...required, ...optional, ...since }));
const tally = record({
  status: fc.constantFrom('healthy', 'unhealthy', 'unknown'),
  since: moment,
  decidedBy: few(position),
  against: few(position),
  run: fc.nat(),
  ok: fc.boolean(),
  reason: fc.option(sentence(200)),
});
const moveTimes = { reason: sentence(100), startedAt: fc.nat(), until: fc.option(fc.nat()) };
const regionDrain = fc
  .tuple(record({ region: sentence(20), from: fc.constantFrom(0, 0.35, 1), overMs: fc.nat(), ...moveTimes }), some({ service: domainName }))
  .map(([drain, scope]) => ({ ...drain, ...scope }));
const shiftId = { service: domainName, id: fc.constantFrom('0123456789ab', 'ba9876543210') };
const shiftTarget = record({ kind: fc.constantFrom('region' as const, 'agent' as const), name: sentence(20) });
const shift = record({ ...shiftId, to: shiftTarget, steps: fc.constantFrom([0.5], [1, 10, 100]), everyMs: fc.nat(), ...moveTimes });

const primaries = record({ A: fc.ipV4(), AAAA: fc.constant(null) });
const takeover = record({ generation: fc.integer({ min: 1 }), from: primaries, to: primaries, isConfirmed: fc.boolean(), at: fc.nat() });
const viewTakeovers = { service: domainName, after: label, takeovers: fc.array(takeover, { minLength: 1, maxLength: 3 }) };

const nameRecords = { addresses: few(address), isOwned: fc.boolean() };
const observedName = {
  name: domainName,
  ...nameRecords,
  ttlSeconds: fc.nat(),
  isProxied: fc.boolean(),
  differing: few(record({ nameserver: domainName, ...nameRecords, since: moment })),
};
const observedZone = { publisher: domainName, nameservers: few(record({ name: domainName, doubt: fc.constant('silent' as const) })) };

const checkpoint = record({
  version: label,
  previous: fc.option(record({ position, at: moment })),
  configuration: fc.option(record({ position, at: moment, digest: sha256, configuration: wholeConfiguration })),
  registry: few(registeredServer),
  health: few(
    fc
      .tuple(
        record({
          status: fc.constantFrom('healthy', 'unhealthy', 'unknown'),
          since: moment,
          decidedBy: few(position),
          against: few(position),
          run: position,
          last: measured,
          lastAt: moment,
          lastPosition: position,
          lastOkAt: fc.option(moment),
          lastError: fc.option(sentence(200)),
        }),
        some({
          lastOkPosition: position,
          lastFailedAt: moment,
          confirmed: fc.boolean(),
          votedChecks: few(record({ vote: position, check: position })),
        }),
      )
      .map(([required, optional]) => ({ ...required, ...optional })),
  ),
  overrides: few(
    fc.tuple(record({ ...overrideWords, position, at: moment }), some({ actor, agent: agentName })).map(([of, by]) => ({ ...of, ...by })),
  ),
  executedCommands: few(record({ key: sentence(100), digest: sentence(64), first: position, last: position, until: moment })),
  failoverStates: few(
    record({
      service: domainName,
      lastHealthy: record({ A: few(fc.ipV4()), AAAA: few(fc.constant('2001:db8::7')) }),
      primary: record({ A: fc.option(fc.ipV4()), AAAA: fc.constant(null) }),
      dueAt: fc.option(moment),
    }),
  ),
  changedAt: few(record({ service: domainName, at: moment })),
  latencyGroups: few(record({ ...latencyGroup, networks: fc.array(network, { maxLength: 3 }), at: moment })),
  emptiedAt: few(record({ service: domainName, at: moment })),
  removedServers: few(record({ service: domainName, address, port, region: attributes.region, agent: agentName, until: moment })),
  takeovers: few(record(viewTakeovers)),
  deletedPrimaries: few(record({ service: domainName, choice: label, awaited: record({ address, region: label, cluster: agentName }) })),
  removedRecords: few(record({ address, until: moment })),
  observedZones: few(record({ ...observedZone, names: few(record({ ...observedName, at: moment })) })),
  aliasTargets: few(record({ name: domainName, addresses: few(address), missingSince: moment, position })),
  livedAt: moment,
  trust: few(
    record({
      ...pin,
      position,
      pinnedAt: moment,
      revokedAt: fc.option(moment),
      revokedBecause: fc.option(sentence(100)),
      past: few(sha256),
      ...mark,
    }),
  ),
  liveness: few(
    record({
      agent: agentName,
      heardAt: moment,
      position,
      intervalMs: position,
      limitMs: position,
      until: fc.option(moment),
      staleSince: fc.option(moment),
      left: fc.boolean(),
      graced: fc.boolean(),
    }),
  ),
  claims: few(
    fc
      .tuple(
        record({
          agent: agentName,
          missedThreshold,
          position,
          at: moment,
          backends: few(record({ ...claimedBackend, since: moment, position })),
        }),
        some({ predictive, host: hostDescription, restartedAt: moment }),
      )
      .map(([required, optional]) => ({ ...required, ...optional })),
  ),
  runtimeChanges: record({
    domains: few(
      fc
        .tuple(changedDomain, record({ position, at: moment }), some({ suspended: sentence(100) }))
        .map(([change, recorded, suspension]) => ({ ...change, ...recorded, ...suspension })),
    ),
    regions: few(
      fc
        .tuple(changedRegion, record({ position, at: moment }), some({ suspended: sentence(100) }))
        .map(([change, recorded, suspension]) => ({ ...change, ...recorded, ...suspension })),
    ),
  }),
  discovered: few(record({ service: domainName, behind: domainName, position, at: moment, unusedSince: fc.option(moment) })),
  regionDrains: few(fc.tuple(regionDrain, record({ to: fc.constantFrom(0, 1), position })).map(([drain, rest]) => ({ ...drain, ...rest }))),
  shifts: few(
    fc
      .tuple(
        shift,
        record({ position }),
        some({ aborted: record({ node: agentName, percent: fc.constant(10), reason: sentence(100), position, at: moment }) }),
      )
      .map(([started, recorded, aborted]) => ({ ...started, ...recorded, ...aborted })),
  ),
  freezes: few(record({ service: domainName, reason: sentence(100), until: moment, position, at: moment })),
  holds: few(
    record({
      service: domainName,
      position,
      at: moment,
      servers: few(
        record({
          endpoint: sentence(20),
          status: fc.constantFrom('healthy', 'unhealthy', 'stale'),
          decidedBy: fc.constantFrom('validation', 'liveness', 'agent-claim'),
          since: moment,
          causes: few(position),
          confirmed: fc.boolean(),
          tenths: fc.integer({ min: 0, max: 10 }),
        }),
      ),
    }),
  ),
  cordons: few(
    fc
      .tuple(record({ agent: agentName, reason: sentence(100), position, at: moment }), some({ actor }))
      .map(([cordon, by]) => ({ ...cordon, ...by })),
  ),
  agentDrains: few(record({ service: domainName, endpoint: sentence(20), agent: agentName, reason: sentence(100), position, at: moment })),
  weightReductions: few(
    record({
      agent: agentName,
      tenths: fc.integer({ min: 0, max: 10 }),
      bad: fc.subarray<'cpu' | 'memory' | 'errorRate'>(['cpu', 'memory', 'errorRate']),
      sinks: fc.boolean(),
      stepMs: fc.nat(),
      nextAt: fc.option(moment),
      since: moment,
      position,
    }),
  ),
  keys: few(
    record({
      ...keyParts,
      stage: fc.constantFrom(...keyStages),
      createdAt: moment,
      position,
      since: moment,
      until: fc.option(moment),
      from: sentence(20),
    }),
  ),
  geoMappings: few(record({ ...mapping, position, at: moment })),
  monitors: fc.uniqueArray(
    record({
      source: monitorSource,
      settings: monitor,
      position,
      definedAt: moment,
      availability: tally,
      speed: tally,
      last: fc.option(record(monitorResult)),
      lastPosition: fc.nat(),
      scheduledUntil: moment,
      missed: fc.nat(),
      isRenewalOverdue: fc.constant(true),
      latest: record({
        status: fc.constantFrom('up', 'degraded', 'down', 'unknown'),
        since: moment,
        certificateExpiresAt: fc.option(moment),
        notRun: fc.option(record({ checks: fc.integer({ min: 1 }), at: moment, reason: sentence(200) })),
      }),
    }),
    { maxLength: 3, selector: ({ settings }) => settings.id },
  ),
  leases: fc.uniqueArray(record({ lease: sentence(200), token: fencingToken, beganAt: moment, isHeld: fc.boolean() }), {
    maxLength: 2,
    selector: ({ lease }) => lease,
  }),
  dnsNames: few(record({ ...resolvedName, position, at: moment })),
  serverLatencies: few(
    record({
      service: domainName,
      endpoint: sentence(20),
      averageUs: fc.nat(),
      samples: position,
      slowerThan: record({ null: fc.nat(), '["eu"]': fc.nat() }),
    }),
  ),
});

const hexId = fc.stringMatching(/^[0-9a-f]{12}$/);
const intentChange = record({
  id: hexId,
  version: fc.tuple(fc.nat(), hexId).map(([time, origin]) => `${String(time).padStart(15, '0')}-${origin}`),
  node: label,
  at: moment,
  entries: fc.array(
    record({
      section: fc.constantFrom('override', 'server', 'serial', 'peer'),
      name: label,
      value: fc.oneof(fc.constant(null), fc.nat(), record({ to: label })),
    }),
    { maxLength: 3 },
  ),
});

/** The data of every type. A type that is missing here does not compile. */
const facts: { readonly [T in EventType]: fc.Arbitrary<NewEventOf<T>['data']> } = {
  'node.started': record({ version: sentence(20), configuration: sha256 }),
  'node.stopped': record({ reason: sentence(100) }),
  'node.attested': record({ answers: sha256 }),
  'primaries.recorded': record({
    primaries: few(record({ service: label, allowed: few(label), A: fc.option(address), AAAA: fc.option(address) })),
  }),
  'node.stalled': record({ forMs: fc.integer({ min: 1 }) }),
  'clock.stepped': record({ fromMs: fc.maxSafeNat(), toMs: fc.maxSafeNat() }),
  'log.gap': record({
    since: fc.maxSafeNat(),
    until: fc.maxSafeNat(),
    dropped: fc.array(record({ type: label, repetitions: fc.nat(), lost: fc.nat() }), { maxLength: 3 }),
  }),
  'log.checkpoint': checkpoint as fc.Arbitrary<NewEventOf<'log.checkpoint'>['data']>,
  'log.checkpoint_part': record({
    part: fc.constant(1),
    parts: position,
    path: fc.constant(['changedAt']),
    elements: few(record({ service: domainName, at: moment })),
  }),
  'configuration.applied': record({ digest: sha256, configuration: wholeConfiguration }),
  'server.registered': fc
    .tuple(
      record({ ...backend, source: fc.constantFrom('static' as const, 'agent' as const, 'api' as const), ...attributes }),
      optionalAttributes,
      some({ dns_name: domainName }),
    )
    .map(([required, optional, named]) => ({ ...required, ...optional, ...named }) as NewEventOf<'server.registered'>['data']),
  'server.updated': fc
    .tuple(record({ ...backend, ...attributes }), optionalAttributes)
    .map(([required, optional]) => ({ ...required, ...optional }) as NewEventOf<'server.updated'>['data']),
  'server.deregistered': record(backend),
  'dns_name.resolved': fc
    .tuple(record(resolvedName), some({ rotates: fc.constant(true as const), peer: sentence(20) }))
    .map(([required, optional]) => ({ ...required, ...optional }) as NewEventOf<'dns_name.resolved'>['data']),
  'alias.resolved': fc
    .tuple(
      record(resolvedName),
      some({
        problem: sentence(100),
        isMissing: fc.constant(true as const),
        peer: sentence(20),
        inherited: few(record({ owner: domainName, addresses: few(address) })),
      }),
    )
    .map(([required, optional]) => ({ ...required, ...optional }) as NewEventOf<'alias.resolved'>['data']),
  'validation.recorded': measured,
  'vote.recorded': record({
    ...backend,
    votes: fc.array(record({ site: sentence(100), ok: fc.option(fc.boolean()), error: fc.option(sentence(200)) }), { maxLength: 4 }),
  }),
  'peers.reported': record({
    service: backend.service,
    addresses: few(record({ address: backend.address, passes: few(sentence(100)), fails: few(sentence(100)) })),
  }),
  'outside.reported': record({ ...backend, kind: fc.constantFrom('outside', 'start', 'cut-off', 'inside'), peers: few(sentence(100)) }),
  'outliers.adopted': record({ service: backend.service, peer: agentName, outliers: few(adoptedOutlier) }),
  'uplink.judged': record({
    service: backend.service,
    addresses: few(backend.address),
    witnesses: few(record({ address: backend.address, sent: fc.nat(), lost: fc.nat() })),
  }),
  'requests.counted': record({
    service: backend.service,
    servers: few(
      fc.record(
        {
          address: backend.address,
          counts: requestCounts,
          finding: fc.constantFrom(...requestFindings),
          unserved: requestCounts,
          passed: record({ served: fc.nat(), lost: fc.nat(), agoMs: fc.nat() }),
          servesPassed: fc.constant(true as const),
          successes: record({
            shares: fc.array(fc.tuple(fc.nat(12), fc.nat(100))),
            visitors: fc.array(fc.nat(12)),
            usualPercent: fc.nat(100),
          }),
        },
        { requiredKeys: ['address', 'counts'], noNullPrototype: true },
      ),
    ),
  }),
  'balancer.reported': record({ ...backend, fails: few(sentence(100)) }),
  'look.recorded': fc.tuple(measured, fc.boolean(), fc.option(microseconds)).map(([data, late, usualUs]) => ({ ...data, late, usualUs })),
  'name_check.tried': fc.record(
    {
      region: sentence(20),
      services: fc.array(backend.service),
      error: fc.option(sentence(200)),
      server: record({ address: backend.address, port: backend.port }),
    },
    { requiredKeys: ['region', 'services', 'error'], noNullPrototype: true },
  ),
  'check.tried': record({ ...backend, changedBy: fc.integer({ min: 1 }), error: fc.option(sentence(200)) }),
  'check.forced': record({ region: sentence(100), services: fc.array(backend.service, { maxLength: 3 }) }),
  'override.set': record(overrideWords),
  'agent.pinned': record(pin),
  'agent.rotated': record({ agent: agentName, fingerprint: sha256, previous: sha256, certificate: base64 }),
  'agent.forgotten': record({ agent: agentName, reason: sentence(100) }),
  'agent.revoked': record({ agent: agentName, fingerprint: fc.option(sha256), reason: sentence(100) }),
  'agent.rejected': record({
    agent: agentName,
    reason: fc.constantFrom(...agentRejectionReasons),
    address: fc.option(gossipAddress),
    count: fc.integer({ min: 1 }),
  }),
  'agent.left': record({ agent: agentName, ...mark }),
  'region.drained': regionDrain,
  'region.undrained': regionDrain,
  'address.drained': record(overrideWords).map(({ action: _action, ...drain }) => drain),
  'address.undrained': record(overrideWords).map(({ address, port, authority, reason }) => ({ address, port, authority, reason })),
  'shift.started': shift,
  'shift.ended': record({ ...shiftId, reason: fc.option(sentence(100)) }),
  'shift.aborted': record({ ...shiftId, to: shiftTarget, node: agentName, percent: fc.constant(10), reason: sentence(100) }),
  'shift.paused': record({ ...shiftId, countedMs: fc.nat(), reason: sentence(100) }),
  'shift.resumed': record({ ...shiftId, countedMs: fc.nat() }),
  'takeovers.adopted': record({ ...viewTakeovers, peer: agentName, primaries }),
  'hold.ended': record({ service: backend.service, address: backend.address, repairedAt: moment }),
  'primary.chosen': record({
    service: domainName,
    primaries: fc.array(record({ allowed: few(agentName), A: fc.option(fc.ipV4()), AAAA: fc.constant(null) }), {
      minLength: 1,
      maxLength: 3,
    }),
    reason: sentence(100),
  }),
  'freeze.started': fc
    .tuple(record({ reason: sentence(100), until: moment }), some({ service: domainName }))
    .map(([data, scope]) => ({ ...data, ...scope })),
  'freeze.ended': fc
    .tuple(record({ reason: fc.option(sentence(100)) }), some({ service: domainName }))
    .map(([data, scope]) => ({ ...data, ...scope })),
  'agent.cordoned': record({ agent: agentName, reason: sentence(100) }),
  'agent.uncordoned': record({ agent: agentName, reason: sentence(100) }),
  'heartbeat.received': record({ heartbeats: fc.array(heartbeat, { minLength: 1, maxLength: 4 }) }) as fc.Arbitrary<
    NewEventOf<'heartbeat.received'>['data']
  >,
  'domain.discovered': record({ agent: agentName, behind: domainName, services: fc.array(domainName, { minLength: 1, maxLength: 3 }) }),
  'domain.derived': record({ wildcard: domainName, services: fc.array(domainName, { minLength: 1, maxLength: 3 }) }),
  'domain.changed': changedDomain,
  'domain.reset': record({ name: domainName, reason: fc.option(sentence(100)) }),
  'domain.suspended': record({ name: domainName, reason: sentence(100) }),
  'region.changed': changedRegion,
  'region.reset': record({ name: label, reason: fc.option(sentence(100)) }),
  'region.suspended': record({ name: label, reason: sentence(100) }),
  'configuration.changed': record({
    domains: record({
      changed: fc.array(record({ name: domainName, settings: fc.constant(null) }), { maxLength: 2 }),
      reset: fc.array(domainName, { maxLength: 2 }),
    }),
    regions: record({
      changed: fc.array(record({ name: label, settings: fc.constant(null) }), { maxLength: 2 }),
      reset: fc.array(label, { maxLength: 2 }),
    }),
  }),
  'intent.changed': record({ change: intentChange }),
  'intent.compacted': record({ changes: few(intentChange.map(({ id }) => id)) }),
  'intent.merged': record({ from: label, changes: fc.array(intentChange, { maxLength: 2 }) }),
  'domain.removed': record({ services: fc.array(domainName, { minLength: 1, maxLength: 3 }) }),
  'container.restarted': record({ agent: agentName, container: label, reason: sentence(100), at: moment }),
  'cluster.bound': record({ agent: agentName, uid: fc.option(label), displaced: fc.option(sha256) }),
  'cluster.reported': record({
    agent: agentName,
    names: few(
      record({
        name: domainName,
        kind: fc.constantFrom(...objectKinds),
        namespace: label,
        object: label,
        isAssigned: fc.boolean(),
        addresses: few(address),
        dnsNames: fc.array(domainName, { maxLength: 1 }),
        port,
        check: fc.constantFrom(...clusterCheckTypes),
        healthPath: fc.option(fc.constant('/ready')),
        weight: fc.nat(1_000),
        draining: fc.option(sentence(100)),
      }),
    ),
    removed: few(domainName),
    isListed: fc.boolean(),
    problems: fc.array(record({ reason: sentence(100), remedy: sentence(100) }), { maxLength: 1 }),
  }),
  'labels.changed': record({
    agent: agentName,
    backends: fc.array(
      record({
        service: domainName,
        address,
        port,
        labels: fc.array(sentence(100), { maxLength: 2 }),
        derived: record({ name: domainName, project: fc.option(label) }),
      }),
      {
        minLength: 1,
        maxLength: 2,
      },
    ),
  }),
  'drain.started': drained,
  'drain.ended': drained,
  'gossip_key.rotated': record({
    action: fc.constantFrom('installed' as const, 'used' as const, 'removed' as const),
    fingerprint: keyFingerprint,
    keys: fc.array(keyFingerprint, { minLength: 1, maxLength: 4 }),
  }),
  'key.generated': record({ ...keyParts, waitSeconds }),
  'key.stage_entered': record({
    zone: domainName,
    keyTag,
    stage: fc.constantFrom('announced' as const, 'trusted' as const, 'active' as const),
    waitSeconds,
    evidence: sentence(100),
  }),
  'key.imported': record({ ...keyParts, waitSeconds, createdAt: moment, from: sentence(20) }),
  'key.removed': record({ zone: domainName, keyTag, reason: sentence(100) }),
  'key.refused': record({ zone: domainName, keyTag, from: sentence(20), reason: sentence(100) }),
  'geo_mapping.set': record(mapping),
  'geo_mapping.removed': record({ cidr: network }),
  'geo_database.loaded': record(geoDatabase),
  'latency.reported': record({
    agent: agentName,
    networks: fc.array(record({ network, rttUs: fc.nat(60_000_000), samples: fc.integer({ min: 1 }) }), { minLength: 1, maxLength: 3 }),
  }),
  'latency.sampled': record({
    agent: agentName,
    networks: fc.array(record({ network, rttUs: fc.nat(60_000_000), samples: fc.integer({ min: 1 }) }), { minLength: 1, maxLength: 3 }),
  }),
  'latency.entered': record({ network, rttUs: fc.nat(60_000_000), samples: fc.integer({ min: 1 }), region: sentence(100) }),
  'latency.cleared': record({ network, region: sentence(100) }),
  'latency_groups.learned': record({
    groups: fc.array(record({ ...latencyGroup, networks: fc.array(network, { maxLength: 3 }), keepsNetworks: fc.boolean() }), {
      maxLength: 2,
    }),
    removed: fc.array(record(groupName), { maxLength: 2 }),
  }),
  'override.cleared': record({ ...target, authority, reason: fc.option(sentence(500)) }),
  'monitor.defined': record({ source: monitorSource, settings: monitor }),
  'monitor.removed': record({ monitor: monitorId }),
  'monitor.checked': record({ monitor: monitorId, ...monitorResult, response: fc.option(response), certificateValidFrom: moment }),
  'monitor.missed': record({ monitor: monitorId, from: moment, to: moment, checks: fc.integer({ min: 1 }), reason: sentence(200) }),
  'monitor.paused': record({ monitor: monitorId, reason: sentence(500), until: moment }),
  'monitor.outdated': record({ monitor: monitorId }),
  'monitor.resumed': record({ monitor: monitorId }),
  'lease.gained': record({ lease: sentence(200), token: fencingToken, beganAt: moment }),
  'export.gap': record({
    exporter: sentence(100),
    from: position,
    to: position,
    since: moment,
    until: moment,
  }),
  'drain.measured': record({
    service: domainName,
    servers: position,
    ttlSeconds: fc.nat(),
    perMinute: fc.nat(),
    observedMs: fc.nat(),
    ceased: fc.boolean(),
    p50Ms: fc.option(fc.nat()),
    p95Ms: fc.option(fc.nat()),
    p99Ms: fc.option(fc.nat()),
  }),
  'nameservers.observed': record({ ...observedZone, names: few(record(observedName)), removed: few(domainName) }),
  'records.published': record({
    publisher: sentence(100),
    changes: fc.array(
      record({ name: domainName, type: fc.constantFrom('A' as const, 'AAAA' as const), before: few(address), after: few(address) }),
      { minLength: 1, maxLength: 3 },
    ),
    token: fc.option(fencingToken),
  }),
  'lease.lost': record({ lease: sentence(200), token: fencingToken, reason: sentence(200) }),
};

const request: fc.Arbitrary<IdempotencyKey> = record({ key: sentence(100), digest: sentence(64) });
const extras = some({ actor, request, cause: fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }) });

/** A fact of any type. */
export const factArbitrary: fc.Arbitrary<NewEvent> = fc.oneof(
  ...Object.entries(facts).map(([type, data]) =>
    fc.tuple(data as fc.Arbitrary<unknown>, extras).map(([value, more]) => ({ type, ...more, data: value }) as NewEvent),
  ),
);

/** What one batch may hold. */
export const factsArbitrary: fc.Arbitrary<readonly NewEvent[]> = fc.array(factArbitrary, { minLength: 1, maxLength: 20 });

const newest = new Map<string, number>(catalogue.map(({ type, v }) => [type, v]));

/** A log of one node from position 1 on: batches whose time never goes back, as one list of events. */
export const eventsArbitrary: fc.Arbitrary<readonly Event[]> = fc
  .array(fc.tuple(factsArbitrary, fc.nat(60_000)), { maxLength: 10 })
  .map((batches) => {
    const events: Event[] = [];
    let at = Date.UTC(2026, 0, 1);
    for (const [batch, passed] of batches) {
      at += passed;
      for (const fact of batch) events.push({ position: events.length + 1, at, node: 'ow-1', v: newest.get(fact.type), ...fact } as Event);
    }
    return events;
  });
