/**
 * The steps of the demo: each is an action and the result that the client must observe before the next step. A step is
 * complete when the newest DNS answer contains exactly the expected servers, and the last forty requests succeeded and were
 * served by exactly these.
 */

import { type ClientEntry, isAnswer, isRequest } from './client-log.ts';
import type { DemoEnvironment } from './environment.ts';
import { type Machine, servers, service } from './machines.ts';

export interface Step {
  readonly name: string;
  /** The action in the imperative, for display. */
  readonly action: string;
  /** The expected result, for error messages. */
  readonly expected: string;
  /** The resulting DNS answer; null: the action does not change it. */
  readonly answer: readonly string[] | null;
  readonly run: (environment: DemoEnvironment) => Promise<void>;
  /** Whether the client observed the result. `entries` are those since the action. */
  readonly isObserved: (entries: readonly ClientEntry[]) => boolean;
}

const [web1, web2, web3] = servers;
const stableRequests = 40;
const reason = 'maintenance';

export type StepAction = Pick<Step, 'name' | 'action' | 'run'>;

export const warmUp = served(servers, {
  name: 'warm-up',
  action: 'start the client',
  run: async (environment) => environment.client.start(),
});

/** Starts and ends with all three servers in DNS. */
export const failures: readonly Step[] = [
  served([web1, web3], {
    name: 'kill',
    action: 'kill web2 (SIGKILL)',
    run: (environment) => environment.killWeb(web2),
  }),
  served(servers, {
    name: 'return',
    action: 'restart web2',
    run: (environment) => environment.startWeb(web2),
  }),
  served([web1, web2], {
    name: 'override',
    action: 'override web3: down',
    run: (environment) => environment.api.setOverride(service, web3.address, 'down', reason),
  }),
  requestedDirectly(web3),
  served(servers, {
    name: 'clear',
    action: 'clear the override',
    run: (environment) => environment.api.clearOverride(service, web3.address),
  }),
];

/** A step that is complete when DNS returns exactly these servers and all of them respond. */
export function served(by: readonly Machine[], action: StepAction): Step {
  const answer = by.map(({ address }) => address);
  const names = by.map(({ name }) => name);
  return {
    ...action,
    expected: `DNS answers and responses from ${names.join(', ')}`,
    answer,
    isObserved: (entries) => sameMembers(newestAnswer(entries), answer) && sameMembers(stableServers(entries), names),
  };
}

/** A step that shows that a server which is not in DNS still responds. */
export function requestedDirectly({ name, address }: Machine): Step {
  return {
    name: 'direct',
    action: `send a request directly to ${name}`,
    expected: `status 200 from ${name}`,
    answer: null,
    run: (environment) => environment.client.requestDirectly(address),
    isObserved: (entries) => entries.some((entry) => entry.kind === 'request' && entry.direct && entry.server === name),
  };
}

/** The newest answer that the client received. */
function newestAnswer(entries: readonly ClientEntry[]): readonly string[] {
  return entries.filter(isAnswer).findLast(({ by }) => by === 'client')?.addresses ?? [];
}

/** The servers of the last requests; empty if a request failed or there were too few. */
function stableServers(entries: readonly ClientEntry[]): readonly string[] {
  const last = entries.filter(isRequest).slice(-stableRequests);
  if (last.length < stableRequests) return [];
  const names = last.map(({ server }) => server);
  return names.every((name) => name !== null) ? [...new Set(names)] : [];
}

export function sameMembers(some: readonly string[], others: readonly string[]): boolean {
  return some.length === others.length && some.every((one) => others.includes(one));
}
