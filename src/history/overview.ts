/**
 * A state at one moment as JSON: services with their answers, servers and problems, agents and overrides. The API route `/state`, the
 * command `opengslb state` and the dashboard show it.
 */

import { z } from 'zod';
import { formatTime } from '../base/format-time.ts';
import { runSteps } from '../base/steps.ts';
import { isoTime } from '../base/values/scalars.ts';
import { agentStatuses } from '../base/values/vocabulary.ts';
import { agentStatusOf } from '../projections/agents/agent-status.ts';
import { answerOf, type ServiceAnswer } from '../projections/answers/answers.ts';
import { dnsAnswerOf } from '../projections/answers/dns-answer.ts';
import { type Causes, causesOf } from '../projections/causes/causes.ts';
import { namesMax } from '../projections/causes/kinds.ts';
import { servicesOf } from '../projections/configuration/configuration.ts';
import { suspendedChanges } from '../projections/configuration/runtime-changes.ts';
import { isSelected } from '../projections/explain/candidates.ts';
import { originOfOverride } from '../projections/overrides/override-origin.ts';
import { allProblemsOf, createRankings, type Ranking, type Rankings, worstFirst } from '../projections/problems/rankings.ts';
import { causeDetails, serviceCodes } from '../projections/problems/service-rules.ts';
import { severities } from '../projections/problems/severities.ts';
import type { State } from '../projections/state.ts';
import { familiesSchema, statusSchema } from './answer-shapes.ts';
import { encodeFamilies, encodeStatus } from './encode-answers.ts';
import { notRunningField, recomputedField } from './moment-shapes.ts';
import { detailedCauseSchema, encodeDetailedCause } from './problems/cause-shapes.ts';

const count = z.int().nonnegative();

const serverSchema = z.strictObject({
  address: z.string(),
  port: z.int(),
  region: z.string(),
  weight: z.int(),
  agent: z.string().optional().describe('Agent that reports it.'),
  answers: z.boolean().describe('Whether clients receive the address.'),
  health: statusSchema,
});

const serviceSchema = z.strictObject({
  name: z.string(),
  behind: z.string().optional().describe('Wildcard whose reverse proxies clients receive.'),
  algorithm: z.string(),
  ttl: count,
  regions: z.array(z.string()),
  problems: z
    .array(
      z.strictObject({
        severity: z.enum(severities),
        text: z.string(),
        command: z.string().optional().describe('Solves it.'),
        of_drain: z.literal(true).optional().describe('It only repeats the drain or return of a region.'),
      }),
    )
    .describe('Most severe first; empty: none.'),
  causes: z.array(z.string()).optional().describe('Keys of its causes. Omitted: none.'),
  families: familiesSchema,
  servers: z.array(serverSchema),
});

const otherProblemsSchema = z.strictObject({
  severity: z.enum(severities),
  services: count,
  names: z.array(z.string()).describe(`The first ${namesMax}.`),
  text: z.string().describe('The problems of the first.'),
});

