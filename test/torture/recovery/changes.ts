/**
 * The changes that go on during the faults. Change N sets the record `counter` to the address of N, and then adds the name `nN`. Times are
 * those of `performance.now()`.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { until } from '../../support/until.ts';
import { type Installation, type Seat, seats, zone } from './installation.ts';

export const addressOf = (change: number) => `127.9.${change >> 8}.${change & 255}`;

/** A change that a running peer has not confirmed is due when the peer has answered with it, or after this time. */
const unconfirmedMs = 60_000;

export type Changes = ReturnType<typeof createChanges>;

export function createChanges({ hosts, addresses, isRunning }: Installation & { isRunning(seat: Seat): boolean }) {
  /** For each change, from when each overwatch must have it. */
  const dueAt: Record<Seat, number>[] = [];
  let begun = 0;
  /** Of this change, and of all later ones. */
  const addressesFrom = (change: number) => Array.from({ length: begun - change }, (_, index) => addressOf(change + index));

  /** Returns the nodes that have applied it. The command line would take a core. */
  async function setRecord(seat: Seat, label: string, address: string): Promise<string[]> {
    const credential = (name: string) => readFileSync(hosts.at(seat, 'data', 'credentials', name), 'utf8').trim();
    const headers = { authorization: `Bearer ${credential('admin.token')}`, 'content-type': 'application/json' };
    const url = `https://${addresses[seat]}:${hosts.apiPort}/api/v1/records/${label}.${zone}/A`;
    const sent = request(url, { method: 'PUT', headers, ca: credential('api.crt'), agent: false });
    const [response] = await once(sent.end(JSON.stringify({ records: [{ address }] })), 'response');
    const body = Object(await json(response));
    assert.equal(response.statusCode, 200, `${seat} sets ${label}: ${JSON.stringify(body)}`);
    return body.change.overwatches.filter(({ status }) => status === 'applied').map(({ node }) => node);
  }

  async function answersWith(seat: Seat, change: number): Promise<boolean> {
    const [name, counter] = await Promise.all([`n${change}`, 'counter'].map((label) => hosts.ask(seat, `${label}.${zone}`).catch(String)));
    return name === addressOf(change) && addressesFrom(change).includes(counter);
  }

  return {
    addressesFrom,
    async make(seat: Seat): Promise<void> {
      const change = begun++;
      const first = await setRecord(seat, 'counter', addressOf(change));
      const second = await setRecord(seat, `n${change}`, addressOf(change));
      const times = Object.fromEntries(seats.map((other) => [other, performance.now() + unconfirmedMs]));
      dueAt.push(times);
      for (const other of seats) {
        const isConfirmed = first.includes(other) && second.includes(other);
        const hasIt = async () => isConfirmed || !isRunning(other) || (await answersWith(other, change));
        until(hasIt, { pause: 200 }).then(
          () => (times[other] = performance.now()),
          () => {},
        );
      }
    },
    begun: () => begun,
    /** The last change that all these overwatches had to have at that time, with all earlier ones. */
    lastDue(among: readonly Seat[], at: number): number {
      const first = dueAt.findIndex((times) => among.some((seat) => times[seat] > at));
      return Math.max((first === -1 ? dueAt.length : first) - 1, 0);
    },
  };
}
