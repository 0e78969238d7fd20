/** Overwatches that notify one webhook, with a simulated clock and network. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSteps } from '../../src/base/steps.ts';
import { type Peer, PeerError, type Peers } from '../../src/cluster/peers/operation.ts';
import { createCauseNotifier } from '../../src/outputs/notifications/cause-notifier.ts';
import { type StoredCauses, storedCauses } from '../../src/outputs/notifications/cause-records.ts';
import type { Outcome } from '../../src/outputs/notifications/send-message.ts';
import { sentLimits } from '../../src/outputs/notifications/sent-causes.ts';
import type { WebhookSettings } from '../../src/outputs/notifications/webhook.ts';
import { virtualClock } from '../../src/platform/clock.ts';
import { machine } from '../../src/platform/host/machine.ts';
import { problemRules } from '../../src/projections/problems/problems.ts';
import type { Level } from '../../src/projections/situation/causes.ts';
import { type Finding, situationOf } from '../../src/projections/situation/situation.ts';
import * as given from '../support/given.ts';
import { healthyPair, illness } from '../support/partial-failures.ts';
import { healthyState, peer, problemCases } from '../support/problem-cases.ts';

const start = Date.UTC(2026, 0, 1);
const [minute, hour] = [60, 3_600];

/** A made-up cause, whose host is its key. `last-message.test.ts` has real ones, with the effects of their names. */
function cause(key: string, level: Level = 1, servers = 1, fields = {}): Finding {
  const event = [null, 'failover', 'no_healthy_server'][Math.min(level, 2)];
  const counts = { servers, names: 1, failover: 1, no_healthy_server: 0 };
  const words = { title: `${key} <!channel> fails`, effect: '', advice: '', recovery: `${key} works again` };
  return {
    code: 'servers-failed',
    severity: level === 2 ? 'critical' : 'warning',
    subject: key,
    since: start,
    graceMs: level === 0 ? Infinity : 0,
    addresses: [key],
    cause: { kind: 'host', key, event, level, since: start, counts, names: [], members: [], ...fields },
    describe: () => ({ ...words, text: '', details: words }),
  };
}

