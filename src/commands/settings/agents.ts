/**
 * Validates the agent settings of a configuration against each other and against the overwatch settings: tokens,
 * gossip addresses, timeouts and signal thresholds. Both sides are validated here, because one file may contain both.
 */

import { durationMs } from '../../base/values/duration.ts';
import { parseEngineAddress } from '../../base/values/engine-address.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import { hasReaderToken } from '../../projections/agents/reader-tokens.ts';
import { isBelow } from '../../projections/configuration/wildcards.ts';
import { secretSettings } from '../../projections/health/check-settings.ts';
import { peerSettings } from '../../projections/intent/peers.ts';
import { sectionNoun } from '../../projections/intent/subject-label.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { type ConfigurationProblem, type ConfigurationRule, duplicates, error, unknownDomain, warning } from './problem.ts';
import { unusableAddressProblem } from './unusable-addresses.ts';

/** All problems with agent settings, in the order of the rules. */
export function* agentProblems(configuration: Configuration): Iterable<ConfigurationProblem> {
  for (const rule of rules) yield* rule(configuration);
}

/** Only rules that cannot fail because something is missing. */
export function* agentProblemsOfValidPart(configuration: Configuration): Iterable<ConfigurationProblem> {
  for (const rule of [duplicateBackends, duplicateOverwatches, probeTimes, staleTimes, leaveThresholds]) yield* rule(configuration);
}

const rules: readonly ConfigurationRule[] = [
  missingAgentSettings,
  unusableHostAddresses,
  overwatchTokens,
  backendsWithoutToken,
  containerSettings,
  tokensWithoutBackend,
  duplicateBackends,
  duplicateOverwatches,
  accessLogs,
  probeTimes,
  staleTimes,
  withheldSecrets,
  leaveThresholds,
  latencyLearning,
  percentThresholds,
];

/** Required settings that discovery replaces. */
function* missingAgentSettings({ agent, tailscale }: Configuration): Iterable<ConfigurationProblem> {
  if (agent === undefined) return;
  if (agent.backends.length === 0 && agent.docker === undefined && !hasReaderToken(agent)) {
    yield error(['agent', 'backends'], 'at least one backend is required', 'add one, or add docker: to find containers by their labels');
  }
  if (agent.gossip.overwatch_nodes === undefined && tailscale === undefined) {
    yield error(
      ['agent', 'gossip', 'overwatch_nodes'],
      'the address of an overwatch is required',
      'add the gossip address of each overwatch, or add tailscale: to find them',
    );
  }
}

/** Publishers copy these addresses to DNS. */
function* unusableHostAddresses({ agent }: Configuration): Iterable<ConfigurationProblem> {
  if (agent?.host === undefined) return;
  const { public_addresses: addresses, private_address: privateAddress } = agent.host;
  const listed = addresses.map((address, index) => ({ address, path: ['public_addresses', index] }));
  for (const { address, path } of [...listed, { address: privateAddress, path: ['private_address'] }]) {
    const problem = address === undefined ? undefined : unusableAddressProblem(address);
    if (problem !== undefined) yield error(['agent', 'host', ...path], problem.error, 'use an address at which others reach this host');
  }
}

/** An overwatch trusts every agent that proves a token. A token for an unknown service is probably misspelled. */
function* overwatchTokens({ mode, overwatch, domains }: Configuration): Iterable<ConfigurationProblem> {
  if (mode !== 'overwatch') return;
  const known = new Set(domains.map(({ name }) => name));
  for (const service of Object.keys(overwatch.agent_tokens)) {
    if (known.has(service) || domains.some(({ name, discover }) => discover === true && isBelow(service, name))) continue;
    const { message, remedy } = unknownDomain(service, domains, known);
    yield warning(['overwatch', 'agent_tokens', service], `${message}, so the token has no effect`, remedy);
  }
  const { gossip, validation } = overwatch;
  if (gossip !== undefined && known.size > 0 && !validation.enabled && Object.keys(overwatch.agent_tokens).length > 0) {
    const message = 'health checks are disabled, so backends that agents report are served without a check';
    yield warning(['overwatch', 'validation', 'enabled'], message, 'set it to true, or list the addresses under overwatch.agent_tokens:');
  }
  // With a port for peers, invitations create tokens.
  const hasTokens = Object.keys(overwatch.agent_tokens).length > 0 || peerSettings(overwatch).listenAddress !== undefined;
  if (gossip === undefined || gossip.legacy_agents === 'accept' || hasTokens) return;
  const message = 'gossip is enabled, but no name has an agent token: all agents will be rejected';
  yield warning(['overwatch', 'agent_tokens'], message, 'add a token for each name that agents serve under overwatch.agent_tokens:');
}

