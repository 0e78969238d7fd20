/** What a node acts on, read from the projections that decide its answers, never from its intent. */

import { runSteps } from '../../../src/base/steps.ts';
import { effectsOf, subjectsOf } from '../../../src/commands/intent/intent-effects.ts';
import type { Configured } from '../../../src/commands/intent/intent-values.ts';
import { answerOf } from '../../../src/projections/answers/answers.ts';
import { allServers } from '../../../src/projections/servers/registry.ts';
import type { State } from '../../../src/projections/state.ts';
import { allDrains } from '../../../src/projections/traffic-moves/traffic-moves.ts';
import type { Settings, Subjects } from './files.ts';

/** `aheadMs`: how far the clock of the node is ahead. Expiries are in true time. */
export function viewOf(state: State, aheadMs: number): Subjects {
  const view = new Map<string, Settings>();
  const { domains, regions } = (state as Configured).configuration;
  for (const { name, regions, ttl, answers } of domains.values()) view.set(`domain ${name}`, { regions: [...regions], ttl, answers });
  for (const { name, health_check: check } of regions.values()) {
    view.set(`region ${name}`, { 'health_check.interval': check.interval, 'health_check.failure_threshold': check.failure_threshold });
  }
  for (const { service, address, port, region, weight, host } of allServers(state.registry)) {
    view.set(`server ${service} ${address}:${port}`, { region, weight, host });
  }
  for (const { service, address, port, authority, action, reason, until } of [...state.overrides.values()].flatMap((all) => [
    ...all.values(),
  ])) {
    const target = port === null ? address : `${address}:${port}`;
    view.set(`override ${service} ${target} ${authority}`, { action, reason, ...(until !== null && { until: until - aheadMs }) });
  }
  for (const record of (state as Configured).configuration.configuration.dns.zones.flatMap(({ records }) => records)) {
    if ('text' in record) view.set(`record ${record.name.slice(0, -1)} TXT`, { text: [record.text].flat().join() });
  }
  for (const { cidr, region, comment } of state.geoMappings) view.set(`network ${cidr}`, { region, comment });
  for (const [agent, { reason }] of state.cordons) view.set(`cordon ${agent}`, { reason });
  for (const { region, service = '*', to, reason } of allDrains(state)) view.set(`drain ${service} ${region}`, { to, reason });
  for (const { service, id, to, steps } of state.shifts.values()) view.set(`shift ${service}`, { id, to: to.name, steps });
  return view;
}

/** The servers of a service, in the order in which `failover` prefers them. */
export function serverOrderOf(state: State, service: string): readonly string[] {
  return answerOf(state, service)?.candidates.map(({ address }) => `server ${service} ${address}:80`) ?? [];
}

/** The subjects that the node reports as suspended, with the reasons. */
export function suspendedOn(state: State): ReadonlyMap<string, string> {
  return runSteps(effectsOf(state as Configured, [], subjectsOf(state.intent))).suspended;
}
