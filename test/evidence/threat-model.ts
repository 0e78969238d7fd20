/** The claims of the threat model, and the test files that verify them. */
import type { Evidence } from './evidence.ts';

const files = {
  agents: 'test/integration/overwatch-agents.test.ts',
  api: 'test/integration/api-overwatch.test.ts',
  attacks: 'test/integration/agent-attacks.test.ts',
  backup: 'test/e2e/backup.test.ts',
  backups: 'test/integration/backup.test.ts',
  budget: 'test/unit/inputs/agents/limits.test.ts',
  clusters: 'test/unit/commands/kubernetes/clusters.test.ts',
  connections: 'test/integration/modules/platform/connection-limit.test.ts',
  events: 'test/unit/engine/audit/security-events.test.ts',
  networks: 'test/unit/commands/servers/server-networks.test.ts',
  publicServers: 'test/simulation/public-servers.test.ts',
  manual: 'test/e2e/manual.test.ts',
  browser: 'test/e2e/dashboard.test.ts',
  dashboard: 'test/integration/modules/api/http/dashboard-pages.test.ts',
  delays: 'test/integration/publishers/delayed-writers.test.ts',
  acme: 'test/integration/acme.test.ts',
  updateWire: 'test/property/dns-update-wire.test.ts',
  export: 'test/integration/log-files.test.ts',
  floods: 'test/e2e/dns-floods.test.ts',
  folds: 'test/unit/projections/agents/evolve-agents.test.ts',
  gossip: 'test/integration/gossip-attacks.test.ts',
  handshake: 'test/unit/cluster/identity/handshake.test.ts',
  invitations: 'test/unit/cluster/peers/invitations.test.ts',
  leaving: 'test/simulation/leaving.test.ts',
  joins: 'test/integration/join.test.ts',
  hostSources: 'test/unit/projections/hosts/hosts.test.ts',
  hostWork: 'test/simulation/hosts.test.ts',
  hosts: 'test/simulation/replace-a-host.test.ts',
  encryption: 'test/unit/cluster/identity/credentials.test.ts',
  received: 'test/unit/nodes/agent/links/received-credentials.test.ts',
  links: 'test/unit/nodes/agent/links/overwatch-links.test.ts',
  started: 'test/e2e/getting-started.test.ts',
  keyfiles: 'test/integration/keys/key-files.test.ts',
  keysync: 'test/integration/keys/key-sync-hostile.test.ts',
  latencies: 'test/integration/modules/projections/clients/latencies.test.ts',
  logReaders: 'test/simulation/log-readers.test.ts',
  realErrors: 'test/unit/projections/outliers/real-errors.test.ts',
  readerRules: 'test/unit/commands/agents/log-readers.test.ts',
  log: 'test/integration/events/level-log.test.ts',
  monitors: 'test/integration/monitor-http.test.ts',
  names: 'test/integration/agent-names.test.ts',
  owner: 'test/unit/commands/agents/server-owner.test.ts',
  pins: 'test/unit/commands/agents/agents.test.ts',
  production: 'test/e2e/production.test.ts',
  provider: 'test/integration/provider-tokens.test.ts',
  rules: 'test/simulation/token-rules.test.ts',
  signOn: 'test/e2e/single-sign-on.test.ts',
  proxy: 'test/integration/api-behind-proxy.test.ts',
  reads: 'test/integration/modules/api/http/rate-limit.test.ts',
  reload: 'test/unit/commands/configuration/apply-own-configuration.test.ts',
  runtime: 'test/unit/commands/configuration/runtime-changes.test.ts',
  scans: 'test/integration/modules/api/stream/log-scans.test.ts',
  secrets: 'test/e2e/secrets.test.ts',
  servers: 'test/integration/server-attacks.test.ts',
  services: 'test/unit/commands/configuration/discovered-domains.test.ts',
  share: 'test/unit/projections/agents/added-servers.test.ts',
  publicDnsNames: 'test/unit/commands/servers/public-names.test.ts',
  publicNames: 'test/simulation/public-names.test.ts',
  statusPage: 'test/integration/status-page.test.ts',
  stream: 'test/integration/modules/nodes/features/events/stream-routes.test.ts',
  teams: 'test/property/limited-tokens.test.ts',
  teamFiles: 'test/integration/modules/commands/limited-names.test.ts',
  tokens: 'test/integration/modules/api/http/tokens.test.ts',
  transfers: 'test/integration/publishers/nameserver-failures.test.ts',
  unbound: 'test/integration/dnssec-unbound.test.ts',
  vantage: 'test/integration/vantage-points.test.ts',
  votes: 'test/unit/projections/health/votes.test.ts',
  webhooks: 'test/integration/notifications/notifier.test.ts',
};

