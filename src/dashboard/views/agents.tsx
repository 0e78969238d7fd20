/** The agents, problems first, with the connections of their backends. Operators can cordon them. */

import type { ServerConnections } from '../../api/operations/connections.ts';
import { useOperator } from '../edits/permissions.ts';
import { type AgentRow, agentTones, loadAgents, pastAgents, sumConnections } from '../parts/agent-list.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { Failure, LinkedText, Name, PageLink } from '../parts/elements.tsx';
import { useLoaded } from '../parts/loaded.ts';
import { amountText, Filters, Headline, matches, Pending, Pill, Table, useRows } from '../parts/page-elements.tsx';
import { useTick } from '../parts/tick.ts';
import { countText, roundedDurationText } from '../parts/time-text.ts';
import type { LiveNode } from '../sources/history-source.ts';
import { type DialogProps, ReasonDialog, useChangeDialog } from './dialogs/change-dialog.tsx';
import { Confirmations } from './dialogs/confirmations.tsx';

const refreshMs = 3_000;
/** The length of a URL is limited. */
const agentsAtOnce = 50;

export function AgentsPage() {
  const { source, address } = useDashboard();
  const operator = useOperator('agents');
  const { chosen, choose, close, change } = useChangeDialog<AgentRow>();
  const live = address.at === undefined ? source.live : undefined;
  const tick = useTick(refreshMs);
  const { value: agents, error } = useLoaded(
    async () => (live === undefined ? pastAgents(await source.overview(address.at)) : loadAgents(live)),
    `agents ${live !== undefined}`,
    [address.at, live && tick, change],
  );
  const found = (agents ?? []).filter(
    ({ name, region, status, isCordoned, version }) =>
      (!address.status || address.status === status || (address.status === 'cordoned' && isCordoned)) &&
      (!address.region || address.region === region) &&
      matches(address.search, [name, version]),
  );
  const [rows, more] = useRows(found);
  const connections = useConnections(live, rows, tick);
  if (agents === undefined) return <Pending error={error} />;
  const counts = Object.keys(agentTones).map((status) => [status, agents.filter((each) => each.status === status).length] as const);
  const titles = ['Agent', 'Status', 'Region', 'Last heartbeat', ...(live ? ['Backends', 'Version', 'Connections'] : [])];
  const present = counts.filter(([, count]) => count > 0);
  return (
    <>
      {error !== undefined && <Failure error={error} />}
      <Headline tone={agents[0] === undefined ? 'notice' : agentTones[agents[0].status]} text={headline(agents)}>
        <p>
          {agents.length === 0
            ? 'To add one, run "opengslb invite agent".'
            : `As ${source.node} finds them: ${present.map(([status, count]) => `${amountText(count)} ${status}`).join(', ')}.`}
          {live === undefined && ' Backends, versions and connections are shown only for the present of a running node.'}
        </p>
        {change !== undefined && <Confirmations id={change} />}
      </Headline>
      {agents.length > 0 && (
        <section class="card">
          <Filters
            search="Name or version"
            statuses={present.map(([status]) => status)}
            regions={[...new Set(agents.flatMap(({ region }) => region ?? []))].sort()}
          />
          <Table class="agents" titles={operator === undefined ? titles : [...titles, '']}>
            {rows.map((agent) => (
              <Row key={agent.name} agent={agent} connections={live && connections(agent.name)} onChoose={operator && choose} />
            ))}
          </Table>
          {found.length === 0 && <p class="more">No agent matches the filters.</p>}
          {more}
        </section>
      )}
      {chosen !== undefined && operator !== undefined && <CordonDialog agent={chosen} onClose={close} />}
    </>
  );
}

/** `agents`: the worst first. */
function headline(agents: readonly AgentRow[]): string {
  const [worst] = agents;
  if (worst === undefined) return 'No agent has enrolled';
  const { length } = agents.filter(({ status }) => status === worst.status);
  const several = length === agents.length ? `All ${amountText(length)} agents` : countText(length, 'agent');
  const subject = length === 1 ? worst.name : several;
  if (worst.status === 'left') return `${subject} left`;
  return `${subject} ${length === 1 ? 'is' : 'are'} ${worst.status === 'unknown' ? 'without a heartbeat' : worst.status}`;
}

