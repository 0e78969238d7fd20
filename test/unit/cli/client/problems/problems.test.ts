/** The problems of several older nodes as one list, most severe first. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { NodeOutcome } from '../../../../../src/cli/client/many-nodes.ts';
import { NodeError } from '../../../../../src/cli/client/node-error.ts';
import type { NodeStatus } from '../../../../../src/cli/client/node-status.ts';
import { linesOfEach } from '../../../../../src/cli/client/problems/causes.ts';
import { judgeOlderNode, type OlderNode } from '../../../../../src/cli/client/problems/older-node-problems.ts';
import {
  countProblems,
  fetchListedProblems,
  type NodeProblems,
  noProblems,
  problemsOfNodes,
} from '../../../../../src/cli/client/problems/problems.ts';
import { clientWith } from './client-with.ts';

const [one, two, three] = ['http://one', 'http://two', 'http://three'];
const healthy: Omit<NodeStatus, 'endpoint'> = {
  node: 'n',
  version: '1',
  ready: true,
  missing: null,
  unsigned: null,
  keyErrors: [],
  zoneKeys: {},
  eventTimeOffset: 0,
  logBegins: null,
  position: 1,
  services: [],
  overrides: [],
  agents: [],
  rejectedAgents: [],
  vantagePoints: [],
  delays: [],
  publishers: [],
  leases: [],
};
type Services = OlderNode['overview']['services'];

function node(endpoint: string, services: Services, status: Partial<NodeStatus> = {}, overview = {}) {
  return {
    endpoint,
    ok: true,
    value: judgeOlderNode({ status: { ...healthy, endpoint, ...status }, overview: { services, ...overview } }),
  } as const;
}

const shown = (outcomes: readonly NodeOutcome<NodeProblems>[]) =>
  problemsOfNodes(outcomes).map(({ severity, subject, text, nodes }) => [severity, subject, text, nodes]);

it('has none for healthy nodes, also of an older release', () => assert.deepEqual(shown([node(one, []), node(two, [])]), []));

it('has one problem per service, the worst, with the nodes that report it', () => {
  const failed = (reason: string): Services => [
    {
      name: 'app',
      problems: [
        { severity: 'critical', text: 'no address' },
        { severity: 'warning', text: `a is unhealthy (${reason})` },
      ],
    },
  ];
  const partly: Services = [{ name: 'app', problems: [{ severity: 'warning', text: 'a is unhealthy' }] }];
  assert.deepEqual(shown([node(one, partly), node(two, failed('timeout')), node(three, failed('refused'))]), [
    ['critical', 'app', 'no address; a is unhealthy (timeout)', [two, three]],
  ]);
});

it('lists changes at run time that are suspended, with the command that removes them', () => {
  const [region, domain] = (['region', 'domain'] as const).map((subject) => ({ subject, name: 'ap', reason: 'no eu', removed: true }));
  const suspended_changes = [region!, domain!];
  const [unserved, problem] = problemsOfNodes([node(one, [], {}, { suspended_changes })]);
  assert.deepEqual([problem?.severity, problem?.subject, problem?.command], ['warning', 'region ap', 'opengslb regions reset ap']);
  assert.match(problem?.text ?? '', /suspended .*: no eu$/);
  assert.deepEqual([unserved?.severity, unserved?.subject], ['critical', 'domain ap']);
});

it('shows the command that solves the worst problem', () => {
  const commandOf = (command?: string) =>
    problemsOfNodes([node(one, [{ name: 'app', problems: [{ severity: 'warning', text: 'failing', command }] }])])[0]?.command;
  assert.equal(commandOf('opengslb overrides clear app a'), 'opengslb overrides clear app a');
  assert.equal(commandOf(), 'opengslb explain app');
});

it('lists unreachable nodes and nodes that are not ready as critical, before warnings', () => {
  const vantagePoints = [{ name: 'va', error: 'timeout' }];
  const unreachable = { endpoint: two, ok: false, error: new NodeError('unreachable', two, 'connection refused', '') } as const;
  assert.deepEqual(
    shown([node(one, [], { vantagePoints }), unreachable, node(three, [], { vantagePoints, ready: false, missing: 'no zone key' })]),
    [
      ['critical', two, 'connection refused', [two]],
      ['critical', three, 'not ready: no zone key', [three]],
      ['warning', 'vantage point va unreachable', 'timeout', [one, three]],
    ],
  );
});

it('counts services that the lists of the nodes do not contain', () => {
  const services: Services = [{ name: 'app', problems: [{ severity: 'critical', text: 'no address' }] }];
  const large = node(one, services, { vantagePoints: [{ name: 'va', error: 'timeout' }] });
  assert.ok(large.ok);
  const totals = { services: 2_000, critical: 1_000, warning: 3, notice: 0 };
  const view = node(one, services, {}, { totals }).value;
  assert.deepEqual(countProblems(problemsOfNodes([large]), [view]), { critical: 1_000, warning: 4, notice: 0 });
  assert.deepEqual(countProblems(problemsOfNodes([large]), [large.value]), { critical: 1, warning: 1, notice: 0 });
});

it('joins what makes a current overwatch unready or degraded in one line, as for older ones', async () => {
  const degraded = 'log is not writable, commands are rejected, and no database';
  for (const [unready, severity, text] of [
    [['no DNS'], 'critical', `not ready: no DNS, and ${degraded}`],
    [[], 'warning', degraded],
  ]) {
    const value = await fetchListedProblems(clientWith(one, { unready, isLogWritable: false, databaseErrors: ['no database'] }));
    assert.deepEqual([shown([{ endpoint: one, ok: true, value }]), value.unlistedLines], [[[severity, one, text, [one]]], 0]);
  }
});

it('directs the command about a node to that node, unless the command would ask it anyway', () => {
  const nodes = [one, two, 'ns3'].map((endpoint) => {
    const problem = { severity: 'notice', subject: endpoint, text: 'providers are off', command: 'opengslb geo advice' } as const;
    return { ...noProblems(endpoint), problems: [problem] };
  });
  const expected = ['', ' --api http://two', ' --api URL  # the API of ns3'].map((flag) => `opengslb geo advice${flag}`);
  const outcomes = nodes.map((value) => ({ endpoint: value.endpoint, ok: true, value }) as const);
  for (const problems of [problemsOfNodes(outcomes), linesOfEach(nodes, 10).lines])
    assert.deepEqual(
      problems.map(({ command }) => command),
      expected,
    );
});

it('lists a problem once if only the copies of its time differ, and twice if the times do', () => {
  const nodeOf = (endpoint: string, time: string): NodeProblems => ({
    ...noProblems(endpoint),
    problems: [{ severity: 'notice', subject: 'token ci', text: `expires at 2027-01-10T${time}Z` }],
  });
  const nodes = [nodeOf(one, '01:59:59.998'), nodeOf(two, '02:00:00.005'), nodeOf(three, '02:01:00.000')];
  const outcomes = nodes.map((value) => ({ ok: true as const, endpoint: value.endpoint, value }));
  for (const lines of [problemsOfNodes(outcomes), linesOfEach(nodes, 10).lines])
    assert.deepEqual(
      lines.map((line) => line.nodes),
      [[one, two], [three]],
    );
});
