/**
 * `opengslb demo constellation`: three hosts without a central control plane. The leader's host fails, and a summary shows in numbers what the
 * clients noticed.
 */
import type { Command } from 'commander';
import { assertNever } from '../../../base/assert-never.ts';
import { runConstellationDemo } from '../../../demo/constellation/demo.ts';
import { services } from '../../../demo/constellation/hosts.ts';
import type { ConstellationEvent, ConstellationSummary, Programs } from '../../../demo/constellation/messages.ts';
import type { FailoverSummary } from '../../../demo/constellation/summary.ts';
import { style } from '../../terminal/colours.ts';
import { commandWith } from '../../terminal/node-flags.ts';
import { columns, seconds } from '../../terminal/table.ts';
import { type DemoRun, withDemo } from './demo-run.ts';

const introduction = `The demo runs three hosts, each with an overwatch, an agent, a reverse proxy and web servers. Clients request ${services
  .map(({ name }) => name)
  .join(' and ')}
through DNS and the proxies, 20 times a second each. Then the host of the leader fails.
`;

const nextPages = `Read next:
  docs/containers.md    run such hosts with Docker
  docs/traefik.md       routes for Traefik
  docs/leases.md        leader, and writer of DNS records
  docs/guarantees.md    what holds during failures`;

export function demoConstellationCommand(): Command {
  const examples = ['opengslb demo constellation', 'opengslb demo constellation --json | jq .failover'];
  return withDemo(commandWith('constellation', 'Kill the leader of three hosts', ...examples), introduction, play);
}

async function play(run: DemoRun): Promise<ConstellationSummary> {
  const summary = await runConstellationDemo({ ...run, report: eventPrinter(run) });
  run.print(`\n${summaryText(summary)}\n${nextPages}`);
  return summary;
}

function eventPrinter({ write, writeChange }: DemoRun): (event: ConstellationEvent) => void {
  return (event) => {
    switch (event.kind) {
      case 'started':
        return write(programsText(event.programs));
      case 'step':
        return write(`step: ${event.action}`);
      case 'step-ended':
        return write(event.missing === null ? 'step completed' : `step failed: ${event.missing}`);
      case 'killed':
        return write(`${event.host} does not respond`);
      case 'situation': {
        const { leader, routes, answers, records } = event.situation;
        const shown = { leader: leader && [leader], 'routes of the proxies': routes, 'DNS answers': answers, records };
        for (const [subject, hosts] of Object.entries(shown)) if (hosts?.length) writeChange(subject, `${subject}: ${hosts.join(' ')}`);
        return;
      }
      default:
        assertNever(event);
    }
  };
}

function programsText({ leaseStore, proxy, nameserver, hasNetworks }: Programs): string {
  return [
    `lease store ${leaseStore}`,
    `proxy ${proxy === 'Traefik' ? proxy : `${proxy} (Traefik is not installed)`}`,
    nameserver === null ? 'no records (neither BIND nor Knot DNS is installed)' : `records at ${nameserver}`,
    `hosts ${hasNetworks ? 'with networks of their own' : 'on loopback addresses'}`,
  ].join(', ');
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
