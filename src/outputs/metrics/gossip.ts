/**
 * Metrics of the gossip, counted by its thread. They are fetched before each scrape; if the thread does not respond,
 * the previous values remain.
 */
import type { Gossip, GossipCounters } from '../../cluster/gossip/host/gossip.ts';
import type { Exposition, Sample } from './exposition.ts';
import type { MetricHooks } from './metrics.ts';

/** `node` is undefined if gossip is off: the metric names are then exposed without values. */
export function gossipMetrics(
  exposition: Exposition,
  node: { readonly gossip: Pick<Gossip, 'counters'> } | undefined,
): Required<Pick<MetricHooks, 'beforeScrape'>> {
  let counters: GossipCounters | undefined;
  const one = (type: 'gauge' | 'counter', name: string, help: string, read: (of: GossipCounters) => number) =>
    exposition[type]({ name, help }, () => (counters === undefined ? [] : [[read(counters)]]));
  const each = (name: string, help: string, label: string, read: (of: GossipCounters) => Readonly<Record<string, number>>) =>
    exposition.counter({ name, help, labels: [label] }, () =>
      Object.entries(counters === undefined ? {} : read(counters)).flatMap(([value, count]): Sample[] =>
        count > 0 ? [[count, value]] : [],
      ),
    );

  exposition.gauge({ name: 'gossip_encryption_enabled', help: '1 if gossip is enabled: it is always encrypted.' }, () =>
    node === undefined ? [] : [[1]],
  );
  one(
    'gauge',
    'gossip_members_total',
    'Known members, including this node and dead members that are not removed yet.',
    ({ members }) => members.alive + members.suspect + members.dead + members.left,
  );
  one('gauge', 'gossip_healthy_members', 'Members that are alive.', ({ members }) => members.alive);
  one('gauge', 'gossip_queue_depth', 'Broadcasts that wait to be sent.', ({ queueLength }) => queueLength);
  one('gauge', 'gossip_awareness', 'Local health score of SWIM (Lifeguard): 0 is healthy.', ({ awareness }) => awareness);
  each('gossip_messages_sent_total', 'Sent protocol messages.', 'type', ({ sent }) => sent);
  each('gossip_messages_received_total', 'Accepted protocol messages; user are those of agents.', 'type', ({ received }) => received);
  one(
    'counter',
    'gossip_message_send_failures_total',
    'Messages that could not be sent.',
    ({ dropped }) => dropped['send-failed'] + dropped['streams-out'],
  );
  each('gossip_rejected_total', 'Rejected packets and messages.', 'reason', ({ rejected }) => rejected);
  each('gossip_dropped_total', 'Messages that were dropped because of a limit.', 'reason', ({ dropped }) => dropped);
  one(
    'counter',
    'gossip_decryption_failures_total',
    'Packets that no key decrypts: the sender has no key or an old one.',
    ({ rejected }) => rejected.undecryptable,
  );
  one('counter', 'gossip_suspicions_total', 'Members that this node suspected.', ({ swim }) => swim.suspicions);
  one('counter', 'gossip_refutes_total', 'Reports of its own failure that this node refuted.', ({ swim }) => swim.refutes);

  return {
    async beforeScrape() {
      counters = (await node?.gossip.counters().catch(() => undefined)) ?? counters;
    },
  };
}
