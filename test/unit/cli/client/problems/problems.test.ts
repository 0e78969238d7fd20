/** The problems of several nodes as one list, most severe first. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { NodeOutcome } from '../../../../../src/cli/client/many-nodes.ts';
import { NodeError } from '../../../../../src/cli/client/node-error.ts';
import { linesOfEach } from '../../../../../src/cli/client/problems/causes.ts';
import {
  countProblems,
  fetchListedProblems,
  type NodeProblems,
  noProblems,
  type Problem,
  problemsOfNodes,
} from '../../../../../src/cli/client/problems/problems.ts';
import { clientWith } from './client-with.ts';

const [one, two, three] = ['http://one', 'http://two', 'http://three'];

function node(endpoint: string, problems: readonly Problem[], totals: Partial<NodeProblems> = {}) {
  return { endpoint, ok: true, value: { ...noProblems(endpoint), problems, ...totals } } as const;
}

const ofApp = (severity: Problem['severity'], text: string): Problem => ({ severity, subject: 'app', text, isService: true });
const ofVantagePoint: Problem = { severity: 'warning', subject: 'vantage point va unreachable', text: 'timeout' };

const shown = (outcomes: readonly NodeOutcome<NodeProblems>[]) =>
  problemsOfNodes(outcomes).map(({ severity, subject, text, nodes }) => [severity, subject, text, nodes]);

it('has none for healthy nodes', () => assert.deepEqual(shown([node(one, []), node(two, [])]), []));

it('has one problem per service, the worst, with the nodes that report it', () => {
  const failed = (reason: string) => [ofApp('critical', `no address; a is unhealthy (${reason})`)];
  assert.deepEqual(shown([node(one, [ofApp('warning', 'a is unhealthy')]), node(two, failed('timeout')), node(three, failed('refused'))]), [
    ['critical', 'app', 'no address; a is unhealthy (timeout)', [two, three]],
  ]);
});

it('lists unreachable nodes and nodes that are not ready as critical, before warnings', () => {
  const unready: Problem = { severity: 'critical', subject: three, text: 'not ready: no zone key' };
  const unreachable = { endpoint: two, ok: false, error: new NodeError('unreachable', two, 'connection refused', '') } as const;
  assert.deepEqual(shown([node(one, [ofVantagePoint]), unreachable, node(three, [ofVantagePoint, unready])]), [
    ['critical', two, 'connection refused', [two]],
    ['critical', three, 'not ready: no zone key', [three]],
    ['warning', 'vantage point va unreachable', 'timeout', [one, three]],
  ]);
});

it('counts services that the lists of the nodes do not contain', () => {
  const small = node(one, [ofApp('critical', 'no address'), ofVantagePoint]);
  const large = node(two, [], { serviceCounts: { critical: 1_000, warning: 3, notice: 0 } });
  assert.deepEqual(countProblems(problemsOfNodes([small]), [large.value]), { critical: 1_000, warning: 4, notice: 0 });
  assert.deepEqual(countProblems(problemsOfNodes([small]), [small.value]), { critical: 1, warning: 1, notice: 0 });
});

it('joins what makes an overwatch unready or degraded in one line', async () => {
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
