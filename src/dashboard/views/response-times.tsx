/** How long the health checks of each server took, by phase, and which of them failed, until the moment of the page. */

import { useMemo } from 'preact/hooks';
import type { Explanation } from '../../history/explanation.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { checksByServer, type ServerChecks } from '../parts/chart-steps.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { useLoaded } from '../parts/loaded.ts';
import { StatusMark, VerdictMark } from '../parts/marks.tsx';
import { msText, msTickText } from '../parts/monitor-elements.tsx';
import { useTick } from '../parts/tick.ts';
import { Legend, TimeChart } from '../parts/time-chart.tsx';
import { countText } from '../parts/time-text.ts';

const chartsMax = 9;
const heightPx = 120;
/** The node reads its log for the results. */
const refreshMs = 5_000;
/** The scale ends above this share of the results, so that a few slow ones do not flatten the others. */
const shownShare = 0.98;

/** From the bottom to the top of the chart. */
const phases = [
  { name: 'Connect', color: 'var(--phase-connect)' },
  { name: 'TLS', color: 'var(--phase-tls)' },
  { name: 'First byte', color: 'var(--phase-first_byte)' },
];

export function ResponseTimes({ explanation: { name: service, candidates } }: { readonly explanation: Explanation }) {
  const statuses = candidates.flatMap(({ servers }) => servers.map(({ health }) => health.status)).join();
  const verdicts = new Map(
    candidates.flatMap(({ servers, comparison }) => servers.map(({ address, port }) => [endpointText(address, port), comparison?.verdict])),
  );
  const { source, address } = useDashboard();
  const tick = useTick(refreshMs);
  const dependencies = [address.at, statuses, address.at === undefined && tick];
  const { value: checks } = useLoaded(() => source.checks(service, address.at), service, dependencies);
  const all = useMemo(() => checksByServer(checks ?? []), [checks]);
  if (all.length === 0) return null;
  const shown = all.slice(0, chartsMax).sort((a, b) => a.server.localeCompare(b.server, 'en', { numeric: true }));
  const steps = shown.flatMap((each) => each.steps);
  const layers = phases.map((phase, index) => (steps.some(({ values }) => values?.[index]) ? phase : undefined));
  const slow = shown.some((each) => each.slow > 0) ? { name: 'Slow or late', color: 'var(--degraded)' } : undefined;
  const durations = steps.flatMap(({ values }) => values?.reduce((sum, ms) => sum + ms) ?? []).sort((a, b) => a - b);
  const scales = {
    from: Math.min(...steps.map(({ from }) => from)),
    to: Math.max(...steps.map(({ to }) => to)),
    highest: Math.max(1, 1.3 * (durations[Math.floor(durations.length * shownShare)] ?? 0)),
  };
  return (
    <section class="card">
      <header class="section">
        <h2>Response times of health checks</h2>
        <Legend entries={[...layers, slow, { name: 'Failed check', color: 'var(--down)' }]} />
      </header>
      <div class="charts">
        {shown.map((each) => (
          <figure key={each.server}>
            <figcaption>
              <code>{each.server}</code> <VerdictMark verdict={verdicts.get(each.server)} /> <Result {...each} />
            </figcaption>
            <TimeChart
              label={`Response times of ${each.server}`}
              layers={layers}
              steps={each.steps}
              {...scales}
              heightPx={heightPx}
              valueText={msText}
              tickText={msTickText}
            />
          </figure>
        ))}
      </div>
      {all.length > chartsMax && (
        <p class="more">
          {chartsMax} of {all.length} servers: those with failed checks, then the slowest
        </p>
      )}
    </section>
  );
}

function Result({ error, failed, slow, looks, meanMs }: ServerChecks) {
  if (error !== undefined || meanMs === undefined)
    return (
      <em class="critical">
        <StatusMark of="unhealthy" /> {error}
      </em>
    );
  return (
    <span>
      {failed > 0 && <em class="critical">{countText(failed, 'failed check')}, </em>}
      {slow > 0 && `${slow} slow, `}
      {looks > 0 && `${countText(looks, 'closer look')}, `}mean {msText(meanMs)}
    </span>
  );
}
