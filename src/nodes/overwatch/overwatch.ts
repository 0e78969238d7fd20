/**
 * Starts and connects the parts of an overwatch. After a restart, DNS serves the previous answers until new check results arrive.
 *
 *     opened                                   before the next, because
 *     listener for Traefik                     Traefik may start at the same time, and gets the last document
 *     log and engine, with the configuration   all others read the state
 *     answers, gossip, exports, leases         the listeners show them
 *     DNS, metrics, API                        a port that is taken ends the start without any effect elsewhere
 *     checks, publishers, agents, keys         they work by themselves
 *
 * Everything is closed in the reverse order, but the log and the engine last, so that they record the end of the others.
 */

import { join, resolve } from 'node:path';
import { type Agents, openAgents } from '../../agent-sessions/agents.ts';
import { type ActiveSecrets, createReload, type Reload, type ReloadOutcome } from '../../configuration/reload.ts';
import { type KeySync, openKeySync } from '../../dns/dnssec/key-sync/key-sync.ts';
import { createTableReaders, type TableReaders } from '../../dns/server/table-readers.ts';
import { threadsFor } from '../../dns/server/table-server.ts';
import { zoneSet } from '../../dns/zones/zones.ts';
import type { Engine } from '../../engine/engine.ts';
import { CodedError } from '../../errors/program-error.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { createGeography, type Geography } from '../../geography/geography.ts';
import { systemClock } from '../../platform/clock.ts';
import { type Closer, closeAll } from '../../platform/close-all.ts';
import { concurrentChecksWithinFileLimit } from '../../platform/file-limit.ts';
import { reachableListenAddresses } from '../../platform/listen.ts';
import type { Logger } from '../../platform/logger.ts';
import { openKeyFile } from '../../platform/secrets-folder.ts';
import type { State } from '../../projections/state.ts';
import { openTraefikPublisher, type TraefikPublisher } from '../../publishers/traefik/traefik-publisher.ts';
import { accessOf } from '../api-access.ts';
import { openTailscaleMembers } from '../features/agents/tailscale-members.ts';
import { createAttester } from '../features/audit/answer-digests.ts';
import { createLogHead } from '../features/audit/log-head.ts';
import { createSecurityEvents } from '../features/audit/security-events.ts';
import { afterServersChanged, createHealthReadiness, prepareChecks } from '../features/checks/checking.ts';
import { answerLog } from '../features/dns/answer-log.ts';
import { cookieSecretsOf, rateLimitOf } from '../features/dns/dns-settings.ts';
import { type AnswerPublisher, answerPublisher, answersOf } from '../features/dns/published-answers.ts';
import { type DnsNames, resolveDnsNames } from '../features/dns-names/setup.ts';
import { openSigning, type Signing } from '../features/dnssec/signing.ts';
import { type CountryDatabaseWatcher, watchCountryDatabase } from '../features/geography/country-database.ts';
import { holdOverwatchLeases } from '../features/leases/setup.ts';
import { prepareRecordPublishers } from '../features/publishers/record-publishers.ts';
import { configureNode, type NodeOptions, type OpenNode, openNode } from '../open-node.ts';
import type { RecoveredEngine } from '../recovered-engine.ts';
import { restoreReason } from '../restores.ts';
import { serveApi, serveDns } from './serving.ts';

export interface Overwatch {
  readonly engine: Engine;
  /** Ports of DNS and of the API; null: disabled. */
  readonly dnsPort: number;
  readonly apiPort: number | null;
  /** Port of the metrics; null: disabled. */
  readonly metricsPort: number | null;
  /** Port of the gossip, UDP and TCP; null: disabled. */
  readonly gossipPort: number | null;
  /** Applies the current configuration file. */
  readonly reload: Reload;
  /** Resolves when the work that follows a start has ended, such as the first snapshot. */
  readonly atRest: () => Promise<void>;
  /** Closes everything in order, and records the stop. */
  stop(reason: string): Promise<void>;
}