function cluster(names: readonly string[], template: WebhookSettings['template'] = 'json', settings: Partial<WebhookSettings> = {}) {
  const clock = virtualClock(start);
  const handlers = new Map<string, (message: never) => unknown>();
  const messages: { readonly node: string; readonly second: number; readonly body: ReturnType<typeof JSON.parse> }[] = [];
  const network = { isCut: (_from: string, _to: string) => false };
  const webhooks = [{ name: 'chat', url: 'http://127.0.0.1/', template, ...settings }];

  const after = (ms: number) => new Promise<void>((resolve) => clock.schedule(clock.now() + ms, resolve));

  function overwatch(node: string, index: number) {
    const own = {
      webhooks,
      sees: [] as readonly Finding[],
      lasting: [] as readonly Finding[],
      isInformed: true,
      /** It reaches neither a peer nor the receiver. */
      isCutOff: false,
      /** Each reading of the clock takes this time, as on a busy machine. */
      readingMs: 0,
      zones: [] as readonly string[],
      state: healthyState(),
      facts: {},
      warnings: [] as string[],
      outcome: { kind: 'accepted' } as Outcome,
      /** How long the receiver takes until it reads a message, and until it confirms it. */
      delays: { readMs: 0, confirmMs: 0 },
      stored: undefined as StoredCauses | undefined,
    };
    const peerOf = (other: string): Peer => ({
      url: other,
      fingerprint: other,
      currentFingerprint: () => other,
      async request(operation, message) {
        const handle = handlers.get(other);
        if (handle === undefined || network.isCut(node, other) || network.isCut(other, node))
          throw new PeerError('failed', { status: 404 });
        return operation.response.parse(handle(operation.request.parse(message) as never));
      },
    });
    const channel: Peers = {
      peers: () => names.filter((other) => other !== node).map(peerOf),
      serve: (_operation, handle) => void handlers.set(node, handle),
    };
    // The clocks of the nodes are hours apart.
    let offset = -index * 5 * hour * 1_000;
    const now = () => clock.now() + (offset += own.readingMs);
    const boot = () => {
      const started = createCauseNotifier(machine, {
        node,
        channel,
        clock: { now, systemNow: now, schedule: (at, callback) => clock.schedule(at - offset, callback) },
        random: () => 0.5,
        logger: { info() {}, warn: (_details, message) => own.warnings.push(message) },
        version: '1',
        webhooks: () => own.webhooks,
        waits: () => ({ groupMs: 10_000, peerMs: 10_000, holdMs: 60_000 }),
        async situation() {
          const real = runSteps(situationOf(own.state, own.facts));
          const lasting = new Map([...own.sees, ...own.lasting].map(({ cause: { key, level } }) => [key, level]));
          const findings = [...own.sees, ...real.findings.filter((each) => each.cause === undefined)];
          findings.sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'));
          return { ...real, findings, causes: { ...real.causes, lasting }, serviceOf: () => undefined };
        },
        zones: () => own.zones,
        isInformed: () => own.isInformed,
        isAlone: () => own.isCutOff,
        offMs: 0,
        stored: own.stored,
        store(stored) {
          own.stored = storedCauses.parse(JSON.parse(JSON.stringify(stored)));
        },
        async transport({ body }, { mayStillSend }) {
          if (own.delays.readMs > 0) await after(own.delays.readMs);
          if (own.isCutOff) return { kind: 'rejected', reason: 'host unreachable' };
          if (!mayStillSend()) return { kind: 'withheld' };
          if (own.outcome.kind !== 'rejected') messages.push({ node, second: (clock.now() - start) / 1_000, body: JSON.parse(body) });
          if (own.delays.confirmMs > 0) await after(own.delays.confirmMs);
          return own.outcome;
        },
      });
      started.start();
      return started;
    };
    let notifier = boot();
    return Object.assign(own, {
      webhook: () => notifier.webhooks()[0],
      stop: () => notifier.stop().then(() => handlers.delete(node)),
      start() {
        notifier = boot();
      },
    });
  }

  type Overwatch = ReturnType<typeof overwatch>;
  const nodes = names.map(overwatch) as [Overwatch, Overwatch, Overwatch];
  const lineOf = ({ key, status, severity }: Record<string, string>) => `${key} ${status === 'firing' ? severity : status}`;
  return {
    nodes,
    network,
    messages,
    story: () => messages.map(({ node, body }) => `${node}: ${body.causes.map(lineOf).join(', ')}`),
    /** All nodes see these causes from now on. */
    see(...causes: Finding[]) {
      for (const node of nodes) node.sees = causes;
    },
    pass: (seconds: number) => clock.moveTo(clock.now() + seconds * 1_000),
  };
}

test('the first rank sends a cause and its recovery once', async () => {
  const { see, pass, story, messages } = cluster(['a', 'b', 'c']);
  see(cause('eu'), cause('unimportant', 0));
  await pass(10 * minute);
  see();
  await pass(10 * minute);
  assert.deepEqual(story(), ['a: eu warning', 'a: eu resolved']);
  assert.deepEqual([messages[0]?.second, messages[1]?.second, messages[1]?.body.causes[0].outage_seconds], [12, 660, 600]);
});

test('a busy overwatch whose connections fail at once reports that it was cut off, and none of the failures that it saw', async () => {
  const { nodes, see, pass, story } = cluster(['a']);
  Object.assign(nodes[0], { readingMs: 1, isCutOff: true });
  see(cause('eu'));
  await pass(30);
  nodes[0].isCutOff = false;
  see();
  await pass(5 * minute);
  assert.deepEqual(story(), ['a: view:a:cut-off warning', 'a: view:a:cut-off resolved']);
});

