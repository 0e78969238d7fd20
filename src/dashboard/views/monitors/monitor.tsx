/** One monitor: its status, its uptime and response times in a period, and its incidents. */
import { dayMs } from '../../../base/values/duration.ts';
import { uptimeText } from '../../../history/uptime/uptime-strip.ts';
import { useDashboard } from '../../parts/dashboard-context.ts';
import { Failure, PageLink } from '../../parts/elements.tsx';
import { useLoaded } from '../../parts/loaded.ts';
import {
  ConditionMark,
  conditionText,
  dateText,
  leaseTexts,
  msText,
  msTickText,
  PeriodChoice,
  Strip,
  useUptimePeriod,
} from '../../parts/monitor-elements.tsx';
import { conditionOf, phases, runsChecks } from '../../parts/monitor-list.ts';
import { Pending } from '../../parts/page-elements.tsx';
import { Legend, TimeChart } from '../../parts/time-chart.tsx';
import { calendarDayText, countText, roundedDurationText } from '../../parts/time-text.ts';
import type { LiveNode } from '../../sources/history-source.ts';
import type { ResponseTo } from '../../sources/routes.ts';
import { MonitorActions, phaseNames } from './monitor-actions.tsx';

type Step = Uptime['steps'][number];

type Uptime = ResponseTo<'GET /monitors/:id/uptime'>;

type IncidentList = Pick<ResponseTo<'GET /monitors/:id/incidents'>, 'incidents' | 'total'>;

const incidentsMax = 50;

export function MonitorPage({ id, node }: { readonly id: string; readonly node: LiveNode }) {
  const { revision, address } = useDashboard();
  const { name: period, query } = useUptimePeriod();
  const params = { id };
  const current = useLoaded(() => node.call('GET /monitors/:id', { params }), id, [revision]);
  const past = useLoaded(
    () =>
      Promise.all([
        node.call('GET /monitors/:id/uptime', { params, query }),
        node.call('GET /monitors/:id/incidents', { params, query: { from: query.from } }),
      ]),
    period,
    [revision],
  );
  const back = <PageLink to={{ page: 'monitors', period: address.period }} text="All monitors" />;
  const { value: monitor, error } = current;
  if (monitor === undefined) return <Pending error={error} />;
  const { name, group, url, lease, labels } = monitor;
  const condition = conditionOf(monitor, error === undefined && runsChecks(lease));
  const failure = error ?? past.error;
  const [uptime, incidents] = past.value ?? [];
  // The status changes at a threshold, but its incident began with the first failed check.
  const since = incidents?.incidents.find(({ end, status }) => end === null && status === monitor.status)?.start ?? monitor.since;
  return (
    <>
      <section class={`summary monitor ${condition}`}>
        <p class="of">
          {back}
          {group !== null && ` / ${group}`}
        </p>
        <h1>
          <ConditionMark of={condition} /> {name}
        </h1>
        <p class="of">{[url, ...Object.entries(labels).map((pair) => pair.join('='))].join(' · ')}</p>
        <p class="reason">
          {conditionText({ ...monitor, since }, condition, node.now())}
          {!runsChecks(lease) && `. ${leaseTexts[lease.state](lease.holder)}`}
        </p>
        {failure !== undefined && <Failure error={failure} />}
        {node.role !== 'viewer' && node.limits === undefined && <MonitorActions node={node} monitor={monitor} />}
      </section>
      <section>
        <header class="section">
          <h2>History</h2>
          <PeriodChoice />
        </header>
        {uptime !== undefined && (
          <>
            <Figures uptime={uptime} expiresAt={monitor.last?.certificate_expires_at ?? null} now={node.now()} />
            <Strip strip={uptime.steps.map(letterOf).join('')} from={uptime.from} to={uptime.to} />
            <Ends {...uptime} />
          </>
        )}
      </section>
      {uptime !== undefined && <PhaseChart uptime={uptime} />}
      {incidents !== undefined && <Incidents {...incidents} />}
    </>
  );
}

/** The worst state of a step. */
function letterOf({ seconds: { down, degraded, maintenance, up } }: Step): string {
  return 'dsmu'[[down, degraded, maintenance, up].findIndex((seconds) => seconds > 0)] ?? '-';
}

function Ends({ from, to }: Pick<Uptime, 'from' | 'to'>) {
  return (
    <p class="ends">
      <small>{dateText(from)}</small> <small>{dateText(to)}</small>
    </p>
  );
}

function Figures({ uptime, expiresAt, now }: { readonly uptime: Uptime; readonly expiresAt: string | null; readonly now: number }) {
  const { seconds, response_ms: response } = uptime;
  const time = (of: number) => of >= 1 && roundedDurationText(of * 1_000);
  const leftMs = Date.parse(expiresAt ?? '') - now;
  const figures = [
    ['Uptime', uptimeText(uptime.uptime)],
    ['Down', time(seconds.down)],
    ['Degraded', time(seconds.degraded)],
    ['Maintenance', time(seconds.maintenance)],
    ['No data', time(seconds.no_data)],
    ['Median response', response !== null && msText(response.p50)],
    ['95th percentile', response !== null && msText(response.p95)],
    [`Certificate, ${expiresAt && calendarDayText(Date.parse(expiresAt))}`, expiresAt !== null && remainingText(leftMs)],
  ] as const;
  return (
    <dl class="figures">
      {figures.map(
        ([label, text]) =>
          text !== false && (
            <div key={label}>
              <dt>{label}</dt>
              <dd>{text}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

function PhaseChart({ uptime: { from, to, steps } }: { readonly uptime: Uptime }) {
  const layers = phases.map((phase) =>
    steps.some((step) => step.phases_ms?.[phase]) ? { name: phaseNames[phase], color: `var(--phase-${phase})` } : undefined,
  );
  if (layers.every((layer) => layer === undefined)) return null;
  return (
    <section>
      <header class="section">
        <h2>Response time by phase</h2>
        <p>means of whole hours or days</p>
        <Legend entries={[...layers, { name: 'Down', color: 'var(--down)' }]} />
      </header>
      <TimeChart
        label="Response time by phase"
        layers={layers}
        steps={steps.map(({ phases_ms: ms, seconds, ...step }) => ({
          from: Date.parse(step.from),
          to: Date.parse(step.to),
          values: ms === null ? undefined : phases.map((phase) => ms[phase] ?? 0),
          failure: seconds.down > 0 ? `down for ${roundedDurationText(seconds.down * 1_000)}` : undefined,
        }))}
        from={Date.parse(from)}
        to={Date.parse(to)}
        heightPx={180}
        valueText={msText}
        tickText={msTickText}
      />
    </section>
  );
}

function Incidents({ incidents, total }: IncidentList) {
  const newest = incidents.slice(0, incidentsMax);
  return (
    <section class="incidents" aria-label="Incidents">
      <h2>Incidents</h2>
      {newest.length === 0 && <p class="more">None in this period.</p>}
      <ul>
        {newest.map(({ start, end, status, cause }) => (
          <li key={start}>
            <ConditionMark of={status} />
            <span>{dateText(start)}</span>
            <span>{end === null ? `${status}, ongoing` : `${status} for ${roundedDurationText(Date.parse(end) - Date.parse(start))}`}</span>
            <p class="of">{cause}</p>
          </li>
        ))}
      </ul>
      {total > incidentsMax && <p class="more">{`The newest ${incidentsMax} of ${countText(total, 'incident')}`}</p>}
    </section>
  );
}

function remainingText(ms: number): string {
  if (ms <= 0) return 'expired';
  return ms < dayMs ? roundedDurationText(ms) : countText(Math.floor(ms / dayMs), 'day');
}