export const overviewSchema = z.strictObject({
  position: count.describe('Position of the last event that is applied.'),
  at: isoTime.describe('Time of the state.'),
  ...notRunningField,
  ...recomputedField,
  configuration: z.strictObject({ digest: z.string(), position: count, since: isoTime }).nullable(),
  regions: z.array(z.string()),
  has_capacity: z.literal(true).optional().describe('Set if a region has a `capacity`.'),
  totals: z.strictObject({ services: count, critical: count, warning: count, notice: count }).describe('Services by their worst problem.'),
  only_drained: count.optional().describe('Services without a cause whose problems are all `of_drain`. Omitted: none.'),
  causes: z
    .array(detailedCauseSchema)
    .describe('Failed servers by what they have in common: the worst first, then those of the most names.'),
  cause_totals: z.strictObject({ causes: count, services: count.describe('Services that have a cause.') }),
  other_problems: z
    .array(otherProblemsSchema)
    .optional()
    .describe('Services whose worst problem no cause explains, by its severity; without `only_drained`. Omitted: none.'),
  suspended_changes: z
    .array(
      z.strictObject({
        subject: z.enum(['domain', 'region']),
        name: z.string(),
        reason: z.string(),
        removed: z.boolean().describe('Whether the domain or region does not exist without the change.'),
      }),
    )
    .describe('Changes at run time that do not apply, because they do not fit the configuration file.'),
  suspended_records: z
    .array(z.strictObject({ name: z.string().describe('The owner and the type.'), reason: z.string() }))
    .optional()
    .describe('The same for static records. Omitted: none.'),
  matching: count.optional().describe('Number of services that pass the filters. Omitted: there are no filters.'),
  services: z.array(serviceSchema).describe('Those with the worst problems first, then by name.'),
  agents: z.array(
    z.strictObject({
      agent: z.string(),
      region: z.string(),
      services: z.array(z.string()),
      status: z.enum(agentStatuses),
      last_heartbeat: isoTime.nullable(),
      cordon: z.string().nullable().describe('Reason why all of its backends drain; null: not cordoned.'),
    }),
  ),
  overrides: z.array(
    z.strictObject({
      service: z.string(),
      address: z.string(),
      port: z.int().nullable(),
      action: z.enum(['up', 'down', 'drain']),
      reason: z.string(),
      by: z.string(),
      since: isoTime,
      until: isoTime.nullable(),
      position: count,
      only_this_node: z.literal(true).optional().describe('Set if peers do not have it.'),
    }),
  ),
});
export type Overview = z.output<typeof overviewSchema>;

/** `problem`: critical or warning. `fine`: not even a notice. */
export const serviceStatuses = ['problem', ...severities, 'fine'] as const;

/** Selects from the list of services, and from nothing else. */
export interface ServiceFilter {
  /** A part of the name. */
  readonly search?: string | undefined;
  /** By the worst problem. */
  readonly status?: (typeof serviceStatuses)[number] | undefined;
  /** One of the regions of the service. */
  readonly region?: string | undefined;
  /** Number of matching services that are skipped. */
  readonly offset?: number | undefined;
}

export interface OverviewOptions extends ServiceFilter {
  /** Only this service. */
  readonly service?: string | undefined;
  /** Maximum number of services in the list, and of causes; the totals count all. Default: 1,000. */
  readonly servicesMax?: number;
  /** Omitted: they are computed without asking peers, as for the past. */
  readonly causes?: Causes;
  /** Of this state. Omitted: they are computed. */
  readonly rankings?: Rankings;
}

export function overviewOf(state: State, options: OverviewOptions = {}): Overview {
  const { service, servicesMax = 1_000, causes: known, rankings = createRankings(state), ...filter } = options;
  const { configuration: active, position, at } = state;
  const names = service === undefined ? [...servicesOf(active)] : [active?.aliases.get(service) ?? service];
  const found = names.flatMap((name) => rankings.of(name) ?? []);
  found.sort(worstFirst);
  const worst = (severity: (typeof severities)[number]) => found.filter(({ rank }) => rank === severities.indexOf(severity)).length;
  const { causes: all, keysOfNames } = known ?? runSteps(causesOf(state, {}));
  const causes = service === undefined ? all : all.filter(({ key }) => keysOfNames.get(names[0] as string)?.has(key));
  const onlyDrained = found.filter(({ name, isOnlyDrained }) => isOnlyDrained && !keysOfNames.has(name)).length;
  const { search, status, region, offset = 0 } = filter;
  const wanted = search?.trim().toLowerCase() ?? '';
  const matching = found.filter(
    ({ name, rank }) =>
      name.includes(wanted) &&
      (status === undefined || (status === 'problem' ? rank <= severities.indexOf('warning') : status === (severities[rank] ?? 'fine'))) &&
      (region === undefined || active?.domains.get(name)?.regions.includes(region)),
  );
  return {
    position,
    at: formatTime(at),
    configuration: active === undefined ? null : { digest: active.digest, position: active.position, since: formatTime(active.at) },
    regions: [...(active?.regions.keys() ?? [])],
    ...([...(active?.regions.values() ?? [])].some(({ capacity }) => capacity !== undefined) && { has_capacity: true as const }),
    totals: { services: found.length, critical: worst('critical'), warning: worst('warning'), notice: worst('notice') },
    ...(onlyDrained > 0 && { only_drained: onlyDrained }),
    causes: causes
      .slice(0, servicesMax)
      .map(causeDetails(state, found, keysOfNames))
      .map(encodeDetailedCause),
    cause_totals: { causes: causes.length, services: names.filter((name) => keysOfNames.has(name)).length },
    ...encodeOtherProblems(state, found, { causes, keysOfNames }),
    suspended_changes: encodeSuspended(state),
    ...encodeSuspendedRecords(state),
    ...((search ?? status ?? region) !== undefined && { matching: matching.length }),
    services: matching.slice(offset, offset + servicesMax).map(({ name }) => encodeService(state, name, keysOfNames.get(name))),
    agents: Array.from(state.trust.values(), (pin) => {
      const heardAt = state.liveness.get(pin.agent)?.heardAt;
      return {
        agent: pin.agent,
        region: pin.region,
        services: [...pin.services],
        status: agentStatusOf(state, pin),
        last_heartbeat: heardAt === undefined ? null : formatTime(heardAt),
        cordon: state.cordons.get(pin.agent)?.reason ?? null,
      };
    }),
    overrides: encodeOverrides(state),
  };
}

