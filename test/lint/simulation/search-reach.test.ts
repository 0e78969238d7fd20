/** A house rule: the search for broken laws uses every command, setting and action, unless it is listed here with a reason. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Command } from 'commander';
import { settingsOf } from '../../../scripts/configuration-reference.ts';
import { machineIo } from '../../../src/cli/machine-io.ts';
import { program } from '../../../src/cli/program.ts';
import { configurationProblems } from '../../../src/commands/settings/validate.ts';
import { configuration } from '../../../src/events/settings/configuration.ts';
import { commandWords, readCommandLine } from '../../../src/simulation/judge/commands.ts';
import { readScenario } from '../../../src/simulation/read-scenario.ts';
import { actionNames, actionOf, type Step } from '../../../src/simulation/scenario.ts';
import { learnedDomainOf } from '../../../src/simulation/scenario-servers.ts';
import { randomScenario } from '../../../src/simulation/search/random-scenario.ts';
import { isCalm, setUpOf } from '../../../src/simulation/search/set-ups.ts';

/** Each entry is a whole command, or a group with all its commands if it ends with a star. */
const commandsLeftOut = {
  'changes nothing on a node': `status, explain, traffic, uptime, readiness, changes, state, diff, events *, publishers *, notify, shift list,
    hosts list, freeze list, mute list, peers list, tokens list, tokens review, invite list, agent status, config validate, config migrate, config export, zones list, agents list,
    agents show, overrides list, servers list, domains list, domains show, domains decay, regions list, regions show, records list, acme list,
    geo list, geo test, geo advice, geo latencies, dnssec ds, dnssec dnskey, dnssec keys, dnssec status, dnssec identity, gossip-key generate, gossip-key list, backup,
    zones import, zones export, zones compare, bundle, replay, log *, simulate, context *, completion, manual, version`,
  'sets up the installation, or is a step of its own': `init, join, invite agent, invite cluster, overwatch, agent, agent kubernetes,
    agent move-state, apply, config reload, drain on, drain off, zones check, tokens trust, tokens distrust, tokens block`,
  'decides no answer': 'status-page *',
  'would change the webhook through which the judge listens': 'webhooks *',
  'is another name of drain or undrain': 'regions drain, regions undrain, agents cordon, agents uncordon',
  'needs an outside that the world lacks': 'monitor *, monitors *, deploy, service *, demo *',
  'has a procedure of several hosts, which a test of test/simulation follows': `restore, peers remove, peers begin-alone,
    peers accept-differences, agents forget, agents replace-token, gossip-key install, gossip-key use, gossip-key remove,
    dnssec remove, tokens unblock, config certificate`,
  'is run where the output of `hosts set` names it': 'config set-address',
  'restores what the judge cannot tell from a file that was applied': 'domains reset, regions reset',
};

/** Each entry is a setting with all that is below it. */
const settingsLeftOut = {
  'is of another program': 'mode, agent, monitor',
  'decides no answer': `logging, metrics, log, dns.workers, dns.query_log, dns.dnstap, dns.cookies, dns.rate_limit,
    dns.soa_mailbox,
    dns.nsid, overwatch.status_page, overwatch.validation.send_secrets_to, overwatch.validation.tls_resumption, regions[].servers[].host`,
  'is written by the simulation for its machines': `api, etcd, publishers, webhooks, dns.listen_address, overwatch.identity, overwatch.peers,
    overwatch.peer_address, overwatch.nameserver_address, overwatch.agent_tokens, overwatch.gossip, overwatch.data_dir, overwatch.lease,
    overwatch.server_networks, overwatch.dnssec.bootstrap, overwatch.dnssec.key_sync, regions[].servers[].port, overwatch.delegation,
    overwatch.dnssec.parents, overwatch.dnssec.parent_interval, overwatch.second_nameserver_address, overwatch.zone_at_provider`,
  'needs an outside that the world lacks': `postgres, tailscale, dns.acme_keys, overwatch.leader, overwatch.resolvers,
    overwatch.validation.keep_connections,
    overwatch.validation.vantage_points, overwatch.latency_learning.services, regions[].servers[].answer, domains[].discover, domains[].behind`,
  'needs a city database': 'overwatch.geolocation.use_coordinates, regions[].subdivisions, regions[].coordinates',
  'has the effect of a setting or command that the search uses': `dns.default_ttl, dns.zones[].records,
    overwatch.validation.check_interval, overwatch.validation.check_timeout, overwatch.validation.failure_threshold,
    regions[].servers[].health_check, regions[].servers[].dns_name, regions[].asns, overwatch.geolocation.ipv6_database_path,
    overwatch.dnssec.rotate_every, overwatch.geolocation.custom_mappings[].comment`,
  'switches off what the laws rest on': `overwatch.validation.enabled, overwatch.validation.wait_for_first_check, overwatch.dnssec.enabled,
    overwatch.dnssec.security_acknowledgment, overwatch.geolocation.ecs_enabled`,
  'matters only for larger installations or longer runs': `overwatch.validation.max_concurrent, overwatch.agents, overwatch.dnssec.algorithm,
    overwatch.notifications.resolve_wait, guards.max_shift, domains[].latency_config`,
};

