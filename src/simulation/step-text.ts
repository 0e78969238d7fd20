/** The steps of a scenario in words. */
import { durationText } from '../base/values/duration.ts';
import type { Actions } from './actions.ts';
import type { FileChange } from './people/request-steps.ts';
import type { ActionName, Step, StepLink } from './scenario.ts';
import { mistypedPath } from './world/servers.ts';

/** Each is one line of the timeline. */
type Texts = readonly [begin: string, end: string];
type Ingress = NonNullable<Step['ingress_changed']>;

const about = (subject: string, begin: string, end: string): Texts => [`${subject}: ${begin}`, `${subject}: ${end}`];
const percent = (share: number): string => `${Math.round(100 * share)} %`;
const ingressText = ({ name, cluster }: Ingress): string => `${name} in ${cluster}`;

/** The scenario contains a command line with its own quotes, which is shown as it was written. */
const typed = (line: string): string => ['opengslb', line].join(' ');

function valuesText({ address, weight }: Ingress): string {
  return [address && `, with the address ${address}`, weight === undefined ? '' : `, with the weight ${weight}`].join('');
}

function changeText({ replace, without }: FileChange): string {
  return [replace && ` with ${replace[1]} instead of ${replace[0]}`, without && `${replace ? ', and' : ''} without ${without}`].join('');
}

function linkText({ from, to = ['all others'], only, one_way: isOneWay }: StepLink): string {
  return `${only ?? 'all traffic'} ${isOneWay ? 'from' : 'between'} ${from} ${isOneWay ? 'to' : 'and'} ${to.join(', ')}`;
}