function encodeOtherProblems(
  state: State,
  rankings: readonly Ranking[],
  causes: Pick<Causes, 'causes' | 'keysOfNames'>,
): Pick<Overview, 'other_problems'> {
  const codeOf = serviceCodes(causes);
  const groups = severities.flatMap((severity, wanted) => {
    const group = rankings.filter((ranking) => ranking.rank === wanted && codeOf(ranking) === 'service-impaired');
    const names = group.slice(0, namesMax).map(({ name }) => name);
    if (names[0] === undefined) return [];
    const texts = encodeService(state, names[0], undefined).problems.map(({ text }) => text);
    return [{ severity, services: group.length, names, text: texts.join('; ') }];
  });
  return groups.length === 0 ? {} : { other_problems: groups };
}

function encodeService(state: State, service: string, causes: ReadonlySet<string> | undefined): Overview['services'][number] {
  const answer = answerOf(state, service) as ServiceAnswer;
  const { behind, candidates } = answer;
  const received = dnsAnswerOf(state, answer);
  return {
    name: service,
    ...(behind !== undefined && { behind }),
    algorithm: received.algorithm,
    ttl: received.ttlSeconds,
    regions: [...(state.configuration?.domains.get(service)?.regions ?? [])],
    problems: [...allProblemsOf(state, answer)],
    ...(causes !== undefined && { causes: [...causes] }),
    families: encodeFamilies(received),
    servers: candidates.flatMap((candidate) =>
      candidate.servers.map(({ server: { address, port, region, weight, agent }, effectiveStatus }) => ({
        address,
        port,
        region,
        weight,
        ...(agent !== undefined && { agent }),
        answers: isSelected(candidate, answer),
        health: encodeStatus(effectiveStatus),
      })),
    ),
  };
}

function encodeSuspended({ configuration, runtimeChanges }: State): Overview['suspended_changes'] {
  const { domains, regions } = suspendedChanges(runtimeChanges);
  return [
    ...regions.map(({ name, settings, suspended: reason = '' }) => {
      return { subject: 'region' as const, name, reason, removed: settings !== null && configuration?.regions.has(name) !== true };
    }),
    ...domains.map(({ name, settings, suspended: reason = '' }) => {
      return { subject: 'domain' as const, name, reason, removed: settings !== null && configuration?.domains.has(name) !== true };
    }),
  ];
}

function encodeSuspendedRecords({ runtimeChanges }: State): Pick<Overview, 'suspended_records'> {
  const { records = [] } = suspendedChanges(runtimeChanges);
  return records.length === 0 ? {} : { suspended_records: records.map(({ name, suspended: reason = '' }) => ({ name, reason })) };
}

function encodeOverrides(state: State): Overview['overrides'] {
  const all = [...state.overrides.values()].flatMap((ofService) => [...ofService.values()]);
  return all
    .sort((a, b) => a.position - b.position)
    .map(({ service, address, port, action, reason, authority, actor, at, until, position }) => ({
      service,
      address,
      port,
      action,
      reason,
      by: actor?.name ?? authority,
      position,
      since: formatTime(at),
      until: until === null ? null : formatTime(until),
      ...(originOfOverride(state, { service, address, port, authority })?.onlyHere && { only_this_node: true as const }),
    }));
}