const entriesOf = (table: object): string[] => Object.values(table).flatMap((list) => list.split(/,\s+/));

const { scenario: random } = readScenario('random');
const drawn = Array.from({ length: 1_080 }, (_, seed) => randomScenario(random, undefined, seed));
const steps = drawn.flatMap(({ scenario }) => scenario.steps);

function commandsBelow(command: Command, path: readonly string[]): string[] {
  const runs = Reflect.get(command, '_actionHandler') !== null && path.length > 0;
  return [
    ...(runs ? [path.join(' ')] : []),
    ...command.commands.flatMap((inner) => commandsBelow(inner, [...path, inner.name().replace(/^names$/, 'domains')])),
  ];
}

function pathsIn(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return [path, ...value.flatMap((item) => pathsIn(item, `${path}[]`))];
  if (typeof value !== 'object' || value === null) return [path];
  return [path, ...Object.entries(value).flatMap(([key, inner]) => pathsIn(inner, path === '' ? key : `${path}.${key}`))];
}

function compare(all: readonly string[], used: ReadonlySet<string | undefined>, entries: readonly string[], covers) {
  const unknown = all.filter((name) => !used.has(name) && !entries.some((entry) => covers(entry, name)));
  const outdated = entries.filter((entry) => !all.some((name) => covers(entry, name) && !used.has(name)));
  assert.deepEqual({ unknown, outdated }, { unknown: [], outdated: [] });
}

test('the search runs every command', async () => {
  const lines = steps.flatMap(({ run }) => [run?.command, run?.at_end].flatMap((line) => line ?? []));
  const used = new Set(lines.map((line) => readCommandLine(commandWords(line))?.name));
  assert(!used.has(undefined), 'the judge knows every command of the search');
  const covers = (entry: string, name: string) => name === entry || (entry.endsWith('*') && name.split(' ')[0] === entry.split(' ')[0]);
  compare(commandsBelow(await program(machineIo), []), used, entriesOf(commandsLeftOut), covers);
});

test('the search varies every setting', () => {
  const used = new Set(drawn.flatMap(({ scenario }) => pathsIn(scenario.configuration, '')));
  const all = settingsOf(configuration, new Map()).map(({ path }) => path);
  const covers = (entry: string, name: string) => name === entry || name.startsWith(`${entry}.`) || name.startsWith(`${entry}[`);
  compare(all, used, entriesOf(settingsLeftOut), covers);
});

test('the search uses every action but those that the command line replaces', () => {
  const used = new Set(steps.map(actionOf));
  assert.deepEqual(
    actionNames.filter((name) => !used.has(name)),
    ['mistyped_check', 'override', 'apply'],
  );
});

type Trial = (typeof drawn)[number];

const installationsOf = (found: readonly Trial[]) => new Set(found.map(({ scenario }) => scenario.installation));
const bothInstallations = new Set(['file', 'init']);
const hasStep = ({ scenario }: Trial, isMeant: (step: Step) => unknown): boolean => scenario.steps.some(isMeant);

/** Returns the trials with the property, after it has compared their share with the limits. */
function withShare(among: readonly Trial[], has: (trial: Trial) => unknown, least: number, most = 1): readonly Trial[] {
  const found = among.filter(has);
  assert(found.length > least * among.length && found.length <= most * among.length, `${found.length} of ${among.length}`);
  return found;
}

test('about three in ten seeds with agents and without providers have containers, after `init` and with files', () => {
  const among = drawn.filter(({ scenario }) => scenario.agents.length > 0 && scenario.providers.length === 0);
  const found = withShare(among, ({ scenario }) => scenario.agents.some(({ containers }) => containers), 0.2, 0.4);
  assert.deepEqual(installationsOf(found), bothInstallations);
});

test('about one seed in seventeen has a zone that moves', () => {
  withShare(drawn, (trial) => hasStep(trial, ({ move }) => move), 1 / 25, 1 / 12);
});

