/**
 * The summary of the demo: the cost of each step as measured by the client, and whether a replay gives the same
 * result.
 */
import type { ClientSummary, DemoSummary, StepSummary } from '../../../demo/summary.ts';
import { style } from '../../terminal/colours.ts';
import { columns, seconds } from '../../terminal/table.ts';

export function summaryText(summary: DemoSummary): string {
  const { ok, steps, replay } = summary;
  const lines = [
    style.strong('client measurements'),
    columns(['step', 'completed', 'DNS answer updated', 'last failed request', 'failed requests'], steps.map(stepRow)),
    '',
    totalsText(summary),
  ];
  if (replay !== null) lines.push(replayText(replay));
  lines.push(ok ? style.good('all steps completed') : style.bad(failureText(steps)));
  return `${lines.join('\n')}\n`;
}

export function totalsText({ requests, dns }: ClientSummary): string {
  const served = Object.entries(requests.byServer)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, count]) => `${name} ${count}`);
  return `${requests.total} requests, ${requests.failed} failed; served by ${served.join(', ')}
${dns.answers} DNS answers, ${dns.failed} failed queries`;
}

export const after = (ms: number | null): string => (ms === null ? '-' : `after ${seconds(ms)}`);

function stepRow({ action, ok, toAnswerMs, toLastFailedRequestMs, failedRequests }: StepSummary): string[] {
  return [action, ok ? style.good('yes') : style.bad('no'), after(toAnswerMs), after(toLastFailedRequestMs), String(failedRequests)];
}

function replayText({ events, agrees }: NonNullable<DemoSummary['replay']>): string {
  return agrees
    ? `replay of ${events} events: matches the answers that the client received`
    : style.bad(`replay of ${events} events: does not match the answers that the client received`);
}

function failureText(steps: readonly StepSummary[]): string {
  const failed = steps.find(({ missing }) => missing !== null);
  return failed === undefined ? 'the replay does not match the client log' : `step ${failed.name}: ${failed.missing}`;
}
