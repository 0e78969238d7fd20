/** What each kind of deadline does to the state when it fires. */

import { assertNever } from '../base/assert-never.ts';
import { expireAgent, stepAgentWeight } from './agents/evolve-agents.ts';
import type { Deadline } from './deadlines.ts';
import { removeExecutedCommand } from './executed-commands.ts';
import { endFreeze } from './freezes/freezes.ts';
import { compareServers } from './outliers/compare-servers.ts';
import { expireOverride } from './overrides/overrides.ts';
import type { MutableState } from './state.ts';
import { endAddressDrain } from './traffic-moves/address-drains.ts';
import { stepDrain, stepShift } from './traffic-moves/traffic-moves.ts';

const none: readonly string[] = [];

/** Returns the services whose answers may have changed. */
export function fireDeadline(state: MutableState, { kind, key }: Deadline): readonly string[] {
  switch (kind) {
    case 'override-expires':
      return [expireOverride(state.overrides, key)];
    case 'idempotency-key-expires':
      removeExecutedCommand(state.executedCommands, key);
      return none;
    case 'answer-due':
      return [key];
    case 'agent-stale':
      return expireAgent(state, key);
    case 'weight-step':
      return stepAgentWeight(state, key);
    case 'drain-step':
      return stepDrain(state, key);
    case 'shift-step':
      return stepShift(state, key);
    case 'freeze-expires':
      return endFreeze(state, key);
    case 'address-drain-expires':
      return endAddressDrain(state, key);
    case 'comparison-due':
      return compareServers(state, key) ? [key] : none;
    case 'key-due':
      // The key manager receives this deadline; its action is recorded as a separate event.
      return none;
    default:
      return assertNever(kind);
  }
}
