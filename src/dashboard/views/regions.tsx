/** All regions, each with its status and why, its servers, its share of the traffic, and its load. */
import type { RegionSummary } from '../../history/region-summaries.ts';
import { firstThree } from '../../projections/problems/words.ts';
import { useRegionLabel } from '../hosts/places.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, PageLink } from '../parts/elements.tsx';
import { useLoaded } from '../parts/loaded.ts';
import { Headline, Pending, Pill, useRows } from '../parts/page-elements.tsx';
import { PastNotices } from '../parts/past-notices.tsx';
import { regionColor } from '../parts/region-color.ts';
import { isOverloaded, RegionFigures, RegionReasons, regionTones, useUsage } from '../parts/region-figures.tsx';
import { countText } from '../parts/time-text.ts';
import { TrafficChart } from './traffic-chart.tsx';
import { TrafficMoves } from './traffic-moves.tsx';

const worstFirst = Object.keys(regionTones);

export function RegionsPage() {
  const { source, address, revision } = useDashboard();
  const { value, error } = useLoaded(() => source.regions(address.at, false), 'regions', [address.at, revision]);
  const usage = useUsage();
  const labelOf = useRegionLabel();
  const regions = value?.regions.toSorted((a, b) => worstFirst.indexOf(a.status) - worstFirst.indexOf(b.status)) ?? [];
  const [shown, more] = useRows(regions);
  if (value === undefined) return <Pending error={error} />;
  const names = value.regions.map(({ name }) => name);
  // Overload is no status, because the log does not contain it.
  const overloaded = regions.filter((region) => isOverloaded(usage.loadOf(region))).map(({ name }) => labelOf(name));
  const worst = regions[0]?.status ?? 'empty';
  const isOnlyOverloaded = overloaded.length > 0 && worst === 'healthy';
  return (
    <>
      {error !== undefined && <Failure error={error} />}
      <PastNotices of={value} />
      <Headline
        tone={isOnlyOverloaded ? 'warning' : regionTones[worst]}
        text={isOnlyOverloaded ? `Above capacity: ${firstThree(overloaded)}` : headline(regions, labelOf)}
      >
        <p>{usage.note}</p>
      </Headline>
      <section class="regions">
        {shown.map((region) => (
          <article key={region.name} class={`card ${regionTones[region.status]}`}>
            <header class="section">
              <h2>
                <span class="swatch" style={{ background: regionColor(names, region.name) }} />
                <PageLink to={{ page: 'regions', region: region.name }} text={labelOf(region.name)} />
              </h2>
              <p>
                {countText(region.host_count, 'address', 'addresses')}, {countText(region.names, 'name')}
              </p>
              <Pill tone={regionTones[region.status]} text={region.status} />
            </header>
            <RegionFigures region={region} names={names} usage={usage} />
            <RegionReasons region={region} at={value.at} />
          </article>
        ))}
      </section>
      {more}
      <TrafficChart />
      <TrafficMoves regions={names} />
    </>
  );
}

/** `regions`: the worst first. */
function headline(regions: readonly RegionSummary[], labelOf: (region: string) => string): string {
  const status = regions[0]?.status;
  const worst = regions.filter((region) => region.status === status).map(({ name }) => labelOf(name));
  if (status === undefined) return 'There is no region';
  const isOne = worst.length === 1;
  const several = worst.length === regions.length ? 'All regions' : `${worst.length} regions`;
  const subject = isOne ? worst[0] : several;
  if (status === 'empty') return `${subject} ${isOne ? 'has' : 'have'} no server`;
  return `${subject} ${isOne ? 'is' : 'are'} ${status === 'unknown' ? 'not checked yet' : status}`;
}