test('the next rank does not double a message to a slow receiver', async () => {
  for (const [readMs, confirmMs] of [
    [0, 45_000],
    [45_000, 0],
    [25_000, 25_000],
  ]) {
    const { nodes, see, pass, story } = cluster(['a', 'b', 'c']);
    for (const node of nodes) node.delays = { readMs, confirmMs };
    see(cause('eu'));
    await pass(90);
    assert.deepEqual(story(), ['a: eu warning']);
  }
});

test('the next rank sends what a waiting node has not handed over, and all if that node is lost', async () => {
  const unread = cluster(['a', 'b']);
  unread.nodes[0].delays.readMs = 200_000;
  unread.see(cause('eu'));
  await unread.pass(5 * minute);
  assert.deepEqual([unread.story(), unread.messages[0]?.second], [['b: eu warning'], 22]);

  const { nodes, network, see, pass, story } = cluster(['a', 'b']);
  nodes[0].delays.confirmMs = 500_000;
  see(cause('eu'));
  await pass(minute);
  see(cause('eu'), cause('us'));
  await pass(minute);
  assert.deepEqual(story(), ['a: eu warning', 'b: us warning']);
  network.isCut = () => true;
  await pass(5);
  assert.equal(story().at(-1), 'b: eu warning');
});

test('a peer without the webhook has no rank, and one without its secrets keeps what was sent', async () => {
  const { nodes, see, pass, story, messages } = cluster(['a', 'b']);
  const [a, b] = nodes;
  const complete = b.webhooks;
  a.webhooks = [];
  see(cause('eu'));
  await pass(30);
  b.webhooks = [{ ...complete[0], url: '', lacksSecrets: true }];
  see(cause('eu'), cause('us'));
  await pass(30);
  assert.deepEqual([story(), messages[0]?.second], [['b: eu warning'], 12]);
  b.webhooks = complete;
  await pass(10);
  assert.deepEqual(story(), ['b: eu warning', 'b: us warning']);
});

test('sends a name without an address once the servers are known, instead of its lesser cause', async () => {
  const { nodes, see, pass, story } = cluster(['a']);
  const key = `name:${given.app}`;
  const state = given.stateOf(given.at(0, ...given.configured(given.oneDomain([]))));
  Object.assign(nodes[0], { isInformed: false, state });
  see(cause(key));
  await pass(minute);
  nodes[0].isInformed = true;
  await pass(10 * minute);
  assert.deepEqual(story(), [`a: ${key} warning`, `a: ${key} critical`]);
  nodes[0].state = healthyState();
  see();
  await pass(10 * minute);
  assert.deepEqual(story().slice(2), [`a: ${key} resolved`]);
});

test('one overwatch reminds of a cause, and the next rank keeps the interval', async () => {
  const { nodes, see, pass, messages } = cluster(['a', 'b', 'c'], 'json', { repeat_interval: '5m' });
  see(cause('eu'));
  await pass(6 * minute);
  await nodes[0].stop();
  await pass(6 * minute);
  see();
  await pass(20 * minute);
  assert.deepEqual(
    messages.map(({ node, second, body: { causes } }) => `${node} ${second} ${causes[0].status} ${causes[0].reminder}`),
    ['a 12 firing false', 'a 312 firing true', 'b 612 firing true', 'b 780 resolved false'],
  );
});

test('PagerDuty gets all of many causes, within its rate limit', async () => {
  const { see, pass, messages } = cluster(['a'], 'pagerduty');
  see(...Array.from({ length: 150 }, (_, index) => cause(`host${index}`)));
  await pass(minute + 10);
  assert.ok(messages.length <= 120);
  await pass(2 * minute);
  assert.deepEqual([messages.length, new Set(messages.map(({ body }) => body.dedup_key)).size], [150, 150]);
});

