/**
 * Output of the demo: a table redrawn in place on a terminal, otherwise one line per step and change. It only
 * displays the data it receives.
 */

import { stripVTControlCharacters } from 'node:util';
import type { DnsAnswer } from '../../../demo/client-log.ts';
import type { DemoEvent } from '../../../demo/demo.ts';
import { type DemoProgress, emptyProgress, type StepProgress, updateProgress } from '../../../demo/progress.ts';
import type { StepOutcome } from '../../../demo/run-steps.ts';
import { type DemoServer, servers } from '../../../demo/servers.ts';
import { truncateWithEllipsis } from '../../../platform/truncate-text.ts';
import { style } from '../../terminal/colours.ts';
import { columns, seconds, styledStatus } from '../../terminal/table.ts';

export interface DemoScreen<Event = DemoEvent> {
  show(event: Event): void;
  /** Prints permanent text; the line break is added. */
  note(text: string): void;
  /** Leaves the last frame on the screen. Can be called repeatedly. */
  close(): void;
}

/** A smaller terminal cannot be redrawn in place. */
const columnsMin = 80;
const rowsMin = 24;
const redrawEveryMs = 100;
const stoppingText = 'stopping the overwatch and replaying its log';
const hideCursor = '\x1b[?25l';
const showCursor = '\x1b[?25h';
const clearTerminal = '\x1b[H\x1b[2J';

/** Whether the output is a terminal that is large enough. */
export function canRedraw(stream: NodeJS.WriteStream): boolean {
  return stream.isTTY === true && stream.columns >= columnsMin && stream.rows >= rowsMin && process.env.TERM !== 'dumb';
}

export function liveScreen(stream: NodeJS.WriteStream, now: () => number, demoServers: readonly DemoServer[] = servers): DemoScreen {
  const progress = emptyProgress(demoServers);
  return { show: (event) => updateProgress(progress, event), ...redrawnFrame(stream, (width) => renderProgress(progress, now(), width)) };
}

/**
 * Redraws a frame in place. Each of its lines takes one row, because the cursor returns by their number. Terminals rearrange their rows
 * differently when they are resized, so then everything is printed again.
 */
