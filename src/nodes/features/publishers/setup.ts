/** Publishes the answers in other systems: as records in zones of other providers, and as a document for Traefik. */

import { join } from 'node:path';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { dnsWriterLease } from '../../../cluster/leases/lease-store.ts';
import { leaseStoreOf } from '../../../cluster/leases/open-lease-store.ts';
import type { OverwatchLeases } from '../../../cluster/leases/overwatch-leases.ts';
import { maskLabelSecrets } from '../../../inputs/secrets/label-secrets.ts';
import type { PublisherStatus } from '../../../outputs/publishers/publisher-status.ts';
import {
  prepareRecordPublishers,
  type RecordPublisherOptions,
  type RecordPublishers,
} from '../../../outputs/publishers/record-publishers.ts';
import { watchRoutes } from '../../../outputs/publishers/traefik/route-watch.ts';
import { openTraefikPublisher, type TraefikPublisher } from '../../../outputs/publishers/traefik/traefik-publisher.ts';
import { type ProviderChecks, providerChecks } from '../../../outputs/publishers/writer/zone-checks.ts';
import { systemClock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { PublishedCopies } from '../../../projections/waits/published-copies.ts';
import type { FactSources } from '../../fact-sources.ts';
import type { Node } from '../../node.ts';
import { compareWithRestart } from '../../restart-invariant.ts';
import { publisherMetrics } from './metrics.ts';
import { pendingRoutes } from './pending-routes.ts';
import { publisherRoutes } from './routes.ts';
import { type NodeServedZone, setupServedZone } from './served-setup.ts';
import { traefikMetrics } from './traefik-metrics.ts';

interface PublisherSources extends Pick<RecordPublisherOptions, 'answerOf' | 'isReady' | 'peers' | 'views'> {
  readonly traefik: TraefikPublisher | undefined;
  readonly leases: Pick<OverwatchLeases, 'permission' | 'isStandby' | 'views'>;
}

export interface NodePublishers extends Pick<RecordPublishers, 'providers'> {
  readonly facts: FactSources<'keptRecords' | 'providerAccess' | 'publishers' | 'routeFailures' | 'served'>;
  readonly served: NodeServedZone['current'];
  readonly forRoutes: Pick<OverwatchContext, 'publishedCopies' | 'lookUpAtProvider' | 'providerZones' | 'servedZone'>;
  readonly providerChecks: ProviderChecks;
}

/** After the leases, so that running requests end before another node may write. */
export function setupPublishers(node: Node, { traefik, leases, ...sources }: PublisherSources): NodePublishers {
  const { overwatch, postgres, etcd } = node.configuration;
  const hasStore = leaseStoreOf({ ...overwatch.lease, postgres, etcd }) !== 'local';
  const { listener, configure, stop, status, reconcilers, statistics, copies, providers, firstWithSecret, refresh, reader, zones } =
    prepareRecordPublishers(node.host, {
      ...node,
      ...sources,
      permission: leases.permission,
      leaseHolder: hasStore ? () => leases.views().find(({ lease }) => lease === dnsWriterLease)?.holder : undefined,
    });
  node.onChange(listener);
  node.guardZones((names) => reader.providerZones(names));
  node.onStart(configure, stop);
  compareWithRestart(node, 'publishers', zones.running, zones.configured);
  node.onReload((applied) => {
    if (applied) configure();
  });
  const { engine, world } = node;
  const servedZone = setupServedZone(node, { providers, refresh }, sources.peers.channel);
  const served = servedZone.current;
  const mask = (text: string) => maskLabelSecrets(text, node.reportedSecrets.labels.current);
  const routes =
    traefik &&
    watchRoutes(node.host, { state: engine.state, host: world.log.node, clock: world.clock, delivered: traefik.delivered, mask });
  node.onStop(() => routes?.stop());
  const withRoutes = (own: PublisherStatus): PublisherStatus => ({ ...own, problems: [...own.problems, ...(routes?.problems() ?? [])] });
  const publishers = () => [...(traefik ? [withRoutes(traefik.status(leases.isStandby()))] : []), ...status()];
  node.routes((api) => publisherRoutes(api, { reconcilers, status: publishers }));
  node.routes((api) => pendingRoutes(api, engine.state, providers, servedZone));
  node.metrics((exposition) => publisherMetrics(exposition, statistics));
  const providerAccess = () =>
    providers().map(({ publisher, failure, inspection }) => ({ publisher, failure, tokenExpiresAt: inspection?.tokenExpiresAt }));
  async function publishedCopies(): Promise<PublishedCopies> {
    const ofTraefik = await traefik?.copies();
    return (query) => [...copies(query), ...(ofTraefik?.(query) ?? [])];
  }
  return {
    providers,
    served,
    facts: {
      keptRecords: () => providers().flatMap((view) => view.kept()),
      served: () => served() ?? null,
      providerAccess,
      publishers,
      routeFailures: () => routes?.failures() ?? [],
    },
    forRoutes: { publishedCopies, ...reader, servedZone },
    providerChecks: providerChecks(node.host, world.clock, { providers, refresh, firstWithSecret }),
  };
}

/** Serves the saved document until `setupTraefik`. Undefined: it is not configured. */
export async function openTraefik(
  host: Host,
  { configuration, folder, logger, onStop }: Pick<Node, 'configuration' | 'folder' | 'logger' | 'onStop'>,
): Promise<TraefikPublisher | undefined> {
  const settings = configuration.publishers.traefik;
  if (settings === undefined) return undefined;
  const traefik = await openTraefikPublisher(host, {
    settings,
    path: join(folder, 'publishers', 'traefik.json'),
    clock: systemClock(host.time),
    logger,
  });
  onStop(traefik.close);
  return traefik;
}

export function setupTraefik(node: Node, traefik: TraefikPublisher | undefined): void {
  if (traefik === undefined) return;
  const secrets = { ofFile: () => node.secrets.current, ofLabels: () => node.reportedSecrets.labels.current };
  node.onChange(traefik.begin(node.engine.state, secrets));
  node.metrics((exposition) => traefikMetrics(exposition, traefik.statistics));
}
