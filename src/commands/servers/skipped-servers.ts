/**
 * A command that sets the health check of a name or a region tells which of its servers a setting does not reach:
 *
 *     the server                                          the setting
 *     is not checked, because validation is off           any
 *     has the setting from its Kubernetes cluster         `type`, `host`, and an annotated `path`
 *     has the setting itself                              that one
 *     has the setting from its name                       that one of a region
 *     has a type of check that never reads the setting    that one
 *     may not receive secrets                             `headers`
 *     is of a cluster, and passes with a 404              a `path` arrives, but proves less than elsewhere
 *     is also checked by its agent                        `type` and `path` do not change the agent's own check
 */

import { isSame } from '../../base/plain-data.ts';
import { checkDefaults } from '../../base/values/check-types.ts';
import type { NewEvent } from '../../events/event.ts';
import type { HealthCheck } from '../../events/settings/health-check.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { namesDerivedFrom } from '../../projections/configuration/discovered-domains.ts';
import { inheritedCheck } from '../../projections/health/check-parts.ts';
import {
  checkSettingsOf,
  checkSourcesOf,
  domainCheckOf,
  isValidationEnabled,
  outerCheckOf,
} from '../../projections/health/check-settings.ts';
import { isOfCluster } from '../../projections/kubernetes/cluster-names.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { allServers, type Server, serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import type { Command } from '../command.ts';
import { configurationWith } from '../configuration/configuration-with.ts';
import type { ZoneWarning } from '../configuration/zone-warnings.ts';
import { unusedSettingsOf } from '../settings/values/unused-check-settings.ts';

type Setting = keyof HealthCheck;

interface StatedCheck {
  readonly subject: 'domain' | 'region';
  readonly name: string;
  readonly check: HealthCheck;
}

/** `text` follows the setting, and `SERVERS` in it stands for the servers. */
interface Obstacle {
  readonly text: string;
  readonly remedy: string;
}

const skips = (cause: string, remedy: string): Obstacle => ({ text: `does not reach SERVERS: ${cause}`, remedy });

const obstacles = {
  cluster: skips(
    'the Kubernetes cluster sets it',
    'change the Ingress, route or Service, or its annotations opengslb/check and opengslb/health-path',
  ),
  server: skips(
    'the own setting of a server takes precedence',
    'change or remove it with "opengslb servers set", or in the file that lists the server',
  ),
  name: skips('the setting of a name takes precedence', 'change or remove it with "opengslb names set"'),
  type: skips('that type of check does not read it', 'change the type of the check, or remove the setting'),
  secret: skips(
    'servers of agents get no secrets, and those of a DNS name only with a verified certificate',
    'if you trust them, set overwatch.validation.send_secrets_to: all on each overwatch',
  ),
  lenient: {
    text: 'passes with any status below 500 on SERVERS, because an application in a cluster may lack the page',
    remedy: 'to require the page, set health_check.expected_status=200-299 too',
  },
  agent: {
    text: 'changes the check by the overwatches, but not the check by the agent of SERVERS',
    remedy: "if that one must change too, edit the agent's file or the container's labels",
  },
} as const satisfies Record<string, Obstacle>;

/** `add` has its own warning about the parts of its URL, and about settings that its type does not read. */
function statedCheckOf(command: Command): StatedCheck | undefined {
  if (command.kind === 'addName') {
    const { type: _type, host: _host, path: _path, ...check } = command.settings.health_check ?? {};
    return { subject: 'domain', name: command.service, check };
  }
  const check = command.kind === 'changeAtRunTime' && 'settings' in command.change ? command.change.settings.health_check : undefined;
  return command.kind === 'changeAtRunTime' && check ? { subject: command.subject, name: command.name, check } : undefined;
}

/** `state`: before the events. Its registry may already contain their effect. */
export function skippedServerWarnings(command: Command, events: readonly NewEvent[], state: State): readonly ZoneWarning[] {
  const stated = statedCheckOf(command);
  const settings = Object.entries(stated?.check ?? {}).flatMap(([setting, value]) => (value == null ? [] : (setting as Setting)));
  const next = settings.length === 0 ? undefined : (configurationWith(events, state) ?? state.configuration);
  if (stated === undefined || next === undefined) return [];
  const warning = (message: string, remedy: string): ZoneWarning => ({
    kind: 'skipped-servers',
    name: stated.name,
    message,
    remedy,
    isGuarded: false,
    queries: null,
  });
  if (!isValidationEnabled(next))
    return command.kind === 'addName'
      ? []
      : [warning('this overwatch runs no health checks, so the change reaches no server', 'set overwatch.validation.enabled: true')];
  const servers = serversUnder(stated, state);
  return settings.flatMap((setting) => {
    const byObstacle = Map.groupBy(servers, (server) => obstacleOf(setting, server, stated, next));
    return [...byObstacle].flatMap(([obstacle, some]) =>
      obstacle === undefined || (obstacle === obstacles.type && command.kind === 'addName')
        ? []
        : warning(`health_check.${setting} ${obstacle.text.replace('SERVERS', serversText(some))}`, obstacle.remedy),
    );
  });
}

function serversUnder({ subject, name }: StatedCheck, { registry, discovered }: State): readonly Server[] {
  if (subject === 'region') return allServers(registry).filter(({ region }) => region === name);
  return [name, ...namesDerivedFrom(discovered, name)].flatMap((service) => [...serversOf(registry, service)]);
}

function serversText(servers: readonly Server[]): string {
  const [{ service, address, port }] = servers as [Server];
  const others = servers.length - 1;
  return `${endpointText(address, port)} of ${service}${others === 0 ? '' : ` and ${others} more ${others === 1 ? 'server' : 'servers'}`}`;
}

/** Implements the table above. Undefined: the setting reaches the server. */
function obstacleOf(
  setting: Setting,
  server: Server,
  { subject, check: stated }: StatedCheck,
  next: ActiveConfiguration,
): Obstacle | undefined {
  const wanted = stated[setting];
  const own = server.healthCheck?.[setting] ?? (setting === 'host' ? server.host : undefined);
  if (own !== undefined && !isSame(own, wanted)) return isOfCluster(server) ? obstacles.cluster : obstacles.server;
  const ofName = subject === 'region' ? domainCheckOf(next, server.service)?.[setting] : undefined;
  if (own === undefined && ofName !== undefined && !isSame(ofName, wanted)) return obstacles.name;
  const outer = outerCheckOf(next, server);
  const check = inheritedCheck(outer, server.healthCheck);
  if (unusedSettingsOf({ ...check, type: check.type ?? checkDefaults.type }).includes(setting)) return obstacles.type;
  if (setting === 'headers' && !isSame(checkSettingsOf(next, server).headers, check.headers ?? {})) return obstacles.secret;
  if (server.source !== 'agent' || (setting !== 'path' && setting !== 'type')) return undefined;
  if (!isOfCluster(server)) return obstacles.agent;
  return setting === 'path' && checkSourcesOf(next, server).own?.expected_status !== undefined ? obstacles.lenient : undefined;
}
