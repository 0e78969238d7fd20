/**
 * Where the clients of one name are, which region they receive, and where they would be served faster. The advice is always that of now,
 * and costly for the node. The answers of the name follow the time bar and each change.
 */
import type { Explanation } from '../../../history/explanation.ts';
import { Select } from '../../parts/controls.tsx';
import { useDashboard } from '../../parts/dashboard-context.ts';
import { Failure, Name, PageLink, ServiceLink } from '../../parts/elements.tsx';
import { useLoaded } from '../../parts/loaded.ts';
import { StatusMark } from '../../parts/marks.tsx';
import { Headline, Pending, Stat, type Tone } from '../../parts/page-elements.tsx';
import { PastNotices } from '../../parts/past-notices.tsx';
import { type ServedClients, servedClientsOf } from '../../parts/served-clients.ts';
import { useTick } from '../../parts/tick.ts';
import { countText, shareText } from '../../parts/time-text.ts';
import type { LiveNode } from '../../sources/history-source.ts';
import type { ResponseTo } from '../../sources/routes.ts';
import { AdviceTable } from './advice-table.tsx';
import { millisecondsText } from './client-text.ts';
import { MapCard } from './map-card.tsx';

type Advice = ResponseTo<'GET /geo/advice'>;

const refreshMs = 10_000;

export function ClientsPage() {
  const { live } = useDashboard().source;
  if (live !== undefined) return <ClientsOfNode node={live} />;
  return (
    <Headline tone="notice" text="A recording cannot show the clients">
      <p>Their countries and providers come from the location databases of a running overwatch. Open this page on one.</p>
    </Headline>
  );
}

function ClientsOfNode({ node }: { readonly node: LiveNode }) {
  const { source, address } = useDashboard();
  const { service } = address;
  const load = () => Promise.all([node.call('GET /geo/advice', { query: { service, limit: 1_000 } }), source.regions(undefined, false)]);
  const { value, error } = useLoaded(load, service ?? '', [useTick(refreshMs)]);
  if (value === undefined)
    return (
      <>
        <Pending error={error} />
        {error !== undefined && service !== undefined && <PageLink to={{ page: 'clients' }} text="Show the clients of another name" />}
      </>
    );
  const [advice, { regions }] = value;
  return (
    <>
      {error !== undefined && <Failure error={error} />}
      {advice.service === null ? (
        <Headline tone="notice" text="No name selects regions by the client">
          <p>
            Give a name with two or more regions the <code>routing_algorithm</code> <code>geolocation</code> or <code>learned_latency</code>
            . This page then shows which region its clients receive, and which region is faster.
          </p>
        </Headline>
      ) : (
        <ClientsOfName advice={advice} service={advice.service} allRegions={regions.map(({ name }) => name)} />
      )}
    </>
  );
}

interface NameProps {
  readonly advice: Advice;
  readonly service: string;
  readonly allRegions: readonly string[];
}

function ClientsOfName(props: NameProps) {
  const { source, address, revision, open } = useDashboard();
  const { advice, service } = props;
  const names = [...new Set([...advice.services, service])].map((name) => [name, name] as const);
  const loaded = useLoaded(() => source.explain(service, address.at, undefined), service, [address.at, revision]);
  // After a failure, the last answers may be those of another moment.
  const answers = loaded.error === undefined || address.at === undefined ? loaded.value : undefined;
  const countries = answers === undefined ? [] : servedClientsOf(advice.countries, answers);
  return (
    <>
      <PastNotices of={answers} />
      <section class="clients-head">
        <Headline {...headlineOf(advice, countries, answers?.inactive_regions ?? [])}>
          <p>
            <ServiceLink name={service} /> uses <code>{advice.algorithm}</code>.{' '}
            {countText(advice.networks, 'client network has', 'client networks have')} a measurement.
          </p>
        </Headline>
        <Select aria-label="Name" value={service} choices={names} onChoose={(chosen) => open({ service: chosen })} />
      </section>
      <Figures advice={advice} />
      <Missing advice={advice} />
      {(answers === undefined || loaded.error !== undefined) && (
        <section>
          <Pending error={loaded.error} />
        </section>
      )}
      {answers !== undefined && <MapAndTables {...props} answers={answers} countries={countries} />}
    </>
  );
}

