/**
 * The history of the monitors of a datacenter: that of this node, and what it can learn about other holders of the lease.
 *
 *     results are exported to PostgreSQL   store of the lease   terms of other nodes     their results
 *     yes                                  any                  opengslb_lease_terms     opengslb_results
 *     no                                   shared               a value in that store    no data
 *     no                                   local                there are none           -
 */
import { z } from 'zod';
import { describeError } from '../../../base/program-error.ts';
import { datacenterLease, isProvisional } from '../../../cluster/leases/lease-store.ts';
import { holderName } from '../../../cluster/leases/node-leases.ts';
import { leaseStoreOf } from '../../../cluster/leases/open-lease-store.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import { followUptime, type UptimeHistory } from '../../../history/uptime/history.ts';
import { type KnownTerm, openHolders } from '../../../history/uptime/holders.ts';
import { openOthersHistory } from '../../../history/uptime/others-history.ts';
import type { HistoryView } from '../../../history/uptime/queries.ts';
import type { SharedValues } from '../../../inputs/monitors/shared-values.ts';
import { exportedResults, termsOfLease } from '../../../outputs/exporters/exported-results.ts';
import type { Warn } from '../../../platform/logger.ts';
import { openPostgres } from '../../../platform/postgres/postgres.ts';
import type { PostgresError } from '../../../platform/postgres/postgres-error.ts';
import type { Node } from '../../node.ts';

const pollMs = 3_000;
const timeoutMs = 5_000;
const sharedTerms = z.array(z.object({ token: z.number(), beganAt: z.number(), holder: z.string() }));
const sharedTermsMax = 100;
const undefinedTable = '42P01';

export interface DatacenterHistory extends UptimeHistory, HistoryView {
  /** Shares and reads the terms now, and then at an interval. `gained`: a new term of this node. */
  poll(gained?: Pick<KnownTerm, 'token' | 'beganAt'>): void;
}

export function followDatacenterUptime(
  node: Node,
  settings: NonNullable<Configuration['monitor']>,
  shared: SharedValues,
): DatacenterHistory {
  const { engine, world, folder, logger, configuration } = node;
  const warn: Warn = (details, message) => logger.warn(details, message);
  const [lease, self] = [datacenterLease(settings.datacenter), holderName(node)];
  const postgres = configuration.postgres?.heartbeats
    ? openPostgres(node.host.network, { url: configuration.postgres.url, timeoutMs, connectionsMax: 1 })
    : undefined;
  const isAlone = postgres === undefined && leaseStoreOf({ ...configuration, ...settings.lease }) === 'local';
  let own: Pick<KnownTerm, 'token' | 'beganAt'> | undefined = engine.state.leases.get(lease);
  let isStopping = false;
  let failure: string | undefined;
  let running: Promise<void> | undefined;
  let cancelTimer = (): void => {};

  function report(error: unknown): void {
    const { message: reason, remedy } = describeError(error);
    // The export reports an outage.
    if (isStopping || reason === failure || (error as PostgresError).code === 'postgres-unreachable') return;
    warn({ reason, remedy }, 'cannot read the uptime of other nodes');
    failure = reason;
  }

  async function readTerms(): Promise<readonly KnownTerm[]> {
    if (isAlone || isStopping) return [];
    if (postgres !== undefined) {
      const terms = await postgres.query<KnownTerm>(termsOfLease, [lease]);
      return terms.map((term) => (term.token === own?.token && term.holder === self ? { ...term, holder: null } : term));
    }
    const change = (terms: z.output<typeof sharedTerms> = []) =>
      own === undefined || isProvisional(own) || terms.some(({ token, holder }) => token === own?.token && holder === self)
        ? terms
        : [...terms, { token: own.token, beganAt: own.beganAt, holder: self }].slice(-sharedTermsMax);
    // The poll of pauses reports a failure of this store.
    const terms = await shared
      .table('nodes', sharedTerms)
      .update('terms', change)
      .catch(() => []);
    return (terms ?? []).map((term) => (term.holder === self ? { ...term, holder: null } : term));
  }

  const holders = openHolders(node.host.files, folder, warn, readTerms);
  const history = followUptime(node.host, { ...world, folder, warn, holders });
  const source = postgres && exportedResults(postgres.query, settings.datacenter);
  const others = source && openOthersHistory(node.host, { folder, holders, source, warn, isStopping: () => isStopping });

  async function catchUp(): Promise<void> {
    // The export may not have created the table of terms yet.
    await holders.refresh().catch((error: PostgresError) => (error.sqlState === undefinedTable ? undefined : Promise.reject(error)));
    if (others === undefined || holders.others().length === 0) return;
    // Only the log tells which of the terms were those of this node.
    await history.catchUp();
    const monitors = Array.from(engine.state.monitors.values(), (monitor) => monitor.settings);
    await others.catchUp(monitors, world.clock.now());
  }

  function poll(gained = own): void {
    own = gained;
    if (isAlone || isStopping) return;
    running ??= catchUp()
      .then(() => void (failure = undefined), report)
      .finally(() => {
        running = undefined;
        cancelTimer();
        if (!isStopping) cancelTimer = world.clock.schedule(world.clock.now() + pollMs, () => poll());
      });
  }

  return {
    ...history,
    holders,
    others,
    poll,
    async stop() {
      isStopping = true;
      cancelTimer();
      await Promise.all([history.stop(), running]);
      await others?.store().catch(report);
      await postgres?.close();
    },
  };
}
