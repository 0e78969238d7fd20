/** The timeline of a cell for people. Its times are seconds since the event has begun. */
import { changedAnswerText } from '../../src/cli/terminal/answer-text.ts';
import type { SimulationReport } from '../../src/simulation/simulation.ts';

export function messageText(body: string): string {
  const { overwatch, causes } = JSON.parse(body);
  return `message of ${overwatch}: ${causes.map(({ status, severity, text }) => `${status}, ${severity}: ${text}`).join('; ')}`;
}

export const lossText = ([lost, plain]: readonly number[]): string =>
  `so far, a client has lost ${lost.toFixed(1)} s, and ${plain.toFixed(1)} s with plain failover`;

export function timelineText({ timeline }: SimulationReport, eventAt: number): string {
  const lines = timeline.map((entry) => {
    const text = 'step' in entry ? entry.step : `${entry.overwatch}, ${entry.service}: ${changedAnswerText(entry)} (${entry.cause})`;
    return `${((entry.at - eventAt) / 1_000).toFixed(1).padStart(7)} s  ${text}\n`;
  });
  return lines.join('');
}
