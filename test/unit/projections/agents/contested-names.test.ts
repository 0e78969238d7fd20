/** Derived names on several hosts: one test for each row of the table of `contested-names.ts`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide } from '../../../../src/commands/decide.ts';
import type { NewEvent } from '../../../../src/events/event.ts';
import { balancedServers } from '../../../../src/outputs/publishers/traefik/balanced-servers.ts';
import { contestedNamesOf } from '../../../../src/projections/agents/contested-names.ts';
import { answerOf } from '../../../../src/projections/answers/answers.ts';
import { effectiveStatusOf } from '../../../../src/projections/servers/effective-status.ts';
import { serverOf } from '../../../../src/projections/servers/registry.ts';
import {
  a,
  app,
  at,
  b,
  claimed,
  claims,
  configurationOf,
  configured,
  heartbeat,
  order,
  pinned,
  restated,
  stateOf,
  unchecked,
} from '../../../support/given.ts';

const wildcard = '*.example.com';
const configuration = configurationOf({
  ...unchecked,
  overwatch: { ...unchecked.overwatch, agent_tokens: { [wildcard]: 'a token of all services' } },
  regions: [{ name: 'eu' }],
  domains: [{ name: wildcard, regions: ['eu'], discover: true, when_all_unhealthy: 'all' }],
});

/** An agent has the name of its address. `project` undefined: the name is from a label. */
type Claim = readonly [agent: string, project: string | null | undefined, service?: string];

/** From a checkpoint. */
function stateAfter(all: readonly Claim[]) {
  const facts: NewEvent[] = [...configured(configuration), ...[a, b].map((agent) => pinned(agent, { services: [wildcard] }))];
  for (const [agent, project, service = app] of all) {
    const labelled = project === undefined ? [] : [{ service, address: agent, port: 80, labels: [], derived: { name: app, project } }];
    const sent = heartbeat(facts.length, { agent, claims: claims(claimed(agent, { service })) });
    const decision = decide(order({ kind: 'receiveClaims', heartbeat: sent, labelled }), stateOf(at(1, ...facts)));
    assert('facts' in decision);
    facts.push(...decision.facts);
  }
  return stateOf(at(2, restated(stateOf(at(1, ...facts)))));
}

const table: readonly (readonly [name: string, Claim, Claim, served: readonly string[], told: readonly string[]])[] = [
  ['one project is one service', [a, 'blog'], [b, 'blog'], [a, b], []],
  ['containers without a project are one service', [a, null], [b, null], [a, b], []],
  ['a name from a label is not compared', [a, 'blog'], [b, undefined], [a, b], []],
  ['two projects get no requests', [a, 'blog'], [b, 'payroll'], [], [a, b]],
  ['a container without a project is not renamed', [a, 'blog'], [b, null], [], [a]],
  ['a project follows another that was renamed', [a, 'blog'], [b, 'payroll', 'app-payroll.example.com'], [a], [a]],
  ['a project follows its own other host', [a, 'blog'], [b, 'blog', 'app-blog.example.com'], [a], [a]],
];
for (const [name, one, other, served, told] of table) {
  test(`in any order, ${name}`, () => {
    for (const state of [stateAfter([one, other]), stateAfter([other, one])]) {
      const servers = balancedServers(state, answerOf(state, app)!, () => true);
      assert.deepEqual(servers.map(({ server }) => server.address).sort(), served);
      assert.deepEqual(
        [a, b].filter((agent) => contestedNamesOf(state.labels, agent).includes(app)),
        told,
      );
    }
  });
}

test('the status of a renamed container has the reason', () => {
  const state = stateAfter([[a, 'blog', 'app-blog.example.com']]);
  const { reason } = effectiveStatusOf(state, serverOf(state.registry, 'app-blog.example.com', a, 80)!);
  assert.match(reason, /because several applications had app.example.com$/);
});

test('the status names both projects, and a label ends the conflict', () => {
  const both: readonly Claim[] = [
    [a, 'blog'],
    [b, 'payroll'],
  ];
  const statusAfter = (all: readonly Claim[]) => {
    const state = stateAfter(all);
    return effectiveStatusOf(state, serverOf(state.registry, app, a, 80)!);
  };
  assert.match(statusAfter(both).reason, new RegExp(`project blog on ${a} and .* project payroll on ${b}`));
  assert.equal(statusAfter([...both, [b, undefined]]).status, 'healthy');
});
