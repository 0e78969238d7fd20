/** Everything that happened until the moment of the page, with a filter. */

import { useContext, useState } from 'preact/hooks';
import { dayMs } from '../../base/values/duration.ts';
import { HostsContext } from '../hosts/loaded-hosts.tsx';
import { MissingRecords } from '../parts/availability.tsx';
import { type Cause, markOfCause, timelineCausesOf, withListedChanges } from '../parts/causes.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, ServiceLink } from '../parts/elements.tsx';
import { type Loaded, useLoaded } from '../parts/loaded.ts';
import { Filters, Pill, Stat, useRows } from '../parts/page-elements.tsx';
import { Recomputed } from '../parts/past-notices.tsx';
import { useTick } from '../parts/tick.ts';
import { countText, roundedDurationText, spanText } from '../parts/time-text.ts';
import type { Story } from '../sources/history-source.ts';
import { rowsWithText, withOutages } from '../timeline/outages.ts';
import { ChangeList } from './change-list.tsx';
import { changeTones, useChanges } from './changes.tsx';

const kinds = [
  ['all', 'Everything', () => true],
  ['critical', 'Outages', (cause: Cause) => cause.parts !== undefined || markOfCause(cause)[0] === 'critical'],
  ['requests', 'By people and tools', ({ by, change }: Cause) => (by ?? change) !== undefined],
  ['messages', 'Messages', ({ isMessage }: Cause) => isMessage],
] as const;

/** It covers at least a day, so that last night is in it. */
function useStory(): Loaded<Story> {
  const { source, address, period } = useDashboard();
  // Messages are not in the stream.
  const tick = useTick(10_000);
  async function load(): Promise<Story> {
    const log = await source.period();
    const until = address.at ?? log.to;
    return source.story(until < log.from ? until - dayMs : Math.max(log.from, until - Math.max(period.length, dayMs)), address.at);
  }
  return useLoaded(load, 'story', [period.length, address.at ?? (source.live && `${tick} ${period.to}`)]);
}

export function TimelinePage() {
  const { source, address } = useDashboard();
  const { value: story, error: storyError } = useStory();
  const { value: changes = [], error = storyError } = useChanges();
  const { hostOf } = useContext(HostsContext);
  const [kind, setKind] = useState(address.page === 'changes' ? 'requests' : 'all');
  const { search = '', status, at: until = Infinity } = address;
  const from = story === undefined || kind === 'requests' || search || status ? 0 : Date.parse(story.from);
  const isOfKind = kinds.find(([name]) => name === kind)?.[2] ?? (() => true);
  const loadIncidents = async () =>
    story &&
    Promise.all([source.servedTime(undefined, Date.parse(story.from), address.at), source.outages(Date.parse(story.from), address.at)]);
  const { value: [served, spans] = [], error: priceError } = useLoaded(loadIncidents, `incidents ${address.at}`, [story]);
  const causes = withListedChanges(timelineCausesOf(story?.entries ?? [], story?.groups), changes);
  const context = {
    served: served?.services ?? [],
    spans: spans?.outages ?? [],
    hostOf,
    node: source.node,
    now: address.at ?? source.now(),
  };
  const all = kind === 'messages' ? causes : withOutages(causes, context);
  const found = (search ? rowsWithText(all, search.trim().toLowerCase(), hostOf) : all)
    .filter((cause) => cause.at >= from && cause.at <= until && isOfKind(cause))
    .filter((cause) => !status || cause.change?.status === status);
  const [rows, more] = useRows(found);
  const suspended = changes.filter((change) => change.status === 'suspended').length;
  const omitted = story === undefined ? 0 : story.omitted + story.omitted_others;
  return (
    <>
      {error !== undefined && <Failure error={error} />}
      {story?.recomputed?.map((each) => (
        <Recomputed key={each.since} of={each} />
      ))}
      <section class="history-title">
        <h1>What happened</h1>
        {story === undefined ? (
          error === undefined && <p class="loading">Loading</p>
        ) : (
          <p>
            From {spanText(Date.parse(story.from), Date.parse(story.to))}. Choose a time to see that moment.
            {source.live && ' The filters also find earlier changes of people and tools. Statuses are those of the present.'}
          </p>
        )}
        {suspended > 0 && <Pill tone="warning" text={`${countText(suspended, 'change')} cannot apply on ${source.node}`} />}
      </section>
      {story !== undefined && <Figures story={story} />}
      <section class="card">
        <header class="section">
          <fieldset class="toolbar" aria-label="Kind of change">
            {kinds.map(([name, label]) => (
              <button type="button" key={name} aria-pressed={kind === name} onClick={() => setKind(name)}>
                {label}
              </button>
            ))}
          </fieldset>
        </header>
        <Filters search="Name, host, address, person or reason" statuses={Object.keys(changeTones)} />
        {found.length > 0 ? <ChangeList causes={rows} withService /> : story && <p class="more">Nothing was found.</p>}
        {more}
        <MissingRecords of={served} />
        {priceError !== undefined && <p class="more">The errors of visitors are not up to date: {priceError.message}</p>}
        {omitted > 0 && (
          <p class="more">Details of {countText(omitted, 'earlier change')} are not loaded, and the filter does not find them.</p>
        )}
      </section>
    </>
  );
}

function Figures({ story: { services } }: { readonly story: Story }) {
  const failed = services.filter(({ without_healthy_ms: ms }) => ms > 0);
  const [longest] = failed.toSorted((a, b) => b.without_healthy_ms - a.without_healthy_ms);
  return (
    <section>
      <dl class="stats history-figures">
        <Stat name="Names that had no healthy server" tone={longest !== undefined && 'critical'}>
          {failed.length.toLocaleString('en')}
        </Stat>
        {longest !== undefined && (
          <Stat name="Most time without one">
            {roundedDurationText(longest.without_healthy_ms)}{' '}
            <small>
              <ServiceLink name={longest.service} />
            </small>
          </Stat>
        )}
        <Stat name="Names with changed answers">{services.filter(({ changes }) => changes > 0).length.toLocaleString('en')}</Stat>
      </dl>
    </section>
  );
}
