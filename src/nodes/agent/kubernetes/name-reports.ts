/** Reads the names of the cluster, and keeps each enrolled overwatch current with them. */
import { z } from 'zod';
import { describeError } from '../../../base/program-error.ts';
import type { MessageOf } from '../../../cluster/identity/agent-messages.ts';
import { clusterLimits, type UnservedName } from '../../../events/kubernetes/clusters.ts';
import type { KubernetesClient } from '../../../inputs/discovery/kubernetes/api-client.ts';
import { type KubernetesSource, startKubernetesSource } from '../../../inputs/discovery/kubernetes/kubernetes-source.ts';
import type { Clock, RandomSource } from '../../../platform/clock.ts';
import type { Logger } from '../../../platform/logger.ts';
import type { AgentStatus } from '../control/control-messages.ts';
import type { OverwatchLinks } from '../links/overwatch-links.ts';
import type { StateFolder } from '../state-folder.ts';
import type { AgentProblems } from './agent-problems.ts';
import { type ClusterView, createNamesOutbox } from './names-outbox.ts';

export interface NameReports {
  readonly source: ClusterView;
  enrolled(overwatch: string): void;
  /** For an authentic message. */
  receiveAck(message: MessageOf<'names-ack'>): void;
  /** Adds what each overwatch has confirmed. */
  status(links: AgentStatus['overwatches']): AgentStatus['overwatches'];
  stop(): void;
}

export interface NameReportsOptions {
  readonly client: KubernetesClient;
  readonly pod: string;
  /** The namespaces that may have a name, or the names below a wildcard. */
  readonly assignments: ReadonlyMap<string, readonly string[]>;
  readonly clock: Clock;
  readonly random: RandomSource;
  readonly logger: Logger;
  readonly problems: AgentProblems;
  readonly folder: StateFolder;
  readonly links: Pick<OverwatchLinks, 'sendNames'>;
  readonly nextSequence: () => number;
  readonly intervalMs: number;
}

/** An overwatch that is connected and acknowledges nothing for so long has a problem. */
const acknowledgeTimeoutMs = 15_000;
const unacknowledgedRemedy = 'check that its disk has space, and that TCP reaches its gossip port; then read its log';

export function startNameReports(options: NameReportsOptions): NameReports {
  const { client, pod, assignments, clock, random, logger, problems, folder, links, nextSequence, intervalMs } = options;
  const unserved = new Map<string, readonly UnservedName[]>();
  /** The overwatches whose silence is logged. */
  const silent = new Set<string>();
  let source: KubernetesSource | undefined;
  let cancel = () => {};
  let isStopped = false;

  const view: ClusterView = {
    names: () => source?.names() ?? new Map(),
    kinds: () => source?.kinds() ?? [],
    problems: () => source?.problems() ?? [],
  };
  const reported = () => [...problems.reported(), ...view.problems()].slice(0, clusterLimits.problemsMax);
  const outbox = createNamesOutbox({ cluster: { ...view, problems: reported }, nextSequence, intervalMs });
  const isSilent = (since: number | undefined) => since !== undefined && clock.now() - since >= acknowledgeTimeoutMs;

  function setUnserved(overwatch: string, names: readonly UnservedName[]): void {
    unserved.set(overwatch, names);
    source?.setUnserved(overwatch, names);
  }

  function sendDue(): void {
    cancel();
    if (isStopped) return;
    for (const message of outbox.take(clock.now())) {
      const { overwatch, waitingSince } = message;
      if (!links.sendNames(message, (address) => source?.bypassedFrom(address))) {
        outbox.remove(overwatch);
        setUnserved(overwatch, []);
      } else if (isSilent(waitingSince) && !silent.has(overwatch)) {
        silent.add(overwatch);
        logger.warn({ overwatch, remedy: unacknowledgedRemedy }, 'names not acknowledged');
        setUnserved(overwatch, []);
      }
    }
    const at = outbox.nextDeadline();
    cancel = at === undefined ? () => {} : clock.schedule(at, sendDue);
  }

  function changed(names: readonly string[]): void {
    outbox.change(names, clock.now());
    sendDue();
  }

  const holders = openHolders(folder, logger);
  source = startKubernetesSource({ client, clock, random, logger, instance: pod, assignments, holders, changed });
  problems.onChange(() => changed([]));
  changed([]);

  return {
    source: view,
    enrolled(overwatch) {
      outbox.add(overwatch, clock.now());
      sendDue();
    },
    receiveAck({ overwatch, sequence, unserved: names }) {
      if (!outbox.acknowledge(overwatch, sequence, clock.now())) return;
      if (silent.delete(overwatch)) logger.info({ overwatch }, 'names acknowledged again');
      if (names !== null) setUnserved(overwatch, names);
      sendDue();
    },
    status(statuses) {
      const deliveries = outbox.deliveries();
      return statuses.map((link) => {
        const delivery = deliveries.find(({ overwatch }) => overwatch === link.name);
        if (delivery === undefined) return { ...link, current: false };
        const { overwatch, isCurrent, confirmed, waitingSince } = delivery;
        const silence = isSilent(waitingSince) ? `${link.address} does not acknowledge the names: ${unacknowledgedRemedy}` : null;
        const names = { confirmed, unserved: [...(unserved.get(overwatch) ?? [])] };
        return { ...link, current: link.current && isCurrent, problem: link.problem ?? silence, names };
      });
    },
    stop() {
      isStopped = true;
      cancel();
      problems.onChange(() => {});
      source?.stop();
    },
  };
}

const holdersFile = 'holders.json';

/** The source limits their number. Throws `StateFolderError`. */
function openHolders(folder: StateFolder, logger: Logger): Parameters<typeof startKubernetesSource>[0]['holders'] {
  let holders: Readonly<Record<string, string>> = folder.read(holdersFile, z.record(z.string(), z.string())) ?? {};
  return {
    read: () => holders,
    write(next) {
      holders = next;
      try {
        folder.write(holdersFile, next);
      } catch (error) {
        logger.warn({ reason: describeError(error).message }, 'cannot store holders of names');
      }
    },
  };
}
