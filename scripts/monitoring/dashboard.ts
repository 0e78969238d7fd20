/**
 * The Grafana dashboard of config/monitoring/dashboard.json. A panel names its metric and the labels that separate its lines; the query, the
 * unit and the description follow from the definition of the metric.
 *
 *     type        query
 *     counter     sum by (labels) of the rate per second
 *     gauge       sum by (labels); with `combine`, the greatest or smallest of the sums of the nodes
 *     histogram   the 50th and 99th percentile by (labels)
 */
import { nodes } from './alerts.ts';
import type { MetricDefinition } from './metric-definitions.ts';

interface Panel {
  readonly title: string;
  /** Without the prefix `opengslb_`. */
  readonly metric: string;
  /** Labels that separate the lines. Default: none. */
  readonly by?: readonly string[];
  /** Selects series, such as `tier="healthy"`. */
  readonly where?: string;
  /** Default: lines over time. Otherwise a tile with the current value, in these `colors`. */
  readonly as?: keyof typeof colors;
  /** Replaces what follows from the metric. */
  readonly own?: { readonly query: string; readonly meaning: string };
  /** Overwatches count the same servers, so their values are not added up. Default: `sum`. */
  readonly combine?: 'max' | 'min' | 'sum';
}

/** The colors of a tile at 0, and from 1 on. */
const colors = { problem: ['green', 'red'], supply: ['red', 'green'], notice: ['green', 'blue'] } as const;
const noData = { text: 'No data', color: 'orange' };

const nodesDown = {
  query: `sum((1 - up{instance=~"$instance"}) and on (instance, job) (${nodes}))`,
  meaning: 'Nodes whose metrics Prometheus cannot read. The other panels lack their values',
};

const rows: Readonly<Record<string, readonly Panel[]>> = {
  Now: [
    { title: 'Nodes down', metric: 'app_info', as: 'problem', own: nodesDown },
    { title: 'Critical problems', metric: 'problems', where: 'severity="critical"', as: 'problem', combine: 'max' },
    { title: 'Unhealthy servers', metric: 'unhealthy_servers', as: 'problem', combine: 'max' },
    { title: 'Stale agents', metric: 'overwatch_stale_agents_total', as: 'problem', combine: 'max' },
    { title: 'Active overrides', metric: 'overwatch_overrides_active', as: 'notice', combine: 'max' },
    { title: 'Zones without key', metric: 'dnssec_zones_without_key', as: 'problem', combine: 'max' },
    { title: 'Unsynced events', metric: 'log_unsynced_events', as: 'problem', combine: 'max' },
    { title: 'Healthy servers', metric: 'overwatch_backends_healthy', as: 'supply', combine: 'min' },
  ],
  DNS: [
    { title: 'Queries by name', metric: 'dns_queries_total', by: ['domain'] },
    { title: 'Failed answers', metric: 'dns_queries_total', where: 'status="SERVFAIL"', by: ['domain', 'instance'] },
    { title: 'Answers by server', metric: 'routing_decisions_total', by: ['server'] },
    { title: 'Response time', metric: 'dns_query_duration_seconds' },
    { title: 'Dropped packets', metric: 'dns_dropped_total', by: ['reason'] },
    { title: 'Answers by client region', metric: 'routing_geo_decisions_total', by: ['region'] },
  ],
  Servers: [
    { title: 'Healthy addresses by name', metric: 'service_candidates', where: 'tier="healthy"', by: ['service'], combine: 'min' },
    { title: 'Unhealthy servers by name', metric: 'unhealthy_servers', by: ['service'], combine: 'max' },
    { title: 'Health check duration', metric: 'health_check_duration_seconds', by: ['region'] },
    { title: 'Failed health checks', metric: 'overwatch_validation_checks_total', where: 'result="failure"', by: ['service'] },
  ],
  'Agents and gossip': [
    { title: 'Seconds since the last heartbeat', metric: 'overwatch_agent_heartbeat_age_seconds', by: ['agent_id'], combine: 'max' },
    { title: 'Healthy members', metric: 'gossip_healthy_members', by: ['instance'] },
    { title: 'Rejected messages of agents', metric: 'overwatch_agent_rejections_total', by: ['reason'] },
    { title: 'Suspected members', metric: 'gossip_suspicions_total', by: ['instance'] },
  ],
  'Event log': [
    { title: 'Events', metric: 'log_events_total', by: ['type'] },
    { title: 'Size', metric: 'log_bytes', by: ['instance'] },
    { title: 'Waiting observations', metric: 'engine_waiting_observations', by: ['instance'] },
    { title: 'Delay of the export to PostgreSQL', metric: 'export_waiting_seconds', by: ['instance', 'exporter'] },
  ],
};

/** Grafana divides the width of a dashboard into 24 columns. */
const columns = 24;
// biome-ignore lint/suspicious/noTemplateCurlyInString: a variable of Grafana
const datasource = { type: 'prometheus', uid: '${datasource}' };

