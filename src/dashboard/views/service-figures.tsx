/** Figures of one service: its availability in the period of the time bar, and how long its clients took to leave in past drains. */
import { servedText } from '../../history/availability/price-text.ts';
import { uptimeText } from '../../history/uptime/uptime-strip.ts';
import { AvailabilityStrip, availabilityLegend, MissingRecords, useAvailability } from '../parts/availability.tsx';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure } from '../parts/elements.tsx';
import { useCurrent } from '../parts/loaded.ts';
import { Stat } from '../parts/page-elements.tsx';
import { Legend } from '../parts/time-chart.tsx';
import { countText, momentText, roundedDurationText, spanText } from '../parts/time-text.ts';

const stripSteps = 90;

const secondsText = (seconds: number) => (seconds === 0 ? '0 s' : roundedDurationText(seconds * 1_000));

export function ServiceAvailability({ service }: { readonly service: string }) {
  const { source } = useDashboard();
  const { value: availability, error } = useAvailability([service], stripSteps);
  const [own] = availability?.services ?? [];
  return (
    <section class="card availability">
      <header class="section">
        <h2>Availability</h2>
        {availability !== undefined && (
          <p>
            {spanText(Date.parse(availability.from), Date.parse(availability.to))}
            {source.node !== '' && `, seen by ${source.node}`}
          </p>
        )}
      </header>
      {error !== undefined && <Failure error={error} />}
      {availability === undefined || own === undefined ? (
        error === undefined && <p class="loading">Loading</p>
      ) : (
        <>
          <dl class="stats">
            <Stat name="Visitors served (estimate)">{availability.served.services.map(servedText).join()}</Stat>
            <Stat name="With a healthy server">{uptimeText(own.availability)}</Stat>
            <Stat name="Without" tone={own.down_seconds > 0 && 'critical'}>
              {secondsText(own.down_seconds)}
            </Stat>
            <Stat name="With failed servers" tone={own.degraded_seconds > 0 && 'warning'}>
              {secondsText(own.degraded_seconds)}
            </Stat>
          </dl>
          <AvailabilityStrip of={availability} strip={own.strip} />
          <Legend entries={availabilityLegend} />
          <MissingRecords of={availability.served} />
          {availability.missing?.map(({ from, to }) => (
            <p key={from} class="more">
              Not counted: the changes of {spanText(Date.parse(from), Date.parse(to))} are no longer stored.
            </p>
          ))}
        </>
      )}
    </section>
  );
}

/** Only for the present, and after a drain that an agent measured. */
export function DrainDecay({ service }: { readonly service: string }) {
  const { source } = useDashboard();
  const [decay] = useCurrent('GET /drain-decay', { query: { service } })?.services ?? [];
  if (decay === undefined) return null;
  const { ttl, drains, not_reached_in_seconds: measured, last_at: lastAt } = decay;
  const unknown = measured === null ? 'unknown' : `over ${secondsText(measured)}`;
  return (
    <section class="card decay">
      <header class="section">
        <h2>How long clients take to leave</h2>
        <p>
          measured in {countText(drains, 'drain')}, last at {momentText(Date.parse(lastAt), source.now())}
        </p>
      </header>
      <dl class="stats">
        <Stat name="TTL">{secondsText(ttl)}</Stat>
        {([50, 95, 99] as const).map((percent) => {
          const seconds = decay[`p${percent}_seconds`];
          const tone = (seconds ?? measured ?? 0) > ttl && 'warning';
          return (
            <Stat key={percent} name={`${percent} % had left`} tone={tone}>
              {seconds === null ? unknown : secondsText(seconds)}
            </Stat>
          );
        })}
      </dl>
    </section>
  );
}