export interface OverwatchOptions extends NodeOptions {
  /** Path of the configuration file, which a reload reads again. */
  readonly path: string;
}

const system = { kind: 'system', name: 'overwatch' } as const;

/** Rejects with an error that has a sentence and a remedy; everything is closed then. */
export async function startOverwatch(options: OverwatchOptions): Promise<Overwatch> {
  const { configuration, logger } = options;
  const listenerClosers: Closer[] = [];
  const engineClosers: Closer[] = [];
  try {
    checkZones(configuration, logger);
    const folder = resolve(configuration.overwatch.data_dir);
    // Before the log: Traefik may start at the same time.
    const traefik = await openTraefik({ configuration, folder, logger, listenerClosers });
    const { node, redacted } = await openNode(options, { folder, nodeId: configuration.overwatch.identity.node_id }, engineClosers);
    const { engine, world } = node.recovered;
    if (traefik !== undefined) node.recovered.listeners.push(traefik.begin(engine.state));
    const dnsNames = resolveDnsNames({ engine, ...world, logger });
    listenerClosers.push(() => dnsNames.stop());
    await dnsNames.prepare(redacted);
    await configureNode(node, redacted, options);
    dnsNames.update();
    return await serve(node, {
      ...options,
      configuration: settingsOf(configuration),
      folder,
      dnsNames,
      traefik,
      listenerClosers,
      engineClosers,
    });
  } catch (error) {
    await closeAll([...engineClosers, ...listenerClosers], logger);
    throw error;
  }
}

interface Parts extends OverwatchOptions {
  /** The data directory. */
  readonly folder: string;
  /** Undefined: not configured. */
  readonly traefik: TraefikPublisher | undefined;
  /** Functions that close the opened parts, in the order of opening. Listeners are closed before the engine and the log. */
  readonly listenerClosers: Closer[];
  readonly engineClosers: Closer[];
}

async function openTraefik({
  configuration,
  folder,
  logger,
  listenerClosers,
}: Pick<Parts, 'configuration' | 'folder' | 'logger' | 'listenerClosers'>): Promise<TraefikPublisher | undefined> {
  const settings = configuration.publishers.traefik;
  if (settings === undefined) return undefined;
  const path = join(folder, 'publishers', 'traefik.json');
  const traefik = await openTraefikPublisher({ settings, path, clock: systemClock(), logger });
  listenerClosers.push(() => traefik.close());
  return traefik;
}

/** Without regions and domains, which take most of the memory and are part of the state. */
function settingsOf(configuration: Configuration): Configuration {
  return { ...configuration, regions: [], domains: [] };
}

