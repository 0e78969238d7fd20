/** The owner of a client socket, read from the kernel's socket tables. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isServiceUser, oneAtATime, socketOwnerIn } from '../../../../../src/api/http/socket-owner.ts';

const rest = (user: number, inode: number) =>
  `01 00000000:00000000 00:00000000 00000000  ${user}        0 ${inode} 2 00000000a735b054 20 0 0 10 -1\n`;
const mapped = '0000000000000000FFFF00000100007F';
const ipv6Loopback = '00000000000000000000000001000000';
const tables = [
  '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n',
  `   0: 0100007F:C2A4 0100007F:1F90 ${rest(33, 1002439)}`,
  `   1: 0100007F:1F90 0100007F:C2A4 ${rest(0, 1002440)}`,
  `   2: 0200007F:C2A4 0100007F:1F90 ${rest(1000, 1002441)}`,
  `   3: 0100007F:C2A5 0100007F:1F90 ${rest(0, 0)}`,
  `   0: ${ipv6Loopback}:AE1C ${ipv6Loopback}:1F90 ${rest(34, 1002442)}`,
  `   1: ${mapped}:C2B4 ${mapped}:1F90 ${rest(35, 1002443)}`,
].join('');

describe('the owner of a socket', () => {
  const rows: readonly (readonly [what: string, from: readonly [string, number], to: string, owner: number | undefined])[] = [
    ['over IPv4', ['127.0.0.1', 0xc2a4], '127.0.0.1', 33],
    ['over IPv4, seen from a dual-stack server', ['::ffff:127.0.0.1', 0xc2a4], '::ffff:127.0.0.1', 33],
    ['at another address with the same port', ['127.0.0.2', 0xc2a4], '127.0.0.1', 1000],
    ['over IPv6', ['::1', 0xae1c], '::1', 34],
    ['over IPv4 from an IPv6 socket', ['127.0.0.1', 0xc2b4], '127.0.0.1', 35],
    ['is unknown for a closed socket, which the kernel lists as root', ['127.0.0.1', 0xc2a5], '127.0.0.1', undefined],
    ['is unknown for a missing socket', ['127.0.0.1', 1], '127.0.0.1', undefined],
  ];
  for (const [what, from, to, owner] of rows) it(what, () => assert.equal(socketOwnerIn(tables, from, [to, 8080]), owner));
});

describe('a service account', () => {
  const rows: readonly (readonly [what: string, users: readonly (number | undefined)[], own: number, isService: boolean])[] = [
    ['is a system user, a dynamic user or `nobody`', [1, 33, 999, 61_184, 65_519, 65_534], 0, true],
    ['is neither root nor a regular user', [0, 1_000, 61_183, 65_535, 100_000], 33, false],
    ['is not the user of this node', [33], 33, false],
    ['may own a socket that is closed already', [undefined], 0, true],
  ];
  for (const [what, users, own, isService] of rows) {
    it(what, () => {
      for (const user of users) assert.equal(isServiceUser(user, own), isService, `${user}`);
    });
  }
});

it('concurrent requests share one read of the table, which starts after they arrived', async () => {
  const readings: ((text: string) => void)[] = [];
  const read = oneAtATime(() => new Promise<string>((resolve) => readings.push(resolve)));
  const first = read();
  await nextTurn();
  const others = Array.from({ length: 100 }, read);
  await nextTurn();
  assert.equal(readings.length, 1, 'one read at a time');
  readings[0]?.('before');
  assert.equal(await first, 'before');
  await nextTurn();
  assert.equal(readings.length, 2, 'one read for all requests');
  readings[1]?.('after');
  assert.deepEqual(new Set(await Promise.all(others)), new Set(['after']));
});
