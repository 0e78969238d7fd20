/** `opengslb demo sites`: the loss of a region, a measured drain and readiness, with the output of the real commands. */

import type { Command } from 'commander';
import { shellLine } from '../../../base/shell-command.ts';
import type { DemoEvent } from '../../../demo/demo.ts';
import { service } from '../../../demo/machines.ts';
import { runSitesDemo, type SitesSummary, siteMachines } from '../../../demo/sites/demo.ts';
import { style } from '../../terminal/colours.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { columns } from '../../terminal/table.ts';
import { eventPrinter } from './demo-lines.ts';
import { type DemoRun, withDemo } from './demo-run.ts';
import { totalsText } from './demo-summary.ts';

const introduction = `The demo runs three regions, each with an overwatch, a web server and its agent, and a client that requests ${service} every
50 ms. One region is lost, and another one is drained. Starting ...
`;

export function demoSitesCommand(): Command {
  const command = commandWith('sites', 'Lose a region, and drain another', 'opengslb demo sites', 'opengslb demo sites --json | jq .steps');
  return withDemo(command, introduction, play, 'nodes keep running afterwards, until Ctrl-C');
}

async function play(run: DemoRun): Promise<SitesSummary> {
  const { print, keep } = run;
  const show = eventPrinter(run, siteMachines.webs);
  const summary = await runSitesDemo({
    ...run,
    report: (event) => isShown(event) && show(event),
    onReady: (dashboard) => print(`Dashboard: ${dashboard}\n`),
    onCommand: ({ overwatch, args, output }) =>
      print(`\n${style.strong(`${overwatch}$ ${shellLine(['opengslb', ...args])}`)}\n${output.replace(/^(?=.)/gm, '    ')}`),
    onKept: keep && ((dashboard) => print(`\nMove the time bar of ${dashboard} back to the outage. Press Ctrl-C to stop.`)),
  });
  print(`\n${summaryText(summary)}`);
  return summary;
}

/** The commands show the statuses. */
function isShown(event: DemoEvent): boolean {
  if (event.kind === 'step-ended') return !event.outcome.ok;
  if (event.kind !== 'observed') return event.kind === 'step-began';
  return event.entry.kind === 'request' ? event.entry.error !== null : event.entry.by === 'client';
}

function summaryText(summary: SitesSummary): string {
  const { ok, steps } = summary;
  const failed = steps.find(({ missing }) => missing !== null);
  const problem = failed === undefined ? 'requests failed although the region was drained' : `step ${failed.name}: ${failed.missing}`;
  const rows = steps.map(({ action, failedRequests }) => [action, String(failedRequests)]);
  const result = ok ? style.good('all steps completed') : style.bad(problem);
  return [columns(['step', 'failed requests'], rows), '', totalsText(summary), result].join('\n');
}
