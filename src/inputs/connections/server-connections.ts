/** The connections of one server, as this overwatch knows them from the reports of its agent. */
import { z } from 'zod';
import { isoTime } from '../../base/values/scalars.ts';

export const serverConnections = z.strictObject({
  service: z.string(),
  address: z.string(),
  port: z.int(),
  region: z.string(),
  agent: z.string().nullable(),
  state: z.enum(['measured', 'no_agent', 'not_visible', 'unsupported', 'stale']).describe('Only `measured` has numbers.'),
  reason: z.string().nullable().describe('Why the server is not measured, with the remedy.'),
  measured_at: isoTime.nullable().describe('By the clock of this overwatch.'),
  new_total: z.int().nullable().describe('Connections of clients since `counting_since`.'),
  counting_since: isoTime.nullable(),
  new_per_second: z.number().nullable().describe('Between the last two measurements.'),
  quiet_seconds: z
    .number()
    .nullable()
    .describe('Time before `measured_at` without a new connection, and without a gap in the measurement.'),
  open: z.int().nullable(),
  networks: z
    .array(z.strictObject({ network: z.string(), new: z.int().describe('In the last one to two minutes.'), open: z.int() }))
    .describe('The most recently active client networks.'),
});
export type ServerConnections = z.output<typeof serverConnections>;

/**
 * A measurement of one server. `added`: new connections since its previous measurement on this overwatch; 0 for the first. `sharedBy`: the
 * number of services with this backend, which all receive the same counts.
 */
export type ConnectionsListener = (server: ServerConnections, added: number, sharedBy: number) => void;

export interface Connections {
  /** Calls the listener for each server in each report of an agent, whatever its state. */
  onReport(listener: ConnectionsListener): void;
}