export function redrawnFrame(stream: NodeJS.WriteStream, render: (width: number) => string): Pick<DemoScreen, 'note' | 'close'> {
  let notes = '';
  let height = 0;
  let closed = false;
  const redraw = (above = '') => {
    const lines = render(stream.columns)
      .split('\n')
      .slice(0, stream.rows - 1);
    stream.write(`${height === 0 ? hideCursor : `\r\x1b[${height}A`}\x1b[0J${above}${lines.join('\n')}\n`);
    height = lines.length;
  };
  const redrawAll = () => {
    stream.write(clearTerminal);
    height = 0;
    redraw(notes);
  };
  const timer = setInterval(redraw, redrawEveryMs, '');
  stream.on('resize', redrawAll);
  return {
    note(text) {
      notes += `${text}\n`;
      redraw(`${text}\n`);
    },
    close() {
      if (closed) return;
      closed = true;
      clearInterval(timer);
      stream.off('resize', redrawAll);
      redraw();
      stream.write(showCursor);
    },
  };
}

/** The frame at a given time, without a trailing line break. No line is longer than `width`. */
export function renderProgress(progress: DemoProgress, at: number, width: number): string {
  const reasonWidth = Math.max(20, width - 60);
  const rows = progress.servers.map(({ server, status, served, failed }) => [
    style.strong(server.name),
    server.address,
    statusCell(status?.status),
    truncateWithEllipsis(status?.reason ?? '', reasonWidth),
    String(served),
    failed === 0 ? '0' : style.bad(String(failed)),
  ]);
  const { answer, requests, failed, steps, stopping } = progress;
  const lines = [
    columns(['server', 'address', 'status', 'reason', 'requests', 'failed'], rows),
    '',
    `DNS answer  ${answer === undefined ? '-' : answerLine(answer, at)}`,
    `requests    ${requests}, ${failed === 0 ? '0 failed' : style.bad(`${failed} failed`)}`,
    '',
    ...steps.map((step) => stepLine(step, at)),
    ...(stopping ? [stoppingText] : []),
  ];
  return fitted(lines, width);
}

/** The parts of a frame, each of one or more lines, without lines that are longer than `width`. */
export function fitted(parts: readonly string[], width: number): string {
  return parts
    .flatMap((part) => part.split('\n'))
    .map((line) => truncateLine(line, width))
    .join('\n');
}

/** A truncated line loses its colours. */
function truncateLine(line: string, width: number): string {
  const visible = stripVTControlCharacters(line);
  return visible.length <= width ? line : truncateWithEllipsis(visible, width);
}

function answerLine({ addresses, at: since, ttlSeconds }: DnsAnswer, at: number): string {
  const ageMs = Math.max(0, at - since);
  const age = ageMs < ttlSeconds * 1000 ? `${seconds(ageMs)} old` : 'expired';
  return `${[...addresses].sort().join(' ')}${style.dim(`  TTL ${ttlSeconds} s, ${age}`)}`;
}

export interface ShownStep extends Pick<StepProgress, 'action' | 'startedAt'> {
  outcome: Pick<StepOutcome, 'ok' | 'missing' | 'startedAt' | 'endedAt'> | undefined;
}

export function stepLine({ action, startedAt, outcome }: ShownStep, at: number): string {
  if (outcome === undefined) return `${style.odd('...')}  ${action} ${style.dim(seconds(at - startedAt))}`;
  if (outcome.ok) return `${style.good('ok ')}  ${action}: completed after ${seconds(outcome.endedAt - startedAt)}`;
  return `${style.bad('failed')}  ${action}: ${outcome.missing}`;
}

function statusCell(status: string | undefined): string {
  if (status === undefined) return '-';
  return styledStatus(status, 'healthy', 'unhealthy');
}

interface TimedLines {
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

interface LineWriter extends TimedLines {
  readonly named: (address: string | null, otherwise: string) => string;
}

/** Prints one line per step and change. `write` adds the line break. */
export function plainScreen(write: (line: string) => void, now: () => number, demoServers: readonly DemoServer[] = servers): DemoScreen {
  const writer: LineWriter = {
    ...timedLines(write, now),
    named: (address, otherwise) => demoServers.find((server) => server.address === address)?.name ?? address ?? otherwise,
  };
  return { show: (event) => plainLines(event, writer), note: write, close: () => {} };
}

function plainLines(event: DemoEvent, writer: LineWriter): void {
  const { write, writeChange, named } = writer;
  switch (event.kind) {
    case 'step-began':
      write(`step ${event.step.name}: ${event.step.action}`);
      return;
    case 'step-ended': {
      const { name, ok, missing, startedAt, endedAt } = event.outcome;
      write(ok ? `step ${name}: completed after ${seconds(endedAt - startedAt)}` : `step ${name}: failed: ${missing}`);
      return;
    }
    case 'statuses':
      for (const { address, status, reason } of event.statuses)
        writeChange(address, `overwatch: ${named(address, address)} is ${status}: ${reason}`);
      return;
    case 'stopping':
      write(stoppingText);
      return;
    case 'observed':
      entryLines(event.entry, writer);
      return;
    case 'environment-ready':
    case 'replayed':
  }
}

function entryLines(entry: Extract<DemoEvent, { kind: 'observed' }>['entry'], { writeChange, named }: LineWriter): void {
  if (entry.kind === 'answer') writeChange(`dns ${entry.by}`, `${entry.by}: DNS answers ${[...entry.addresses].sort().join(' ')}`);
  else if (entry.kind === 'no-answer') writeChange(`dns ${entry.by}`, `${entry.by}: DNS query failed: ${entry.error}`);
  else if (entry.direct) writeChange('direct', `client: direct request to ${named(entry.address, '')}: ${entry.error ?? '200'}`);
  else {
    const to = named(entry.address, 'the server');
    writeChange(`requests to ${to}`, entry.error === null ? `client: ${to} responds` : `client: ${to} failed: ${entry.error}`);
  }
}
