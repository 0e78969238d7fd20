/** Whether other settings would have prevented an incident: the recorded answers beside those that the same events give with other settings. */
import { useState } from 'preact/hooks';
import type { WhatIfResult } from '../../history/what-if/what-if-result.ts';
import { Answer } from '../parts/answer.tsx';
import { largestChangesFirst, sharesOf } from '../parts/answer-shares.ts';
import { timelineCausesOf } from '../parts/causes.ts';
import { Form } from '../parts/controls.tsx';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, Name, PageLink, ServiceLink } from '../parts/elements.tsx';
import { beginningUntil } from '../parts/loaded.ts';
import { countText, momentText, roundedDurationText, spanText } from '../parts/time-text.ts';
import type { RequestError } from '../sources/history-source.ts';
import { ChangeList } from './change-list.tsx';

type Policy = WhatIfResult['policies'][number];
type ServiceResult = Policy['services'][number];

const changesMax = 20;
const suggestions = ['failure_threshold=1', 'failure_threshold=5', 'success_threshold=1', 'ttl=5', 'dns.return_last_healthy=true'];

interface Measure {
  readonly title: string;
  /** In milliseconds. */
  readonly rangeOf: (service: ServiceResult) => readonly [least: number, most: number];
}

const measures: readonly Measure[] = [
  { title: 'Answers with a failed server', rangeOf: (service) => [service.wrong_ms, service.wrong_max_ms] },
  { title: 'The same with caches of resolvers', rangeOf: (service) => [service.wrong_with_caches_ms, service.wrong_with_caches_max_ms] },
  { title: 'No address at all', rangeOf: (service) => [service.no_answer_ms, service.no_answer_ms] },
];

export function WhatIfPage() {
  const { source, address, period } = useDashboard();
  const [text, setText] = useState('failure_threshold=1');
  const [outcome, setOutcome] = useState<{ readonly result?: WhatIfResult; readonly error?: RequestError }>();
  const [isRunning, setRunning] = useState(false);
  const [from, until] = [beginningUntil(address.at, period), address.at ?? period.to];
  const run = async () => {
    setRunning(true);
    setOutcome(
      await source.whatIf(from, address.at, settingsOf(text)).then(
        (result) => ({ result }),
        (error: RequestError) => ({ error }),
      ),
    );
    setRunning(false);
  };
  return (
    <>
      <section class="history-title">
        <h1>What if the settings had been different?</h1>
        <p>The recorded events of {spanText(from, until)} run again with other settings. Nothing changes on the node.</p>
      </section>
      <section class="card">
        <Form class="toolbar what-if-settings" onSend={run}>
          <input
            type="text"
            required
            pattern="(\s*[^\s=]+=\S+)+\s*"
            title="Settings with their values, such as failure_threshold=2 ttl=10"
            aria-label="Settings"
            value={text}
            onInput={({ currentTarget }) => setText(currentTarget.value)}
          />
          <button type="submit" class="main" disabled={isRunning}>
            {isRunning ? 'Running' : 'Run'}
          </button>
        </Form>
        <p class="toolbar">
          <small>For example</small>
          {suggestions.map((suggestion) => (
            <button type="button" key={suggestion} onClick={() => setText(suggestion)}>
              <code>{suggestion}</code>
            </button>
          ))}
        </p>
      </section>
      {outcome?.error !== undefined && <Failure error={outcome.error} />}
      {outcome?.result !== undefined && <Comparison result={outcome.result} />}
    </>
  );
}

function settingsOf(text: string): Readonly<Record<string, string>> {
  const parts = text.trim().split(/\s+/);
  return Object.fromEntries(parts.map((part) => [part.slice(0, part.indexOf('=')), part.slice(part.indexOf('=') + 1)]));
}

