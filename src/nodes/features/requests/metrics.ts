/** The requests and errors in the access logs of each agent. Lines without a host name have the name `*`, as do all in a summary. */
import type { AgentRequests } from '../../../inputs/access-logs/server-requests.ts';
import { labelling, merged } from '../../../outputs/metrics/detail.ts';
import type { Exposition, Sample } from '../../../outputs/metrics/exposition.ts';

export function requestMetrics(exposition: Exposition, reports: () => readonly AgentRequests[]): void {
  const labels = ['agent_id', 'service'];
  const labelOf = labelling(exposition.detail);
  const totals = (field: 'requestsTotal' | 'errorsTotal') => (): readonly Sample[] =>
    reports().flatMap(({ report: { agent, names } }) =>
      Array.from(
        Map.groupBy(names, ({ name }) => labelOf(name ?? merged)),
        ([service, own]): Sample => {
          return [own.reduce((sum, each) => sum + each[field], 0), agent, service];
        },
      ),
    );
  exposition.counter({ name: 'client_requests_total', help: 'Requests of clients in access logs.', labels }, totals('requestsTotal'));
  exposition.counter(
    { name: 'client_errors_total', help: 'Requests in access logs with a status of 5xx, other than 501, 503 and 505.', labels },
    totals('errorsTotal'),
  );
}
