/** The output of a running demo: one line for each step and each change. */

import type { ClientEntry } from '../../../demo/client-log.ts';
import type { DemoEvent } from '../../../demo/demo.ts';
import type { Machine } from '../../../demo/machines.ts';
import { seconds } from '../../terminal/table.ts';

export interface TimedLines {
  /** Prints a line with the seconds since the start. */
  readonly write: (text: string) => void;
  /** Prints the text only if it differs from the last one of this subject. */
  readonly writeChange: (subject: string, text: string) => void;
}

/** `print` adds the line break. */
export function timedLines(print: (line: string) => void, now: () => number): TimedLines {
  const start = now();
  const shown = new Map<string, string>();
  const write = (text: string) => print(`${timeText(now() - start)}  ${text}`);
  return {
    write,
    writeChange(subject, text) {
      if (shown.get(subject) !== text) write(text);
      shown.set(subject, text);
    },
  };
}

export const timeText = (afterMs: number): string => `${(afterMs / 1_000).toFixed(1).padStart(5)} s`;

/** Returns a function that prints the progress of a demo with these servers. */
export function eventPrinter({ write, writeChange }: TimedLines, servers: readonly Machine[]): (event: DemoEvent) => void {
  const named = (address: string | null) => servers.find((server) => server.address === address)?.name ?? address ?? 'the server';

  function printEntry(entry: ClientEntry): void {
    if (entry.kind === 'answer') writeChange(`dns ${entry.by}`, `${entry.by}: DNS answers ${[...entry.addresses].sort().join(' ')}`);
    else if (entry.kind === 'no-answer') writeChange(`dns ${entry.by}`, `${entry.by}: DNS query failed: ${entry.error}`);
    else if (entry.direct) writeChange('direct', `client: direct request to ${named(entry.address)}: ${entry.error ?? '200'}`);
    else {
      const to = named(entry.address);
      writeChange(`requests to ${to}`, entry.error === null ? `client: ${to} responds` : `client: ${to} failed: ${entry.error}`);
    }
  }

  return (event) => {
    switch (event.kind) {
      case 'step-began':
        return write(`step ${event.step.name}: ${event.step.action}`);
      case 'step-ended': {
        const { name, ok, missing, startedAt, endedAt } = event.outcome;
        return write(ok ? `step ${name}: completed after ${seconds(endedAt - startedAt)}` : `step ${name}: failed: ${missing}`);
      }
      case 'statuses':
        for (const { address, status, reason } of event.statuses)
          writeChange(address, `overwatch: ${named(address)} is ${status}: ${reason}`);
        return;
      case 'stopping':
        return write('stopping the overwatch and replaying its log');
      case 'observed':
        return printEntry(event.entry);
      case 'environment-ready':
      case 'replayed':
    }
  };
}