test('waits while a cause grows or changes its kind, but not for ever', async () => {
  const { see, pass, story, messages } = cluster(['a']);
  see(cause('host'));
  await pass(6);
  for (let servers = 1; servers < 100; servers++) {
    see(cause('eu', 1, servers));
    await pass(4);
  }
  assert.deepEqual([story(), messages[0]?.second], [['a: eu warning'], 32]);
});

test('a host that becomes part of a region is resolved with it', async () => {
  const { nodes, see, pass, story } = cluster(['a']);
  see(cause('host'));
  await pass(minute);
  see(cause('eu'));
  nodes[0].lasting = [cause('host')];
  await pass(10 * minute);
  see();
  nodes[0].lasting = [];
  await pass(10 * minute);
  assert.deepEqual(story(), ['a: host warning', 'a: eu warning', 'a: host resolved, eu resolved']);
});

test('reports when a cause becomes critical, and when it no longer is', async () => {
  const { see, pass, story } = cluster(['a', 'b']);
  for (const level of [1, 2, 1, 0] as const) {
    see(cause('eu', level));
    await pass(5 * minute);
  }
  assert.deepEqual(story(), ['a: eu warning', 'a: eu critical', 'a: eu warning', 'a: eu resolved']);
});

test('a cause that flaps soon stays firing', async () => {
  const { see, pass, story } = cluster(['a']);
  for (let round = 0; round < 12; round++) {
    see(cause('eu'));
    await pass(minute);
    see();
    await pass(3 * minute);
  }
  assert.deepEqual(story(), ['a: eu warning', 'a: eu resolved', 'a: eu warning', 'a: eu resolved', 'a: eu warning']);
  await pass(8 * minute);
  assert.equal(story().at(-1), 'a: eu resolved');
});

test('a restart repeats nothing, and loses neither a due message nor a recovery', async () => {
  const {
    nodes: [a],
    see,
    pass,
    story,
  } = cluster(['a']);
  const restart = async () => {
    await a.stop();
    await pass(10 * minute);
    a.start();
    await pass(10 * minute);
  };
  see(cause('eu'));
  await pass(4);
  await restart();
  await restart();
  see();
  a.isInformed = false;
  await restart();
  assert.deepEqual(story(), ['a: eu warning'], 'unknown servers are no recovery');
  a.isInformed = true;
  await pass(2 * minute);
  await restart();
  assert.deepEqual(story(), ['a: eu warning', 'a: eu resolved']);
});

test('the next rank sends if a delivery fails', async () => {
  const {
    nodes: [a],
    see,
    pass,
    story,
    messages,
  } = cluster(['a', 'b', 'c']);
  a.outcome = { kind: 'rejected', reason: 'connection refused' };
  see(cause('eu'));
  await pass(minute);
  assert.deepEqual([story(), messages[0]?.second, a.webhook()?.error], [['b: eu warning'], 22, 'connection refused']);
});

test('a message that may have arrived is repeated with its id, or resolved', async () => {
  const {
    nodes: [a],
    see,
    pass,
    story,
    messages,
  } = cluster(['a']);
  a.outcome = { kind: 'unclear', reason: 'no answer' };
  see(cause('eu'));
  await pass(30);
  assert.ok(messages.length > 1);
  assert.equal(new Set(messages.map(({ body }) => body.id)).size, 1);
  see();
  a.outcome = { kind: 'accepted' };
  await pass(10 * minute);
  assert.deepEqual([...new Set(story())], ['a: eu warning', 'a: eu resolved']);
});

test('each side of a partition sends, and nothing more after it', async () => {
  const { network, see, pass, story, messages } = cluster(['a', 'b']);
  network.isCut = () => true;
  see(cause('eu'));
  await pass(minute);
  assert.deepEqual([messages[0]?.second, messages[1]?.second], [12, 12], 'a peer that gives no response, as an old one, has no rank');
  network.isCut = () => false;
  await pass(10 * minute);
  see();
  await pass(10 * minute);
  assert.deepEqual(story(), ['a: eu warning', 'b: eu warning', 'a: eu resolved']);
});