/** By the headings of `docs/reference/threat-model.md`. */
export const threatModel: Evidence<keyof typeof files> = {
  files,
  claims: {
    'The gossip key': [
      { claim: 'Overwatches reject an agent without a service token', tests: ['attacks'] },
      { claim: 'An attacker cannot send messages as another agent, or take over its name', tests: ['attacks'] },
      { claim: 'Replayed messages have no effect', tests: ['attacks'] },
      { claim: 'A fake overwatch receives neither tokens nor backends', tests: ['attacks', 'handshake'] },
      { claim: 'Restarted and new agents are accepted while an attacker uses their names and fills the member list', tests: ['names'] },
      { claim: 'Overwatch and agents continue to work during floods and oversized messages', tests: ['gossip'] },
      {
        claim: 'With `overwatch.gossip.legacy_agents: accept`, the key alone is enough to register servers. The default is `refuse`',
        tests: ['agents'],
      },
    ],
    'One service token or an agent host': [
      { claim: 'An agent cannot change a service without proof of its token', tests: ['attacks'] },
      { claim: 'It cannot withdraw servers of the configuration or of other agents, on any port', tests: ['attacks'] },
      {
        claim:
          'The token of a wildcard with `discover` adds at most 1,000 services below it, and changes no other name that the configuration contains',
        tests: ['services'],
      },
      { claim: 'It can add servers only in the networks of the token', tests: ['attacks'] },
      {
        claim: 'With health checks enabled, DNS answers with an added server only after a successful check by the overwatch',
        tests: ['agents'],
      },
      {
        claim:
          'With `round-robin`, `weighted`, `geolocation` and `latency`, all added servers together get at most `max_share` (50 %) of the answers while a server of the configuration is healthy',
        tests: ['attacks', 'share'],
      },
      { claim: 'With `latency`, added servers do not decide which servers of the configuration are the fastest', tests: ['share'] },
      { claim: 'It cannot add IPv6, which most clients prefer, to a service that has only IPv4 in the configuration', tests: ['share'] },
      { claim: 'An agent that reports false latencies attracts no clients to a region with other agents', tests: ['latencies'] },
      {
        claim:
          'Under `learned_latency`, the token of one service cannot move clients of another, unless `overwatch.latency_learning.services` lists the first',
        tests: ['latencies'],
      },
      { claim: 'An agent that reports more client networks than the overwatch stores replaces only its own', tests: ['latencies'] },
      {
        claim:
          "If a service has no servers in the configuration, each added address gets at most the share of an ordinary server. Only the networks limit the number and family of addresses: list your agents' addresses in `addresses`",
        tests: ['share'],
      },
      { claim: 'Another host cannot take the name of an agent that is down for a reboot', tests: ['owner'] },
      { claim: 'A server that a person set to `down` or `drain` stays out, also if another agent claims it', tests: ['folds'] },
      {
        claim:
          'One agent cannot fill the log: 4 KiB and 10 events a second, 2 MiB and 4000 events at once. Further events are dropped and counted, and one event records the loss',
        tests: ['budget', 'attacks'],
      },
      {
        claim: 'Evidence is kept longer than the log: `data_dir/security` has the newest 4 to 8 MiB of each type of security event',
        tests: ['events'],
      },
      {
        claim: 'Revoking an agent immediately removes the servers that it added, and its certificate is never accepted again',
        tests: ['pins', 'attacks'],
      },
      {
        claim:
          'A reload that removes a token, network or address immediately removes everything that depended on it, also for agents that are down',
        tests: ['reload'],
      },
      { claim: "An agent's drain ends when the configuration lists the server", tests: ['reload'] },
    ],
    'A log reader, and clients in many networks': [
      { claim: 'A log reader claims and drains no server, and reports only about its host', tests: ['readerRules', 'logReaders'] },
      { claim: 'A scanner moves nothing, and clients return if the errors follow them', tests: ['realErrors'] },
      { claim: 'Its token enrolls no agent of another name', tests: ['readerRules'] },
    ],
    'A Kubernetes cluster': [
      { claim: 'A cluster gets only the names and addresses of its invitation', tests: ['clusters'] },
      { claim: 'A namespace cannot take the name of another one', tests: ['clusters'] },
      { claim: 'A revocation removes names and invitation', tests: ['clusters'] },
    ],
    'A join token': [
      { claim: 'The secret is sent only to the pinned certificate', tests: ['joins'] },
      { claim: 'A token is accepted once, until it expires or is cancelled', tests: ['joins', 'invitations'] },
      { claim: 'No file or log contains a token', tests: ['started'] },
      { claim: 'The token of an agent makes no peer', tests: ['joins'] },
      { claim: 'Size and rate of redemptions are limited', tests: ['joins'] },
    ],
    'A peer, and a removed peer': [
      { claim: 'A removal overrides files, covers renewed certificates, and reaches all peers', tests: ['joins', 'started'] },
    ],
    'A stolen overwatch, and new keys for agents': [
      { claim: 'The thief cannot read the new keys', tests: ['encryption'] },
      {
        claim: 'The thief cannot forge or replay them, also not under the name of its replacement',
        tests: ['encryption', 'received', 'links'],
      },
      { claim: 'An agent that enrolled after the theft gets nothing', tests: ['hosts'] },
    ],
    "An operator's API token": [
      { claim: 'A token allows only what its role permits. A viewer cannot change anything', tests: ['tokens'] },
      { claim: 'A token with `services` or `actions` changes nothing else', tests: ['tokens'] },
      {
        claim: 'A token with `services` reaches no other name through a region, wildcard, alias, CNAME, delegation, check or `--prune`',
        tests: ['teams'],
      },
      { claim: 'A token with `services` changes no host', tests: ['teams', 'hostSources', 'hostWork'] },
      { claim: 'A limited token can `apply` only if its `actions` list `apply`', tests: ['teamFiles'] },
      { claim: 'The log records each change with the name of the token', tests: ['tokens'] },
      {
        claim: 'A reload with another `api.tokens` immediately ends access with the old tokens, also for open event streams',
        tests: ['api', 'stream'],
      },
      {
        claim: 'A revocation ends the open streams of a shared token, and outlasts the restore of an earlier backup',
        tests: ['production'],
      },
      { claim: '`context add` sends the token only to the pinned certificates', tests: ['production'] },
      { claim: "A tool cannot clear a person's override", tests: ['tokens'] },
      { claim: 'A client without a valid token cannot lock out others behind the same address or proxy', tests: ['tokens', 'proxy'] },
      { claim: 'Idle connections cannot lock out others, also not behind the same address', tests: ['connections'] },
      { claim: 'The dashboard can load and contact only its node, and no other page can embed it', tests: ['dashboard'] },
      { claim: 'The dashboard keeps the token out of URLs, and until the tab is closed only', tests: ['browser'] },
      { claim: 'Registering a server cannot cause requests to addresses outside `overwatch.server_networks`', tests: ['servers'] },
      { claim: 'Registered servers receive no secrets of the configuration, such as headers of health checks', tests: ['servers'] },
      { claim: 'A changed region does not send the secrets of its health checks elsewhere', tests: ['runtime'] },
      { claim: 'No API response, log line or event contains a secret', tests: ['secrets'] },
    ],
    "An admin's token, and public addresses": [
      {
        claim: 'The setting opens no private or special address, and leaves the rule for agents and checks alone',
        tests: ['networks'],
      },
      { claim: 'An operator adds no such server by any command, but can change one', tests: ['publicServers'] },
      { claim: 'Only an admin lets a DNS name lead to public addresses, and never to special ones', tests: ['publicDnsNames'] },
      { claim: 'A peer applies the change only if its own file has the setting', tests: ['publicServers'] },
    ],
    'A person who has left': [
      { claim: 'A join token ends with the API token that made it, whatever gets its name', tests: ['leaving'] },
      { claim: 'An overwatch that was away fetches revocations and cancellations before it admits a node', tests: ['leaving'] },
      { claim: 'A revocation lists what the token has left behind', tests: ['leaving'] },
    ],
    'A token of an identity provider': [
      { claim: 'A token needs the issuer, audience and claims of a rule, an expiry, and a signature of that issuer', tests: ['provider'] },
      { claim: 'A block follows the subject, applies on all overwatches, ends streams, and has no undo', tests: ['provider', 'rules'] },
      { claim: 'The page of another site cannot use the cookie of a login proxy', tests: ['provider', 'signOn'] },
      { claim: 'Bad tokens exhaust neither the rate limit of a proxy nor the provider', tests: ['provider'] },
      { claim: 'Static tokens do not depend on the provider', tests: ['provider', 'signOn'] },
    ],
    'A position in the LAN': [
      { claim: 'The manual obeys api.allowed_networks, and no request for it reaches another file', tests: ['manual'] },
      {
        claim: "Without API tokens, only programs on the overwatch's host can make changes; clients of a proxy on that host cannot",
        tests: ['tokens', 'proxy'],
      },
      { claim: 'One client cannot block reads of the log for others, and its reads end when it disconnects', tests: ['scans'] },
      {
        claim: 'API reads use at most half of the processing time; the rest stays available for health checks and heartbeats',
        tests: ['reads'],
      },
      { claim: 'Without the gossip key, an attacker can neither read gossip nor join', tests: ['gossip'] },
      { claim: 'Garbage and idle connections do not stop the gossip', tests: ['gossip'] },
      { claim: 'Other clients still get answers during DNS floods', tests: ['floods'] },
      { claim: 'A validating resolver detects changed answers', tests: ['unbound'] },
      { claim: 'DNSSEC keys are sent only to overwatches whose certificate the configuration lists', tests: ['keysync'] },
    ],
    'A monitored server': [
      { claim: 'A redirect to another host sends it neither headers that may contain secrets nor the body', tests: ['monitors'] },
      { claim: 'A response costs little memory, however long it is or becomes when decompressed', tests: ['monitors'] },
      { claim: 'Endless informational responses (`100 Continue`) do not occupy the node: the check fails after 16', tests: ['monitors'] },
    ],
    'A visitor of the status page': [
      { claim: 'Reads only names, groups, statuses and history of public monitors, and reaches no API', tests: ['statusPage'] },
      { claim: 'Reads no address, region, error or unmarked name on an overwatch', tests: ['publicNames'] },
      { claim: 'Only an admin switches the page on, also by an undo', tests: ['publicNames'] },
      { claim: 'Cannot make the node compute the page more often than every 10 s', tests: ['statusPage'] },
    ],
    'A vantage point, or its token': [
      {
        claim:
          'One vantage point that lies cannot remove a server that the majority reaches, or keep one that the majority finds unhealthy',
        tests: ['votes'],
      },
      { claim: 'A vantage point that hangs, or sends anything else than results, has no vote', tests: ['vantage'] },
      { claim: 'It receives secrets of health checks only with `send_secrets: true`', tests: ['vantage'] },
      { claim: 'The token permits nothing but health checks', tests: ['vantage'] },
      {
        claim: 'Such checks reach only addresses in `overwatch.server_networks` or servers of the configuration, and no cloud metadata',
        tests: ['vantage'],
      },
      { claim: 'They cannot read files of the node, or occupy it', tests: ['vantage'] },
    ],
    'A receiver of notifications, and its network': [
      {
        claim: 'The URL of a webhook, which often contains a token, is in no log line, and redirects do not reveal the message',
        tests: ['webhooks'],
      },
      { claim: 'With a `secret`, a receiver detects messages that were changed, made up, or recorded and sent again', tests: ['webhooks'] },
    ],
    'The network to a nameserver with dynamic updates': [
      {
        claim: 'A zone transfer that was changed, shortened, repeated or made up is rejected, and an endless one ends',
        tests: ['transfers'],
      },
      { claim: 'An update that the network delivers late changes nothing once a newer one was executed', tests: ['delays'] },
    ],
    'A sender of dynamic updates': [
      {
        claim: 'Only a signed update has an effect, once, and within the names of its key; other responses are not longer than the request',
        tests: ['acme', 'updateWire'],
      },
    ],
    "The log's disk": [
      { claim: 'The log contains no tokens, only keyed digests. The key for the digests is in `secrets/`', tests: ['secrets'] },
      { claim: "Private keys are in separate files that only the node's user can read", tests: ['keyfiles'] },
      {
        claim: 'A log with damaged, missing or changed events is detected, unless its hashes were calculated again',
        tests: ['log', 'export'],
      },
      { claim: 'A backup is readable only by its owner', tests: ['backup'] },
      { claim: "A backup cannot create files outside the node's folders", tests: ['backups'] },
      { claim: 'A log that was rewritten is detected with a head that was stored elsewhere', tests: ['export'] },
    ],
  },
};
