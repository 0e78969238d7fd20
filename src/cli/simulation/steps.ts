/** Carries out the steps of a scenario: each begins something in the simulated world, and can end it. */

import { assertNever } from '../../base/assert-never.ts';
import { durationText } from '../../base/values/duration.ts';
import type { ChangeAtRunTime, Command, SetOverride } from '../../commands/command.ts';
import { isRejection } from '../../commands/command.ts';
import type { Actor } from '../../events/event.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { RandomSource } from '../../platform/clock.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { Observer } from './observation.ts';
import type { Parties } from './parties.ts';
import type { PublishedZone } from './publishing/published-zone.ts';
import { type ActionName, actionNames, allServers, anyServer, otherServers, type Scenario, type Step } from './scenario.ts';
import type { ScenarioAgent } from './scenario-agent.ts';
import type { ScenarioOverwatch } from './scenario-overwatch.ts';
import type { Disturbance, Endpoint, ServiceEndpoint } from './world/servers.ts';
import { mistypedPath } from './world/servers.ts';
import type { World } from './world/world.ts';

export interface StepsOptions {
  readonly world: World;
  readonly parties: Parties;
  readonly overwatches: readonly ScenarioOverwatch[];
  readonly agents: readonly ScenarioAgent[];
  readonly endpoints: readonly ServiceEndpoint[];
  /** Undefined: nothing is published. */
  readonly zone: PublishedZone | undefined;
  readonly observer: Observer;
  /** Adds a line to the timeline. */
  readonly note: (text: string) => void;
  readonly random: RandomSource;
}

export interface Steps {
  /** Number of steps that last at present. */
  readonly running: number;
  /** The TTL of the last file that an overwatch has accepted. */
  readonly appliedTtl: number | undefined;
  describe(step: Step, isBegin: boolean): string;
  /** Both settle while the world runs. */
  begin(step: Step): Promise<void>;
  end(step: Step): Promise<void>;
}

/** Ends what a step began. */
type End = () => void | Promise<void>;

export function actionOf(step: Step): ActionName {
  return actionNames.find((name) => step[name] !== undefined) as ActionName;
}

/** The servers that a step names. `any`: the seed's selection. */
export function serversOfStep<E extends Endpoint>(text: string, endpoints: readonly E[], any: Endpoint | undefined): readonly E[] {
  if (text === allServers) return endpoints;
  const isAny = ({ address, port }: Endpoint) => address === any?.address && port === any.port;
  if (text === anyServer) return endpoints.filter(isAny);
  if (text === otherServers) return endpoints.filter((endpoint) => !isAny(endpoint));
  return endpoints.filter(({ address, port }) => text === address || text === endpointText(address, port));
}