test('a cause stays firing while any overwatch sees it, also one behind another', async () => {
  const {
    nodes: [, b, c],
    network,
    pass,
    story,
  } = cluster(['a', 'b', 'c']);
  network.isCut = (from, to) => from === 'a' && to === 'c';
  [b.sees, c.sees] = [[cause('eu', 1)], [cause('eu', 2)]];
  await pass(15 * minute);
  const before = story();
  assert.deepEqual([before.length <= 2, before.at(-1)], [true, 'c: eu critical']);
  [b.sees, c.sees] = [[], []];
  await pass(10 * minute);
  assert.deepEqual(story(), [...before, 'a: eu resolved']);
});

test('limits the records, and forgets them after a day', async () => {
  const {
    nodes: [a],
    see,
    pass,
    messages,
  } = cluster(['a']);
  const records = () => a.stored?.webhooks[0]?.causes.length;
  for (const round of [1, 2, 3]) {
    see(...Array.from({ length: 250 }, (_, index) => cause(`${round}-${index}`)));
    await pass(minute);
    see();
    await pass(6 * minute);
  }
  assert.deepEqual([messages.length, messages[0]?.body.causes.at(-1).text], [6, '50 more failures. See "opengslb status".']);
  assert.equal(records(), sentLimits.recordsMax);
  // The alert for the further failures flaps, so its recovery waits longer.
  await pass(10 * minute);
  await a.stop();
  await pass(24 * hour);
  a.start();
  see(cause('eu'));
  await pass(minute);
  assert.equal(records(), 1);
});

test('escapes text for chats', async () => {
  const { see, pass, messages } = cluster(['a'], 'slack');
  see(cause('eu', 2));
  await pass(minute);
  see();
  await pass(2 * minute);
  assert.deepEqual(
    messages.map(({ body }) => body.text),
    [
      '🔴 eu &lt;!channel&gt; fails. (reported by a) (runbook: opengslb manual runbooks/no-healthy-server)',
      '🟢 eu works again after 1m. Nothing needs to be done. (reported by a)',
    ],
  );
});

test('repeats alerts for Alertmanager, and ends each with its own labels', async () => {
  const { see, pass, messages } = cluster(['a'], 'alertmanager');
  for (const level of [1, 2, 0] as const) {
    see(cause('eu', level));
    await pass(3 * minute);
  }
  const lines = messages.flatMap(({ second, body }) =>
    body.map(({ labels, endsAt }: { labels: object; endsAt: string }) => {
      return `${Object.values(labels).join(' ')} ${Date.parse(endsAt) > start + second * 1_000 ? 'firing' : 'ended'}`;
    }),
  );
  assert.ok(lines.length > 6);
  assert.deepEqual(
    lines.filter((line, index) => line !== lines[index - 1]),
    ['Failover warning eu firing', 'Failover warning eu ended', 'NoHealthyServer critical eu firing', 'NoHealthyServer critical eu ended'],
  );
});

test('a lost standby does not hide a failover with the same key, which ends its alert', async () => {
  const { see, pass, messages } = cluster(['a'], 'alertmanager');
  see(cause('app', 1, 1, { event: 'no_standby' }));
  await pass(20);
  see(cause('app'));
  await pass(20);
  assert.deepEqual(
    messages.at(-1).body.map(({ labels }) => labels.alertname),
    ['NoStandby', 'Failover'],
  );
});

const labelsIn = (messages) => new Set(messages.flatMap(({ body }) => body.map(({ labels }) => Object.values(labels).join(' '))));

