/** Whether the other regions would carry the busiest recorded demand after the loss of each region. */
import type { RegionLossAnswer } from '../../api/operations/readiness.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, LinkedText, PageLink, ServiceLink } from '../parts/elements.tsx';
import { useLoaded } from '../parts/loaded.ts';
import { amountText, Headline, LoadMeter, loadText, Meter, Pending, Pill, useRows } from '../parts/page-elements.tsx';
import { regionColor } from '../parts/region-color.ts';
import { useTick } from '../parts/tick.ts';
import { countText, momentText, roundedDurationText, shareText } from '../parts/time-text.ts';
import type { LiveNode } from '../sources/history-source.ts';

const tones = { not_ready: 'critical', unknown: 'warning', ready: 'fine' } as const;
const periods = [
  ['1h', '1 hour'],
  ['24h', '24 hours'],
  ['7d', '7 days'],
  ['30d', '30 days'],
] as const;
const defaultPeriod = '7d';
const namesMax = 3;

export function ReadinessPage({ node }: { readonly node: LiveNode }) {
  const { source, address, open } = useDashboard();
  const period = address.period || defaultPeriod;
  const isAtProvider = source.features.zone_at_provider === true;
  const load = () => node.call('GET /readiness', { query: { from: `-${period}`, compact: true } });
  const { value, error } = useLoaded(load, 'readiness', [period, useTick(15_000)]);
  const order = Object.keys(tones);
  const [shown, more] = useRows(value?.losses.toSorted((a, b) => order.indexOf(a.result) - order.indexOf(b.result)) ?? []);
  if (value === undefined) return <Pending error={error} />;
  const { result, summary, demand, assumptions, unknowns, losses } = value;
  const regions = losses.map(({ region }) => region);
  const timeOf = (time: string) => momentText(Date.parse(time), node.now());
  return (
    <>
      {error !== undefined && <Failure error={error} />}
      {(isAtProvider ? [] : demand?.overwatches.missing)?.map(({ name, reason }) => (
        <Failure key={name} error={{ message: `The demand lacks the queries of ${name}`, remedy: reason }} />
      ))}
      <Headline tone={tones[result]} text={sentence(summary)}>
        <p>
          {demand === null
            ? `${isAtProvider ? 'The DNS provider answers the clients' : 'Too few queries were recorded in this period'}, so the weights of the regions stand for the demand.`
            : `With the busiest demand: ${countText(Math.round(demand.queries), 'query', 'queries')} from ${timeOf(demand.from)} to ${timeOf(demand.to)}.`}
        </p>
        <fieldset class="toolbar" aria-label="Period of the demand">
          {periods.map(([name, text]) => (
            <button type="button" key={name} aria-pressed={name === period} onClick={() => open({ period: name })}>
              {text}
            </button>
          ))}
        </fieldset>
      </Headline>
      <section class="regions">
        {shown.map((loss) => (
          <Loss key={loss.region} loss={loss} all={regions} />
        ))}
      </section>
      {more}
      <Sentences title="Not judged" texts={unknowns.map(({ text, remedy }) => `${sentence(text)}. ${sentence(remedy)}`)} />
      <Sentences title="Assumptions" texts={assumptions.map(sentence)} />
    </>
  );
}

/** With a capital, and without a full stop. */
const sentence = (text: string) => text.charAt(0).toUpperCase() + text.slice(1).replace(/\.$/, '');

function Sentences({ title, texts }: { readonly title: string; readonly texts: readonly string[] }) {
  if (texts.length === 0) return null;
  return (
    <section class="card sentences">
      <h2>{title}</h2>
      <ul>
        {texts.map((text) => (
          <li key={text}>
            {text.split('`').map((part, index) => (index % 2 === 0 ? <LinkedText key={part} of={part} /> : <code key={part}>{part}</code>))}
            .
          </li>
        ))}
      </ul>
    </section>
  );
}

function Loss({ loss, all }: { readonly loss: RegionLossAnswer; readonly all: readonly string[] }) {
  const { region, result, regions, share_unserved: unserved, move_seconds: move, without_allowed_region: excluded } = loss;
  const secondsText = (seconds: number) => roundedDurationText(seconds * 1_000);
  return (
    <article class={`card loss ${tones[result]}`}>
      <header class="section">
        <h2>
          If <PageLink to={{ page: 'regions', region }} text={region} /> fails
        </h2>
        <p>{shareText(loss.share_before)} of the demand</p>
        <Pill tone={tones[result]} text={result.replace('_', ' ')} />
      </header>
      <h3>Where clients go</h3>
      <Meter parts={[...regions.map((each) => [each.share, regionColor(all, each.region)] as const), [unserved, 'var(--down)']]} />
      <ul class="loads">
        {regions.map(({ region: name, share_before: before, share, load, capacity, overloaded }) => (
          <li key={name}>
            <span>
              <span class="swatch" style={{ background: regionColor(all, name) }} />
              <b>{name}</b> <span class="of">{shareText(before)} →</span> {shareText(share)}
            </span>
            {capacity === null ? (
              <span class="of">no capacity set</span>
            ) : (
              <>
                <span>
                  {overloaded ? <em class="critical">overloaded:</em> : <span class="of">load</span>} {loadText(load, capacity)}
                  <span class="of"> of {amountText(capacity)}</span>
                </span>
                <LoadMeter load={load} capacity={capacity} />
              </>
            )}
          </li>
        ))}
        {unserved > 0 && (
          <li>
            <span>
              <span class="swatch" style={{ background: 'var(--down)' }} />
              <b>no server</b> {shareText(unserved)}
            </span>
          </li>
        )}
      </ul>
      <dl class="consequences">
        <dt>Names without an address</dt>
        <dd>
          <Names count={loss.without_address.count} items={loss.without_address.names.map((service) => ({ service }))} />
        </dd>
        <dt>Clients without an allowed region</dt>
        <dd>
          <Names count={excluded.count} items={excluded.clients} />
        </dd>
        <dt>Time until clients have moved</dt>
        <dd>
          <b>{move === null ? 'none move' : secondsText(move.total)}</b>
          {move !== null && (
            <small>
              {secondsText(move.detection)} to detect it, then {secondsText(move.clients)}{' '}
              {move.measured ? 'as measured in drains' : 'for the TTL'} of <ServiceLink name={move.service} />
            </small>
          )}
        </dd>
      </dl>
    </article>
  );
}

interface NamesProps {
  readonly count: number;
  /** `client` null: of an unknown place. */
  readonly items: readonly { readonly service: string; readonly client?: string | null }[];
}

function Names({ count, items }: NamesProps) {
  if (count === 0) return <b>none</b>;
  return (
    <>
      <b>
        <em class="critical">{amountText(count)}</em>
      </b>
      <small>
        {items.slice(0, namesMax).map(({ service, client }, index) => (
          <span key={`${service} ${client}`}>
            {index > 0 && ', '}
            {client !== undefined && `${client ?? 'unknown places'} for `}
            <ServiceLink name={service} />
          </span>
        ))}
        {count > namesMax && ` and ${amountText(count - namesMax)} more`}
      </small>
    </>
  );
}
