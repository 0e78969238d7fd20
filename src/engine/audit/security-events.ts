/**
 * Keeps events about enrollment, rejections and operators' changes for longer than the log does, as JSON lines. Each event type has
 * two files of bounded size, so that many events of one type cannot displace another type.
 */
import { join } from 'node:path';
import { definitionOf, type Event, type EventType } from '../../events/event.ts';
import { eventToLine } from '../../events/ndjson.ts';
import type { Closer } from '../../platform/close-all.ts';
import type { Files } from '../../platform/host/files.ts';
import type { Listener } from '../engine.ts';

const fileBytesMax = 4 * 1024 * 1024;
/** Events that wait for the disk; further events are only in the log. */
const waitingMax = 10_000;

export interface SecurityEvents {
  readonly listener: Listener;
  /** Resolves when all received events are written. */
  readonly close: Closer;
}

export interface SecurityEventsOptions {
  readonly folder: string;
  readonly warn: (sentence: string) => void;
  /** Size limit of each file. Default: 4 MiB. */
  readonly bytesMax?: number;
}

export function createSecurityEvents(files: Files, { folder, warn, bytesMax = fileBytesMax }: SecurityEventsOptions): SecurityEvents {
  let waiting: Event[] = [];
  let writing: Promise<void> | undefined;
  let isFailing = false;

  async function writeAll(): Promise<void> {
    while (waiting.length > 0) {
      const events = waiting;
      waiting = [];
      try {
        await files.promises.mkdir(folder, { recursive: true, mode: 0o700 });
        for (const type of new Set(events.map((event) => event.type))) {
          await append(type, events.filter((event) => event.type === type).map(lineOf));
        }
        isFailing = false;
      } catch (error) {
        if (!isFailing) warn(`cannot write security event files: ${(error as Error).message}`);
        isFailing = true;
      }
    }
    writing = undefined;
  }

  async function append(type: EventType, lines: readonly string[]): Promise<void> {
    const file = join(folder, `${type}.ndjson`);
    const { size } = await files.promises.stat(file).catch(() => ({ size: 0 }));
    if (size >= bytesMax) await files.promises.rename(file, join(folder, `${type}.older.ndjson`));
    await files.promises.appendFile(file, lines.join(''), { mode: 0o600 });
  }

  return {
    listener({ cause }) {
      if (!('event' in cause) || !definitionOf[cause.event.type].isSecurityEvent || waiting.length >= waitingMax) return;
      waiting.push(cause.event);
      writing ??= writeAll();
    },
    close: async () => writing,
  };
}

/** Without the certificate, which is longer than everything else; its fingerprint identifies it. */
function lineOf(event: Event): string {
  const short = event.type === 'agent.pinned' ? { ...event, data: { ...event.data, certificate: null } } : event;
  return `${eventToLine(short)}\n`;
}
