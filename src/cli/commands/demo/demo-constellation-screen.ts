/** Output of `demo constellation` while it runs: a table redrawn in place on a terminal, otherwise one line per step and change. */

import { assertNever } from '../../../base/assert-never.ts';
import { type HostName, hostNames } from '../../../demo/constellation/hosts.ts';
import type { ConstellationEvent, Programs, RequestCounts } from '../../../demo/constellation/messages.ts';
import type { Situation } from '../../../demo/constellation/situation.ts';
import { style } from '../../terminal/colours.ts';
import { columns } from '../../terminal/table.ts';
import { canRedraw, type DemoScreen, fitted, redrawnFrame, type ShownStep, stepLine, timedLines } from './demo-screen.ts';

type ConstellationScreen = DemoScreen<ConstellationEvent>;

export function constellationScreen(stream: NodeJS.WriteStream, now: () => number): ConstellationScreen {
  return canRedraw(stream) ? liveScreen(stream, now) : plainScreen((line) => stream.write(`${line}\n`), now);
}

function programsText({ leaseStore, proxy, nameserver, hasNetworks }: Programs): string {
  return [
    `lease store ${leaseStore}`,
    `proxy ${proxy === 'Traefik' ? proxy : `${proxy} (Traefik is not installed)`}`,
    nameserver === null ? 'no records (neither BIND nor Knot DNS is installed)' : `records at ${nameserver}`,
    `hosts ${hasNetworks ? 'with networks of their own' : 'on loopback addresses'}`,
  ].join(', ');
}

interface Progress {
  situation: Situation | undefined;
  counts: RequestCounts | undefined;
  killed: HostName | undefined;
  readonly steps: ShownStep[];
}

function liveScreen(stream: NodeJS.WriteStream, now: () => number): ConstellationScreen {
  const progress: Progress = { situation: undefined, counts: undefined, killed: undefined, steps: [] };
  const frame = redrawnFrame(stream, (width) => renderConstellation(progress, now(), width));
  return {
    ...frame,
    show(event) {
      switch (event.kind) {
        case 'started':
          return frame.note(`${programsText(event.programs)}\n`);
        case 'step':
          return void progress.steps.push({ action: event.action, startedAt: event.at, outcome: undefined });
        case 'step-ended': {
          const { missing, at } = event;
          const step = progress.steps.at(-1);
          if (step !== undefined) step.outcome = { ok: missing === null, missing, startedAt: step.startedAt, endedAt: at };
          return;
        }
        case 'killed':
          progress.killed = event.host;
          return;
        case 'situation':
          progress.situation = event.situation;
          return;
        case 'requests':
          progress.counts = event.counts;
          return;
        default:
          assertNever(event);
      }
    },
  };
}

function renderConstellation({ situation, counts, killed, steps }: Progress, at: number, width: number): string {
  const has = (hosts: readonly HostName[] | null | undefined, name: HostName) => {
    if (hosts == null) return '-';
    return hosts.includes(name) ? 'yes' : 'no';
  };
  const rows = hostNames.map((name) => {
    const { total, failed } = counts?.[name] ?? { total: 0, failed: 0 };
    const role = name === situation?.leader ? style.good('leader') : '';
    return [
      style.strong(name),
      name === killed ? style.bad('killed') : role,
      has(situation?.routes, name),
      has(situation?.answers, name),
      has(situation?.records, name),
      String(total),
      failed === 0 ? '0' : style.bad(String(failed)),
    ];
  });
  const heads = ['host', '', 'in routes', 'in DNS answers', 'in records', 'requests', 'failed'];
  return fitted([columns(heads, rows), '', ...steps.map((step) => stepLine(step, at))], width);
}

/** Prints each change with the seconds since the start. */
function plainScreen(write: (line: string) => void, now: () => number): ConstellationScreen {
  const { write: writeLine, writeChange: writeIfChanged } = timedLines(write, now);
  const writeChange = (subject: string, value: string | undefined) => {
    if (value !== undefined && value !== '') writeIfChanged(subject, `${subject}: ${value}`);
  };
  return {
    note: write,
    close() {},
    show(event) {
      switch (event.kind) {
        case 'started':
          return writeLine(programsText(event.programs));
        case 'step':
          return writeLine(`step: ${event.action}`);
        case 'step-ended':
          return writeLine(event.missing === null ? 'step completed' : `step failed: ${event.missing}`);
        case 'killed':
          return writeLine(`${event.host} does not respond`);
        case 'situation': {
          const { leader, routes, answers, records } = event.situation;
          writeChange('leader', leader ?? undefined);
          writeChange('routes of the proxies', routes?.join(' '));
          writeChange('DNS answers', answers?.join(' '));
          return writeChange('records', records?.join(' '));
        }
        case 'requests':
          return;
        default:
          assertNever(event);
      }
    },
  };
}