function* backendsWithoutToken({ agent }: Configuration): Iterable<ConfigurationProblem> {
  if (agent === undefined || agent.identity.service_token !== undefined) return;
  for (const [index, { service }] of agent.backends.entries()) {
    if (Object.keys(agent.identity.tokens).some((name) => name === service || isBelow(service, name))) continue;
    const remedy = `add ${service} to agent.identity.tokens:, or set agent.identity.service_token`;
    yield error(['agent', 'backends', index, 'service'], `there is no token for ${service}, so overwatches will reject this agent`, remedy);
  }
}

/** Containers need a token and an address before the first one is found. */
function* containerSettings({ mode, agent, tailscale }: Configuration): Iterable<ConfigurationProblem> {
  if (agent?.docker === undefined) return;
  const { identity, docker, host } = agent;
  const engine = parseEngineAddress(docker.socket);
  if (mode === 'agent' && 'problem' in engine)
    yield error(['agent', 'docker', 'socket'], `cannot use this setting, or DOCKER_HOST without it: ${engine.problem}`, engine.remedy);
  if (identity.service_token === undefined && Object.keys(identity.tokens).length === 0) {
    const remedy = 'set agent.identity.service_token, or add a wildcard such as *.example.com to agent.identity.tokens:';
    yield error(['agent', 'docker'], 'there is no token for the names of containers, so overwatches will reject this agent', remedy);
  }
  const hasAddress = docker.network !== undefined || tailscale !== undefined || host?.private_address !== undefined;
  if (hasAddress || (host?.public_addresses.length ?? 0) > 0) return;
  const message = 'the address of this host is not configured, so published ports of containers have none either';
  yield warning(['agent', 'docker'], message, 'set agent.host.private_address, or agent.docker.network');
}

function* tokensWithoutBackend({ agent }: Configuration): Iterable<ConfigurationProblem> {
  // Containers may have the services of the other tokens.
  if (agent === undefined || agent.docker !== undefined) return;
  const served = new Set(agent.backends.map(({ service }) => service));
  for (const service of Object.keys(agent.identity.tokens)) {
    if (served.has(service) || hasReaderToken(agent)) continue;
    yield error(
      ['agent', 'identity', 'tokens', service],
      `no backend has the name ${service} of this token`,
      `add a backend with service: ${service}, or remove the token`,
    );
  }
}

function* duplicateBackends({ agent }: Configuration): Iterable<ConfigurationProblem> {
  const backends = (agent?.backends ?? []).map(({ service, address, port }, index) => ({
    key: `${service} at ${endpointText(address, port)}`,
    path: ['agent', 'backends', index, 'address'],
  }));
  yield* duplicates(backends, (key) => `there are two backends of ${key}`, 'remove one');
}

function* duplicateOverwatches({ agent }: Configuration): Iterable<ConfigurationProblem> {
  const nodes = (agent?.gossip.overwatch_nodes ?? []).map((key, index) => ({ key, path: ['agent', 'gossip', 'overwatch_nodes', index] }));
  yield* duplicates(nodes, (key) => `${key} is listed twice`, 'keep one');
}

/** The overwatches know the names of a log reader and of containers, and report a wrong one. */
function* accessLogs({ agent }: Configuration): Iterable<ConfigurationProblem> {
  if (agent?.access_logs === undefined) return;
  const logs = agent.access_logs.map(({ path: key, names = [] }, index) => ({ key, names, path: ['agent', 'access_logs', index] }));
  yield* duplicates(logs, (key) => `${key} is listed twice`, 'keep one');
  if (agent.docker !== undefined || hasReaderToken(agent)) return;
  for (const { names, path } of logs)
    for (const name of names.filter((each) => !agent.backends.some(({ service }) => service === each)))
      yield warning([...path, 'names'], `no effect for ${name}: no backend has this name`, 'remove the name, or add its backend');
}

