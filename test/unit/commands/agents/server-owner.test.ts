/** The owner of a server: one row for each row of the truth tables of `server-owner.ts`. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isReplaceable, mayWithdraw } from '../../../../src/commands/agents/server-owner.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import type { Pin } from '../../../../src/projections/agents/trust.ts';
import type { Server } from '../../../../src/projections/servers/registry.ts';
import type { State } from '../../../../src/projections/state.ts';
import { a, agent1, app, at, believing, configured, heartbeat, oneDomain, pinned, received, stateOf } from '../../../support/given.ts';

const [tied, elsewhere] = [`${a}:7946`, '192.0.2.50:7946'];
const left: NewEvent = { type: 'agent.left', data: { agent: 'web-2', boot: 1, sequence: 9 } };
const attested: NewEvent = { type: 'node.attested', data: { answers: '0'.repeat(64) } };

/** The last heartbeat of web-2 is at 1 000: it is stale at 40 000, and expired at 400 000. */
function given(
  where: {
    readonly own?: string;
    readonly other?: string;
    readonly legacy?: boolean;
    readonly otherLegacy?: boolean;
    readonly withoutHeartbeat?: boolean;
    readonly listed?: Record<string, string[]>;
  },
  now = 1_000,
  ...later: readonly NewEvent[]
): State {
  const agent_tokens = { [app]: { token: 'a token, long enough', addresses: where.listed ?? {} } };
  const configuration = oneDomain([], {}, { overwatch: { ...believing.overwatch, agent_tokens } });
  return stateOf(
    at(
      1_000,
      ...configured(configuration),
      pinned(agent1, { address: where.own ?? elsewhere, legacy: where.legacy ?? false }),
      pinned('web-2', { address: where.other ?? elsewhere, legacy: where.otherLegacy ?? false }),
      ...(where.withoutHeartbeat ? [] : [received(heartbeat(1, { agent: 'web-2' }))]),
    ),
    at(now, attested, ...later),
  );
}

const may = (state: State, server?: Pick<Server, 'agent' | 'source'>) =>
  mayWithdraw(state, state.trust.get(agent1) as Pin, { service: app, address: a }, server);
const [stale, expired] = [40_000, 400_000];
const [fromFile, fromApi, others, own] = [
  { source: 'static', agent: undefined },
  { source: 'api', agent: undefined },
  { source: 'agent', agent: 'web-2' },
  { source: 'agent', agent: agent1 },
] as const;

describe('an agent may withdraw', () => {
  for (const [what, state, server, expected] of [
    ['an unknown server', given({}), undefined, true],
    ['its own server', given({}), own, true],
    ['a server of the configuration, from another address', given({}), fromFile, false],
    ['a server of the configuration, from the same address', given({ own: tied }), fromFile, true],
    ['a server of the API, from another address', given({}), fromApi, false],
    ['a server of the configuration that is listed for it, from another address', given({ listed: { [agent1]: [a] } }), fromFile, true],
    ['a server of the configuration that is listed for another agent', given({ own: tied, listed: { 'web-2': [a] } }), fromFile, false],
    ['an unknown server that is listed for another agent', given({ listed: { 'web-2': [a] } }), undefined, false],
    ['its own server that is listed for another agent', given({ listed: { 'web-2': [a] } }), own, false],
    ['a server of an active agent', given({}), others, false],
    ['a server of a stale agent', given({}, stale), others, false],
    ['a server of an expired agent', given({}, expired), others, true],
    ['a server of an agent just before it expires', given({}, 300_999), others, false],
    ['a server of an agent that just expired', given({}, 301_000), others, true],
    ['a server of an agent before its first heartbeat', given({ withoutHeartbeat: true }, 300_999), others, false],
    ['a server of an agent that never sent a heartbeat', given({ withoutHeartbeat: true }, 301_000), others, true],
    ['a server of an agent that left', given({}, 1_000, left), others, true],
    ['a server of another agent that is at another address', given({ own: tied }), others, true],
    ['a server of another agent at the same address', given({ own: tied, other: tied }), others, false],
    ['a server of a stale agent at the same address', given({ own: tied, other: tied }, stale), others, true],
    ['a server that is listed for both agents', given({ listed: { [agent1]: [a], 'web-2': [a] } }), others, false],
    ['a server of a pinned agent, as a legacy agent', given({ legacy: true }, expired), others, false],
    ['a server of a pinned agent that left, as a legacy agent', given({ legacy: true }, 1_000, left), others, true],
    ['a server of an active legacy agent', given({ otherLegacy: true }), others, true],
    ['a server of an active legacy agent, as a legacy agent', given({ legacy: true, otherLegacy: true }), others, false],
    [
      'a server of the configuration that is listed for it, as a legacy agent',
      given({ legacy: true, listed: { [agent1]: [a] } }),
      fromFile,
      false,
    ],
    ['a server of the configuration, as a legacy agent', given({ legacy: true, own: tied }), fromFile, false],
  ] as const) {
    it(`${what}: ${expected ? 'yes' : 'no'}`, () => assert.equal(may(state, server), expected));
  }
});

describe('another certificate may take the name of', () => {
  const replaceable = (state: State, place: string) => isReplaceable(state, state.trust.get('web-2') as Pin, place);
  for (const [what, state, place, expected] of [
    ['an active agent, from the same host', given({ other: tied }), tied, false],
    ['a stale agent, from the same host', given({ other: tied }, stale), `${a}:1234`, true],
    ['a stale agent, from another host', given({ other: tied }, stale), elsewhere, false],
    ['an agent that left, from the same host', given({ other: tied }, 1_000, left), tied, true],
    ['an agent that left, from another host', given({ other: tied }, 1_000, left), elsewhere, false],
    ['an expired agent, from another host', given({ other: tied }, expired), elsewhere, true],
  ] as const) {
    it(`${what}: ${expected ? 'yes' : 'no'}`, () => assert.equal(replaceable(state, place), expected));
  }
});
