/** Publishes the answers of an overwatch in DNS zones of other providers, as the active configuration requires. */

import type { LeasePermission } from '../../cluster/leases/lease-keeper.ts';
import type { Listener } from '../../engine/engine.ts';
import type { Runtime } from '../../engine/runtime.ts';
import {
  type DnsProvider,
  type PublishedZone,
  publishedZones,
  type RecordSettings,
  type ZoneSettings,
} from '../../events/settings/publishers.ts';
import type { ActiveSecrets } from '../../inputs/configuration/reload/reload.ts';
import { withSecrets } from '../../inputs/configuration/secrets.ts';
import type { Host } from '../../platform/host/host.ts';
import { mayChangeHosts } from '../../projections/agents/agent-host.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import type { PublishedCopies } from '../../projections/waits/published-copies.ts';
import { cloudflareTargets } from './cloudflare/cloudflare-target.ts';
import { createDnsUpdateTarget } from './dns-update/dns-update-target.ts';
import type { PublisherStatus } from './publisher-status.ts';
import { desiredRecords, publishedNames } from './records/desired-records.ts';
import { type Reconciler, type RecordStatistics, startReconciler } from './records/reconciler.ts';
import type { RecordTarget } from './records/record-target.ts';

export interface RecordPublisherOptions extends Pick<Runtime, 'engine' | 'world' | 'logger'> {
  readonly secrets: ActiveSecrets;
  /** The current answer of a service. */
  readonly answerOf: (service: string) => ServiceAnswer | undefined;
  /** Whether answers depend on current health checks. Before, they may contain failed servers. */
  readonly isReady: () => boolean;
  /** Undefined: another node may write. */
  readonly permission: () => LeasePermission | undefined;
}

export interface RecordPublishers {
  readonly listener: Listener;
  /** Starts the publishers of the active configuration, and ends others. */
  configure(): void;
  readonly reconcilers: () => readonly Reconciler[];
  readonly status: () => readonly PublisherStatus[];
  readonly statistics: () => readonly RecordStatistics[];
  readonly copies: PublishedCopies;
  /** Ends running requests. Call it before the lease is released. */
  stop(): Promise<void>;
}

interface Publisher {
  /** Of the active configuration, without secrets. */
  readonly settings: RecordSettings;
  readonly open: () => RecordTarget;
}

export function prepareRecordPublishers(host: Host, options: RecordPublisherOptions): RecordPublishers {
  const { engine, world, secrets, answerOf, isReady, permission, logger } = options;
  const { state } = engine;
  const providers: { readonly [P in DnsProvider]: (settings: ZoneSettings<P>) => RecordTarget } = {
    cloudflare: cloudflareTargets(host, world.clock),
    dns_update: (settings) => createDnsUpdateTarget(host, settings, world),
  };
  const openZone = <P extends DnsProvider>({ provider, settings }: PublishedZone<P>) => providers[provider](settings);
  /** By their settings as text. */
  const running = new Map<string, Reconciler>();
  const ending = new Set<Promise<void>>();

  function configured(): readonly Publisher[] {
    const publishers = state.configuration?.configuration.publishers;
    if (publishers === undefined) return [];
    const restored = publishedZones(withSecrets({ publishers }, secrets.current).publishers);
    return publishedZones(publishers).map(({ settings }, index) => ({ settings, open: () => openZone(restored[index] as PublishedZone) }));
  }

  function start({ settings, open }: Publisher): Reconciler {
    return startReconciler({
      ...world,
      settings,
      permission,
      logger,
      target: open(),
      desired: () => (isReady() ? desiredRecords(state, settings, answerOf) : undefined),
      onPublished: (data) => engine.observe({ type: 'records.published', data }),
    });
  }

  function end(key: string, reconciler: Reconciler): void {
    running.delete(key);
    const ended = reconciler.stop().finally(() => ending.delete(ended));
    ending.add(ended);
  }

  const listener: Listener = ({ cause, services }) => {
    if (services.length > 0 || ('event' in cause && mayChangeHosts(cause.event)))
      for (const reconciler of running.values()) reconciler.wake();
  };

  /** A zone without any of the names holds up no drain, unless it is known to have the address. */
  const copies: PublishedCopies = (query) =>
    publishedZones(state.configuration?.configuration.publishers).flatMap(({ settings }) => {
      const copy = running.get(JSON.stringify(settings))?.copy(query);
      const hasName = [...query.names].some(publishedNames(settings));
      return copy !== undefined && (hasName || copy.outdated.length > 0 || copy.cachedSeconds > 0) ? [copy] : [];
    });

  return {
    listener,
    copies,
    configure() {
      const publishers = new Map(configured().map((publisher) => [JSON.stringify(publisher.settings), publisher]));
      for (const [key, reconciler] of running) if (!publishers.has(key)) end(key, reconciler);
      for (const [key, publisher] of publishers) if (!running.has(key)) running.set(key, start(publisher));
    },
    reconcilers: () => [...running.values()],
    status: () => Array.from(running.values(), (reconciler) => reconciler.status()),
    statistics: () => Array.from(running.values(), (reconciler) => reconciler.statistics()),
    async stop() {
      for (const [key, reconciler] of running) end(key, reconciler);
      await Promise.all(ending);
    },
  };
}
