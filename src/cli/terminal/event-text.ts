/** Formats each event as one line, for tables and timelines. */
import { readLine } from '../../events/ndjson.ts';
import { familyOf } from '../../projections/answers/address-family.ts';
import { type Concern, describeEvent } from '../../projections/explain/events.ts';
import type { Server } from '../../projections/servers/registry.ts';
import type { ShownEvent } from '../client/node-api.ts';
import { style } from './colours.ts';
import { moment, plain } from './table.ts';

/** The description of a known event type; for unknown types, the event itself. */
function sentenceOf(event: ShownEvent, about?: Concern): string {
  const line = readLine(JSON.stringify(event));
  return plain('event' in line ? describeEvent(line.event, about) : JSON.stringify(event.data));
}

/** `#12  2026-11-21 03:12:00.000Z  override.set  app.example.com  override down on ... ` */
export function eventLine(event: ShownEvent): string {
  const service = typeof event.data.service === 'string' ? `${plain(event.data.service)}  ` : '';
  const position = `#${event.position}`.padEnd(7);
  return `${style.dim(position)} ${moment(event.at)}  ${plain(event.type).padEnd(21)}  ${service}${sentenceOf(event)}`;
}

/** One cause of the status of `server`. It may be the reply of another server that confirmed its failure. */
export function causeText(
  position: number,
  event: ShownEvent | null | undefined,
  server: Pick<Server, 'service' | 'address' | 'port' | 'agent'>,
): string {
  if (event === null) return `#${position} waits for the disk of the node`;
  if (event === undefined) return `#${position} is older than the first available event`;
  const head = `${style.dim(`#${position}`)} ${moment(event.at)}`;
  const { service, address, port } = event.data;
  const isOwn = service === server.service && address === server.address && port === server.port;
  if (isOwn || event.type !== 'validation.recorded') return `${head} ${sentenceOf(event, server)}`;
  const family = familyOf(server.address) === 'A' ? 'IPv4' : 'IPv6';
  return `${head} ${family} works from this overwatch, since another server replied (${plain(String(service))}): ${sentenceOf(event)}`;
}
