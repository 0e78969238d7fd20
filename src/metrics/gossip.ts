/**
 * Metrics of the gossip, counted by its thread. They are fetched before each scrape; if the thread does not respond,
 * the previous values remain.
 */

import type { Gossip, GossipCounters } from '../gossip/host/gossip.ts';
import type { Exposition, Sample } from './exposition.ts';
import type { MetricHooks } from './metrics.ts';

/** `node` is undefined if gossip is off: the metric names are then exposed without values. */
export function gossipMetrics(
  exposition: Exposition,
  node: { readonly gossip: Pick<Gossip, 'counters'> } | undefined,
): Required<Pick<MetricHooks, 'beforeScrape'>> {
  let counters: GossipCounters | undefined;
  const one = (read: (of: GossipCounters) => number) => (): Sample[] => (counters === undefined ? [] : [[read(counters)]]);
  const each = (read: (of: GossipCounters) => Readonly<Record<string, number>>) => (): Sample[] =>
    counters === undefined
      ? []
      : Object.entries(read(counters))
          .filter(([, count]) => count > 0)
          .map(([label, count]) => [count, label]);

  exposition.gauge({ name: 'gossip_encryption_enabled', help: '1 if gossip is enabled: it is always encrypted.' }, () =>
    node === undefined ? [] : [[1]],
  );
  exposition.gauge(
    { name: 'gossip_members_total', help: 'Known members, including this node and dead members that are not removed yet.' },
    one(({ members }) => members.alive + members.suspect + members.dead + members.left),
  );
  exposition.gauge(
    { name: 'gossip_healthy_members', help: 'Members that are alive.' },
    one(({ members }) => members.alive),
  );
  exposition.gauge(
    { name: 'gossip_queue_depth', help: 'Broadcasts that wait to be sent.' },
    one(({ queueLength }) => queueLength),
  );
  exposition.gauge(
    { name: 'gossip_awareness', help: 'Local health score of SWIM (Lifeguard): 0 is healthy.' },
    one(({ awareness }) => awareness),
  );
  exposition.counter(
    { name: 'gossip_messages_sent_total', help: 'Sent protocol messages.', labels: ['type'] },
    each(({ sent }) => sent),
  );
  exposition.counter(
    { name: 'gossip_messages_received_total', help: 'Accepted protocol messages; user are those of agents.', labels: ['type'] },
    each(({ received }) => received),
  );
  exposition.counter(
    { name: 'gossip_message_send_failures_total', help: 'Messages that could not be sent.' },
    one(({ dropped }) => dropped['send-failed'] + dropped['streams-out']),
  );
  exposition.counter(
    { name: 'gossip_rejected_total', help: 'Rejected packets and messages.', labels: ['reason'] },
    each(({ rejected }) => rejected),
  );
  exposition.counter(
    { name: 'gossip_dropped_total', help: 'Messages that were dropped because of a limit.', labels: ['reason'] },
    each(({ dropped }) => dropped),
  );
  exposition.counter(
    { name: 'gossip_decryption_failures_total', help: 'Packets that no key decrypts: the sender has no key or an old one.' },
    one(({ rejected }) => rejected.undecryptable),
  );
  exposition.counter(
    { name: 'gossip_suspicions_total', help: 'Members that this node suspected.' },
    one(({ swim }) => swim.suspicions),
  );
  exposition.counter(
    { name: 'gossip_refutes_total', help: 'Reports of its own failure that this node refuted.' },
    one(({ swim }) => swim.refutes),
  );

  return {
    async beforeScrape() {
      counters = (await node?.gossip.counters().catch(() => undefined)) ?? counters;
    },
  };
}