function headlineOf(advice: Advice, countries: readonly ServedClients[], inactive: readonly string[]): { tone: Tone; text: string } {
  const clientsIn = (some: readonly unknown[]) => `Clients in ${countText(some.length, 'country', 'countries')}`;
  const unserved = countries.filter(({ shares }) => shares.size === 0);
  if (unserved.length > 0) return { tone: 'critical', text: `${clientsIn(unserved)} receive no server` };
  const moved = countries.filter(({ isMoved }) => isMoved);
  const instead = inactive.length === 0 ? 'their usual one' : inactive.join(', ');
  if (moved.length > 0) return { tone: 'warning', text: `${clientsIn(moved)} receive another region than ${instead}` };
  if (advice.networks === 0) return { tone: 'notice', text: 'No client network has been measured yet' };
  const faster = (rows: Advice['countries'], one: string, many: string) => {
    const count = rows.filter(({ finding }) => finding === 'better-region').length;
    return count === 0 ? [] : [countText(count, one, many)];
  };
  const subjects = [...faster(advice.countries, 'country', 'countries'), ...faster(advice.providers, 'provider', 'providers')];
  if (subjects.length === 0) return { tone: 'notice', text: 'The measurements show no faster region' };
  return { tone: 'notice', text: `Another region is faster for ${subjects.join(' and ')}` };
}

function Figures({ advice: { measured_share: share, saved_ms: savedMs } }: { readonly advice: Advice }) {
  return (
    <section>
      <dl class="stats client-figures">
        <Stat name="Answers that a measurement decided">
          {share === null ? 'None yet' : shareText(share)}
          <small>
            {share === null
              ? 'No name with learned_latency has answered a query since this overwatch started.'
              : 'of the answers of all names with learned_latency, since this overwatch started'}
          </small>
        </Stat>
        <Stat name="Latency saved by each of these answers">
          {savedMs === null ? 'None yet' : millisecondsText(savedMs)}
          <small>
            {savedMs === null
              ? 'No measurement has decided an answer since this overwatch started.'
              : 'an estimate, against the region that the configuration gives the client'}
          </small>
        </Stat>
      </dl>
    </section>
  );
}

function Missing({ advice: { missing } }: { readonly advice: Advice }) {
  if (missing.length === 0) return null;
  return (
    <section class="card advice-limits" aria-label="What limits the advice">
      <h2>What limits the advice</h2>
      {missing.map((sentence) => (
        <p key={sentence}>
          <StatusMark of="warning" /> <Name of={sentence} />
        </p>
      ))}
    </section>
  );
}

function MapAndTables({
  advice,
  allRegions,
  answers,
  countries,
}: NameProps & { readonly answers: Explanation; readonly countries: readonly ServedClients[] }) {
  const by = useDashboard().address.color === 'latency' ? 'latency' : 'region';
  const answering = answers.candidates.flatMap((candidate) => (candidate.answers ? candidate.servers.map(({ region }) => region) : []));
  const regions = advice.regions.map((region) => ({
    ...region,
    isOut: answers.inactive_regions.includes(region.name) || !answering.includes(region.name),
  }));
  const order = 'the greatest gain for the most demand first';
  const listed = advice.providers.length < advice.provider_count ? `The first ${advice.providers.length} of ` : '';
  return (
    <>
      <MapCard countries={countries} regions={regions} coloring={{ by, allRegions }} />
      <AdviceTable
        title="Countries"
        note={`${countText(countries.length, 'country', 'countries')}, ${order}`}
        clients={countries}
        allRegions={allRegions}
        emptyText="None yet. Countries need agents that measure latency, and overwatch.geolocation.database_path."
      />
      <AdviceTable
        title="Providers"
        note={`${listed}${countText(advice.provider_count, 'provider')}, ${order}`}
        clients={servedClientsOf(advice.providers, answers)}
        allRegions={allRegions}
        emptyText="None yet. Providers need agents that measure latency, and overwatch.geolocation.asn_database_path."
      />
    </>
  );
}
