/** Publishes the answers of an overwatch in DNS zones of other providers, as the active configuration requires. */

import type { LeasePermission } from '../../cluster/leases/lease-keeper.ts';
import type { SharedSecrets } from '../../cluster/peers/shared-secrets.ts';
import type { Listener } from '../../engine/engine.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { type DnsProvider, type PublishedZone, publishedZones, type ZoneSettings } from '../../events/settings/publishers.ts';
import type { ActiveSecrets } from '../../inputs/configuration/reload/reload.ts';
import { withSecrets } from '../../inputs/configuration/secrets.ts';
import type { Host } from '../../platform/host/host.ts';
import { mayChangeHosts } from '../../projections/agents/agent-host.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import { providerZoneFor, providerZonesOf } from '../../projections/configuration/provider-zone.ts';
import { editsIn } from '../../projections/configuration/runtime-changes.ts';
import { handoverOf } from '../../projections/intent/handovers.ts';
import { changesIn, changesSection, isHandover } from '../../projections/intent/intent.ts';
import type { State } from '../../projections/state.ts';
import type { PublishedCopies } from '../../projections/waits/published-copies.ts';
import { cloudflareTargets } from './cloudflare/cloudflare-target.ts';
import { createDnsUpdateTarget } from './dns-update/dns-update-target.ts';
import { watchParent } from './nameservers/parent-watch.ts';
import { sharedTokenOf, withToken } from './provider-token.ts';
import type { PublisherStatus } from './publisher-status.ts';
import { type AddressChoice, type DesiredRecords, desiredRecords, publishedNames } from './records/desired-records.ts';
import { keepingFamilies } from './records/kept-families.ts';
import { createRecordKeeper } from './records/kept-records.ts';
import { createZoneReader, type ZoneReader } from './records/provider-lookup.ts';
import { type Reconciler, type ReconcilerOptions, type RecordStatistics, startReconciler } from './records/reconciler.ts';
import type { RecordTarget } from './records/record-target.ts';
import { type ProviderPublisher, type ProviderView, shownUnion, startProviderPublisher } from './writer/provider-publisher.ts';
import { sharedAddresses, unmovedAddresses } from './writer/shared-addresses.ts';
import { byLease, bySelection } from './writer/writer-roles.ts';
import { createWriterSelection, type SelectionParts } from './writer/writer-selection.ts';

export interface RecordPublisherOptions extends Pick<Runtime, 'engine' | 'world' | 'logger'>, Pick<SelectionParts, 'views'> {
  readonly secrets: ActiveSecrets;
  /** The current answer of a service. */
  readonly answerOf: (service: string) => ServiceAnswer | undefined;
  /** Whether answers depend on current health checks. Before, they may contain failed servers. */
  readonly isReady: () => boolean;
  /** Undefined: another node may write. */
  readonly permission: () => LeasePermission | undefined;
  /** With `overwatch.zone_at_provider`, the peers select the writer, unless a lease store does. */
  readonly peers: Pick<SelectionParts, 'channel' | 'exchange'> & { readonly secrets: Pick<SharedSecrets, 'get' | 'onReceived'> };
  /** The holder of the lease, if it is known. Undefined: there is no lease store. */
  readonly leaseHolder: (() => string | undefined) | undefined;
}

export interface RecordPublishers {
  readonly listener: Listener;
  /** Starts the publishers of the active configuration, and ends others. */
  configure(): void;
  /** The zones that are written, and those that `configure` would select now, with their secrets. */
  readonly zones: Readonly<Record<'running' | 'configured', () => readonly PublishedZone['settings'][]>>;
  readonly reconcilers: () => readonly Reconciler[];
  readonly status: () => readonly PublisherStatus[];
  readonly statistics: () => readonly RecordStatistics[];
  readonly copies: PublishedCopies;
  /** What this overwatch knows of the zones that clients use, in the order of `providerZonesOf`. */
  readonly providers: () => readonly ProviderView[];
  /** The first of those zones, with the present token. */
  readonly firstWithSecret: () => PublishedZone | undefined;
  /** Requests a read of those zones. Such reads are at least 5 s apart. */
  readonly refresh: () => void;
  /** Reads those zones for commands. */
  readonly reader: ZoneReader;
  /** Ends running requests. Call it before the lease is released. */
  stop(): Promise<void>;
}

