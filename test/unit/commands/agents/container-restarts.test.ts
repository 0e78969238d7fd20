/** One row for each row of the truth table of `container-restarts.ts`. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { decide } from '../../../../src/commands/decide.ts';
import type { ContainerRestart } from '../../../../src/events/agents/heartbeats.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import type { State } from '../../../../src/projections/state.ts';
import {
  agent1,
  at,
  claims,
  configured,
  heartbeat,
  hostOf,
  oneDomain,
  order,
  pinned,
  received,
  restated,
  stateOf,
} from '../../../support/given.ts';

const now = 1_000_000;
const day = 24 * 60 * 60 * 1_000;
const restart = (time: number, container = 'app'): ContainerRestart => ({ container, reason: 'unhealthy', at: time });
const recorded = (time: number): NewEvent => ({ type: 'container.restarted', data: { agent: agent1, ...restart(time) } });

const claiming = (sequence: number, ...restarts: readonly ContainerRestart[]) =>
  heartbeat(sequence, { claims: { ...claims(), host: hostOf({ restarts: [...restarts] }) } });
const state = (...facts: readonly NewEvent[]) => stateOf(at(now, ...configured(oneDomain([])), pinned(), ...facts));
const known = state(received(claiming(1, restart(500))), recorded(500));

function newRestartsIn(given: State, ...restarts: readonly ContainerRestart[]): readonly (readonly [string, number])[] {
  const decision = decide(order({ kind: 'receiveClaims', heartbeat: claiming(9, ...restarts) }), given);
  assert('facts' in decision);
  return decision.facts.flatMap(({ type, data }) => (type === 'container.restarted' ? [[data.container, data.at] as const] : []));
}

for (const [name, given, restarts, expected] of [
  [
    'records the first restarts, oldest first',
    state(),
    [restart(700, 'db'), restart(600)],
    [
      ['app', 600],
      ['db', 700],
    ],
  ],
  ['records only restarts that are later than the newest recorded one', known, [restart(400), restart(500), restart(501)], [['app', 501]]],
  [
    'records two restarts at the same time',
    known,
    [restart(600), restart(600, 'db')],
    [
      ['app', 600],
      ['db', 600],
    ],
  ],
  ['ignores a restart in the far future', known, [restart(600), restart(now + day + 1)], [['app', 600]]],
  ['accepts a clock that is ahead by a day', known, [restart(now + day)], [['app', now + day]]],
  ['does not repeat restarts after a checkpoint', stateOf(at(now, restated(known))), [restart(500), restart(501)], [['app', 501]]],
  [
    'does not repeat restarts that the agent omitted meanwhile',
    state(received(claiming(1, restart(500))), recorded(500), received(heartbeat(2, { claims: claims() }))),
    [restart(500), restart(501)],
    [['app', 501]],
  ],
] as const) {
  it(name, () => assert.deepEqual(newRestartsIn(given, ...restarts), expected));
}