export function dashboardOf(definitions: ReadonlyMap<string, MetricDefinition>) {
  const panels: object[] = [];
  let y = 0;
  for (const [title, ofRow] of Object.entries(rows)) {
    panels.push({ id: panels.length + 1, type: 'row', title, collapsed: false, gridPos: { x: 0, y, w: columns, h: 1 }, panels: [] });
    y += 1;
    const isNumbers = ofRow.every(({ as }) => as !== undefined);
    const [w, h] = isNumbers ? [columns / ofRow.length, 4] : [columns / 2, 8];
    for (const [index, panel] of ofRow.entries()) {
      const gridPos = { x: (index * w) % columns, y: y + Math.floor((index * w) / columns) * h, w, h };
      panels.push({ id: panels.length + 1, gridPos, datasource, ...panelOf(panel, definitionOf(definitions, panel)) });
    }
    y += Math.ceil((ofRow.length * w) / columns) * h;
  }
  return {
    uid: 'opengslb',
    title: 'opengslb',
    tags: ['dns', 'opengslb'],
    timezone: 'utc',
    schemaVersion: 39,
    version: 1,
    editable: true,
    refresh: '30s',
    time: { from: 'now-6h', to: 'now' },
    graphTooltip: 1,
    templating: {
      list: [
        { name: 'datasource', type: 'datasource', query: 'prometheus', label: 'Data source' },
        {
          name: 'instance',
          type: 'query',
          label: 'Node',
          datasource,
          includeAll: true,
          multi: true,
          allValue: '.*',
          refresh: 2,
          query: { query: 'label_values(opengslb_app_info, instance)', refId: 'instance' },
        },
      ],
    },
    panels,
  };
}

function definitionOf(definitions: ReadonlyMap<string, MetricDefinition>, { title, metric }: Panel): MetricDefinition {
  const definition = definitions.get(`opengslb_${metric}`);
  if (definition === undefined) throw new Error(`the panel "${title}" shows opengslb_${metric}, which docs/metrics.md does not contain`);
  return definition;
}

function panelOf(panel: Panel, definition: MetricDefinition) {
  const { title, as, own } = panel;
  const description = (own ?? definition).meaning.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1');
  const defaults = { unit: unitOf(panel, definition), min: 0 };
  const targets = targetsOf(panel, definition);
  if (as === undefined) {
    const options = { legend: { displayMode: 'list', placement: 'bottom' }, tooltip: { mode: 'multi', sort: 'desc' } };
    return { title, description, type: 'timeseries', fieldConfig: { defaults, overrides: [] }, options, targets };
  }
  // Grafana gives a missing value the color of the first step, so that step must not be green.
  const steps = [{ color: noData.color, value: null }, ...colors[as].map((color, value) => ({ color, value }))];
  const mappings = [{ type: 'special', options: { match: 'null+nan', result: noData } }];
  return {
    title,
    description,
    type: 'stat',
    fieldConfig: { defaults: { ...defaults, mappings, thresholds: { mode: 'absolute', steps } }, overrides: [] },
    options: { colorMode: 'background', graphMode: 'none', reduceOptions: { calcs: ['last'] } },
    // A range query would show the last value of a dead node for hours.
    targets: targets.map((target) => ({ ...target, instant: true, range: false })),
  };
}

function unitOf({ metric }: Panel, { type }: MetricDefinition): string {
  if (metric.endsWith('_seconds')) return 's';
  if (metric.endsWith('_bytes')) return 'bytes';
  return type === 'counter' ? 'cps' : 'short';
}

function targetsOf({ metric, by = [], where, combine = 'sum', own }: Panel, { type }: MetricDefinition) {
  const name = `opengslb_${metric}`;
  const selector = `{instance=~"$instance"${where === undefined ? '' : `,${where}`}}`;
  const legend = by.map((label) => `{{${label}}}`).join(' ');
  const target = (expr: string, legendFormat: string, index = 0) => ({
    refId: String.fromCharCode(65 + index),
    datasource,
    expr,
    legendFormat,
  });
  const grouped = (...labels: readonly string[]) => (labels.length === 0 ? '' : ` by (${labels.join(', ')})`);
  if (own !== undefined) return [target(own.query, 'all')];
  if (type === 'counter') return [target(`sum${grouped(...by)} (rate(${name}${selector}[$__rate_interval]))`, legend || 'all')];
  const ofNodes = combine === 'sum' ? `${name}${selector}` : `sum${grouped(...new Set(['instance', ...by]))} (${name}${selector})`;
  if (type === 'gauge') return [target(`${combine}${grouped(...by)} (${ofNodes})`, legend || 'all')];
  return [0.5, 0.99].map((quantile, index) =>
    target(
      `histogram_quantile(${quantile}, sum${grouped(...by, 'le')} (rate(${name}_bucket${selector}[$__rate_interval])))`,
      `${legend} p${quantile * 100}`.trim(),
      index,
    ),
  );
}