async function serve(node: OpenNode, parts: Parts & { readonly dnsNames: DnsNames }): Promise<Overwatch> {
  const { configuration, logger, dnsNames, listenerClosers, engineClosers } = parts;
  const { log, recovered, supervisor, secrets } = node;
  const { engine, world, listeners } = recovered;
  const maxConcurrent = concurrentChecksWithinFileLimit(configuration.overwatch.validation.max_concurrent, logger);
  const checking = prepareChecks(recovered, { maxConcurrent, secrets, logger });
  const attester = createAttester(world.clock);
  const securityEvents = createSecurityEvents({ folder: join(parts.folder, 'security'), warn: (sentence) => logger.warn(sentence) });
  engineClosers.push(securityEvents.close);
  const { readers, signing, keySync, publisher, geography, countryDatabase } = await openAnswers(parts, recovered);
  listeners.push(
    attester.listener,
    securityEvents.listener,
    afterServersChanged(checking.assign),
    answerLog(logger, readers.writer.answerOf),
  );

  const storedSecrets = openKeyFile(join(parts.folder, 'secrets', 'dns-cookies.key'), 'delete it; clients then get new DNS cookies');
  const applyDnsSettings = () => {
    readers.setCookieSecrets(cookieSecretsOf(engine.state, secrets, storedSecrets));
    readers.setRateLimit(rateLimitOf(engine.state));
  };
  applyDnsSettings();
  let access = accessOf(engine.state, secrets);

  const agents = await joinGossip(parts, recovered, secrets);
  node.exports.start({ recovered, folder: join(parts.folder, 'log'), logger, closers: listenerClosers });
  const leases = holdOverwatchLeases({ node, configuration, folder: parts.folder, logger, closers: listenerClosers });
  const isHealthReady = createHealthReadiness({ engine, clock: world.clock, targets: checking.targets });
  const publishers = prepareRecordPublishers({
    recovered,
    secrets,
    logger,
    answerOf: readers.writer.answerOf,
    isReady: isHealthReady,
    permission: leases.permission,
  });
  const logHead = createLogHead(world.clock, log, logger);
  const { dnsPort, isDnsReady, metricsPort, metrics } = await serveDns(
    parts,
    recovered,
    { readers, onAddresses: publisher.replaceZones },
    {
      agents,
      dnsNames,
      keys: signing.keys,
      keySync,
      discardedResults: checking.discardedResults,
      leases: leases.views,
      logHead: logHead.published,
      exports: node.exports.statistics,
      records: publishers.statistics,
      traefik: parts.traefik?.statistics,
    },
  );
  const reload = createSupervisedReload(parts, node, ({ applied }) => {
    dnsNames.update();
    if (applied) checking.reloadFiles();
    if (applied) void countryDatabase.update();
    metrics?.countReload(applied);
    applyDnsSettings();
    leases.update();
    if (applied) publishers.configure();
    access = accessOf(engine.state, secrets, access);
  });
  let hadAllKeys = false;
  const apiPort = await serveApi(parts, recovered, log, {
    access: () => access,
    readiness: () => {
      // A zone that is added later does not withdraw the node.
      hadAllKeys ||= !configuration.overwatch.dnssec.enabled || signing.keys.waiting().length === 0;
      return { dns: isDnsReady() && hadAllKeys, health: isHealthReady() };
    },
    checkNow: checking.checker.checkNow,
    vantagePoints: checking.vantagePoints.status,
    leases: leases.views,
    dnsNames,
    keys: signing.keys,
    keySync,
    reload,
    geography,
    publishers: { ...publishers, status: () => [...(parts.traefik ? [parts.traefik.status()] : []), ...publishers.status()] },
    ...(agents !== undefined && { agents }),
  });
  const begin = (start: () => void, stop: Closer) => {
    listenerClosers.push(stop);
    start();
  };
  begin(checking.assign, checking.checker.stop);
  begin(checking.vantagePoints.start, checking.vantagePoints.stop);
  begin(publishers.configure, publishers.stop);
  begin(() => attester.start(engine), attester.stop);
  begin(logHead.start, logHead.stop);
  // These were opened before, with their closers.
  agents?.begin();
  signing.begin(readers.writer);
  keySync.start();
  const gossipPort = agents?.gossip.port ?? null;
  reportServing(parts, node, engine.state, { dns: dnsPort, api: apiPort, metrics: metricsPort, gossip: gossipPort });
  return {
    engine,
    dnsPort,
    apiPort,
    metricsPort,
    gossipPort,
    reload,
    atRest: recovered.atRest,
    stop: async (reason) => {
      if (reason !== restoreReason) supervisor.stopping();
      await closeAll(listenerClosers, logger);
      await closeAll([...engineClosers, () => engine.execute({ actor: system, command: { kind: 'stopNode', reason } })], logger);
    },
  };
}

interface Answers {
  readonly readers: TableReaders;
  readonly signing: Signing;
  readonly keySync: KeySync;
  readonly publisher: AnswerPublisher;
  readonly geography: Geography;
  readonly countryDatabase: CountryDatabaseWatcher;
}

