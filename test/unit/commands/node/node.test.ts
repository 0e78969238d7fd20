/** Events about the node itself: start, attestation and stop. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { runSteps } from '../../../../src/base/steps.ts';
import { isRejection } from '../../../../src/commands/command.ts';
import { attestAnswers, startNode, stopNode } from '../../../../src/commands/node/node.ts';
import { answersDigest } from '../../../../src/projections/answers/answer-text.ts';
import { configurationDigest } from '../../../../src/projections/configuration/configuration.ts';
import { a, at, configured, oneDomain, stateOf } from '../../../support/given.ts';

const configuration = oneDomain([a]);
const known = stateOf(at(0, ...configured(configuration)));
const attested = { type: 'node.attested', data: { answers: answersDigest(known) } };

describe('a node', () => {
  it('records its version and configuration at the start', () => {
    const data = { version: '1.2.3', configuration: configurationDigest(configuration) };
    assert.deepEqual(startNode({ kind: 'startNode', version: '1.2.3' }, known), [{ type: 'node.started', data }]);
  });

  it('records the digest of its answers', () => {
    assert.deepEqual(runSteps(attestAnswers(known)), [attested]);
  });

  it('records the digest of its last answers at the stop', () => {
    const stopped = { type: 'node.stopped', data: { reason: 'asked' } };
    assert.deepEqual(stopNode({ kind: 'stopNode', reason: 'asked' }, known), [attested, stopped]);
    assert.deepEqual(stopNode({ kind: 'stopNode', reason: 'asked' }, stateOf()), [stopped]);
  });

  it('is rejected without a configuration', () => {
    for (const decision of [startNode({ kind: 'startNode', version: '1' }, stateOf()), runSteps(attestAnswers(stateOf()))]) {
      assert.equal(isRejection(decision) && decision.rejected, 'no-configuration');
    }
  });
});
