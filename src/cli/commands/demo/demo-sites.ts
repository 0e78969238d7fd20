/** `opengslb demo sites`: the loss of a region, a measured drain and readiness, with the output of the real commands. */

import { Command } from 'commander';
import { shellLine } from '../../../base/shell-command.ts';
import type { DemoEvent } from '../../../demo/demo.ts';
import { service } from '../../../demo/servers.ts';
import { runSitesDemo, type SitesSummary, siteMachines } from '../../../demo/sites/demo.ts';
import { systemClock } from '../../../platform/clock.ts';
import { machine } from '../../../platform/host/machine.ts';
import { style } from '../../terminal/colours.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { columns } from '../../terminal/table.ts';
import { interruptibly, noScreen, thisProgram } from './demo-run.ts';
import { plainScreen } from './demo-screen.ts';
import { totalsText } from './demo-summary.ts';

const introduction = `The demo runs three regions, each with an overwatch, a web server and its agent, and a client that requests ${service} every
50 ms. One region is lost, and another one is drained. Starting ...
`;

export function demoSitesCommand(): Command {
  return new Command('sites')
    .description('Lose a region, and drain another')
    .option('--json', 'summary as JSON')
    .option('--keep', 'nodes keep running afterwards, until Ctrl-C')
    .addHelpText('after', '\nExample:\n  opengslb demo sites\n  opengslb demo sites --json | jq .steps\n')
    .action(run);
}

async function run({ json, keep }: { readonly json?: true; readonly keep?: true }, command: Command): Promise<void> {
  if (json && keep) command.error('error: --json and --keep exclude each other: use only one of them', { exitCode: exitCodes.usage });
  const clock = systemClock(machine.time);
  const screen = json ? noScreen : plainScreen((line) => process.stdout.write(`${line}\n`), clock.now, siteMachines.webs);
  screen.note(introduction);
  let dashboard = '';
  const summary = await interruptibly(screen, (signal) =>
    runSitesDemo({
      program: thisProgram,
      clock,
      signal,
      report: (event) => isShown(event) && screen.show(event),
      onReady(url) {
        dashboard = url;
        screen.note(`Dashboard: ${url}\n`);
      },
      onCommand: ({ overwatch, args, output }) =>
        screen.note(`\n${style.strong(`${overwatch}$ ${shellLine(['opengslb', ...args])}`)}\n${output.replace(/^(?=.)/gm, '    ')}`),
      onKept: keep && (() => screen.note(`\nMove the time bar of ${dashboard} back to the outage. Press Ctrl-C to stop.`)),
    }),
  );
  process.exitCode = summary.ok ? exitCodes.done : exitCodes.failed;
  process.stdout.write(json ? `${JSON.stringify(summary)}\n` : `\n${summaryText(summary)}\n`);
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
