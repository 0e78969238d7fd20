/** The monitors of a monitor node: problems first, then by group, each with its history and uptime. */

import { useMemo, useState } from 'preact/hooks';
import { uptimeText } from '../../../history/uptime/uptime-strip.ts';
import { Search } from '../../parts/controls.tsx';
import { useDashboard } from '../../parts/dashboard-context.ts';
import { Failure, PageLink } from '../../parts/elements.tsx';
import { useLoaded } from '../../parts/loaded.ts';
import { ConditionMark, conditionText, leaseTexts, msText, PeriodChoice, Strip, useUptimePeriod } from '../../parts/monitor-elements.tsx';
import { conditionOf, type Monitor, monitorSectionsOf, monitorsHeadline, runsChecks } from '../../parts/monitor-list.ts';
import { Pending } from '../../parts/page-elements.tsx';
import type { ResponseTo } from '../../sources/routes.ts';
import { MonitorNodeFindings } from '../findings.tsx';

type Uptimes = ResponseTo<'GET /uptime'>;

type History = Uptimes['monitors'][number] & Pick<Uptimes, 'from' | 'to'>;

const rowsAtOnce = 100;
/** The history of all monitors costs the node more than their statuses, and changes slowly. */
const revisionsPerHistory = 3;

export function MonitorsPage() {
  const { source, revision, address } = useDashboard();
  const { query } = useUptimePeriod();
  const { value, error } = useLoaded(async () => source.live?.call('GET /monitors'), 'monitors', [revision]);
  const uptimes = useLoaded(async () => source.live?.call('GET /uptime', { query }), query.from, [
    Math.floor(revision / revisionsPerHistory),
  ]);
  const histories = useMemo(() => {
    const { from = '', to = '', monitors = [] } = uptimes.value ?? {};
    return new Map(monitors.map((history) => [history.id, { ...history, from, to }]));
  }, [uptimes.value]);
  const [rows, setRows] = useState(rowsAtOnce);
  if (value === undefined) return <Pending error={error} />;
  const { monitors, lease } = value;
  const isCurrent = error === undefined && runsChecks(lease);
  const whyNotCurrent = lease.state === 'standby' ? 'This node is a standby' : 'No current statuses';
  const { search = '' } = address;
  const sections = monitorSectionsOf(monitors, isCurrent, search);
  let found = 0;
  return (
    <>
      <section class="summary">
        <h1>{isCurrent ? monitorsHeadline(monitors) : whyNotCurrent}</h1>
        <p class="of">{error?.message ?? leaseTexts[lease.state](lease.holder)}</p>
        {error === undefined && <MonitorNodeFindings />}
        {error === undefined && uptimes.error !== undefined && <Failure error={uptimes.error} />}
        <div class="tools">
          <Search aria-label="Search" placeholder="Search name, URL, group, label or status" />
          <PeriodChoice />
        </div>
      </section>
      {sections.map(({ title, monitors: members }, index) => {
        const shown = members.slice(0, Math.max(0, rows - found));
        found += members.length;
        if (shown.length === 0) return null;
        return (
          <section key={index} class="monitors" aria-label={title}>
            <h2>
              {title} <small>{members.length.toLocaleString('en')}</small>
            </h2>
            <ul>
              {shown.map((monitor) => (
                <MonitorRow key={monitor.id} monitor={monitor} isCurrent={isCurrent} history={histories.get(monitor.id)} />
              ))}
            </ul>
          </section>
        );
      })}
      {found === 0 && monitors.length > 0 && <p class="more">No monitor matches the search.</p>}
      {found > rows && (
        <button type="button" class="more" onClick={() => setRows(rows + rowsAtOnce)}>
          Show more of {found.toLocaleString('en')}
        </button>
      )}
    </>
  );
}

interface MonitorRowProps {
  readonly monitor: Monitor;
  readonly isCurrent: boolean;
  /** Undefined: not loaded yet. */
  readonly history: History | undefined;
}

function MonitorRow({ monitor, isCurrent, history }: MonitorRowProps) {
  const { source, address } = useDashboard();
  const { id, name, url, last } = monitor;
  const condition = conditionOf(monitor, isCurrent);
  return (
    <li class={condition}>
      <ConditionMark of={condition} />
      <p class="name">
        <PageLink to={{ page: 'monitors', monitor: id, period: address.period }} text={name} /> {name !== url && <small>{url}</small>}
      </p>
      {history !== undefined && <Strip {...history} />}
      <span class="uptime" title="Uptime in the period">
        {history !== undefined && uptimeText(history.uptime)}
      </span>
      <small class="took" title="Duration of the newest check">
        {isCurrent && last?.ok && last.timings.total > 0 && msText(last.timings.total)}
      </small>
      {condition !== 'up' && <p class="reason">{conditionText(monitor, condition, source.now())}</p>}
    </li>
  );
}