test('an alert keeps its labels through changes of zones and settings, a restart and another sender', async () => {
  const { nodes, see, pass, messages } = cluster(['a', 'b'], 'alertmanager', { alert_labels: { team: 'sre' } });
  for (const node of nodes) node.zones = ['example.net', 'example.com'];
  see(cause('eu'));
  await pass(minute);
  for (const node of nodes) {
    await node.stop();
    node.webhooks = [{ ...node.webhooks[0], alert_labels: { installation: 'production' } }];
    node.zones = ['a.example'];
    node.start();
  }
  await nodes[0].stop();
  await pass(2 * minute);
  see();
  await pass(2 * minute);
  assert.deepEqual(labelsIn(messages.splice(0)), new Set(['example.com sre Failover warning eu']));
  see(cause('eu'));
  await pass(minute);
  assert.deepEqual(labelsIn(messages), new Set(['production Failover warning eu']));
});

test('each installation resolves only its own alert in PagerDuty', async () => {
  const keys = [];
  for (const zone of ['example.com', 'example.net']) {
    const { nodes, see, pass, messages } = cluster(['a'], 'pagerduty');
    nodes[0].zones = [zone];
    see(cause('eu'));
    await pass(minute);
    nodes[0].zones = [];
    see();
    await pass(2 * minute);
    keys.push(...messages.map(({ body }) => body.dedup_key));
  }
  assert.deepEqual([keys, new Set(keys).size], [[keys[0], keys[0], keys[2], keys[2]], 2]);
});

const vantage = (name: string) => `problem:vantage-point-unreachable:vantage point ${name} unreachable`;

test('only a webhook with `problems` receives other problems than causes, once for each code and subject', async () => {
  const lookups = { vantagePoints: ['va', 'vb'].map((name) => ({ name, error: 'timeout' })), clockOffsetSeconds: 90 };
  async function messagesOf(settings: object) {
    const { nodes, see, pass, story, messages } = cluster(['a', 'b'], 'json', settings);
    see(cause('eu'));
    for (const node of nodes) Object.assign(node, { facts: lookups, state: problemCases['servers-failed'].state() });
    await pass(5 * minute);
    for (const node of nodes) node.facts = {};
    await pass(5 * minute);
    return { story: story(), last: messages[0].body.causes.at(-1) };
  }
  assert.deepEqual((await messagesOf({})).story, ['a: eu warning']);
  const { story, last } = await messagesOf({ problems: true });
  assert.deepEqual(story, [
    `a: eu warning, ${vantage('va')} warning, ${vantage('vb')} warning`,
    `a: ${vantage('va')} resolved, ${vantage('vb')} resolved`,
  ]);
  assert.deepEqual([last.kind, last.event], ['problem', 'problem']);
  assert.match(
    last.text,
    /^Vantage point vb is unreachable\. This does not affect visitors\. Start the .* Details: vantage point vb unreachable: timeout \(at a\)\.$/,
  );
  assert.equal(last.runbook, `docs/${problemRules['vantage-point-unreachable'].runbook}`);
});

test('sends no problem of a start before the servers are checked', async () => {
  const { nodes, pass, story } = cluster(['a'], 'json', { problems: true });
  Object.assign(nodes[0], { isInformed: false, facts: { unready: ['no checks'] } });
  await pass(2 * minute);
  assert.deepEqual(story(), []);
  nodes[0].isInformed = true;
  await pass(minute);
  assert.deepEqual(story(), ['a: problem:node-not-ready@a critical']);
});

const failingWebhooks = (...names: string[]) => ({ webhooks: names.map((name) => ({ name, error: 'status 500' })) });
const webhookKey = (node: string, name: string) => `problem:webhook-failing@${node}:webhook ${name}`;

test('a second subject and a second node have alerts of their own', async () => {
  const { nodes, pass, story } = cluster(['a', 'b'], 'json', { problems: true });
  for (const [node, names] of [
    [0, ['one']],
    [0, ['one', 'two']],
    [1, ['one']],
    [0, ['two']],
  ] as const) {
    nodes[node].facts = failingWebhooks(...names);
    await pass(3 * minute);
  }
  assert.deepEqual(story(), [
    `a: ${webhookKey('a', 'one')} warning`,
    `a: ${webhookKey('a', 'two')} warning`,
    `b: ${webhookKey('b', 'one')} warning`,
    `a: ${webhookKey('a', 'one')} resolved`,
  ]);
});

