/** Problem of a link in the status, and its log, one test per row of both tables. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { pino } from 'pino';
import { createLinkLog, type LinkEvent, problemAfter } from '../../../../../src/nodes/agent/links/link.ts';

const node = '192.0.2.53:7946';
const unreachable: LinkEvent = { kind: 'unreachable', node, error: 'connection refused' };
const rejected: LinkEvent = { kind: 'rejected', node, by: 'overwatch', reason: 'wrong-token' };
const lost: LinkEvent = { kind: 'lost', node, error: 'it left the gossip' };
const enrolled = { kind: 'enrolled', node, overwatch: 'ow-1', declined: [] } as const;
const declined = [
  { service: 'a.example.com', reason: 'wrong-token' },
  { service: 'b.example.com', reason: 'unknown-service' },
] as const;

describe('the problem of a link', () => {
  const before = 'the problem before';
  const cases: readonly (readonly [name: string, event: LinkEvent, problem: RegExp | string | undefined])[] = [
    ['unreachable', unreachable, `${node} cannot be reached: connection refused`],
    ['rejected by the overwatch', rejected, /^192\.0\.2\.53:7946 rejected this agent \(wrong-token\): .*agent\.identity\.service_token/],
    [
      'rejected by the agent',
      { kind: 'rejected', node, by: 'agent', reason: 'false-overwatch' },
      /^192\.0\.2\.53:7946 failed authentication \(false-overwatch\): /,
    ],
    [
      'rejected by the agent, because another overwatch has the same name',
      { kind: 'rejected', node, by: 'agent', reason: 'fingerprint-mismatch' },
      /failed authentication \(fingerprint-mismatch\): .*set another overwatch\.identity\.node_id/,
    ],
    ['lost', lost, `${node} is disconnected: it left the gossip`],
    [
      'enrolled, with declined services',
      { ...enrolled, declined },
      `${node} declined a.example.com (wrong-token), b.example.com (unknown-service)`,
    ],
    ['enrolled', enrolled, undefined],
    ['sent', { kind: 'sent', node, withClaims: true }, before],
    ['acknowledged', { kind: 'acknowledged', node, afterMs: 3 }, before],
  ];
  for (const [name, event, problem] of cases) {
    test(name, () => {
      const actual = problemAfter(event, before, 'web-1');
      if (problem instanceof RegExp) assert.match(actual ?? '', problem);
      else assert.equal(actual, problem);
    });
  }
});

describe('the log of links', () => {
  function linesOf(...events: readonly LinkEvent[]): readonly Readonly<Record<string, unknown>>[] {
    const lines: string[] = [];
    const log = createLinkLog(pino({ level: 'info', base: null }, { write: (line: string) => void lines.push(line) }), 'web-1');
    for (const event of events) log(event);
    return lines.map((line) => JSON.parse(line) as Readonly<Record<string, unknown>>);
  }

  const cases: readonly (readonly [name: string, events: readonly LinkEvent[], lines: number])[] = [
    ['logs a repeated problem once', [unreachable, unreachable, unreachable], 1],
    ['logs each change of the problem', [unreachable, rejected, rejected, unreachable], 3],
    ['logs the same problem again after an enrollment', [unreachable, enrolled, unreachable], 3],
    [
      'logs messages at level debug only',
      [
        { kind: 'sent', node, withClaims: true },
        { kind: 'acknowledged', node, afterMs: 3 },
      ],
      0,
    ],
    ['logs every disconnect', [enrolled, lost, enrolled], 3],
    ['logs each declined service', [{ ...enrolled, declined }], 3],
  ];
  for (const [name, events, lines] of cases) test(name, () => assert.equal(linesOf(...events).length, lines));

  test('logs a rejection with its remedy', () => {
    const [line] = linesOf(rejected);
    assert.deepEqual([line?.msg, line?.reason], ['enrollment rejected by overwatch', 'wrong-token']);
    assert.match(String(line?.remedy), /agent\.identity\.service_token/);
  });
});