function Comparison({ result: { policies, assumptions, events, from, to } }: { readonly result: WhatIfResult }) {
  const [recorded, other] = policies;
  if (recorded === undefined || other === undefined) return null;
  if (events === 0 || from === null || to === null)
    return <Failure error={{ message: 'No events were recorded in this period', remedy: 'Choose a longer period in the time bar.' }} />;
  const [begin, end] = [Date.parse(from), Date.parse(to)];
  return (
    <>
      <section class="history-title" role="status">
        <h2>
          <Parting parting={other.parting} />
        </h2>
        <p>
          {countText(events, 'event')} from {spanText(begin, end)}. Times are those of the worst affected name.
        </p>
      </section>
      <section class="cards">
        {measures.map((measure) => (
          <Compared key={measure.title} measure={measure} policies={[recorded, other]} />
        ))}
      </section>
      <section class="card">
        <h2>What these figures assume</h2>
        <ul class="assumptions">
          {[...assumptions, ...other.limits].map((text) => (
            <li key={text}>{text}</li>
          ))}
        </ul>
      </section>
      <section class="cards">
        {[recorded, other].map((policy) => (
          <Changes key={policy.policy} title={policy === recorded ? 'Recorded changes' : `Changes with ${policy.policy}`} policy={policy} />
        ))}
      </section>
    </>
  );
}

function Compared({ measure: { title, rangeOf }, policies }: { readonly measure: Measure; readonly policies: readonly Policy[] }) {
  const rows = policies.map(({ policy, services }) => {
    const affected = services.filter((service) => rangeOf(service)[1] > 0).sort((a, b) => rangeOf(b)[1] - rangeOf(a)[1]);
    const [least, most] = affected[0] === undefined ? [0, 0] : rangeOf(affected[0]);
    return { policy, affected, least, most };
  });
  const widthOf = (ms: number) => ({ width: `${(100 * ms) / Math.max(1, ...rows.map(({ most }) => most))}%` });
  return (
    <div class="card compared">
      <h3>{title}</h3>
      <dl>
        {rows.map(({ policy, affected: [worst, ...others], least, most }, index) => (
          <div key={policy} class={index === 0 ? 'recorded' : undefined}>
            <dt>{index === 0 ? 'As recorded' : `With ${policy}`}</dt>
            <dd>
              <b>{most === 0 ? 'none' : [...new Set([least, most].map(timeText))].join(' to ')}</b>
              <div class="meter" aria-hidden="true">
                <span style={widthOf(least)} />
                <span style={widthOf(most - least)} />
              </div>
              <small>
                {worst === undefined ? 'no name' : <ServiceLink name={worst.service} />}
                {others.length > 0 && ` and ${countText(others.length, 'other name')}`}
              </small>
            </dd>
          </div>
        ))}
      </dl>
    </div>
  );
}

/** Policies often differ by less than a second. */
const timeText = (ms: number): string => {
  if (ms === 0) return '0 s';
  return ms < 60_000 ? `${(ms / 1_000).toFixed(ms < 100 ? 3 : 1)} s` : roundedDurationText(ms);
};

function Changes({ title, policy: { timeline, omitted, groups } }: { readonly title: string; readonly policy: Policy }) {
  const causes = timelineCausesOf(timeline, groups);
  return (
    <div class="card">
      <header class="section">
        <h2>{title}</h2>
        <p>{countText(timeline.length + omitted, 'changed answer')}</p>
      </header>
      <ChangeList causes={causes.slice(0, changesMax)} withService />
      {causes.length > changesMax && <p class="more">and {countText(causes.length - changesMax, 'earlier change')}</p>}
    </div>
  );
}

function Parting({ parting }: Pick<Policy, 'parting'>) {
  const { period } = useDashboard();
  if (parting === null) return <>Clients would have received the same answers</>;
  const { service, recorded, other } = parting;
  const at = Date.parse(parting.at);
  const [was, is] = [sharesOf(recorded), sharesOf(other)];
  return (
    <>
      The answers part at <PageLink to={{ page: 'service', service, at }} text={momentText(at, period.to)} />, for <Name of={service} />:{' '}
      <Answer shares={largestChangesFirst(is, was)} /> instead of <Answer shares={largestChangesFirst(was, is)} />
    </>
  );
}