/** `serverText`: the text for the servers that a step names. */
export function stepTexts(serverText: (name: string) => string): Actions<ActionName, Texts> {
  return {
    down: (server) => about(serverText(server), 'down', 'up again'),
    slow: ({ server, by }) => about(serverText(server), `slower by ${durationText(by)}`, 'as fast as before'),
    failing: ({ server, share }) => about(serverText(server), `${percent(share)} of the requests fail`, 'no request fails'),
    flapping: ({ server, every }) => about(serverText(server), `down and up in turn, every ${durationText(every)}`, 'up again'),
    pages_fail({ server, share, as = 'error', seen_by: route }) {
      const fault = { error: 'fail', maintenance: 'show a maintenance page', hang: 'hang' }[as];
      const checks = route === undefined ? 'while the checks pass' : `also for checks of ${Object.values(route).join(' ')}`;
      return about(serverText(server), `${percent(share)} of the pages ${fault}, ${checks}`, 'no page fails');
    },
    too_small: ({ server, share }) => about(serverText(server), `can serve only ${percent(share)} of the clients`, 'can serve all clients'),
    restart: (server) => about(serverText(server), 'restarts, and its proxy responds with 502', 'has started'),
    rate_limit: ({ server, every }) =>
      about(serverText(server), `each source may send one check every ${durationText(every)}`, 'that limit ends'),
    redirect: (server) => about(serverText(server), 'a redirect to HTTPS begins', 'the redirect ends'),
    login: (server) => about(serverText(server), 'a login is required', 'the login ends'),
    bot_protection: (server) => about(serverText(server), 'a bot protection gives checks status 403', 'the bot protection ends'),
    certificate: ({ server, expires_in: ms }) =>
      about(serverText(server), `the certificate expires${ms === 0 ? '' : ` in ${durationText(ms)}`}`, 'the certificate is renewed'),
    scanner: (address) => about(address, 'a scanner causes errors', 'the scanner leaves'),
    crawler: ({ address }) => about(address, 'a crawler requests a broken page', 'the crawler leaves'),
    access_log_rotated: ({ address }) => about(address, 'its access log is rotated', 'its access log continues'),
    access_log_lost: (address) => about(address, 'its access log is deleted', 'a new access log begins'),
    reader_stopped: ({ address, hangs }) => about(address, `its log reader ${hangs ? 'hangs' : 'is stopped'}`, 'its log reader runs again'),
    partition: ([one, other]) => [`partition between ${one} and ${other}`, `${one} and ${other} are connected again`],
    block: (link) => [`a firewall blocks ${linkText(link)}`, `the firewall passes ${linkText(link)} again`],
    lossy_link: (link) => about(linkText(link), `${percent(link.share)} of the packets are lost`, 'that loss ends'),
    slow_link: (link) => about(linkText(link), `packets take ${durationText(link.by)} longer`, 'that delay ends'),
    no_ipv6: (node) => about(node, 'has no route for IPv6', 'has a route for IPv6'),
    crash: (node) => about(node, 'crashes', 'starts again'),
    stop: (node) => about(node, 'is stopped', 'starts again'),
    power_cut: (node) => about(node, 'loses power', 'boots'),
    pause: (node) => about(node, 'is paused', 'continues'),
    log_lost: (node) => about(node, 'crashes, and loses its log', 'starts again'),
    databases_lost: (node) => about(node, 'its location databases are deleted', 'its location databases return'),
    disk_full: (node) => about(node, 'disk full', 'disk has space again'),
    stall: ({ part, of, by }) =>
      about(
        of === undefined ? part : `${part} of ${of}`,
        by === undefined ? 'hangs' : `slower by ${durationText(by)}`,
        'as fast as before',
      ),
    clock_step({ node, by }) {
      const set = (ms: number): string => `system clock set ${durationText(Math.abs(ms))} ${ms > 0 ? 'ahead' : 'back'}`;
      return about(node, set(by), set(-by));
    },
    late_updates: (node) => about(node, 'updates of published records are delayed', 'delayed updates arrive'),
    provider_fails: (fault) => about('provider', `fails (${fault})`, 'works again'),
    slow_transfers: ({ nameserver, by }) => about(nameserver, `gets changes ${durationText(by)} later`, 'gets changes at once again'),
    record_edited: ({ name, to }) => about(name, `a person sets ${to.join(' ') || 'no address'}`, 'the person leaves'),
    container_stopped: (server) => about(`container at ${server}`, 'stops', 'starts again'),
    container_replaced: (server) => about(`container at ${server}`, 'is replaced', 'its successor has started'),
    engine_down: (agent) => about(agent, 'the container engine stops', 'the container engine starts again'),
    pods_down(ingress) {
      const pods = ingress.minor ? 'pods of a minor Service' : 'pods';
      return about(ingressText(ingress), `all ${pods} fail`, `the ${pods} are ready`);
    },
    ingress_added: (ingress) => about(ingressText(ingress), `an Ingress is added${valuesText(ingress)}`, 'that Ingress is deleted'),
    ingress_changed: (ingress) => about(ingressText(ingress), `the Ingress is updated${valuesText(ingress)}`, 'the update is reverted'),
    ingress_deleted: (ingress) => about(ingressText(ingress), 'its Ingresses are deleted', 'its Ingresses are created again'),
    api_server_down: (cluster) => about(cluster, 'the API server stops', 'the API server starts again'),
    cluster_rebuilt: (cluster) => about(cluster, 'is replaced by an empty cluster', 'its applications and its Secret are restored'),
    wrong_token: ({ cluster, of }) => about(cluster, `its agent gets a token of ${of}`, 'its agent gets its own token'),
    secret_copied: (cluster) => about(cluster, 'an empty cluster runs an agent with its Secret', 'that agent stops'),
    resolves: ({ name, to }) => about(name, `lookups return ${[to].flat().join(', ')}`, 'that change ends'),
    resolver_fails: ({ on, silent }) => about(on, `its resolver ${silent ? 'is silent' : 'fails'}`, 'its resolver works again'),
    lagging: (nameserver) => about(nameserver, 'gets no more changes of its zone', 'has all changes again'),
    drain: (agent) => about(agent, 'drains its backends', 'ends the drain'),
    mistyped_check: (region) => about(`checks of ${region}`, `path mistyped as ${mistypedPath}`, 'path corrected'),
    override: ({ server, action, by, reason }) =>
      about(serverText(server), `${by} overrides to ${action}: ${reason}`, `${by} clears the override`),
    apply: ({ node, ttl }) => about(node, `a file with the TTL ${ttl} is applied`, 'the file stays applied'),
    reload: ({ name }) => about(name, 'files with another check are reloaded', 'the former files are reloaded'),
    run({ on, command, at_end: atEnd, works_on: host }) {
      if (host === undefined || atEnd !== undefined)
        return about(on, typed(command), atEnd === undefined ? 'the change stays' : typed(atEnd));
      return [`${on}: ${typed(command)}`, `${host}: the work ends, and the machine boots if it is off`];
    },
    deploy: (change) => [`the overwatches restart with files${changeText(change)}`, 'the overwatches restart with the former files'],
    new_secret: ({ name, of }) =>
      about(
        name,
        `the overwatches restart with a new secret of its ${of}`,
        of === 'agents' ? 'its agents get the secret' : 'the secret stays',
      ),
    slip: ({ on, revert_on: reverter = on, ...change }) => [
      `${on}: the file is applied${changeText(change)}`,
      `${reverter}: the right file is applied`,
    ],
    team({ on, name, ttl, without, also, command, jwt }) {
      const team = `the team of ${name}${jwt ? ', with a JWT,' : ''}`;
      const changes = [ttl && ` with the TTL ${ttl}`, without && ` without ${without}`, also && `, and with ${also}`];
      const begin = command === undefined ? `applies its file${changes.join('')}` : `runs ${typed(command)}`;
      return about(on, `${team} ${begin}`, `${team} applies its unchanged file`);
    },
    latency({ on, networks, nearest }) {
      const latencies = `the latencies of ${networks.join(', ')}`;
      return about(on, `${latencies} are entered, nearest first: ${nearest.join(', ')}`, `${latencies} are cleared`);
    },
    connections({ networks, nearest, once }) {
      const clients = `clients in ${networks.join(', ')}`;
      return [
        `${clients} connect${once ? ' once' : ''}, nearest first: ${nearest.join(', ')}`,
        `${clients} no longer connect on these paths`,
      ];
    },
    leave({ name, on, ended_on: endedOn = on, cancel, jwt }) {
      const ends = { revoke: `the token of ${name} is revoked`, block: `${name} is blocked`, distrust: `the rule for ${name} is removed` };
      const end = cancel ? 'all invitations are cancelled' : ends[jwt ?? 'revoke'];
      return [`${on}: ${name} gets a ${jwt ? 'JWT' : 'token'}, and invites an overwatch`, `${endedOn}: ${end}`];
    },
    joins: (node) => about(node, 'starts for the first time', 'keeps running'),
    follow_advice: (node) => about(node, 'an operator runs status', 'the operator leaves'),
    move: ({ on, to, unsigned }) =>
      about(on, `an operator moves the zone to the ${to}${unsigned ? ', without a DS record' : ''}`, 'the operator leaves'),
    step_back: () => ['the operator wants to take a step back', 'the operator continues'],
    lower_ttls: (side) => about(side, 'the TTLs are lowered', 'the TTLs stay low'),
  };
}
