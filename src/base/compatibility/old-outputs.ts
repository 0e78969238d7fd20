/**
 * What release 2026-12-17 returned, by place. Routes and commands that it did not have are not listed, because no program of that time
 * uses them. Sentences for people are not translated, and neither are stored formats: exports, bundles and checkpoints.
 */
import type { Translation, Translations } from './translation.ts';

const tiers = { healthy: 'fit', unknown: 'unproven', unhealthy: 'last-resort' };
const serverStatuses = { healthy: 'up', unhealthy: 'down', unknown: 'unproven' };
const parentResults = { published: 'shown', waiting: 'waits' };

const byFamily = (family: Translation): Translations => ({ A: family, AAAA: family });

const tier: Translation = { values: tiers };
const variants: Translation = { was: 'spokes' };
const families: Translation = { fields: byFamily({ fields: { tier, variants, regions: { was: 'places', fields: { variants } } } }) };
/** An answer in a timeline or in the stream. */
const shortAnswer: Translation = { fields: byFamily({ fields: { tier } }) };

const health: Translation = {
  was: 'verdict',
  fields: { status: { values: serverStatuses }, decided_by: { was: 'authority' }, causes: { was: 'because' } },
};
const server: Translation = { fields: { health } };
const servers: Translation = { fields: { servers: server } };

const service: Translation = {
  fields: {
    tiers: { fields: byFamily(tier) },
    candidates: {
      only: true,
      fields: { healthy: { was: 'fit' }, unknown: { was: 'unproven' }, unhealthy: { was: 'last-resort' }, excluded: { was: 'out' } },
    },
  },
};

const explanation: Translation = { was: 'sentence' };
const answers: Translation = {
  fields: {
    families,
    candidates: { fields: { tier, explanation, servers: server } },
    client: { fields: { explanation, families: { fields: byFamily({ fields: { variants, selected: { was: 'drawn' } } }) } } },
  },
};

const dryRun: Translation = { fields: { events: { was: 'facts' }, changes: { fields: { before: families, after: families } } } };
const serverOrDryRun: Translation = { fields: { ...server.fields, ...dryRun.fields } };

const listedAgent: Translation = { fields: { status: { values: { healthy: 'heard', unknown: 'unheard' } } } };
const agents: Translation = { fields: { agents: listedAgent } };
const agent: Translation = { fields: { ...listedAgent.fields, backends: { fields: { accepted: { was: 'held' } } } } };

const zone: Translation = {
  fields: {
    signing_key_tag: { was: 'signs' },
    next_step: { was: 'waits_for' },
    blocked_by: { was: 'held_up_by' },
    parent: { fields: { result: { was: 'verdict', values: parentResults } } },
  },
};
const dnssecStatus: Translation = {
  fields: { zones: zone, sync: { fields: { peers: { fields: { rejected_keys: { was: 'refused_keys' } } } } } },
};

/** With one name for each field, a saved event stays readable as a line of an export. */
const eventData = (fields: Translations): Translation => ({ fields: { data: { only: true, fields } } });
const event: Translation = {
  types: {
    'heartbeat.received': eventData({ heartbeats: { was: 'beats' } }),
    'configuration.applied': eventData({
      configuration: { fields: { guards: { fields: { min_healthy_servers: { was: 'min_fit_servers' } } } } },
    }),
  },
};

const reason: Translation = {
  values: {
    'agent-name-taken': 'agent-name-held',
    'agent-not-stale': 'agent-not-silent',
    'already-executed': 'already-carried-out',
    'gossip-key-rejected': 'gossip-key-refused',
    'idempotency-key-reused': 'request-key-reused',
    'key-tag-taken': 'key-tag-held',
    'no-configuration': 'nothing-to-attest',
    'too-many-commands': 'too-many-orders',
  },
};

/** The body of every error response. */
export const oldError: Translation = { fields: { reason } };

/** The status of a server, or an answer. */
const changedValue: Translation = { ...shortAnswer, values: serverStatuses };
export const oldStreamMessage: Translation = { ...event, fields: { change: { fields: { from: changedValue, to: changedValue } } } };

/** Successful responses by route, below `/api/v1`. */
export const oldResponses: Translations = {
  'GET /services': { fields: { services: service } },
  'GET /services/:service/answers': answers,
  'GET /services/:service/servers': servers,
  'POST /services/:service/servers': serverOrDryRun,
  'GET /services/:service/servers/:server': server,
  'PATCH /services/:service/servers/:server': serverOrDryRun,
  'DELETE /services/:service/servers/:server': dryRun,
  'GET /health/servers': { fields: { servers: { fields: { health, decided_by: { was: 'authority' } } } } },
  'PUT /overrides/:service/:target': dryRun,
  'DELETE /overrides/:service/:target': dryRun,
  'POST /geo/mappings': dryRun,
  'PUT /geo/mappings': dryRun,
  'DELETE /geo/mappings/:cidr': dryRun,
  'GET /overwatch/agents': agents,
  'GET /overwatch/agents/expiring': agents,
  'GET /overwatch/agents/:id': agent,
  'DELETE /overwatch/agents/:id': dryRun,
  'POST /overwatch/agents/:id/revoke': dryRun,
  'GET /dnssec/status': dnssecStatus,
  'POST /dnssec/rotate': zone,
  'POST /dnssec/ds-seen': zone,
  'POST /dnssec/abort': zone,
  'POST /config/reload': { fields: { restart_required: { was: 'need_restart' } } },
  'GET /events': { fields: { events: event } },
  'GET /events/stream': oldStreamMessage,
};

