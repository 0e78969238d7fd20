/** One service: what is wrong, its traffic and availability, what clients receive, why each server is in or out, how fast the servers respond, and what changed. */

import { useState } from 'preact/hooks';
import type { Explanation } from '../../history/explanation.ts';
import type { Overview } from '../../history/overview.ts';
import type { ServedRecords } from '../../history/shapes/served-records.ts';
import { doubtText, servedAddressesText, servedNotes, servedTtlText } from '../../history/shapes/served-text.ts';
import type { Severity } from '../../projections/problems/severities.ts';
import { EditButton } from '../edits/editor.tsx';
import { type Domain, editName, removeName } from '../edits/name-edits.tsx';
import { Answer } from '../parts/answer.tsx';
import { regionSharesOf, sharesOf } from '../parts/answer-shares.ts';
import { entriesUntil, timelineCausesOf } from '../parts/causes.ts';
import { Form } from '../parts/controls.tsx';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, Name, PageLink } from '../parts/elements.tsx';
import { titleOf } from '../parts/findings.ts';
import { useCurrent, useLoaded, usePeriodUntilMoment } from '../parts/loaded.ts';
import { StatusMark } from '../parts/marks.tsx';
import { Pending } from '../parts/page-elements.tsx';
import { PastNotices } from '../parts/past-notices.tsx';
import { countText, fullTimeText } from '../parts/time-text.ts';
import { ChangeList } from './change-list.tsx';
import { ClientLatency } from './client-latency.tsx';
import { Freezes } from './freezes.tsx';
import { Primary } from './primary.tsx';
import { ResponseTimes } from './response-times.tsx';
import { ServerTable } from './server-table.tsx';
import { DrainDecay, ServiceAvailability } from './service-figures.tsx';
import { HealthCheck } from './settings/health-check.tsx';
import { TrafficChart } from './traffic-chart.tsx';
import { TrafficMoves } from './traffic-moves.tsx';

const changesMax = 12;

export function ServicePage({ name }: { readonly name: string }) {
  const { source, address, revision } = useDashboard();
  const period = usePeriodUntilMoment();
  const { at, client } = address;
  const { value: explanation, error } = useLoaded(() => source.explain(name, at, client), name, [at, client, revision]);
  const { value: overview } = useLoaded(() => source.overview(at, { service: name }), name, [at, revision]);
  const domain = useCurrent('GET /domains/:name', { params: { name: explanation?.name ?? name } })?.domain;
  if (explanation === undefined) return <Pending error={error} />;
  return (
    <>
      <PastNotices of={explanation} />
      {error !== undefined && <Failure error={error} />}
      <Summary domain={domain} explanation={explanation} severity={overview?.services[0]?.problems[0]?.severity} />
      {overview !== undefined && <Problems overview={overview} />}
      <Freezes key={explanation.name} service={explanation.name} />
      <ServerTable explanation={explanation} />
      {domain !== undefined && <HealthCheck domain={domain} />}
      {explanation.behind === undefined && <TrafficChart service={explanation.name} />}
      <ServiceAvailability service={explanation.name} />
      <ClientAnswers explanation={explanation} />
      <Primary key={explanation.name} explanation={explanation} />
      {explanation.behind === undefined && (
        <TrafficMoves
          key={explanation.name}
          service={explanation.name}
          regions={explanation.regions}
          addresses={explanation.candidates.map((each) => each.address)}
        />
      )}
      <DrainDecay service={explanation.name} />
      <ResponseTimes explanation={explanation} />
      <ClientLatency explanation={explanation} />
      <section class="card">
        <header class="section">
          <h2>Latest changes</h2>
        </header>
        {period.timeline === undefined ? (
          <Pending error={period.error} />
        ) : (
          <ChangeList causes={timelineCausesOf(entriesUntil(period, at, explanation.name)).slice(0, changesMax)} withService={false} />
        )}
      </section>
    </>
  );
}

