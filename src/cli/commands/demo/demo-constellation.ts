/**
 * `opengslb demo constellation`: three hosts without a central control plane. The leader's host fails, and a summary shows in numbers what the
 * clients noticed.
 */
import { Command } from 'commander';
import { runConstellationDemo } from '../../../demo/constellation/demo.ts';
import { services } from '../../../demo/constellation/hosts.ts';
import type { ConstellationSummary } from '../../../demo/constellation/messages.ts';
import type { FailoverSummary } from '../../../demo/constellation/summary.ts';
import { systemClock } from '../../../platform/clock.ts';
import { machine } from '../../../platform/host/machine.ts';
import { style } from '../../terminal/colours.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { columns, seconds } from '../../terminal/table.ts';
import { constellationScreen } from './demo-constellation-screen.ts';
import { interruptibly, noScreen, thisProgram } from './demo-run.ts';

const introduction = `The demo runs three hosts, each with an overwatch, an agent, a reverse proxy and web servers. Clients request ${services
  .map(({ name }) => name)
  .join(' and ')}
through DNS and the proxies, 20 times a second each. Then the host of the leader fails.
`;

const nextPages = `Read next:
  docs/containers.md    run such hosts with Docker
  docs/traefik.md       routes for Traefik
  docs/leases.md        leader, and writer of DNS records
  docs/guarantees.md    what holds during failures
`;

export function demoConstellationCommand(): Command {
  return new Command('constellation')
    .description('Kill the leader of three hosts')
    .option('--json', 'summary as JSON')
    .addHelpText('after', '\nExample:\n  opengslb demo constellation\n  opengslb demo constellation --json | jq .failover\n')
    .action(run);
}

async function run({ json }: { readonly json?: true }): Promise<void> {
  const screen = json ? noScreen : constellationScreen(process.stdout, systemClock(machine.time).now);
  screen.note(introduction);
  const summary = await interruptibly(screen, (signal) => runConstellationDemo({ program: thisProgram, signal, report: screen.show }));
  process.exitCode = summary.ok ? exitCodes.done : exitCodes.failed;
  process.stdout.write(json ? `${JSON.stringify(summary)}\n` : `\n${summaryText(summary)}\n${nextPages}`);
}

function summaryText({ missing, failover, programs }: ConstellationSummary): string {
  const parts = failover === null ? [] : [failoverText(failover, programs.nameserver), requestsText(failover)];
  const result = missing === null ? style.good('the other hosts serve all names') : style.bad(missing);
  return [...parts, result, ''].join('\n');
}

function failoverText({ killed, leader, ...after }: FailoverSummary, nameserver: string | null): string {
  const timeText = (ms: number | null) => (ms === null ? '-' : seconds(ms));
  return `${columns(
    [`after the failure of ${killed}`, 'time'],
    [
      [`new leader: ${leader ?? '-'}`, timeText(after.toLeaderMs)],
      [`routes of the proxies without ${killed}`, timeText(after.toRoutesMs)],
      [`DNS answers without ${killed}`, timeText(after.toAnswersMs)],
      ...(nameserver === null ? [] : [[`records at ${nameserver} without ${killed}`, timeText(after.toRecordsMs)]]),
    ],
  )}\n`;
}

function requestsText({ requests }: FailoverSummary): string {
  const rows = Object.entries(requests).map(([service, { total, failed, longestFailedRow: longest }]) => [
    service,
    String(total),
    failed === 0 ? '0' : style.bad(String(failed)),
    longest.requests === 0 ? '-' : `${longest.requests} in ${seconds(longest.ms)}`,
  ]);
  return `${columns(['name', 'requests', 'failed', 'longest row of failures'], rows)}\n`;
}
