/**
 * `opengslb demo`: shows the product in half a minute, without configuration. Real web servers are killed, restarted
 * and overridden, and a client with a DNS cache measures the effect.
 */

import { Command } from 'commander';
import { shellCommand } from '../../../base/shell-command.ts';
import { type DemoOptions, keepDemo, runDemo } from '../../../demo/demo.ts';
import { DemoError } from '../../../demo/demo-error.ts';
import type { DemoEnvironment } from '../../../demo/environment.ts';
import { overwatchAddress, servers, service, web2, web3 } from '../../../demo/servers.ts';
import { systemClock } from '../../../platform/clock.ts';
import { machine } from '../../../platform/host/machine.ts';
import { style } from '../../terminal/colours.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { demoAgentsCommand } from './demo-agents.ts';
import { demoConstellationCommand } from './demo-constellation.ts';
import { demoLatencyCommand } from './demo-latency.ts';
import { chooseScreen, interruptibly, noScreen, thisProgram as program } from './demo-run.ts';
import { demoSitesCommand } from './demo-sites.ts';
import { summaryText } from './demo-summary.ts';

interface DemoFlags {
  readonly json?: true;
  readonly keep?: true;
}

const introduction = `The demo runs three web servers, an overwatch that checks them and answers DNS for ${service}, and a client that
sends a request every 50 ms. One server is killed and restarted, another is disabled by an override. Starting ...
`;

export function demoCommand(): Command {
  return (
    new Command('demo')
      .description('Run a demo on this machine')
      .option('--json', 'summary as JSON')
      .option('--keep', 'environment without scenario, until Ctrl-C')
      .addHelpText(
        'after',
        '\nExample:\n  opengslb demo\n  opengslb demo --json | jq .steps\n  opengslb demo sites\n  opengslb demo agents\n  opengslb demo latency\n  opengslb demo constellation\n',
      )
      // An option after a subcommand belongs to it.
      .enablePositionalOptions()
      .addCommand(demoSitesCommand())
      .addCommand(demoAgentsCommand())
      .addCommand(demoLatencyCommand())
      .addCommand(demoConstellationCommand())
      .action(run)
  );
}

async function run(flags: DemoFlags, command: Command): Promise<void> {
  if (flags.json && flags.keep)
    command.error('error: --json and --keep exclude each other: use only one of them', { exitCode: exitCodes.usage });
  const clock = systemClock(machine.time);
  const screen = flags.json ? noScreen : chooseScreen(clock.now, servers);
  let replayOutput = '';
  const options: Omit<DemoOptions, 'signal'> = {
    program,
    clock,
    report: (event) => {
      if (event.kind === 'replayed') replayOutput = event.output;
      if (event.kind === 'environment-ready' && !flags.keep) screen.note(`Dashboard: ${dashboardUrl(event.environment)}\n`);
      screen.show(event);
    },
  };
  screen.note(introduction);
  if (flags.keep) {
    const onReady = (environment: DemoEnvironment) => screen.note(commandsToTry(environment));
    return interruptibly(screen, (signal) => keepDemo({ ...options, signal }, onReady)).catch((error) => {
      // Ctrl-C is the normal way to end a demo that keeps running: not a failure.
      if (!(error instanceof DemoError && error.code === 'interrupted')) throw error;
    });
  }
  const summary = await interruptibly(screen, (signal) => runDemo({ ...options, signal }));
  process.exitCode = summary.ok ? exitCodes.done : exitCodes.failed;
  const replayText = replayOutput === '' ? '' : `${style.strong('replay of the event log')}\n${replayOutput}\n`;
  process.stdout.write(flags.json ? `${JSON.stringify(summary)}\n` : `\n${replayText}${summaryText(summary)}`);
}

function dashboardUrl({ api }: DemoEnvironment): string {
  return new URL('/', api.url).href;
}

/** Each line can be pasted into a shell. */
function commandsToTry(environment: DemoEnvironment): string {
  const { ports, api, pidOf, dataFolder } = environment;
  const override = `${api.url}/overrides/${service}/${web3.address}`;
  const body = '{"action": "down", "reason": "test"}';
  return `
${style.strong('Dashboard')}: ${dashboardUrl(environment)}

${style.strong('Try')}, in another terminal:
  dig @${overwatchAddress} -p ${ports.dns} ${service} +short
  curl -s ${api.url}/services/${service}/answers
  kill -STOP ${pidOf(web2)}    # web2 hangs; kill -CONT ${pidOf(web2)} resumes it
  curl -sX PUT -H 'content-type: application/json' -d '${body}' ${override}
  curl -sX DELETE ${override}
  copy=$(mktemp -d) && ${shellCommand`cp -r ${dataFolder}`} "$copy" && ${shellCommand`node ${program}`} replay "$copy/data"; rm -r "$copy"
Press Ctrl-C to stop.
`;
}