function Summary({
  explanation: { name, behind, algorithm, ttl, doubt, provider, regions, candidates, inactive_regions: inactive },
  severity: worst,
  domain,
}: {
  readonly domain: Domain | undefined;
  readonly explanation: Explanation;
  /** Of its worst problem. */
  readonly severity: Severity | undefined;
}) {
  const servers = candidates.flatMap((candidate) => candidate.servers);
  const healthy = servers.filter(({ health }) => health.status === 'healthy').length;
  const severity = severityOf(worst, healthy, servers.length);
  return (
    <section class="summary">
      <div class="service-name">
        <h1>
          <Name of={name} />
        </h1>
        <p class={`pill ${severity}`}>
          <StatusMark of={severity} /> {healthy} of {countText(servers.length, 'server')} healthy
          {inactive.length > 0 && `, none in ${inactive.join(', ')}`}
        </p>
        {domain !== undefined && (
          <p class="toolbar">
            <EditButton edit={editName(domain)} text="Edit" />
            <EditButton edit={removeName(domain)} text="Remove" />
          </p>
        )}
      </div>
      <dl class="service-facts">
        {Object.entries({
          Algorithm: algorithm,
          TTL: provider ? servedTtlText(provider) : `${doubt?.ttl ?? ttl} s`,
          Doubt: doubt && doubtText(ttl, doubt),
          Regions: regions.join(', '),
          Behind: behind,
        }).map(
          ([term, value]) =>
            value !== undefined && (
              <div key={term}>
                <dt>{term}</dt>
                <dd>{value}</dd>
              </div>
            ),
        )}
      </dl>
    </section>
  );
}

/** Its causes, which it may share with others, then what they mean for this service. */
function Problems({ overview: { causes, services, at } }: { readonly overview: Overview }) {
  const problems = services[0]?.problems ?? [];
  const shared = causes.filter(({ kind }) => kind !== 'name' && kind !== 'shift');
  if (problems[0] === undefined) return null;
  return (
    <section class={`card service-problems ${problems[0].severity}`} aria-label="Problems">
      {shared.map((cause) => (
        <header key={cause.key} class="section">
          <h2>
            <Name of={titleOf(cause, Date.parse(at))} />
          </h2>
          <PageLink to={{ page: 'overview' }} text={`${countText(cause.counts.names, 'name')} affected`} />
        </header>
      ))}
      {problems.map(({ severity, text }) => (
        <p key={text}>
          <StatusMark of={severity} label={severity} /> {text}
        </p>
      ))}
    </section>
  );
}

function ClientAnswers({ explanation }: { readonly explanation: Explanation }) {
  const { families, client, provider } = explanation;
  if (provider !== undefined) return <ServedAnswer provider={provider} />;
  const ofRegions = Array.from(regionSharesOf(families), ([region, shares]) => [`Clients of ${region}`, shares] as const);
  const rows = [[ofRegions.length === 0 ? 'All clients' : 'Other clients', sharesOf(families)] as const, ...ofRegions];
  return (
    <section class="card">
      <header class="section">
        <h2>Clients receive</h2>
        <ClientForm />
      </header>
      {client !== undefined && (
        <div class="client">
          <p>
            <b>{client.ip}</b> receives <Answer shares={sharesOf(client.families)} addressesMax={16} />
          </p>
          <p>{client.explanation}</p>
        </div>
      )}
      <table class="answers">
        <tbody>
          {rows.map(([clients, shares]) => (
            <tr key={clients}>
              <th scope="row">{clients}</th>
              <td>
                <Answer shares={shares} addressesMax={12} />
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

/** The provider gives all clients the same records. */
function ServedAnswer({ provider }: { readonly provider: ServedRecords }) {
  const { publisher, read_at: readAt, writer } = provider;
  return (
    <section class="card">
      <header class="section">
        <h2>Clients receive</h2>
        <p>{`from ${publisher}, ${readAt === null ? 'not read yet' : `read at ${fullTimeText(Date.parse(readAt))}`}${writer === null ? '' : `; writer: ${writer}`}`}</p>
      </header>
      <p class="more">
        <b>{servedAddressesText(provider)}</b>
      </p>
      {servedNotes(provider).map((note) => (
        <p key={note} class="more">
          <StatusMark of="warning" /> {note}
        </p>
      ))}
    </section>
  );
}

/** Explains the answer for one client. Its address is part of the URL, so that the explanation can be sent to others. */
function ClientForm() {
  const { address, open } = useDashboard();
  const [text, setText] = useState(address.client ?? '');
  return (
    <Form class="toolbar client-form" onSend={() => open({ client: text.trim() || undefined })}>
      <input
        type="text"
        placeholder="Client address"
        aria-label="Client address or network"
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      <button type="submit">Explain</button>
    </Form>
  );
}

function severityOf(worstProblem: string | undefined, healthy: number, servers: number): 'critical' | 'warning' | 'fine' {
  if (healthy === 0 || worstProblem === 'critical') return 'critical';
  return healthy < servers || worstProblem === 'warning' ? 'warning' : 'fine';
}
