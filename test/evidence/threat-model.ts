/** The claims of the threat model, and the tests that verify them. */
import type { Evidence } from './evidence.ts';

const files = {
  agents: 'test/integration/overwatch-agents.test.ts',
  api: 'test/integration/api-overwatch.test.ts',
  attacks: 'test/integration/agent-attacks.test.ts',
  backup: 'test/e2e/backup.test.ts',
  backups: 'test/integration/backup.test.ts',
  budget: 'test/unit/inputs/agents/limits.test.ts',
  clusters: 'test/unit/commands/agents/clusters.test.ts',
  connections: 'test/unit/platform/connection-limit.test.ts',
  events: 'test/unit/engine/audit/security-events.test.ts',
  manual: 'test/e2e/manual.test.ts',
  browser: 'test/e2e/dashboard.test.ts',
  dashboard: 'test/unit/api/http/dashboard-pages.test.ts',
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
  hosts: 'test/simulation/replace-a-host.test.ts',
  encryption: 'test/unit/cluster/identity/credentials.test.ts',
  received: 'test/unit/nodes/agent/links/received-credentials.test.ts',
  links: 'test/unit/nodes/agent/links/overwatch-links.test.ts',
  started: 'test/e2e/getting-started.test.ts',
  keyfiles: 'test/integration/keys/key-files.test.ts',
  keysync: 'test/integration/keys/key-sync-hostile.test.ts',
  latencies: 'test/unit/projections/clients/latencies.test.ts',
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
  reads: 'test/unit/api/http/rate-limit.test.ts',
  reload: 'test/unit/commands/configuration/apply-own-configuration.test.ts',
  runtime: 'test/unit/commands/configuration/runtime-changes.test.ts',
  scans: 'test/unit/api/stream/log-scans.test.ts',
  secrets: 'test/e2e/secrets.test.ts',
  servers: 'test/integration/server-attacks.test.ts',
  services: 'test/unit/commands/configuration/discovered-domains.test.ts',
  share: 'test/unit/projections/agents/added-servers.test.ts',
  statusPage: 'test/integration/status-page.test.ts',
  stream: 'test/unit/nodes/features/events/stream-routes.test.ts',
  teams: 'test/property/limited-tokens.test.ts',
  teamFiles: 'test/unit/commands/limited-names.test.ts',
  tokens: 'test/unit/api/http/tokens.test.ts',
  transfers: 'test/integration/publishers/nameserver-failures.test.ts',
  unbound: 'test/integration/dnssec-unbound.test.ts',
  vantage: 'test/integration/vantage-points.test.ts',
  votes: 'test/unit/projections/health/votes.test.ts',
  webhooks: 'test/integration/notifications/notifier.test.ts',
};

