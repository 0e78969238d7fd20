/**
 * Finds the operators' commands that a node missed while others executed them, and repeats them there by its own rules.
 *
 *     the command              the newest command for the same target  repeated
 *     was executed here        any                                     no
 *     was not executed here    is this one                             yes
 *     was not executed here    is another one, here or elsewhere       no: it is superseded
 *
 * A command with several targets is repeated for those that no later one changed.
 */
import type { OperatorCommand, OperatorEvent } from '../events/operator-events.ts';
import { assertNever } from '../projections/assert-never.ts';
import { targetText } from '../projections/endpoint.ts';
import type { Command, RepeatCommand } from './command.ts';

/** In the order of their execution. `own`: the commands of this node, `others`: those of all other nodes. */
export function missedCommands(own: readonly OperatorCommand[], others: readonly OperatorCommand[]): readonly OperatorCommand[] {
  const byKey = new Map<string, OperatorCommand>();
  // Nodes execute the same command at slightly different times; the first execution counts.
  for (const command of [...own, ...others]) {
    const known = byKey.get(command.key);
    if (known === undefined || command.age_ms > known.age_ms) byKey.set(command.key, command);
  }
  const newest = new Map<string, OperatorCommand>();
  const inOrder = [...byKey.values()].sort((a, b) => b.age_ms - a.age_ms);
  for (const command of inOrder) for (const event of command.events) newest.set(targetOf(event), command);
  const executed = new Set(own.map(({ key }) => key));
  return inOrder.flatMap((command) => {
    const events = command.events.filter((event) => newest.get(targetOf(event)) === command);
    return executed.has(command.key) || events.length === 0 ? [] : [{ ...command, events }];
  });
}

/** Equal for events that change the same thing. */
function targetOf({ type, data }: OperatorEvent): string {
  switch (type) {
    case 'override.set':
    case 'override.cleared':
      return `override ${data.service} ${data.authority} ${targetText(data.address, data.port)}`;
    case 'server.registered':
    case 'server.updated':
    case 'server.deregistered':
      return `server ${data.service} ${targetText(data.address, data.port)}`;
    case 'geo_mapping.set':
    case 'geo_mapping.removed':
      return `network ${data.cidr}`;
    case 'agent.cordoned':
    case 'agent.uncordoned':
      return `agent ${data.agent}`;
    case 'domain.changed':
    case 'domain.reset':
      return `domain ${data.name}`;
    case 'region.changed':
    case 'region.reset':
      return `region ${data.name}`;
    default:
      return assertNever(type);
  }
}

/** Overrides that have expired meanwhile are left out. */
export function repetitionOf({ digest, at, age_ms: ageMs, events }: OperatorCommand): RepeatCommand {
  return { kind: 'repeatCommand', digest, commands: events.flatMap((event) => commandOf(event, at, ageMs) ?? []) };
}

/** Operators decided already, so no guard rejects the repetition. */
const force = true;

function commandOf({ type, data }: OperatorEvent, at: number, ageMs: number): Command | undefined {
  switch (type) {
    case 'override.set': {
      const { until, ...target } = data;
      const expiresInMs = until === null ? null : until - at - ageMs;
      return expiresInMs !== null && expiresInMs <= 0 ? undefined : { kind: 'setOverride', ...target, expiresInMs, force };
    }
    case 'override.cleared':
      return { kind: 'clearOverride', ...data, force };
    case 'server.registered':
    case 'server.updated': {
      const { service, address, port, region, weight, host, health_check: healthCheck } = data;
      const attributes = { service, address, port, region, weight, force };
      if (type === 'server.updated') return { kind: 'updateServer', ...attributes, host: host ?? null, healthCheck: healthCheck ?? null };
      return {
        kind: 'registerServer',
        ...attributes,
        ...(host !== undefined && { host }),
        ...(healthCheck !== undefined && { healthCheck }),
      };
    }
    case 'server.deregistered':
      return { kind: 'deregisterServer', ...data, force };
    case 'geo_mapping.set':
      return { kind: 'setGeoMapping', ...data };
    case 'geo_mapping.removed':
      return { kind: 'removeGeoMapping', ...data };
    case 'agent.cordoned':
      return { kind: 'cordonAgent', ...data, force };
    case 'agent.uncordoned':
      return { kind: 'uncordonAgent', ...data, force };
    case 'domain.changed':
    case 'region.changed': {
      const { name, settings } = data;
      const change = settings === null ? ({ action: 'remove' } as const) : ({ action: 'replace', settings } as const);
      return { kind: 'changeAtRunTime', subject: type === 'domain.changed' ? 'domain' : 'region', name, change, force };
    }
    case 'domain.reset':
    case 'region.reset':
      return {
        kind: 'changeAtRunTime',
        subject: type === 'domain.reset' ? 'domain' : 'region',
        name: data.name,
        force,
        change: { action: 'reset' },
      };
    default:
      return assertNever(type);
  }
}