interface Publisher {
  /** Of the active configuration, without secrets. */
  readonly zone: PublishedZone;
  readonly withSecret: PublishedZone;
}

const parentsIn = ({ configuration: active }: State) => active?.configuration.overwatch.dnssec.parents;

/** `token`: the shared one, which replaces that of the file. */
function publishersOf(state: State, secrets: ActiveSecrets, token: string | undefined): readonly Publisher[] {
  const publishers = state.configuration?.configuration.publishers;
  if (publishers === undefined) return [];
  const ofFile = publishedZones(withSecrets({ publishers }, secrets.current).publishers);
  const restored = ofFile.map((zone) => (token === undefined ? zone : withToken(zone, token)));
  return publishedZones(publishers).map((zone, index) => ({ zone, withSecret: restored[index] as PublishedZone }));
}

export function prepareRecordPublishers(host: Host, options: RecordPublisherOptions): RecordPublishers {
  const { engine, world, secrets, answerOf, isReady, permission, logger, leaseHolder } = options;
  const { state } = engine;
  const providers: { readonly [P in DnsProvider]: (settings: ZoneSettings<P>) => RecordTarget } = {
    cloudflare: cloudflareTargets(host, world.clock),
    dns_update: (settings) => createDnsUpdateTarget(host, settings, world),
  };
  const openZone = <P extends DnsProvider>({ provider, settings }: PublishedZone<P>) => providers[provider](settings);
  /** By their settings as text. */
  const running = new Map<string, Publisher & { readonly reconciler: Reconciler }>();
  const reconcilers = () => Array.from(running.values(), ({ reconciler }) => reconciler);
  const ending = new Set<Promise<void>>();
  /** Those of `running` whose zones clients use. */
  const served = new Map<string, ProviderPublisher>();
  const providerZones = () => providerZonesOf(state.configuration?.configuration);
  const servedInOrder = () => providerZones().flatMap(({ settings }) => served.get(settings.zone) ?? []);
  const { node } = world.log;
  const selection = createWriterSelection({
    ...options.peers,
    views: options.views,
    node,
    logger,
    isReady,
    clock: world.clock,
    newRun: () => host.randomness.bytes(4).toString('hex'),
    zones: () => (leaseHolder === undefined ? servedInOrder() : []),
  });

  /** That of `publishers set-token`, with which the served zones are written. */
  let sharedToken: string | undefined;
  const configured = (token = sharedToken) => publishersOf(state, secrets, token);

  function start({ zone, withSecret }: Publisher): Reconciler {
    const { settings } = zone;
    const common: ReconcilerOptions = {
      ...world,
      settings,
      permission,
      logger,
      target: openZone(withSecret),
      desired: () => (isReady() ? desiredRecords(state, settings, answerOf) : undefined),
      onPublished: (data) => engine.observe({ type: 'records.published', data }),
    };
    if (providerZones().length === 0) return startReconciler(common);
    if (leaseHolder === undefined) selection.start();
    const planned = { ...settings, handoverOf: (name: string) => handoverOf(state.intent, name) };
    const publisher = startProviderPublisher({
      ...common,
      settings: planned,
      node,
      zone,
      keeper: createRecordKeeper(state, settings.owner),
      parent: watchParent(host, { ...settings, clock: world.clock, parents: () => parentsIn(state) }),
      ...(leaseHolder === undefined ? bySelection(selection) : byLease(node, permission, leaseHolder)),
      desired: () => (isReady() ? desiredIn(zone) : undefined),
    });
    served.set(settings.zone, publisher);
    return publisher;
  }

  /** A zone below this one has its own publisher. */
  function desiredIn({ settings }: PublishedZone): DesiredRecords | undefined {
    const all = desiredRecords(state, settings, answerOf, addressChoice(served.get(settings.zone)?.view()));
    if (all === undefined || served.size === 1) return all;
    const isHere = (name: string) => providerZoneFor(state.configuration?.configuration, name)?.settings.zone === settings.zone;
    return { ...all, sets: all.sets.filter(({ name }) => isHere(name)), names: new Set([...all.names].filter(isHere)) };
  }

  function addressChoice(view: ProviderView | undefined): AddressChoice {
    const { union, notes = [], held = [], records } = view ?? {};
    const isUnionOfHold = view?.union !== undefined && shownUnion(view) === undefined;
    const shared = sharedAddresses(options.views, { hasUnion: union !== undefined, isUnionOfHold, notes, held });
    const choose = shared ?? (view?.hadSilence ? unmovedAddresses(state, records?.found) : undefined);
    return keepingFamilies(state, choose, (name) => records?.found.recordsOf?.(name), world.clock.now());
  }

  function end(key: string, reconciler: Reconciler): void {
    running.delete(key);
    for (const [zone, publisher] of served) if (publisher === reconciler) served.delete(zone);
    const ended = reconciler.stop().finally(() => ending.delete(ended));
    ending.add(ended);
  }

  function configure(): void {
    const before = sharedToken;
    sharedToken = sharedTokenOf(state, options.peers.secrets);
    const publishers = new Map(configured().map((publisher) => [JSON.stringify(publisher.zone.settings), publisher]));
    const isOtherMode = (served.size === 0) !== (providerZones().length === 0);
    for (const [key, { reconciler }] of running) if (isOtherMode || sharedToken !== before || !publishers.has(key)) end(key, reconciler);
    for (const [key, publisher] of publishers) if (!running.has(key)) running.set(key, { ...publisher, reconciler: start(publisher) });
  }

  /** The entry of a new token arrives before its secret. Until then, the present token stays. */
  const newestToken = () => sharedTokenOf(state, options.peers.secrets) ?? sharedToken;
  function followToken(): void {
    if (served.size > 0 && newestToken() !== sharedToken) configure();
  }
  options.peers.secrets.onReceived(followToken);

  const listener: Listener = ({ cause, services }) => {
    if ('event' in cause && changesSection(cause.event, 'provider-token')) followToken();
    if (served.size > 0 && 'event' in cause && editsIn(cause.event).some(({ section }) => section === 'zone')) configure();
    if ('event' in cause && changesIn(cause.event).some(({ entries }) => entries.some(isHandover)))
      for (const publisher of served.values()) publisher.recheck();
    if (services.length > 0 || ('event' in cause && mayChangeHosts(cause.event)))
      for (const { reconciler } of running.values()) reconciler.wake();
  };

  /** A zone without any of the names holds up no drain, unless it is known to have the address. */
  const copies: PublishedCopies = (query) =>
    publishedZones(state.configuration?.configuration.publishers).flatMap(({ settings }) => {
      const copy = running.get(JSON.stringify(settings))?.reconciler.copy(query);
      const hasName = [...query.names].some(publishedNames(settings));
      return copy !== undefined && (hasName || copy.outdated.length > 0 || copy.cachedSeconds > 0) ? [copy] : [];
    });

  const reader = createZoneReader(host, world.clock, () =>
    (providerZones().length === 0 ? [] : configured()).map(({ zone: { settings }, withSecret }) => ({
      place: settings,
      open: () => openZone(withSecret),
      view: served.get(settings.zone)?.view(),
    })),
  );

  return {
    listener,
    copies,
    providers: () => servedInOrder().map((publisher) => publisher.view()),
    firstWithSecret: () => configured()[0]?.withSecret,
    refresh() {
      for (const publisher of served.values()) publisher.refresh();
    },
    reader,
    configure,
    zones: {
      running: () => Array.from(running.values(), ({ withSecret }) => withSecret.settings),
      configured: () => configured(newestToken()).map(({ withSecret }) => withSecret.settings),
    },
    reconcilers,
    status: () => reconcilers().map((reconciler) => reconciler.status()),
    statistics: () => reconcilers().map((reconciler) => reconciler.statistics()),
    async stop() {
      for (const [key, { reconciler }] of running) end(key, reconciler);
      await Promise.all([...ending, selection.stop()]);
    },
  };
}
