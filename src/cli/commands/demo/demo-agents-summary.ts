/** The summary of `demo agents`: a server failure and a drain side by side, as measured by the client. */
import type { AgentSummary, ScenarioSummary } from '../../../demo/agents/summary.ts';
import { style } from '../../terminal/colours.ts';
import { columns } from '../../terminal/table.ts';
import { after, totalsText } from './demo-summary.ts';

export function agentSummaryText(summary: AgentSummary): string {
  const { reactive, proactive } = summary;
  const row = (title: string, text: (scenario: ScenarioSummary) => string) => [
    title,
    reactive === null ? '-' : text(reactive),
    proactive === null ? '-' : text(proactive),
  ];
  return `${[
    style.strong('client measurements'),
    columns(
      ['', 'crash', 'drain'],
      [
        row('action', ({ action }) => action),
        row('removed from DNS answers', ({ toDnsMs }) => after(toDnsMs)),
        row('removed from the client cache', ({ toClientMs }) => after(toClientMs)),
        row('last failed request', ({ toLastFailedRequestMs }) => after(toLastFailedRequestMs)),
        row('requests until recovery', ({ requests: count }) => String(count)),
        row('failed requests', ({ failedRequests }) => failedText(failedRequests)),
      ],
    ),
    '',
    totalsText(summary),
    resultText(summary),
  ].join('\n')}\n`;
}

const failedText = (count: number) => (count === 0 ? style.good('0') : style.bad(String(count)));

/**
 *     a step failed                        its name and the missing result
 *     a request failed after the drain     the number of failed requests
 *     otherwise                            the failed requests of both scenarios
 */
function resultText({ steps, reactive, proactive }: AgentSummary): string {
  const failedStep = steps.find(({ missing }) => missing !== null);
  if (failedStep !== undefined) return style.bad(`step ${failedStep.name}: ${failedStep.missing}`);
  if (proactive === null || reactive === null) return style.bad('not all steps ran');
  const { failedRequests } = proactive;
  if (failedRequests > 0) return style.bad(`${failedRequests} requests failed although the server was drained before it stopped`);
  return style.good(`crash: ${reactive.failedRequests} failed requests; drain before the stop: none`);
}
