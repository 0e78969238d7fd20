/** Queries per second by region over the period of the time bar, summed over all overwatches. */
import { useContext, useMemo } from 'preact/hooks';
import type { TrafficHistory } from '../../history/traffic/shapes.ts';
import { unrecordedText } from '../../history/traffic/unrecorded-text.ts';
import { useRegionLabel } from '../hosts/places.ts';
import { chartStepAt, rateText, trafficSteps } from '../parts/chart-steps.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure } from '../parts/elements.tsx';
import { useLoaded } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import { regionColor } from '../parts/region-color.ts';
import { SituationContext } from '../parts/situation.ts';
import { useTick } from '../parts/tick.ts';
import { Legend, TimeChart } from '../parts/time-chart.tsx';
import { fullTimeText } from '../parts/time-text.ts';

interface TrafficChartProps {
  /** Only the queries for this service. */
  readonly service?: string;
  /** Only the queries that were answered with servers of this region. */
  readonly region?: string;
}

const stepsMax = 180;
const heightPx = 200;
const refreshMs = 5_000;

/** A card with its own heading. Nothing for a recording or a zone at its provider, which have no queries. */
export function TrafficChart({ service, region }: TrafficChartProps) {
  const { source, address, period } = useDashboard();
  const labelOf = useRegionLabel();
  const live = source.features.zone_at_provider ? undefined : source.live;
  const query = { from: new Date(period.from).toISOString(), steps: stepsMax, service };
  const { value: traffic, error } = useLoaded(async () => live?.call('GET /traffic/history', { query }), service ?? '', [
    period.from,
    useTick(refreshMs),
  ]);
  const { overview } = useContext(SituationContext);
  // Most pages load no overview of an earlier moment, and a moment before the log has none.
  const recorded = address.at === undefined ? undefined : [...new Set(traffic?.steps.flatMap((step) => Object.keys(step.regions)))];
  const all = overview?.regions ?? recorded;
  if (live === undefined) return null;
  const { included = [], missing = [] } = traffic?.overwatches ?? {};
  const unrecorded = [...new Set(traffic?.steps.flatMap((step) => step.unrecorded))].sort();
  const ifComplete = unrecorded.length > 0 ? '' : 'all ';
  const counted = missing.length > 0 ? `${included.length} of ` : ifComplete;
  return (
    <section class="card traffic">
      <header class="section">
        <h2>Queries per second</h2>
        <p>
          {region === undefined ? 'by the region in the answer' : `answered with ${labelOf(region)}`}
          {included.length + missing.length > 1 && `, on ${counted}${included.length + missing.length} overwatches`}
        </p>
      </header>
      {error !== undefined && <Failure error={error} />}
      {traffic !== undefined && all !== undefined && <Rates traffic={traffic} regions={all} region={region} />}
      {(traffic === undefined || all === undefined) && error === undefined && <p class="loading no-chart">Loading</p>}
      {missing.map(({ name, reason }) => (
        <p key={name} class="missing">
          <StatusMark of="warning" /> The queries of <b>{name}</b> are missing: {reason}
        </p>
      ))}
      {unrecorded.length > 0 && (
        <p class="missing">
          <StatusMark of="warning" /> Shaded steps have <b>{unrecordedText(unrecorded)}</b>, or only a part. Queries answered there are not
          counted.
        </p>
      )}
    </section>
  );
}

interface RatesProps {
  readonly traffic: TrafficHistory;
  readonly regions: readonly string[];
  readonly region: string | undefined;
}

function Rates({ traffic, regions, region }: RatesProps) {
  const { source, address, period, open } = useDashboard();
  const labelOf = useRegionLabel();
  const { names, steps, now } = useMemo(() => {
    const names = region === undefined ? [...new Set(traffic.steps.flatMap((step) => Object.keys(step.regions)))].sort() : [region];
    return { names, steps: trafficSteps(traffic, names), now: source.now() };
  }, [traffic, region]);
  if (!steps.some(({ values }) => values?.some((rate) => rate > 0))) return <p class="more">No queries were recorded in this period.</p>;
  // A failed query has no region.
  const failed = region === undefined ? [{ name: 'failed', color: 'var(--down)' }] : [];
  const layers = [...names.map((name) => ({ name: labelOf(name), color: regionColor(regions, name) })), ...failed];
  const { values } = (address.at === undefined ? steps.at(-1) : chartStepAt(steps, address.at)) ?? {};
  const entries = layers.map((layer, index) => ({ ...layer, value: values === undefined ? 'no data' : rateText(values[index] ?? 0) }));
  return (
    <>
      <TimeChart
        label={`Queries per second since ${fullTimeText(period.from)}`}
        layers={layers}
        steps={steps}
        from={period.from}
        to={Math.min(now, Date.parse(traffic.to))}
        heightPx={heightPx}
        valueText={rateText}
        tickText={rateText}
        moment={address.at}
        onMoment={(at) => open({ at })}
      />
      <Legend entries={entries} />
    </>
  );
}
