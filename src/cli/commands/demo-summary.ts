/**
 * The summary of the demo: the cost of each step as measured by the client, and whether a replay gives the same
 * result.
 */
import type { DemoSummary, StepSummary } from '../../demo/summary.ts';
import { columns, seconds, style } from '../terminal/table.ts';

export function summaryText({ ok, steps, requests, dns, replay }: DemoSummary): string {
  const served = Object.entries(requests.byServer)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, count]) => `${name} ${count}`);
  const lines = [
    style.strong('client measurements'),
    columns(['step', 'completed', 'DNS answer updated', 'last failed request', 'failed requests'], steps.map(stepRow)),
    '',
    `${requests.total} requests, ${requests.failed} failed; served by ${served.join(', ')}`,
    `${dns.answers} DNS answers, ${dns.failed} failed queries`,
  ];
  if (replay !== null) lines.push(replayText(replay));
  lines.push(ok ? style.good('all steps completed') : style.bad(failureText(steps)));
  return `${lines.join('\n')}\n`;
}

function stepRow({ action, ok, toAnswerMs, toLastFailedRequestMs, failedRequests }: StepSummary): string[] {
  const after = (ms: number | null) => (ms === null ? '-' : `after ${seconds(ms)}`);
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
