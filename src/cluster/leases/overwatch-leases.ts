/**
 * The leases of an overwatch: `dns-writer` while it publishes records, and that of the leader if it takes part in the election. DNS does not
 * wait for their store.
 */

import type { Configuration } from '../../events/settings/configuration.ts';
import { publishedZones } from '../../events/settings/publishers.ts';
import type { Clock } from '../../platform/clock.ts';
import type { Host } from '../../platform/host/host.ts';
import type { Logger } from '../../platform/logger.ts';
import { agentHostOf } from '../../projections/agents/agent-host.ts';
import type { State } from '../../projections/state.ts';
import { type Candidate, joinElection } from './election.ts';
import { createLeaderHooks } from './leader-hooks.ts';
import type { LeaseKeeper, LeasePermission, LeaseStatus } from './lease-keeper.ts';
import { dnsWriterLease } from './lease-store.ts';
import { type LeaseView, viewLease } from './lease-view.ts';
import { type LeasingNode, type NodeLeases, openNodeLeases } from './node-leases.ts';
import { leaseStoreOf } from './open-lease-store.ts';
import { joinWriterElection, type WriterElectionOptions } from './writer-election.ts';

export interface OverwatchLeases {
  /** The right to write records; undefined: another node may write. */
  readonly permission: () => LeasePermission | undefined;
  /** Whether another node is the leader. */
  readonly isStandby: () => boolean;
  readonly views: () => readonly LeaseView[];
  /** After a reload: publishers of records may have been added, or the last one removed. */
  readonly update: () => void;
}

interface Held {
  readonly view: () => LeaseView;
  readonly stop: () => Promise<void>;
}

export function holdOverwatchLeases(host: Host, node: LeasingNode): OverwatchLeases {
  const { configuration, engine, world, logger } = node;
  const { lease, leader } = configuration.overwatch;
  const { postgres, etcd } = configuration;
  const settings = { ...lease, ...(postgres && { postgres }), ...(etcd && { etcd }) };
  const isAlone = leaseStoreOf(settings) === 'local';
  const leases = openNodeLeases(host, node, settings);

  const elected =
    leader &&
    holdLeadership(leases, { ...leader, agent: leader.agent ?? world.log.node }, { state: engine.state, isAlone, ...world, logger });
  if (elected !== undefined) node.onStop(elected.stop);

  let writer: ReturnType<typeof holdWriter> | undefined;
  let changing = Promise.resolve();
  // One after the other: a late release would end the next term.
  const update = () => {
    changing = changing.then(async () => {
      const isNeeded = publishedZones(engine.state.configuration?.configuration.publishers).length > 0 && !isAlone;
      if (isNeeded) writer ??= holdWriter(leases, { state: engine.state, clock: world.clock });
      const ended = isNeeded ? undefined : writer;
      if (!isNeeded) writer = undefined;
      await ended?.stop();
    });
  };
  update();
  node.onStop(async () => {
    await changing;
    await writer?.stop();
  });
  const alone: LeasePermission = { token: null, remainingMs: () => leases.ttlMs };
  return {
    permission: () => (isAlone ? alone : writer?.permission()),
    isStandby: () => elected?.view().state === 'standby',
    views: () => [elected, writer].flatMap((held) => held?.view() ?? []),
    update,
  };
}

/** A keeper that starts without delaying the node. */
function holdInBackground(starting: Promise<LeaseKeeper>, onStarted: (status: LeaseStatus) => void = () => {}) {
  let keeper: LeaseKeeper | undefined;
  const started = starting.then((it) => {
    keeper = it;
    onStarted(it.status());
  });
  return {
    keeper: () => keeper,
    async stop() {
      await started;
      await keeper?.stop();
    },
  };
}

function holdWriter(
  leases: NodeLeases,
  options: Pick<WriterElectionOptions, 'state' | 'clock'>,
): Held & Pick<OverwatchLeases, 'permission'> {
  const election = joinWriterElection({ ...options, store: leases.store, lastTerm: leases.lastTerm(dnsWriterLease) });
  const { keeper, stop } = holdInBackground(leases.hold(dnsWriterLease, { store: election, onGained() {}, onLost() {} }));
  return {
    permission: () => keeper()?.permission(),
    view: () => viewLease(dnsWriterLease, keeper()),
    async stop() {
      await stop();
      await election.withdraw().catch(() => {});
    },
  };
}

interface LeaderSettings extends Omit<NonNullable<Configuration['overwatch']['leader']>, 'agent'> {
  readonly agent: string;
}

interface LeadershipOptions {
  readonly clock: Clock;
  readonly state: Pick<State, 'claims' | 'cordons'>;
  /** Whether this node is the only candidate. */
  readonly isAlone: boolean;
  readonly logger: Logger;
}

function holdLeadership(leases: NodeLeases, settings: LeaderSettings, { state, isAlone, clock, logger }: LeadershipOptions): Held {
  const { lease, agent, on_gained: onGained, on_lost: onLost } = settings;
  const hooks = createLeaderHooks({ onGained, onLost, clock, logger });
  const condition = (): Candidate['condition'] => {
    if (hooks.problem() !== undefined) return 'failed';
    return state.cordons.has(agent) ? 'cordoned' : 'ready';
  };
  const candidate = (): Candidate => ({
    condition: condition(),
    priority: agentHostOf(state, agent)?.priority ?? defaultPriority,
  });
  const lastTerm = leases.lastTerm(lease);
  const election = joinElection({ store: leases.store, candidate, lastTerm, onOther: () => hooks.decide('standby'), clock });
  const starting = leases.hold(lease, {
    ...(!isAlone && { store: election }),
    onGained: () => hooks.decide('leader'),
    // Another node is the leader, or a new term of this one follows at once.
    onLost: () => hooks.decide('standby'),
  });
  const held = holdInBackground(starting, (status) => {
    // The last term continues, also if the store is unreachable.
    if ('term' in status) hooks.decide('leader');
  });
  return {
    view: () => viewLease(lease, held.keeper(), hooks.problem()),
    async stop() {
      // The work ends before another node begins it.
      await hooks.stop();
      await held.stop();
      if (!isAlone) await election.withdraw().catch(() => {});
    },
  };
}

/** Of a host that no agent describes: the default of `agent.host.priority`. */
const defaultPriority = 50;