test('about one seed in six has aliases and servers with a DNS name', () => {
  withShare(drawn, ({ scenario }) => scenario.outside_names.length > 0, 1 / 8, 1 / 4);
  for (const command of [/^records set \S+ ALIAS \S+\.net /, /^records set \S+ ALIAS \S+\.com /, /^servers add \S+ \S+\.net:80 /])
    assert(
      steps.some(({ run }) => command.test(run?.command ?? '')),
      String(command),
    );
});

test('about one seed in 34 has providers, after `init` and with files', () => {
  assert.deepEqual(installationsOf(withShare(drawn, ({ scenario }) => scenario.providers.length > 0, 1 / 50, 1 / 24)), bothInstallations);
});

test('most other seeds with `learned_latency` enter latencies, also for restricted clients, after `init` and with files', () => {
  const learned = drawn.filter((trial) => learnedDomainOf(trial.configuration) !== undefined && trial.scenario.providers.length === 0);
  const found = withShare(learned, (trial) => hasStep(trial, ({ latency }) => latency), 0.5);
  assert.deepEqual(installationsOf(found), bothInstallations);
  const isRestricted = ({ regions, overwatch }) =>
    regions.some(({ name, allowed_regions: allowed }) => allowed && name === overwatch.geolocation.default_region);
  assert(found.some((trial) => isRestricted(trial.configuration)));
});

test('about one installation in three is two or three hosts with an overwatch each', () => {
  const found = withShare(drawn, ({ scenario }) => scenario.hosts.length > 0, 0.29, 0.38);
  assert.deepEqual(new Set(found.map(({ scenario }) => `${scenario.hosts.length} ${scenario.overwatches}`)), new Set(['2 2', '3 3']));
});

test('about one seed in twenty has access logs, in each format, after `init` and with files', () => {
  const found = withShare(drawn, ({ scenario }) => scenario.access_logs.length > 0, 1 / 30, 1 / 14);
  assert.equal(new Set(found.map(({ scenario }) => `${scenario.installation} ${scenario.access_logs[0].format}`)).size, 6);
});

test('about one seed in eleven has a zone at its provider', () => {
  withShare(drawn, ({ scenario }) => scenario.zone_at_provider, 1 / 15, 1 / 8);
});

test('people work on the hosts in most seeds with that set-up', () => {
  const among = drawn.filter(({ seed }) => setUpOf(seed) === 'host-work');
  withShare(among, (trial) => hasStep(trial, ({ run }) => run?.works_on), 0.5);
});

test('each kind of single incident is frequent', () => {
  const single = drawn.filter(({ seed, scenario }) => isCalm(seed) && scenario.steps.length <= 3);
  const kinds: Record<string, (step: Step, trial: Trial) => unknown> = {
    outage: ({ down }) => down === 'all',
    illness: ({ failing, slow }) => failing ?? slow,
    'lost overwatch': ({ crash, power_cut: node = crash, at, for: forMs = Infinity }, { scenario }) =>
      node && at + forMs > scenario.duration,
    'unreachable receiver': ({ block }) => block?.from === 'receiver',
    restart: ({ stop }) => stop,
    'mute that is ended': ({ run }) => run?.at_end?.startsWith('mute'),
  };
  const counts = Object.entries(kinds).map(([kind, isOfKind]) => [
    kind,
    single.filter((trial) => hasStep(trial, (step) => isOfKind(step, trial))).length,
  ]);
  assert.deepEqual(
    counts.filter(([, count]) => count < 6),
    [],
  );
});

test('lossy and slow links lead to a server, to a peer and to all others', () => {
  for (const action of ['lossy_link', 'slow_link']) {
    const ends = steps.flatMap((step) => step[action] ?? []).map(({ to }) => to && (to[0].startsWith('ow-') ? 'peer' : 'server'));
    assert.deepEqual(new Set(ends), new Set(['server', 'peer', undefined]));
  }
});

test('the search lets every part hang', () => {
  const parts = steps.flatMap(({ stall }) => (stall === undefined || stall.by !== undefined ? [] : stall.part));
  assert.deepEqual(new Set(parts), new Set(['disk', 'engine', 'api-server', 'lease-store', 'webhook']));
});

test('every random configuration is valid', () => {
  const errors = drawn.flatMap((trial) => configurationProblems(trial.configuration).filter(({ severity }) => severity !== 'warning'));
  assert.deepEqual(errors, []);
});

test('some seeds are checked over HTTPS, by ping or by DNS, also on the hosts of overwatches', () => {
  const typeOf = (trial: Trial) => trial.scenario.configuration.regions[0].health_check?.type;
  const found = drawn.filter((trial) => ['https', 'icmp', 'dns'].includes(typeOf(trial)));
  assert.equal(new Set(found.map((trial) => `${typeOf(trial)} ${trial.scenario.hosts.length > 0}`)).size, 6);
});