export function createSteps({ world, parties, overwatches, agents, endpoints, zone, observer, note, random }: StepsOptions): Steps {
  const { servers, network } = world;
  const running = new Map<Step, End>();
  let appliedTtl: number | undefined;
  const any = servers.all[Math.floor(servers.all.length * random())];
  const select = (text: string) => serversOfStep(text, servers.all, any);
  const overwatchOf = (name: string) => overwatches.find((overwatch) => overwatch.name === name) as ScenarioOverwatch;
  const disturb = (text: string, disturbance: Disturbance) => servers.disturb(select(text), disturbance);

  /** A command of a person goes to every overwatch, as the command line sends it. Resolves to the rejections. */
  async function executeEverywhere(command: Command, actor: Actor, accepted: (overwatch: string) => void): Promise<readonly string[]> {
    const rejections: string[] = [];
    for (const overwatch of overwatches) {
      const outcome = await overwatch.execute(command, actor);
      if (outcome === undefined) continue;
      if (isRejection(outcome)) rejections.push(`${overwatch.name} rejects the change: ${outcome.rejected}`);
      else accepted(overwatch.name);
    }
    return rejections;
  }

  async function override({ server, action, service, by, reason, expires_in: expires }: NonNullable<Step['override']>): Promise<End> {
    const actor = { kind: 'human', name: by } as const;
    const targets = serversOfStep(server, endpoints, any).filter((target) => service === undefined || target.service === service);
    for (const { service, address, port } of targets) {
      const command: SetOverride = {
        kind: 'setOverride',
        service,
        address,
        port,
        action,
        reason,
        authority: 'human',
        expiresInMs: expires ?? null,
        force: true,
      };
      await executeEverywhere(command, actor, (name) => observer.overrideSet(name, command));
    }
    return async () => {
      for (const { service, address, port } of targets) {
        const target = { service, address, port };
        const command = { kind: 'clearOverride', ...target, reason: null, authority: 'human', force: true } as const;
        await executeEverywhere(command, actor, (name) => observer.overrideCleared(name, target));
      }
    };
  }

  async function mistypeCheck(region: string): Promise<End> {
    const known = overwatches.flatMap(({ state }) => [...(state?.configuration?.regions.keys() ?? [])]);
    const changeAll = async (change: ChangeAtRunTime['change']): Promise<void> => {
      for (const name of new Set(region === allServers ? known : [region])) {
        const command = { kind: 'changeAtRunTime', subject: 'region', name, change, force: false } as const;
        const rejections = await executeEverywhere(command, { kind: 'human', name: 'operator' }, () => {});
        if (change.action === 'update') rejections.forEach(note);
      }
    };
    await changeAll({ action: 'update', settings: { health_check: { path: mistypedPath } } });
    return () => changeAll({ action: 'reset' });
  }

  async function apply({ node, ttl }: NonNullable<Step['apply']>): Promise<undefined> {
    if (await overwatchOf(node).applyTtl(ttl)) appliedTtl = ttl;
    else note(`${node} does not accept the file`);
  }

  /** Undefined: the step does not last. */
  function beginAction(step: Step): End | Promise<End | undefined> {
    const name = actionOf(step);
    switch (name) {
      case 'down':
        return disturb(step.down as string, { kind: 'down' });
      case 'slow': {
        const { server, by } = step.slow as NonNullable<Step['slow']>;
        return disturb(server, { kind: 'slow', byMs: by });
      }
      case 'failing': {
        const { server, share } = step.failing as NonNullable<Step['failing']>;
        return disturb(server, { kind: 'failing', share });
      }
      case 'flapping': {
        const { server, every } = step.flapping as NonNullable<Step['flapping']>;
        return disturb(server, { kind: 'flapping', everyMs: every, since: world.now() });
      }
      case 'partition': {
        const [one, other] = step.partition as NonNullable<Step['partition']>;
        return network.cut({ from: parties.membersOf(one), to: parties.membersOf(other) });
      }
      case 'crash': {
        const node = [...overwatches, ...agents].find(({ name: known }) => known === step.crash) as ScenarioOverwatch | ScenarioAgent;
        node.crash();
        return () => (node.isRunning ? undefined : node.start());
      }
      case 'disk_full':
        return overwatchOf(step.disk_full as string).fillDisk();
      case 'clock_step': {
        const { node, by } = step.clock_step as NonNullable<Step['clock_step']>;
        overwatchOf(node).stepClock(by);
        return () => overwatchOf(node).stepClock(-by);
      }
      case 'drain':
        return agents.find(({ name: known }) => known === step.drain)?.drain('drained by the scenario') ?? (() => {});
      case 'late_updates':
        return zone?.delayUpdates(step.late_updates as string) ?? (() => {});
      case 'mistyped_check':
        return mistypeCheck(step.mistyped_check as string);
      case 'override':
        return override(step.override as NonNullable<Step['override']>);
      case 'apply':
        return apply(step.apply as NonNullable<Step['apply']>);
      default:
        return assertNever(name);
    }
  }

  const serverText = (name: string) => {
    if (name === allServers) return 'all servers';
    if (any === undefined) return name;
    if (name === otherServers) return `all servers except ${endpointText(any.address, any.port)}`;
    return name === anyServer ? endpointText(any.address, any.port) : name;
  };
  return {
    get running() {
      return running.size;
    },
    get appliedTtl() {
      return appliedTtl;
    },
    describe: (step, isBegin) => describeStep(step, isBegin, serverText),
    async begin(step) {
      const end = await beginAction(step);
      if (end !== undefined) running.set(step, end);
    },
    async end(step) {
      await running.get(step)?.();
      running.delete(step);
    },
  };
}

