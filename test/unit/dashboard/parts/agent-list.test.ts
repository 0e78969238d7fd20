/** The rows of the page of agents. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { currentAgents, sumConnections } from '../../../../src/dashboard/parts/agent-list.ts';
import type { Agents } from '../../../../src/inputs/agents/agents.ts';

const agent = (name: string, rest: Partial<Agents['agents'][number]> = {}): Agents['agents'][number] => ({
  agent_id: name,
  region: 'eu',
  status: 'healthy',
  last_seen: null,
  expires_in_hours: 8_000,
  udp_blocked: false,
  cordon: null,
  backend_count: 1,
  rejected_backends: [],
  ...rest,
});

it('lists problems first, also of agents that could not enroll', () => {
  const cordon = { reason: 'disk', by: 'ada' };
  const agents = [
    agent('web-10'),
    agent('web-9'),
    agent('gone', { status: 'left' }),
    agent('cordoned', { cordon }),
    agent('wrong', { rejected_backends: [{ count: 1, remedy: 'Add the service.' }] }),
    agent('silent', { status: 'stale', cordon }),
  ];
  const rows = currentAgents({ agents, rejected: [{ agent_id: 'new', remedy: 'Correct the token.' }] }, { nodes: [] });
  assert.deepEqual(
    rows.map(({ name, status, notes }) => [name, status, ...notes]),
    [
      ['silent', 'stale', 'Cordoned by ada: disk'],
      ['new', 'rejected', 'Correct the token.'],
      ['wrong', 'degraded', '1 backend rejected. Add the service.'],
      ['cordoned', 'cordoned', 'Cordoned by ada: disk'],
      ['web-9', 'healthy'],
      ['web-10', 'healthy'],
      ['gone', 'left'],
    ],
  );
});

it('counts the connections of a shared port once, and gives no 0 for what is not measured', () => {
  const measured = { address: '192.0.2.1', port: 80, reason: null, open: 3, new_per_second: 2 };
  const hidden = { ...measured, port: 81, reason: 'other namespace', open: null, new_per_second: null };
  assert.deepEqual(sumConnections([measured, measured, hidden]), { counts: { open: 3, perSecond: 2 }, reasons: ['other namespace'] });
  assert.equal(sumConnections([hidden]).counts, undefined);
});