/** Opens the answer table with all records signed, and the parts that keep it current. Changes in the meantime are published afterwards. */
async function openAnswers(parts: Parts, { engine, world, listeners }: RecoveredEngine): Promise<Answers> {
  const { configuration, folder, logger, listenerClosers } = parts;
  const { dnssec } = configuration.overwatch;
  if (!dnssec.enabled) logger.warn({ setting: 'overwatch.dnssec.enabled' }, 'DNSSEC disabled');
  const signing = await openSigning({ engine, ...world, secrets: join(folder, 'secrets'), logger });
  listenerClosers.push(() => signing.stop());
  const geography = createGeography(engine.state);
  const publisher = answerPublisher(engine.state, geography);
  const countryDatabase = watchCountryDatabase({ engine, geography, clock: world.clock, logger, onChange: publisher.updateClients });
  listenerClosers.push(() => countryDatabase.stop());
  listeners.push(publisher.listener, signing.listener);
  const keySync = await openKeySync({
    engine,
    ...world,
    keys: signing.keys,
    secrets: join(folder, 'secrets'),
    node: world.log.node,
    logger,
  });
  listenerClosers.push(() => keySync.stop());
  await countryDatabase.prepare();
  const answers = answersOf(engine.state, signing.signed, geography);
  await signing.signAll(answers);
  const readers = createTableReaders(answers, threadsFor(configuration.dns.workers));
  listenerClosers.push(() => {
    publisher.stop();
    readers.writer.stop();
  });
  publisher.begin(readers.writer);
  return { readers, signing, keySync, publisher, geography, countryDatabase };
}

/** Undefined: gossip is disabled. No message is processed before `begin`. */
async function joinGossip(parts: Parts, { engine, world }: RecoveredEngine, secrets: ActiveSecrets): Promise<Agents | undefined> {
  const { configuration, folder, version, logger, listenerClosers } = parts;
  const { gossip } = configuration.overwatch;
  if (gossip === undefined) return undefined;
  if (gossip.legacy_agents === 'accept')
    logger.warn({ setting: 'overwatch.gossip.legacy_agents' }, 'accepting unauthenticated legacy agents');
  const tailscale = await openTailscaleMembers({ configuration, clock: world.clock, logger });
  listenerClosers.push(() => tailscale?.stop());
  const settings = { configuration: tailscale?.configuration ?? configuration, secrets: () => secrets.current };
  const agents = await openAgents({ engine, world, ...settings, folder, version, logger });
  listenerClosers.push(() => agents.stop());
  tailscale?.begin(() => agents.gossip);
  return agents;
}

/** A reload that also notifies the service supervisor. */
function createSupervisedReload(
  parts: Parts & { readonly dnsNames: DnsNames },
  node: OpenNode,
  onOutcome: (outcome: ReloadOutcome) => void,
): Reload {
  const { path, logger, configuration, dnsNames } = parts;
  const { redactionKey, secrets, supervisor } = node;
  const reload = createReload({
    path,
    engine: node.recovered.engine,
    redactionKey,
    logger,
    started: configuration,
    secrets,
    beforeApplying: dnsNames.prepare,
    onOutcome,
  });
  return (request) => supervisor.whileReloading(() => reload(request));
}

/** Logs the listen addresses and notifies the service supervisor that the node is ready. */
function reportServing(
  { logger }: Parts,
  { log, supervisor }: OpenNode,
  state: State,
  ports: Readonly<Record<string, number | null>>,
): void {
  const listeners = Object.entries(ports).map(([name, port]) => [name, port === null ? 'off' : `port ${port}`] as const);
  logger.info({ node: log.node, ...Object.fromEntries(listeners), position: state.position }, 'serving');
  supervisor.ready(`Serving: ${listeners.map(([name, port]) => `${name} ${port}`).join(', ')}`);
}

/** Rejects zones that cannot be served, and logs warnings about the others. */
function checkZones(configuration: Configuration, logger: Logger): void {
  const { problems, warnings } = zoneSet(configuration, reachableListenAddresses(configuration.dns.listen_address));
  for (const warning of warnings) logger.warn(warning);
  if (problems.length === 0) return;
  throw new CodedError('zones-inconsistent', problems.join('\n'), 'correct dns.zones in the configuration');
}