/** The servers of all services: those of the configuration, and those that agents add. */
export function simulatedEndpointsOf({ regions }: Configuration, { agents }: Pick<Scenario, 'agents'>): readonly ServiceEndpoint[] {
  const ofRegions = regions.flatMap(({ servers }) => servers);
  // The addresses of DNS names are not known here.
  const configured = ofRegions.flatMap(({ service, address, port }) => (address === undefined ? [] : [{ service, address, port }]));
  const all = [...configured, ...agents.flatMap(({ backends }) => backends)];
  return [...new Map(all.map((endpoint) => [`${endpoint.service} ${endpointText(endpoint.address, endpoint.port)}`, endpoint])).values()];
}

/** The beginning or the end of a step, as one line of the timeline. `server`: the text for the servers that it names. */
function describeStep(step: Step, isBegin: boolean, serverText: (name: string) => string): string {
  const text = (begin: string, end: string) => (isBegin ? begin : end);
  const name = actionOf(step);
  switch (name) {
    case 'down': {
      const server = serverText(step.down as string);
      return text(`${server}: down`, `${server}: up again`);
    }
    case 'slow': {
      const { server, by } = step.slow as NonNullable<Step['slow']>;
      return `${serverText(server)}: ${text(`slower by ${durationText(by)}`, 'as fast as before')}`;
    }
    case 'failing': {
      const { server, share } = step.failing as NonNullable<Step['failing']>;
      return `${serverText(server)}: ${text(`${Math.round(100 * share)} % of the requests fail`, 'no request fails')}`;
    }
    case 'flapping': {
      const { server, every } = step.flapping as NonNullable<Step['flapping']>;
      return `${serverText(server)}: ${text(`down and up in turn, every ${durationText(every)}`, 'up again')}`;
    }
    case 'partition': {
      const [one, other] = step.partition as NonNullable<Step['partition']>;
      return text(`partition between ${one} and ${other}`, `${one} and ${other} are connected again`);
    }
    case 'crash':
      return `${step.crash}: ${text('crashes', 'starts again')}`;
    case 'disk_full':
      return `${step.disk_full}: ${text('disk full', 'disk has space again')}`;
    case 'clock_step': {
      const { node, by } = step.clock_step as NonNullable<Step['clock_step']>;
      return `${node}: system clock set ${durationText(Math.abs(by))} ${by > 0 === isBegin ? 'ahead' : 'back'}`;
    }
    case 'drain':
      return `${step.drain}: ${text('drains its backends', 'ends the drain')}`;
    case 'late_updates':
      return `${step.late_updates}: ${text('updates of published records are delayed', 'delayed updates arrive')}`;
    case 'mistyped_check':
      return `checks of ${step.mistyped_check}: ${text(`path mistyped as ${mistypedPath}`, 'path corrected')}`;
    case 'override': {
      const { server, action, by, reason } = step.override as NonNullable<Step['override']>;
      return `${serverText(server)}: ${text(`${by} overrides to ${action}: ${reason}`, `${by} clears the override`)}`;
    }
    case 'apply':
      return `${step.apply?.node}: ${text(`a file with the TTL ${step.apply?.ttl} is applied`, 'the file stays applied')}`;
    default:
      return assertNever(name);
  }
}