/** By the headings of `SECURITY.md`. */
export const threatModel: Evidence<keyof typeof files> = {
  files,
  claims: {
    'The gossip key': [
      {
        claim: 'Overwatches reject an agent without a service token',
        tests: { attacks: ['is rejected with a wrong token', 'cannot send heartbeats before it was accepted'] },
      },
      {
        claim: 'An attacker cannot send messages as another agent, or take over its name',
        tests: { attacks: ['cannot send messages for an agent without its key', 'cannot take over a name with its own certificate'] },
      },
      { claim: 'Replayed messages have no effect', tests: { attacks: ['are rejected while it runs and after its restart'] } },
      {
        claim: 'A fake overwatch receives neither tokens nor backends',
        tests: { attacks: ['receives no claims'], handshake: ['never sends the token, nor the same proof twice'] },
      },
      {
        claim: 'Restarted and new agents are accepted while an attacker uses their names and fills the member list',
        tests: { names: ['does not keep out a restarted agent or a new one'] },
      },
      {
        claim: 'Overwatch and agents continue to work during floods and oversized messages',
        tests: {
          gossip: [
            'send messages of the maximum size',
            'send 5,000 invalid application messages per second',
            'fills the member list up to its limit',
          ],
        },
      },
      {
        claim: 'With `overwatch.gossip.legacy_agents: accept`, the key alone is enough to register servers. The default is `refuse`',
        tests: { agents: ['is rejected by default'] },
      },
    ],
    'One service token or an agent host': [
      {
        claim: 'An agent cannot change a service without proof of its token',
        tests: { attacks: ['cannot claim a backend of a service without its token'] },
      },
      {
        claim: 'It cannot withdraw servers of the configuration or of other agents, on any port',
        tests: {
          attacks: [
            'cannot withdraw a configured server',
            'cannot take over the address of an active agent',
            'cannot withdraw an address of',
          ],
        },
      },
      {
        claim:
          'The token of a wildcard with `discover` adds at most 1,000 services below it, and changes no other name that the configuration contains',
        tests: {
          services: [
            'is rejected beyond the limit',
            'does not take over a domain of the configuration',
            'is rejected if the name has records',
          ],
        },
      },
      {
        claim: 'It can add servers only in the networks of the token',
        tests: { attacks: ['cannot direct clients to networks that agents may not use'] },
      },
      {
        claim: 'With health checks enabled, DNS answers with an added server only after a successful check by the overwatch',
        tests: { agents: ['is included only after a successful health check by the overwatch'] },
      },
      {
        claim:
          'With `round-robin`, `weighted`, `geolocation` and `latency`, all added servers together get at most `max_share` (50 %) of the answers while a server of the configuration is healthy',
        tests: {
          attacks: ['gets at most half of the answers besides one configured server'],
          share: [
            'gets at most half of the answers with 200 agents besides one configured server',
            'gets its share only, even if it responds fastest',
          ],
        },
      },
      {
        claim: 'With `latency`, added servers do not decide which servers of the configuration are the fastest',
        tests: { share: ['does not decide which configured servers are the fastest if it'] },
      },
      {
        claim: 'It cannot add IPv6, which most clients prefer, to a service that has only IPv4 in the configuration',
        tests: { share: ['adds no address family that the configuration does not have'] },
      },
      {
        claim: 'An agent that reports false latencies attracts no clients to a region with other agents',
        tests: { latencies: ['attracts no client to a region with other agents'] },
      },
      {
        claim:
          'Under `learned_latency`, the token of one service cannot move clients of another, unless `overwatch.latency_learning.services` lists the first',
        tests: { latencies: ['follow agents by their tokens'] },
      },
      {
        claim: 'An agent that reports more client networks than the overwatch stores replaces only its own',
        tests: { latencies: ['erases none that others measured, only its own oldest ones'] },
      },
      {
        claim:
          "If a service has no servers in the configuration, each added address gets at most the share of an ordinary server. Only the networks limit the number and family of addresses: list your agents' addresses in `addresses`",
        tests: { share: ['gets no larger share than another server for one address'] },
      },
      {
        claim: 'Another host cannot take the name of an agent that is down for a reboot',
        tests: { owner: ['a stale agent, from another host', 'an agent that left, from another host'] },
      },
      {
        claim: 'A server that a person set to `down` or `drain` stays out, also if another agent claims it',
        tests: { folds: ['by a person to down remains: one host can have several agents'] },
      },
      {
        claim:
          'One agent cannot fill the log: 4 KiB and 10 events a second, 2 MiB and 4000 events at once. Further events are dropped and counted, and one event records the loss',
        tests: { budget: ['limits an agent that floods the log to its rate, without effect on others'], attacks: ['cannot fill the log'] },
      },
      {
        claim: 'Evidence is kept longer than the log: `data_dir/security` has the newest 4 to 8 MiB of each type of security event',
        tests: { events: ['keeps events regardless of the number of heartbeats and of events of other types'] },
      },
      {
        claim: 'Revoking an agent immediately removes the servers that it added, and its certificate is never accepted again',
        tests: {
          pins: ['removes the servers that the agent added, also when health checks find them healthy'],
          attacks: ['is ignored after it was revoked'],
        },
      },
      {
        claim:
          'A reload that removes a token, network or address immediately removes everything that depended on it, also for agents that are down',
        tests: {
          reload: [
            'removes servers of a service without a token',
            'removes servers outside the networks of the token',
            'removes servers that are listed for another agent',
          ],
        },
      },
      {
        claim: "An agent's drain ends when the configuration lists the server",
        tests: { reload: ['replaces servers that the configuration lists now'] },
      },
    ],
    'A Kubernetes cluster': [
      {
        claim: 'A cluster gets only the names and addresses of its invitation',
        tests: {
          clusters: [
            'an address outside the networks of its invitation, or of another cluster',
            'a name with configured servers, unless its invitation lists the name',
          ],
        },
      },
      {
        claim: 'A namespace cannot take the name of another one',
        tests: { clusters: ['cannot take a name from another namespace in another cluster, until that deletes it'] },
      },
      { claim: 'A revocation removes names and invitation', tests: { clusters: ['remove a cluster with its invitation, on peers too'] } },
    ],
    'A join token': [
      {
        claim: 'The secret is sent only to the pinned certificate',
        tests: { joins: ['sends a token only to the certificate that it pins'] },
      },
      {
        claim: 'A token is accepted once, until it expires or is cancelled',
        tests: {
          joins: ['redeems a token once, under concurrent attempts and across restarts', 'rejects a cancelled token'],
          invitations: ['admits with a token until it expires, and stores only its digest'],
        },
      },
      {
        claim: 'No file or log contains a token',
        tests: { started: ['keeps join tokens out of all logs and files, and secrets from other users'] },
      },
      {
        claim: 'The token of an agent makes no peer',
        tests: { joins: ['makes no peer with the token of an agent, and returns the tokens of its services only'] },
      },
      { claim: 'Size and rate of redemptions are limited', tests: { joins: ['limits the size and the rate of attempts'] } },
    ],
    'A peer, and a removed peer': [
      {
        claim: 'A removal overrides files, covers renewed certificates, and reaches all peers',
        tests: {
          joins: ['keeps a member through two renewals, and a removed one out after a third'],
          started: ['removes an overwatch from all peers and from the NS records, and tells it so'],
        },
      },
    ],
    'A stolen overwatch, and new keys for agents': [
      {
        claim: 'The thief cannot read the new keys',
        tests: { encryption: ['is readable only by the agent, and not with the key of another overwatch'] },
      },
      {
        claim: 'The thief cannot forge or replay them, also not under the name of its replacement',
        tests: {
          encryption: ['rejects each changed or shortened message'],
          received: ['accepts no credentials from an overwatch that it does not trust, and no earlier ones'],
          links: ['ends the session of a removed overwatch whose replacement has its name and address'],
        },
      },
      {
        claim: 'An agent that enrolled after the theft gets nothing',
        tests: { hosts: ['a host is stolen: agents get new keys, and one that enrolled after the theft gets none'] },
      },
    ],
    "An operator's API token": [
      {
        claim: 'A token allows only what its role permits. A viewer cannot change anything',
        tests: { tokens: ['rejects a request beyond the role of the token'] },
      },
      {
        claim: 'A token with `services` or `actions` changes nothing else',
        tests: { tokens: ['permits only the services and actions of a limited token'] },
      },
      {
        claim: 'A token with `services` reaches no other name through a region, wildcard, alias, CNAME, delegation, check or `--prune`',
        tests: { teams: ['keeps the answers of all other names, whatever a limited token sends'] },
      },
      {
        claim: 'A limited token can `apply` only if its `actions` list `apply`',
        tests: { teamFiles: ['names the action that a token lacks'] },
      },
      {
        claim: 'The log records each change with the name of the token',
        tests: { tokens: ['records the token name as the actor and its kind as the authority'] },
      },
      {
        claim: 'A reload with another `api.tokens` immediately ends access with the old tokens, also for open event streams',
        tests: { api: ['rejects a replaced token after a reload'], stream: ['tokens that a reload replaced'] },
      },
      {
        claim: 'A revocation ends the open streams of a shared token, and outlasts the restore of an earlier backup',
        tests: { production: ['ends the stream of a revoked token, and brings a restored overwatch up to date'] },
      },
      {
        claim: '`context add` sends the token only to the pinned certificates',
        tests: { production: ['sends the token to no node with another certificate, and writes no context'] },
      },
      {
        claim: "A tool cannot clear a person's override",
        tests: { tokens: ['does not let a tool clear a human override through the routes of the original'] },
      },
      {
        claim: 'A client without a valid token cannot lock out others behind the same address or proxy',
        tests: {
          tokens: ['limits the rate of unknown tokens per client address, and always serves valid ones'],
          proxy: ['token guesses are limited by the address that the proxy reports'],
        },
      },
      {
        claim: 'Idle connections cannot lock out others, also not behind the same address',
        tests: { connections: ['a client with half of the connections closes its longest-idle one'] },
      },
      {
        claim: 'The dashboard can load and contact only its node, and no other page can embed it',
        tests: { dashboard: ['is a page that may load and contact only its node'] },
      },
      {
        claim: 'The dashboard keeps the token out of URLs, and until the tab is closed only',
        tests: { browser: ['keeps it out of URLs'] },
      },
      {
        claim: 'Registering a server cannot cause requests to addresses outside `overwatch.server_networks`',
        tests: { servers: ['cannot cause requests to addresses outside the server networks'] },
      },
      {
        claim: 'Registered servers receive no secrets of the configuration, such as headers of health checks',
        tests: {
          servers: ['receives no secrets of the configuration in health checks', 'cannot use a digest from the log to receive its secret'],
        },
      },
      {
        claim: 'A changed region does not send the secrets of its health checks elsewhere',
        tests: { runtime: ['does not send them elsewhere'] },
      },
      {
        claim: 'No API response, log line or event contains a secret',
        tests: { secrets: ['are in no response, log line, event or other file'] },
      },
    ],
    'A person who has left': [
      {
        claim: 'A join token ends with the API token that made it, whatever gets its name',
        tests: {
          leaving: [
            'ends the token, stream and invitations of a person on every overwatch, as the guide shows',
            'revives no invitation with a new token of the same name, whose own invitations work',
            'keeps the invitation of a token in the file across a restart, and ends it with a reload without that secret',
          ],
        },
      },
      {
        claim: 'An overwatch that was away fetches revocations and cancellations before it admits a node',
        tests: { leaving: ['admits no node in the first moment of an overwatch that was down during'] },
      },
      {
        claim: 'A revocation lists what the token has left behind',
        tests: { leaving: ['lists the peers, agents, clusters, webhooks and overrides of a token until they end'] },
      },
    ],
    'A token of an identity provider': [
      {
        claim: 'A token needs the issuer, audience and claims of a rule, an expiry, and a signature of that issuer',
        tests: { provider: ['rejects each bad token with its cause', 'rejects a rule without a claim', 'keeps the keys of two rules'] },
      },
      {
        claim: 'A block follows the subject, applies on all overwatches, ends streams, and has no undo',
        tests: { provider: ['blocks a subject under any label', 'ends a stream at the expiry'], rules: ['a block reaches'] },
      },
      {
        claim: 'The page of another site cannot use the cookie of a login proxy',
        tests: { provider: ['rejects changes and streams from the page of another site'], signOn: ['the page of another site'] },
      },
      {
        claim: 'Bad tokens exhaust neither the rate limit of a proxy nor the provider',
        tests: { provider: ['does not use up the rate limit of its address', 'fetches keys for an unknown one at most every 10 s'] },
      },
      {
        claim: 'Static tokens do not depend on the provider',
        tests: { provider: ['only static tokens with unconfirmed data'], signOn: ['with both providers stopped'] },
      },
    ],
    'A position in the LAN': [
      {
        claim: 'The manual obeys api.allowed_networks, and no request for it reaches another file',
        tests: { manual: ['both listeners serve the manual without a token, and no file outside it'] },
      },
      {
        claim: "Without API tokens, only programs on the overwatch's host can make changes; clients of a proxy on that host cannot",
        tests: { tokens: ['allows other hosts to read only'], proxy: ['has read-only access if the proxy adds no header'] },
      },
      {
        claim: 'One client cannot block reads of the log for others, and its reads end when it disconnects',
        tests: { scans: ['a client with too many reads is rejected without effect on others'] },
      },
      {
        claim: 'API reads use at most half of the processing time; the rest stays available for health checks and heartbeats',
        tests: { reads: ['concurrent long reads leave half of the event loop time'] },
      },
      {
        claim: 'Without the gossip key, an attacker can neither read gossip nor join',
        tests: { gossip: ['cannot join with another key, over TCP or UDP'] },
      },
      {
        claim: 'Garbage and idle connections do not stop the gossip',
        tests: { gossip: ['send 10,000 invalid datagrams per second from', 'hold idle and slow connections open'] },
      },
      { claim: 'Other clients still get answers during DNS floods', tests: { floods: ['other clients get every answer during a flood'] } },
      { claim: 'A validating resolver detects changed answers', tests: { unbound: ['returns SERVFAIL for modified answers'] } },
      {
        claim: 'DNSSEC keys are sent only to overwatches whose certificate the configuration lists',
        tests: { keysync: ['is answered only for configured certificates'] },
      },
    ],
    'A monitored server': [
      {
        claim: 'A redirect to another host sends it neither headers that may contain secrets nor the body',
        tests: { monitors: ['a redirect to another server does not send it the secrets'] },
      },
      {
        claim: 'A response costs little memory, however long it is or becomes when decompressed',
        tests: { monitors: ['an endless response ends the check within the limits', 'only its first text is decompressed'] },
      },
      {
        claim: 'Endless informational responses (`100 Continue`) do not occupy the node: the check fails after 16',
        tests: { monitors: ['endless informational responses end the check early'] },
      },
    ],
    'A visitor of the status page': [
      {
        claim: 'Reads only names, groups, statuses and history of public monitors, and reaches no API',
        tests: { statusPage: ['shows chosen monitors only, without URL, error or markup of users'] },
      },
      {
        claim: 'Cannot make the node compute the page more often than every 10 s',
        tests: { statusPage: ['reads the status once in 10 s, and responds with 503 while it is not current'] },
      },
    ],
    'A vantage point, or its token': [
      {
        claim:
          'One vantage point that lies cannot remove a server that the majority reaches, or keep one that the majority finds unhealthy',
        tests: { votes: ['no single site removes a server that the majority reaches'] },
      },
      {
        claim: 'A vantage point that hangs, or sends anything else than results, has no vote',
        tests: { vantage: ['if it hangs', 'if it sends another number of results', 'if it sends too much'] },
      },
      {
        claim: 'It receives secrets of health checks only with `send_secrets: true`',
        tests: { vantage: ['receive no secrets without permission'] },
      },
      { claim: 'The token permits nothing but health checks', tests: { vantage: ['gives access to nothing else'] } },
      {
        claim: 'Such checks reach only addresses in `overwatch.server_networks` or servers of the configuration, and no cloud metadata',
        tests: { vantage: ['reaches only addresses that could be servers'] },
      },
      {
        claim: 'They cannot read files of the node, or occupy it',
        tests: { vantage: ['cannot name files of the node', 'cannot occupy the node with slow servers'] },
      },
    ],
    'A receiver of notifications, and its network': [
      {
        claim: 'The URL of a webhook, which often contains a token, is in no log line, and redirects do not reveal the message',
        tests: { webhooks: ['logged once without its URL', 'do not follow redirects'] },
      },
      {
        claim: 'With a `secret`, a receiver detects messages that were changed, made up, or recorded and sent again',
        tests: { webhooks: ['report down and up again, once each, signed'] },
      },
    ],
    'The network to a nameserver with dynamic updates': [
      {
        claim: 'A zone transfer that was changed, shortened, repeated or made up is rejected, and an endless one ends',
        tests: { transfers: ['rejects a transfer that'] },
      },
      {
        claim: 'An update that the network delivers late changes nothing once a newer one was executed',
        tests: { delays: ['rejects an earlier update of the same writer that arrives late'] },
      },
    ],
    'A sender of dynamic updates': [
      {
        claim: 'Only a signed update has an effect, once, and within the names of its key; other responses are not longer than the request',
        tests: {
          acme: ['rejects what a key does not permit', 'gives a repeated update no second effect'],
          updateWire: ['a changed update'],
        },
      },
    ],
    "The log's disk": [
      {
        claim: 'The log contains no tokens, only keyed digests. The key for the digests is in `secrets/`',
        tests: { secrets: ['are in no response, log line, event or other file'] },
      },
      {
        claim: "Private keys are in separate files that only the node's user can read",
        tests: {
          keyfiles: ['are not in events, log files, log messages and exports', 'is readable only by this user, stored before its event'],
        },
      },
      {
        claim: 'A log with damaged, missing or changed events is detected, unless its hashes were calculated again',
        tests: { log: ['modified log is rejected'], export: ['is rejected if it was changed, with the line of the change'] },
      },
      { claim: 'A backup is readable only by its owner', tests: { backup: ['to a private file'] } },
      {
        claim: "A backup cannot create files outside the node's folders",
        tests: { backups: ['rejects a file that is cut, changed or newer'] },
      },
      {
        claim: 'A log that was rewritten is detected with a head that was stored elsewhere',
        tests: { export: ['matches the log that had it, and no other'] },
      },
    ],
  },
};
