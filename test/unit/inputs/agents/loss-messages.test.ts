import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeAgentMessage, encodeAuthenticated } from '../../../../src/cluster/identity/agent-messages.ts';
import { createLossMessages, type LossMessages } from '../../../../src/inputs/agents/loss-messages.ts';
import type { Session } from '../../../../src/inputs/agents/sessions.ts';

test('accepts each authentic and new report of segments once', () => {
  const session = { key: new Uint8Array(32), mark: { boot: 1, sequence: 5 } } as Session;
  const messages = createLossMessages({ get: (agent) => (agent === 'web' ? session : undefined) });
  const accepted: number[] = [];
  messages.onReport(({ sequence }) => accepted.push(sequence));
  const send = (sequence: number, agent = 'web', key = session.key) => {
    const bytes = encodeAuthenticated({ type: 'loss', agent, boot: 1, sequence, networks: [] }, key);
    messages.receive(decodeAgentMessage(bytes) as Parameters<LossMessages['receive']>[0]);
  };
  send(4);
  send(20, 'unknown');
  send(21, 'web', new Uint8Array(32).fill(1));
  for (const sequence of [6, 6, 7]) send(sequence);
  assert.deepEqual(accepted, [6, 7]);
  assert.deepEqual(session.mark, { boot: 1, sequence: 5 });
});