test('while a rule throws, causes are sent and open problems stay open, also after a restart', async () => {
  const { nodes, see, pass, story } = cluster(['a'], 'json', { problems: true });
  const [node] = nodes;
  node.facts = failingWebhooks('one');
  await pass(minute);
  await node.stop();
  node.facts = { webhooks: null };
  node.start();
  see(cause('eu'));
  await pass(10 * minute);
  const fault = 'problem:problems-incomplete@a';
  assert.deepEqual(story(), [`a: ${webhookKey('a', 'one')} warning`, `a: eu warning, ${fault} warning`]);
  node.facts = {};
  await pass(2 * minute);
  assert.deepEqual(story().slice(2), [`a: ${webhookKey('a', 'one')} resolved, ${fault} resolved`]);
});

const lostPeer = { node: 'a', peers: [peer('b', { connection: 'unreachable', error: 'timeout' })] };
const lostKey = 'problem:peer-unreachable:peer b';

test('a loss of protection waits for its grace period, and then stays open across restarts', async () => {
  const { nodes, pass, story, messages } = cluster(['a']);
  const [node] = nodes;
  for (const facts of [lostPeer, {}, lostPeer, { ...lostPeer, delays: [{ message: 'late', remedy: 'wait' }] }]) {
    assert.deepEqual(story(), []);
    node.facts = facts;
    await pass(10 * minute);
  }
  await node.stop();
  node.start();
  await pass(30 * minute);
  node.facts = {};
  await pass(2 * minute);
  assert.deepEqual(story(), [`a: ${lostKey} warning`, `a: ${lostKey} resolved`]);
  assert.match(
    messages[0]?.body.causes[0].text,
    /^The nameserver on b does not respond, so only that on a is left\. This does not affect visitors yet, but the next failure may\. Start/,
  );
});

test('with `problems`, a lost peer does not wait', async () => {
  const { nodes, pass, story } = cluster(['a'], 'json', { problems: true });
  nodes[0].facts = lostPeer;
  await pass(20);
  assert.deepEqual(story(), [`a: ${lostKey} warning`]);
});

test('what each overwatch sees for itself is one message, and a webhook is not told of its own failure', async () => {
  const { nodes, pass, story } = cluster(['a', 'b']);
  for (const node of nodes) node.facts = failingWebhooks('chat', 'mail');
  await pass(hour);
  nodes[0].facts = {};
  await pass(30 * minute);
  assert.deepEqual(story(), [`a: ${webhookKey('a', 'mail')} warning`]);
  nodes[1].facts = {};
  await pass(2 * minute);
  assert.deepEqual(story().slice(1), [`a: ${webhookKey('a', 'mail')} resolved`]);
});

const withOutlier = () => given.stateOf(...healthyPair(), ...illness([given.a]));
const outlierKey = `problem:server-outlier:server ${given.a}`;

test('a failed server that becomes an outlier is one incident, and so is the reverse', async () => {
  for (const [steps, key] of [
    [['failed', 'failed outlier', 'outlier'], given.a],
    [['outlier', 'failed outlier', 'failed'], outlierKey],
  ] as const) {
    const { nodes, see, pass, story } = cluster(['a']);
    for (const step of [...steps, 'well']) {
      assert.ok(story().length <= 1, step);
      see(...(step.includes('failed') ? [cause(given.a)] : []));
      nodes[0].state = step.includes('outlier') ? withOutlier() : healthyState();
      await pass(5 * minute);
    }
    assert.deepEqual(story(), [`a: ${key} warning`, `a: ${key} resolved`]);
  }
});

