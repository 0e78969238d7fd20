/** Everything that happened until the moment of the page, with a filter. */
import { useState } from 'preact/hooks';
import { type Cause, causesOf, entriesUntil, hasText, markOfCause } from '../parts/causes.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { ServiceLink } from '../parts/elements.tsx';
import { Recomputed } from '../parts/recomputed.tsx';
import { countText, durationText } from '../parts/time-text.ts';
import { ChangeList } from './change-list.tsx';

const rowsAtOnce = 50;
const outagesMax = 5;

const kinds = [
  ['all', 'Everything', () => true],
  ['critical', 'Outages', (cause: Cause) => markOfCause(cause)[0] === 'critical'],
  ['requests', 'By people and tools', ({ by }: Cause) => by !== undefined],
] as const;

export function TimelinePage() {
  const { address, period } = useDashboard();
  const { timeline } = period;
  const [text, setText] = useState('');
  const [kind, setKind] = useState<string>('all');
  const [rows, setRows] = useState(rowsAtOnce);
  if (timeline === undefined) return <p class="loading">Loading</p>;
  const causes = causesOf(entriesUntil(period, address.at));
  const isOfKind = kinds.find(([name]) => name === kind)?.[2] ?? (() => true);
  const found = causes.filter((cause) => isOfKind(cause) && hasText(cause, text.trim().toLowerCase()));
  const outages = timeline.services.filter((service) => service.outages > 0).sort((a, b) => b.without_healthy_ms - a.without_healthy_ms);
  return (
    <>
      {timeline.recomputed?.map((each) => (
        <Recomputed key={each.since} of={each} />
      ))}
      <section class="summary">
        <h1>
          {countText(causes.length, 'change')} in {durationText((address.at ?? period.to) - period.from)}
        </h1>
        {address.at === undefined && outages.length > 0 && (
          <ul class="outages">
            {outages.slice(0, outagesMax).map(({ service, outages: count, without_healthy_ms: ms }) => (
              <li key={service}>
                <ServiceLink name={service} /> had no healthy server for {durationText(ms)}
                {count > 1 && `, in ${count} outages`}
              </li>
            ))}
          </ul>
        )}
      </section>
      <section>
        <header class="section">
          <fieldset class="choice" aria-label="Kind of change">
            {kinds.map(([name, label]) => (
              <button type="button" key={name} aria-pressed={kind === name} onClick={() => setKind(name)}>
                {label}
              </button>
            ))}
          </fieldset>
          <input
            type="search"
            placeholder="Service, address or reason"
            aria-label="Filter changes"
            value={text}
            onInput={({ currentTarget }) => setText(currentTarget.value)}
          />
        </header>
        <ChangeList causes={found.slice(0, rows)} withService />
        {found.length > rows && (
          <button type="button" class="more" onClick={() => setRows(rows + rowsAtOnce)}>
            Show {Math.min(rowsAtOnce, found.length - rows)} more of {found.length.toLocaleString('en')}
          </button>
        )}
        {timeline.omitted > 0 && <p class="more">{countText(timeline.omitted, 'earlier change')} not listed: choose a shorter period.</p>}
      </section>
    </>
  );
}
