/**
 * `opengslb demo`: shows the product in half a minute, without configuration. Real web servers are killed, restarted
 * and overridden, and a client with a DNS cache measures the effect.
 */

import type { Command } from 'commander';
import { shellCommand } from '../../../base/shell-command.ts';
import { type DemoEvent, keepDemo, runDemo } from '../../../demo/demo.ts';
import { DemoError } from '../../../demo/demo-error.ts';
import type { DemoEnvironment } from '../../../demo/environment.ts';
import { servers, service } from '../../../demo/machines.ts';
import type { DemoSummary } from '../../../demo/summary.ts';
import { style } from '../../terminal/colours.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { demoAgentsCommand } from './demo-agents.ts';
import { demoConstellationCommand } from './demo-constellation.ts';
import { demoLatencyCommand } from './demo-latency.ts';
import { eventPrinter } from './demo-lines.ts';
import { type DemoRun, thisProgram, withDemo } from './demo-run.ts';
import { demoSitesCommand } from './demo-sites.ts';
import { summaryText } from './demo-summary.ts';

const introduction = `The demo runs three web servers, an overwatch that checks them and answers DNS for ${service}, and a client that
sends a request every 50 ms. One server is killed and restarted, another is disabled by an override. Starting ...
`;

export function demoCommand(): Command {
  const others = [demoSitesCommand(), demoAgentsCommand(), demoLatencyCommand(), demoConstellationCommand()];
  const examples = [
    'opengslb demo',
    'opengslb demo --json | jq .steps',
    ...others.map((other) => shellCommand`opengslb demo ${other.name()}`),
  ];
  // An option after a subcommand belongs to it.
  const command = commandWith('demo', 'Run a demo on this machine', ...examples).enablePositionalOptions();
  for (const other of others) command.addCommand(other);
  return withDemo(command, introduction, play, 'environment without scenario, until Ctrl-C');
}

async function play(run: DemoRun): Promise<DemoSummary | undefined> {
  const { print, keep } = run;
  const show = eventPrinter(run, servers);
  const report = (event: DemoEvent) => {
    if (event.kind === 'replayed') print(`\n${style.strong('replay of the event log')}\n${event.output.trimEnd()}`);
    if (event.kind === 'environment-ready' && !keep) print(`Dashboard: ${event.environment.api.dashboard}\n`);
    show(event);
  };
  if (keep) {
    await keepDemo({ ...run, report }, (environment) => print(commandsToTry(environment))).catch((error) => {
      // Ctrl-C is the normal way to end a demo that keeps running: not a failure.
      if (!(error instanceof DemoError && error.code === 'interrupted')) throw error;
    });
    return undefined;
  }
  const summary = await runDemo({ ...run, report });
  print(`\n${summaryText(summary).trimEnd()}`);
  return summary;
}

/** Each line can be pasted into a shell. */
function commandsToTry(environment: DemoEnvironment): string {
  const { ports, api, pidOf, dataFolder } = environment;
  const [, web2, web3] = servers;
  const override = `${api.url}/overrides/${service}/${web3.address}`;
  const body = '{"action": "down", "reason": "test"}';
  return `
${style.strong('Dashboard')}: ${api.dashboard}

${style.strong('Try')}, in another terminal:
  dig @127.0.0.1 -p ${ports.dns} ${service} +short
  curl -s ${api.url}/services/${service}/answers
  kill -STOP ${pidOf(web2)}    # web2 hangs; kill -CONT ${pidOf(web2)} resumes it
  curl -sX PUT -H 'content-type: application/json' -d '${body}' ${override}
  curl -sX DELETE ${override}
  copy=$(mktemp -d) && ${shellCommand`cp -r ${dataFolder}`} "$copy/data" && ${shellCommand`node ${thisProgram}`} replay "$copy/data"; rm -r "$copy"
Press Ctrl-C to stop.
`;
}