test('an outlier is not hidden by the failure of another host, or for long by one that has ended', async () => {
  const { nodes, see, pass, story } = cluster(['a']);
  see(cause(given.a), cause(given.b));
  nodes[0].state = withOutlier();
  await pass(5 * minute);
  see(cause(given.b));
  await pass(20 * minute);
  assert.deepEqual(story().slice(1), [`a: ${outlierKey} warning`]);
});

test('a forgotten drain is a notice, which every webhook receives', async () => {
  for (const settings of [{}, { problems: true }]) {
    const { nodes, pass, story } = cluster(['a'], 'json', settings);
    nodes[0].state = problemCases['server-still-drained'].state();
    await pass(minute);
    assert.deepEqual(story(), [`a: problem:server-still-drained:server ${given.b} warning`]);
  }
});

test('an outage that the webhook has missed is one summary for the group', async () => {
  const { nodes, see, pass, messages } = cluster(['a', 'b']);
  for (const node of nodes) node.outcome = { kind: 'rejected', reason: 'refused' };
  see(cause('eu', 2));
  await pass(minute);
  see();
  await pass(5 * minute);
  for (const node of nodes) node.outcome = { kind: 'accepted' };
  await pass(20 * minute);
  const found = messages.flatMap(({ body }) =>
    body.causes.map((each) => `${each.key} ${each.status} ${each.severity} ${each.outage_seconds}`),
  );
  assert.deepEqual(found, ['eu resolved critical 60']);
});

test('a crash loop is reported at its second crash, although each is shorter than the wait', async () => {
  const { see, pass, messages } = cluster(['a']);
  for (let round = 0; round < 3; round++) {
    see(cause('eu'));
    await pass(6);
    see();
    await pass(10);
  }
  assert.deepEqual(
    messages.map(({ second }) => second),
    [18],
  );
});

test('a missed outage in which the overwatch reached no server has a summary too, if visitors were affected', async () => {
  for (const level of [1, 2] as const) {
    const { nodes, see, pass, messages } = cluster(['a']);
    nodes[0].outcome = { kind: 'rejected', reason: 'refused' };
    see(cause('view:a', level, 1, { kind: 'view' }));
    await pass(minute);
    see();
    await pass(5 * minute);
    nodes[0].outcome = { kind: 'accepted' };
    await pass(20 * minute);
    assert.equal(messages.length, level - 1);
  }
});

test('an outage that a peer has reported, or that outlasts the failure of the webhook, has no summary', async () => {
  for (const failing of [1, 2]) {
    const { nodes, see, pass, story } = cluster(['a', 'b']);
    for (const node of nodes.slice(0, failing)) node.outcome = { kind: 'rejected', reason: 'refused' };
    see(cause('eu'));
    await pass(minute);
    for (const node of nodes) node.outcome = { kind: 'accepted' };
    await pass(5 * minute);
    see();
    await pass(10 * minute);
    assert.deepEqual(
      story().map((line) => line.slice(3)),
      ['eu warning', 'eu resolved'],
    );
  }
});

test('with a least severity, a warning sends nothing, and a critical cause that becomes one is resolved', async () => {
  const { see, pass, story } = cluster(['a'], 'json', { min_severity: 'critical' });
  for (const level of [1, 2, 1] as const) {
    see(cause('eu', level));
    await pass(5 * minute);
  }
  assert.deepEqual(story(), ['a: eu critical', 'a: eu resolved']);
});

test('resolves an open alert after a stop of days, which a clock that is ahead resembles', async () => {
  const {
    nodes: [a],
    see,
    pass,
    story,
  } = cluster(['a']);
  see(cause('eu'));
  await pass(minute);
  await a.stop();
  see();
  await pass(48 * hour);
  a.start();
  await pass(10 * minute);
  assert.deepEqual(story(), ['a: eu warning', 'a: eu resolved']);
});
