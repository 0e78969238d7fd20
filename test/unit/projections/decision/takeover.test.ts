import { describe } from 'node:test';
import { type Failure, type Proof, takesOverAtOnce } from '../../../../src/projections/decision/takeover.ts';
import { itFollows } from './rows.ts';

const proven: Proof = { isHealthy: true, passedPosition: 8, failedAt: 99, healthySince: 150, selfRegisteredAt: 100, heardAt: 201 };
const checks = { position: 7, workedAt: 100 };

describe('a standby', () => {
  itFollows(
    (failure: Failure, proof: Partial<Proof> = {}) => takesOverAtOnce({ ...proven, ...proof }, failure),
    [
      ['waits if nothing is known of the primary', false, {}],
      ['takes over after a certain cause, even if it is not healthy', true, { isCertain: true }, { isHealthy: false }],
      ['takes over from an unready primary', true, { isUnready: true }],
      ['waits for an unready primary if it is not healthy itself', false, { isUnready: true }, { isHealthy: false }],
      ['takes over from a failing primary if it has kept working', true, { checks }],
      ['waits without a passed check after the first failure', false, { checks }, { passedPosition: 7 }],
      ['waits if it has failed since the primary last worked', false, { checks }, { failedAt: 100 }],
      ['waits if it has registered itself since the primary last worked', false, { checks }, { selfRegisteredAt: 101 }],
      ['takes over from a primary that has failed since its recovery, and passes on its own host', true, { closedAt: 151 }],
      ['waits if that check began before its recovery', false, { closedAt: 150 }],
      ['takes over from a stale primary after a later heartbeat', true, { missedAt: 200 }],
      ['waits for a stale primary without a later heartbeat', false, { missedAt: 201 }],
    ],
  );
});