const agentStatus: Translation = { fields: { overwatches: { fields: { problem: { was: 'trouble' } } } } };
/** A reply on the control socket of an agent. */
export const oldAgentReply: Translation = {
  fields: { status: agentStatus, code: { values: { 'gossip-key-rejected': 'gossip-key-refused' } } },
};

/** A line of `dns.query_log`. */
export const oldQueryLine: Translation = { fields: { selection: { was: 'draw' } } };

const errorKind: Translation = { values: { rejected: 'refused' } };
const nodeError: Translation = { fields: { kind: errorKind, reason } };
const change: Translation = {
  fields: { results: { fields: { error: nodeError } }, dry_run: { fields: { ...dryRun.fields, error: nodeError } } },
};
const nodeStatus: Translations = { services: service, agents: listedAgent };
const demoStep: Translation = { fields: { action: { was: 'deed' } } };
const deadlineKinds = { 'agent-stale': 'agent-silent', 'idempotency-key-expires': 'request-forgotten', 'weight-step': 'bleed-step' };

/** The output of `--json` by command. */
export const oldJson: Translations = {
  status: {
    fields: {
      ...nodeStatus,
      nodes: { fields: { ...nodeStatus, error: { fields: { kind: errorKind } } } },
      differences: { fields: { versions: { fields: { value: { was: 'says' } } } } },
    },
  },
  explain: { fields: { answers, events: event } },
  'events tail': event,
  'servers list': servers,
  'servers add': change,
  'servers set': change,
  'servers remove': change,
  'overrides set': change,
  'overrides clear': change,
  drain: change,
  'drain on': agentStatus,
  'drain off': agentStatus,
  'agent status': agentStatus,
  'agents list': agents,
  'agents show': agent,
  'agents revoke': change,
  'geo set': change,
  'geo remove': change,
  'dnssec status': dnssecStatus,
  'dnssec rotate': zone,
  'dnssec ds-seen': change,
  'dnssec abort': change,
  'dnssec remove': change,
  'gossip-key install': change,
  'gossip-key use': change,
  'gossip-key remove': change,
  'context show': { fields: { source: { was: 'named_by' } } },
  replay: {
    fields: {
      recordedDigests: { was: 'attestations' },
      services: {
        fields: { answer: shortAnswer, withoutHealthyMs: { was: 'withoutFitMs' }, beforeFirstHealthyMs: { was: 'beforeFirstFitMs' } },
      },
      timeline: { fields: { from: shortAnswer, to: shortAnswer, cause: { was: 'because', fields: { kind: { values: deadlineKinds } } } } },
    },
  },
  demo: { fields: { steps: demoStep, replay: { fields: { answered: { was: 'told' } } } } },
  'demo agents': { fields: { steps: demoStep, proactive: demoStep, reactive: demoStep } },
};

export interface OldMetric {
  /** The old name. The metric is exposed under both. */
  readonly was?: string;
  /** Old names and values by label. */
  readonly labels?: Translations;
  /** Series with current label values stay beside the old ones, because the alerts and the Grafana dashboard select them. */
  readonly keepsSeries?: true;
}

const worker: Translations = { worker: { was: 'thread' } };

/** By name, without the prefix. */
export const oldMetrics: Readonly<Record<string, OldMetric>> = {
  dns_workers: { was: 'dns_threads' },
  dns_worker_crashes_total: { was: 'dns_thread_deaths_total' },
  dns_worker_received_total: { was: 'dns_thread_received_total', labels: worker },
  dns_worker_batches_total: { was: 'dns_thread_batches_total', labels: worker },
  dnssec_key_sync_unknown_peers_total: { was: 'dnssec_key_sync_strangers_total' },
  dnssec_keys_rejected_total: { was: 'dnssec_keys_refused_total' },
  dnssec_parent_queries_total: { was: 'dnssec_parent_looks_total', labels: { result: { values: parentResults } } },
  engine_queued_commands: { was: 'engine_waiting_orders' },
  overwatch_agent_enrollments_dropped_total: { was: 'overwatch_agent_greetings_passed_over_total' },
  overwatch_agent_updates_dropped_total: { was: 'overwatch_agent_orders_dropped_total' },
  overwatch_agent_messages_received_total: {
    labels: { type: { values: { hello: 'greet', enroll: 'hello', heartbeat: 'beat', leave: 'farewell' } } },
  },
  overwatch_agent_messages_sent_total: { labels: { type: { values: { challenge: 'present', accept: 'welcome', reject: 'refused' } } } },
  health_check_results_total: { labels: { result: { values: { healthy: 'success', unhealthy: 'failure' } } } },
  service_candidates: { labels: { tier }, keepsSeries: true },
};