interface ConnectionTexts {
  readonly text: string;
  readonly reasons: readonly string[];
}

/** Of the rows that are shown, because a node can have far more servers. */
function useConnections(node: LiveNode | undefined, rows: readonly AgentRow[], tick: number): (agent: string) => ConnectionTexts {
  const names = rows.flatMap(({ name, backends }) => (backends ? name : []));
  const { value, error } = useLoaded(
    async () => {
      const servers: (readonly ServerConnections[])[] = [];
      for (let first = 0; node !== undefined && first < names.length; first += agentsAtOnce) {
        const query = { agent: names.slice(first, first + agentsAtOnce) };
        servers.push((await node.call('GET /connections', { query })).servers);
      }
      return Map.groupBy(servers.flat(), ({ agent }) => agent);
    },
    'connections',
    [names.join(), tick],
  );
  return (agent) => {
    if (error !== undefined) return { text: 'unknown', reasons: [error.message] };
    const { counts, reasons } = sumConnections(value?.get(agent) ?? []);
    if (counts === undefined) return { text: reasons.length === 0 ? '–' : 'not measured', reasons };
    const text = `${amountText(counts.open)} open, ${amountText(counts.perSecond)} new/s`;
    return { text: reasons.length === 0 ? text : `${text}; not all are measured`, reasons };
  };
}

interface RowProps {
  readonly agent: AgentRow;
  /** Undefined: an earlier moment. */
  readonly connections: ConnectionTexts | undefined;
  readonly onChoose: ((agent: AgentRow) => void) | undefined;
}

function Row({ agent, connections, onChoose }: RowProps) {
  const { source, address } = useDashboard();
  const { name, region, status, isCordoned, notes, heardAt, backends, version } = agent;
  const verb = isCordoned ? 'Uncordon' : 'Cordon';
  const age = heardAt === null ? undefined : (address.at ?? source.now()) - Date.parse(heardAt);
  return (
    <tr>
      <th scope="row">
        <Name of={name} />
        {notes.map((note) => (
          <small key={note}>
            <LinkedText of={note} />
          </small>
        ))}
      </th>
      <td data-label="Status">
        <Pill tone={agentTones[status]} text={status} />
      </td>
      <td data-label="Region">{region === null ? '–' : <PageLink to={{ page: 'regions', region }} text={region} />}</td>
      <td data-label="Last heartbeat">{age === undefined ? 'none' : ageText(age)}</td>
      {connections !== undefined && (
        <>
          <td data-label="Backends">{backends ?? '–'}</td>
          <td data-label="Version">{version ?? '–'}</td>
          <td data-label="Connections">
            {connections.text}
            {connections.reasons.slice(0, 2).map((reason) => (
              <small key={reason}>{reason}</small>
            ))}
          </td>
        </>
      )}
      {onChoose !== undefined && (
        <td class="number">
          {status !== 'rejected' && status !== 'revoked' && !agent.readsOnlyLogs && (
            <button type="button" aria-label={`${verb} ${name}`} onClick={() => onChoose(agent)}>
              {verb}
            </button>
          )}
        </td>
      )}
    </tr>
  );
}

function CordonDialog({ agent: { name, isCordoned }, onClose }: DialogProps & { readonly agent: AgentRow }) {
  const route = isCordoned ? 'POST /overwatch/agents/:id/uncordon' : 'POST /overwatch/agents/:id/cordon';
  const title = isCordoned ? `End the cordon of ${name}` : `Drain all backends of ${name}`;
  return <ReasonDialog title={title} requestOf={(reason) => ({ route, params: { id: name }, body: { reason } })} onClose={onClose} />;
}

function ageText(ms: number): string {
  return ms < 1_000 ? 'just now' : `${roundedDurationText(ms)} ago`;
}