/** A probe must end before the next one starts; otherwise slow members are not suspected correctly. */
function* probeTimes({ overwatch: { gossip } }: Configuration): Iterable<ConfigurationProblem> {
  const { probe_interval: interval, probe_timeout: timeout } = gossip ?? {};
  if (interval === undefined || timeout === undefined || durationMs(timeout) <= durationMs(interval)) return;
  yield error(
    ['overwatch', 'gossip', 'probe_timeout'],
    `a timeout of ${timeout} is longer than the interval of ${interval}`,
    'shorten the timeout or lengthen the interval',
  );
}

function* staleTimes({ overwatch: { stale } }: Configuration): Iterable<ConfigurationProblem> {
  if (durationMs(stale.remove_after) >= durationMs(stale.threshold)) return;
  yield error(
    ['overwatch', 'stale', 'remove_after'],
    `${stale.remove_after} is shorter than the threshold of ${stale.threshold}: backends would be removed before they are stale`,
    'lengthen remove_after or shorten the threshold',
  );
}

/** Without its headers or certificate a check may fail, and that would first be noticed when an agent claims a server. */
function* withheldSecrets({ mode, overwatch, regions, domains }: Configuration): Iterable<ConfigurationProblem> {
  if (mode !== 'overwatch' || overwatch.validation.send_secrets_to !== undefined) return;
  const isClaimable = ({ name, behind = name }: Configuration['domains'][number]) =>
    [name, behind].some((covering) => Object.hasOwn(overwatch.agent_tokens, covering));
  const claimable = new Set(domains.filter(isClaimable).flatMap((domain) => domain.regions));
  const warnings = (section: 'region' | 'domain', index: number, check = {}) =>
    secretSettings(check).map((setting) =>
      warning(
        [`${section}s`, index, 'health_check', setting],
        `sent only to servers in the configuration, but agents may add others in this ${sectionNoun(section)}`,
        'set overwatch.validation.send_secrets_to to all or listed',
      ),
    );
  for (const [index, region] of regions.entries()) if (claimable.has(region.name)) yield* warnings('region', index, region.health_check);
  for (const [index, domain] of domains.entries()) if (isClaimable(domain)) yield* warnings('domain', index, domain.health_check);
}

/** Two thresholds prevent a fluctuating weight; in the wrong order they would cause one. */
function* leaveThresholds({ agent }: Configuration): Iterable<ConfigurationProblem> {
  if (agent === undefined) return;
  for (const signal of ['cpu', 'memory', 'error_rate'] as const) {
    const { threshold, leave_threshold: leave } = agent.predictive[signal];
    if (leave === undefined || leave < threshold) continue;
    yield error(
      ['agent', 'predictive', signal, 'leave_threshold'],
      `${leave} is not below the threshold of ${threshold}, so the weight would fluctuate`,
      'set it below threshold, or omit it for 90 % of threshold',
    );
  }
}

/** Overwatches combine the reports of all agents, so the networks must be the same. */
function* latencyLearning({ agent }: Configuration): Iterable<ConfigurationProblem> {
  if (agent?.latency_learning.enabled !== true) return;
  for (const [setting, prefix] of [['ipv4_prefix', 24] as const, ['ipv6_prefix', 48] as const]) {
    if (agent.latency_learning[setting] === prefix) continue;
    yield error(['agent', 'latency_learning', setting], `overwatches accept networks of ${prefix} bits only`, `set it to ${prefix}`);
  }
}

/** A reference configuration of the original has shares such as 0.85 here, although both programs expect percent. */
function* percentThresholds({ agent }: Configuration): Iterable<ConfigurationProblem> {
  if (agent?.predictive.enabled !== true) return;
  for (const signal of ['cpu', 'memory'] as const) {
    const { threshold } = agent.predictive[signal];
    if (threshold > 1) continue;
    const message = `${threshold} means ${threshold} %, so the weights of this host are almost always reduced`;
    yield warning(['agent', 'predictive', signal, 'threshold'], message, `write ${threshold * 100} for ${threshold * 100} %`);
  }
}
