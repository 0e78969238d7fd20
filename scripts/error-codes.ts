/** Meaning and remedy of each error code, for docs/errors.md. A test compares the codes with those of the source. */
import type { ErrorReason } from '../src/api/http/errors.ts';

type Explanation = readonly [meaning: string, remedy: string];

interface Chapter {
  readonly title: string;
  readonly note?: string;
  readonly codes: Readonly<Record<string, Explanation>>;
}

export const requestErrors: Readonly<Record<ErrorReason, Explanation>> = {
  'request-malformed': [
    'The request is not valid HTTP or JSON, or its path cannot be decoded',
    'Correct it; percent-encode the path as UTF-8',
  ],
  'request-invalid': ['A field or parameter is invalid', 'Correct the fields that `error` names'],
  'token-missing': ['The request has no token', 'Send `Authorization: Bearer TOKEN`, or set `OPENGSLB_TOKEN`'],
  'token-rejected': [
    'The token of an identity provider is not accepted; the error has the cause',
    'Get a new token, or compare it with `opengslb tokens list`',
  ],
  'token-unknown': ['The token is not configured', 'Use one of `api.tokens`'],
  'address-not-allowed': ["The client's address is not allowed", 'Add its network to `api.allowed_networks`'],
  'host-not-allowed': [
    'A web page could point the name in `Host` to this machine (DNS rebinding)',
    'Use `127.0.0.1`, `[::1]` or `localhost`; behind a proxy, configure `api.tokens`',
  ],
  'cross-site': [
    'A browser sent the request from a page of another site',
    'Open the API by its IP address or as `localhost`, or use another client',
  ],
  'role-insufficient': ["The token's role does not permit the request", 'Use a token with a higher role'],
  'token-limited': ['The token is limited to other names or actions', 'Use another token, or extend its limits'],
  'tokens-needed': [
    'Without tokens, other machines, proxies and service accounts can only read',
    "Configure `api.tokens`, or send the request from the node's host as root",
  ],
  outranked: [
    'A tool cannot end or replace what a person has set, and a token for drains changes no other override',
    'Use a token of kind `human` that permits the change: `opengslb tokens create NAME --role operator --kind human`',
  ],
  'unknown-route': ['The path does not exist', 'Look it up in the [API](api.md)'],
  'unknown-service': ['The name does not exist, or did not at that time', 'See `opengslb status`'],
  'service-alias': ['The name is an alias', 'Use the name in `error`'],
  'unknown-server': ['The name has no such server', 'See `opengslb servers list`'],
  'unknown-agent': ['No enrolled agent has this name', 'See `opengslb agents list`'],
  'unknown-monitor': ['The node has no such monitor', 'See `opengslb monitors list`'],
  'unknown-change': ['There is no such change at run time, or a later one replaced it', '`opengslb changes` lists the changes that apply'],
  'final-change': [
    'A revocation or the removal of a peer cannot be undone, nor an old change whose earlier values were dropped',
    'Enroll the agent, join the overwatch, or set the values again',
  ],
  'unknown-peer': ['No peer has this name or fingerprint', '`opengslb peers list` lists the peers'],
  'peer-unreachable': [
    'This node could not pass a request on to its peer',
    'Send the request directly to that overwatch, or repair the connection',
  ],
  'unknown-node': ['No node of this kind has this name', 'Request the path without the name to list the nodes'],
  'unknown-entry': ['The audit log has no entry with this id, or retention has deleted it', 'See `GET /api/v1/audit-logs`'],
  'latency-unused': ['The name does not use latencies of clients', 'Set `routing_algorithm: learned_latency`, or add a geo mapping'],
  'unknown-mapping': ['The network has no mapping', 'See `opengslb geo list`'],
  'unknown-override': ['The target has no override', 'See `opengslb overrides list`'],
  'webhook-exists': ['Another webhook has this name or this receiver', 'Choose another name, or remove that webhook first'],
  'unknown-webhook': ['There is no webhook with this name', 'See `GET /api/v1/webhooks`'],
  'zone-not-served': ['The node has no such zone, or none that contains the name', 'See `opengslb zones list`'],
  'unknown-host': ['No host has this name or address', 'See `opengslb hosts list`'],
  'unknown-zone': ['This node does not sign the zone', 'See `opengslb dnssec status`'],
  'unknown-region': [
    'The name or the configuration has no such region, or the name has several regions',
    'Name one of `GET /api/v1/regions`',
  ],
  'method-not-allowed': ['The route does not support the method', 'Use a method from the header `Allow`'],
  'request-timeout': ['The client did not complete the request, or disconnected', 'Send it again, without a pause'],
  'history-differs': [
    'The cursor or position is not of this log: the log was restored, repaired or replaced, or another node has responded',
    'Read the present state, and follow the events without the old cursor',
  ],
  'log-dropped': [
    'The events were deleted; `error` has the oldest position and time',
    'Ask for later events. The settings of `log` set what is kept',
  ],
  'agent-name-taken': [
    'Another host uses the name, with another certificate',
    'Set a unique `agent.identity.agent_id`. If the host lost its certificate, revoke the agent',
  ],
  'agent-not-stale': ['The agent sent heartbeats too recently to be removed', 'Wait for `overwatch.stale.remove_after`, or revoke it'],
  'agent-revoked': ["The agent's certificate was revoked", 'To enroll the host again, delete its certificate and key'],
  'already-executed': [
    'The command was executed before, and its result is no longer in the log',
    'Check the current state; use a new idempotency key for a new command',
  ],
  'change-too-large': [
    'The events of a change, with the values that it replaces, exceed 64 MiB; or all values that were set at run time would exceed 256 MiB',
    'Divide the change, or remove large records',
  ],
  'checkpoint-too-large': ['The state was too large for one event. No node returns this code', 'Nothing'],
  'discovered-domain': ['An agent added the name; it is removed with its last server', 'Stop its containers, or remove their labels'],
  'domain-exists': ['The name already exists', 'Change it, or use another name'],
  'key-tag-taken': ['Another key of the zone has the same tag', 'Generate another key'],
  'key-unrelated': [
    "A peer's key is not a successor of the active key. No API request causes this",
    'The key whose DS is at the parent replaces the other key. Without a DS, stop one overwatch, move its `secrets/dnssec` and log away, and start it',
  ],
  'no-key': ['The zone has no key yet', "Wait for a peer's key, or set `overwatch.dnssec.bootstrap: true` on exactly one overwatch"],
  'cluster-server': [
    'The change would alter or remove a server that a Kubernetes cluster reports',
    'Change the object in the cluster, or drain the server',
  ],
  'cannot-invite': ['The overwatch cannot create this join token', 'Follow the remedy in the response'],
  'provider-token-rejected': ['The new token of the DNS provider failed its trial, or the installation shares none', 'Follow `remedy`'],
  'no-peers': ['Key sync has no peers', 'Configure `overwatch.peers`'],
  'no-rotation': ['No rotation of the zone is at this stage', 'See `opengslb dnssec status`'],
  'no-configuration': ['The node has no configuration yet', 'Wait until it has started'],
  'region-exists': ['The region already exists', 'Change it, or use another name'],
  'rotation-announced': [
    'The parent may already have the new DS record',
    'Check that all its nameservers return the old DS record, then use `force`',
  ],
  'rotation-in-progress': ['Another rotation of the zone is running', 'Wait; `opengslb dnssec status` shows the next step'],
  'rotation-past-ds': ['The parent has the new DS record, so the rotation cannot be cancelled', 'Let it complete, then start another'],
  'server-exists': ['The server already exists', 'Update it, or deregister it first'],
  'stage-not-due': ['Resolvers may still have old records in their caches', 'Retry after the time in `error`'],
  'shift-too-large': [
    'The change would move a larger share of the recent queries than `guards.max_shift`',
    'Change fewer servers at a time, or use `force` with a reason',
  ],
  'api-token-exists': ['An API token has this name or secret', 'Choose another name, or generate a new secret'],
  'unknown-api-token': ['No shared API token has this name', 'Remove a token of `api.tokens` from the file, and reload'],
  'static-mapping': ['The configuration defines this mapping', 'Change the file and reload'],
  'local-setting': [
    'An applied file has a zone, a `dns_name` or a secret that differs from the configuration',
    'Change the configuration of each overwatch',
  ],
  'invalid-challenge': ['The name or value cannot be that of an ACME challenge here', 'Use `_acme-challenge.NAME` in a served zone'],
  'unknown-record': ['The name has no static record of that type', 'See `opengslb records list`'],
  'static-region': ['Health checks of the region contain secrets, so only the configuration can change them', 'Change the file and reload'],
  'static-server': ['The configuration defines this server', 'Change the file and reload; until then, drain it with an override'],
  'gossip-key-rejected': [
    'The key is invalid, or the change would separate members from each other',
    'Add a valid key on all members before you use it, and remove the old key last',
  ],
  'certificate-superseded': [
    'The agent has replaced this certificate, or the new certificate is not signed with the current certificate',
    'Delete certificate and key on the host, or revoke the agent and enroll it again',
  ],
  'too-many-agents': ['The limit of 20,000 agents is reached', 'Enroll new agents at another overwatch'],
  'too-many-changes': [
    'The limit of 10,000 names or regions changed at run time is reached',
    'Move them to the file with `opengslb config export`',
  ],
  'too-many-mappings': ['The limit of 2,000 mappings is reached', 'Remove some, or move them to `overwatch.geolocation.custom_mappings`'],
  'too-many-servers': ['The limit of 20,000 servers is reached', 'Deregister unused servers'],
  'target-unavailable': [
    'The target of a shift or failover has no healthy server, or is drained',
    'Wait until it is healthy, or end its drain',
  ],
  'check-fails': [
    'In the trial of a change, too few servers of a name passed their new health check',
    'Correct the check or the server, or use `force` with a reason',
  ],
  'would-break-zone': [
    'The change would remove the mail records or all records of a zone, delegate its names, or add a wrong value',
    'Correct the change, or use `force` with a reason',
  ],
  'would-empty-service': [
    'The name would have fewer healthy servers than `guards.min_healthy_servers`',
    'Add a healthy server first, or use `force` with a reason',
  ],
  'would-revert-change': [
    'An applied file would revert what a command has set, or leave a shift without a target',
    'Write the change into the file, or use `force` with a reason',
  ],
  'plan-outdated': [
    'A subject of the plan has changed since the dry run, or the plan is for another request',
    'Make a new plan, and review it',
  ],
  'unsupported-by-peer': [
    'A public address needs `overwatch.public_servers` on a peer that lacks it, or has not responded',
    'Set it on the peer, start the peer, or remove the peer if it will never return',
  ],
  'would-change-allowed-regions': [
    'The move of a country or provider may change where its clients can be served',
    'Use a region with the same `allowed_regions`, or use `force` with a reason',
  ],
  'would-hide-wildcard': [
    'A new name would take the addresses from names that a wildcard serves',
    'Give these names addresses, such as with `aliases` of the wildcard, or use `force` with a reason',
  ],
  'zone-at-provider': ['The zone stays at its provider, so the overwatches do not or cannot do this', 'Follow `remedy`'],
  'zone-served': [
    'The zone is still served and needs its keys',
    'Remove the zone from the configuration and its DS from the parent first, or start a rotation',
  ],
  'body-too-large': ['The body is larger than 64 KiB', 'Send a smaller body'],
  'media-type-unsupported': ['The body is not JSON', 'Send `Content-Type: application/json`'],
  'check-inconsistent': [
    'The timeout or retry interval of the health check is longer than its interval',
    'Shorten the timeout or retry interval, or lengthen the interval',
  ],
  'configuration-inconsistent': [
    'Settings contradict each other, or contradict a change made at run time',
    'Correct the settings, or reset the change, such as with `opengslb names reset NAME`',
  ],
  'no-service-proven': ['The agent has no valid token for any name', 'Give the agent the tokens of `overwatch.agent_tokens`'],
  'idempotency-key-reused': ['The key was used for another command in the last 24 hours', 'Use a new key'],
  'server-network': [
    'The address is not allowed for servers',
    'Add its network to `overwatch.server_networks`, or list the server in the configuration. With `overwatch.public_servers`, an admin may add a public address',
  ],
  'upgrade-required': ['The route requires a WebSocket', 'Open a WebSocket, or use `GET /api/v1/events`'],
  'too-many-requests': [
    'The rate limit is reached, or too many event streams or reads of the log are active',
    'Wait for `Retry-After`; close unused streams',
  ],
  'too-many-commands': ['Too many commands are waiting', 'Repeat it later with the same idempotency key'],
  'headers-too-large': ['The URL and the headers are larger than 80 KiB', 'Send fewer or shorter headers'],
  'internal-error': [
    'An error in the program, or the node cannot store a key or a secret',
    "Follow the remedy in the response. Report any other error with the node's log output",
  ],
  'not-available': ['This node does not provide the function, or not at present', 'Follow `remedy`, or ask another node'],
  'log-unavailable': [
    'The disk cannot be written, or the node is stopping. DNS is not affected',
    'Free space or repair the disk; the node retries by itself',
  ],
};

export const chapters: readonly Chapter[] = [
  {
    title: 'Event log',
    note: '`log-unavailable` and `log-dropped` are listed above. [Backup and restore](backup-and-restore.md) describes the commands.',
    codes: {
      'log-in-use': ['Another process has opened the directory', 'Stop the other process, or wait until it ends'],
      'log-too-new': ['A newer version wrote the log', 'Install that version, or a later one'],
      'log-broken': [
        'The hash chain or the positions are inconsistent, or differ from a published head',
        'Restore a backup. Without a backup, `opengslb log repair --dry-run` shows what can be kept',
      ],
      'log-tail-lost': [
        'The disk lost events that were synced',
        'Check the disk. Restore a backup, repair the log, or start with an empty directory',
      ],
      'log-of-another-node': ['The log belongs to another node', 'Rename this node, or use another directory'],
      'log-closed': ['The log does not exist or is closed, or the file is no readable export', 'Check the path and the kind of file'],
      'log-before-head': [
        'The log ends before the head that `log verify` was given',
        'Use the last head from before the copy was made. If you already gave that head, events are missing: restore another backup',
      ],
    },
  },
  {
    title: 'Listeners',
    note: 'A code begins with the listener: `dns`, `api`, `metrics`, `key-sync`, `traefik`, `status-page` or `gossip`, as in `dns-address-in-use`.',
    codes: {
      '*-listen-address-invalid': [
        'The setting is not an address and a port',
        'Write it like `192.0.2.53:53`, `[2001:db8::53]:53` or `:53`',
      ],
      '*-address-in-use': [
        'Another program uses the port, for DNS often systemd-resolved',
        'Find it with `ss -lnptu` and stop it, or use another address or port',
      ],
      '*-address-not-permitted': ['Ports below 1024 require a capability', 'Grant `CAP_NET_BIND_SERVICE`, or use a higher port'],
      '*-address-not-available': ['No interface has the address', 'Use an address that `ip address` lists'],
      '*-listen-failed': ['Another error of the system', 'Check the setting that the message names'],
    },
  },
  {
    title: 'Files of a node',
    codes: {
      'zones-inconsistent': ['Zones, records and names contradict each other', 'Correct `dns.zones` as the message says'],
      'secrets-unavailable': [
        'The folder of secrets or a file in it cannot be used',
        "Free space in `overwatch.data_dir`, and let the node's user write there",
      ],
      'secrets-name-too-long': [
        "The file system does not allow the name of a zone's key file. Other zones are not affected",
        'Use a shorter name for the zone',
      ],
      'secrets-exposed': ['Other users can read or write a secret', "Restrict it to the node's user"],
      'secrets-damaged': [
        'A secret is invalid, or it is unclear which DNSSEC key is active',
        'Restore it from a backup. Of several keys, keep the one whose DS is at the parent',
      ],
      'identity-unavailable': ["The node's certificate or key cannot be read or written", "Grant the node's user access"],
      'identity-exposed': ['Other users can read or write the private key', "Restrict it to the node's user"],
      'identity-damaged': ['The certificate or key is invalid or missing', 'Restore them, or move both away to get a new identity'],
      'api-tls-unreadable': ['A file of `api.tls` cannot be read', 'Correct the path, or grant read access'],
      'api-tls-invalid': [
        'A file of `api.tls` is not PEM, or key and certificate do not match',
        'Use a matching pair, with a key without passphrase',
      ],
      'tls-file-unreadable': ['A certificate or key of a TLS client cannot be read', 'Correct the path, or grant read access'],
      'tls-file-invalid': ['The file contains no certificate or key', 'Use a PEM file'],
      'tls-file-mismatch': ["The client's key does not belong to its certificate", 'Use a matching pair'],
      'country-database-unreadable': ['The country database cannot be read', 'Correct the path, or grant read access'],
      'country-database-invalid': ['The file is not a complete MaxMind database', 'Download it again, and unpack archives'],
      'country-database-without-asns': ['The database contains no autonomous systems', 'Use a database such as GeoLite2-ASN'],
      'country-database-without-countries': ['The database contains no countries', 'Use a country or city database'],
    },
  },
  {
    title: 'Agents',
    codes: {
      'state-unavailable': ['`agent.state_dir` cannot be used', "Let the agent's user write there"],
      'state-exposed': ["Other users can read or write the agent's state", "Restrict it to the agent's user"],
      'state-damaged': [
        'A file of the state is invalid',
        'Restore the file. If you remove the file instead, the agent forgets the drains or trusted certificates in it',
      ],
      'control-socket-in-use': ['Another agent listens on the control socket', 'Stop it, or set another `agent.control_socket`'],
      'control-socket-unusable': [
        'The control socket cannot be created',
        "Set `agent.control_socket` to a short path in a folder of the agent's user",
      ],
      'malformed-request': ['The agent does not understand the command', "Use the command line of the agent's release"],
      'not-draining': ['The agent or name was not drained by a command', 'If the drain file causes the drain, remove that file'],
      'drained-as-a-whole': ['The whole agent is drained, so the drain of one name cannot end alone', 'End the drain of the whole agent'],
      'drain-unsupported': ['The agent of a Kubernetes cluster does not drain', 'Drain its region on an overwatch'],
      'engine-address-invalid': [
        'The address of the engine is malformed or unknown, or needs SSH or TLS',
        'Use a Unix socket or `tcp://HOST:PORT` in `agent.docker.socket`, `--socket` or `DOCKER_HOST`',
      ],
      'engine-socket-missing': [
        'The socket of the container engine does not exist',
        'Start Docker, correct `agent.docker.socket`, or mount the socket',
      ],
      'engine-permission-denied': [
        'The user may not open the socket',
        "Add the user to the socket's group, usually `docker`, and restart the process",
      ],
      'engine-stopped': ['No engine listens on the socket', 'Start the engine'],
      'engine-timeout': ['The engine did not answer in time', 'Check its load and log'],
      'engine-connection-lost': ['The engine closed the connection', 'Check that it runs, and its log'],
      'engine-request-rejected': ['The engine answered with an error', 'Read its reason in the message'],
      'engine-answer-invalid': ['The answer is too large or has an unexpected form', 'Use Docker 20.10 or Podman 4, or newer'],
    },
  },
  {
    title: 'Kubernetes',
    codes: {
      'kubernetes-account-unreadable': [
        'A file of the service account is missing or unreadable',
        'Run the agent in a pod that mounts its token, or correct `--service-account`',
      ],
      'kubernetes-unreachable': [
        'The connection to the API server failed or broke',
        'Check the API server, and network policies of the namespace',
      ],
      'kubernetes-untrusted': [
        'The certificate of the API server does not match `ca.crt` or its address',
        'Check `ca.crt` of the service account, and `KUBERNETES_SERVICE_HOST`',
      ],
      'kubernetes-timeout': ['The API server did not answer in time', 'Check its load, and network policies of the namespace'],
      'kubernetes-request-rejected': ['The API server answered with an error', 'Read its reason in the message'],
      'kubernetes-answer-invalid': ['The answer is too large or has an unexpected form', 'Check that the address is that of an API server'],
    },
  },
  {
    title: 'Gossip',
    codes: {
      'gossip-key-invalid': ['`gossip.encryption_key` is missing or invalid', 'Set it to the key of the other members'],
      'gossip-keys-unusable': [
        'The stored keys are unreadable or damaged',
        "Grant read access. If damaged, set `gossip.encryption_key` to the others' primary key and delete the file",
      ],
      'gossip-settings-invalid': ["The node's name or metadata has an invalid length", 'Keep to the limit in the message'],
      'gossip-no-address': [
        'The machine has no address to advertise',
        'Set `gossip.advertise_address`; with only IPv6, bind to `[::]:7946`',
      ],
      'gossip-address-invalid': ["A member's address is invalid", 'Write `host:port`'],
      'gossip-name-unresolved': ["A member's host name cannot be resolved", 'Check the name and the resolver, or use an IP address'],
      'gossip-thread-died': ['The gossip thread crashed', 'Restart the node; report it if it repeats'],
      'gossip-closed': ['Gossip was used after it stopped', 'Restart the node'],
    },
  },
  {
    title: 'PostgreSQL and etcd',
    codes: {
      'postgres-url-invalid': [
        '`postgres.url` is not valid',
        'Write `postgres://user:password@host:5432/database`, and percent-encode the password',
      ],
      'postgres-unreachable': ['No connection, or it broke', 'Check the server, and host and port'],
      'postgres-tls-failed': ['The certificate is not accepted, or the server has no TLS', 'Check `sslmode` and `sslrootcert`'],
      'postgres-login-rejected': ['User, password or database is not accepted', 'Check them, and `pg_hba.conf`'],
      'postgres-timeout': ['A statement did not finish in time', 'Check load and locks in `pg_stat_activity`'],
      'postgres-read-only': ['The server is a replica, or read-only', 'Name the primary, or all servers, in `postgres.url`'],
      'postgres-permission-denied': ['The user lacks a permission', 'Grant it'],
      'postgres-exhausted': ['The disk is full, or there are too many connections', 'Free space or connections on the server'],
      'postgres-statement-failed': [
        'Another error of a statement, or missing tables or rows',
        "Follow the message; appendix A of PostgreSQL's manual explains its codes",
      ],
      'etcd-unreachable': ['No member answers in time', 'Check etcd and `etcd.endpoints`'],
      'etcd-login-rejected': [
        'The login is wrong, or the user lacks a permission',
        "Check `etcd.username`, `etcd.password` and the user's role",
      ],
      'etcd-request-failed': ['etcd rejected a request', 'Use etcd 3.4 or newer, and check its log'],
    },
  },
  {
    title: 'Dynamic updates',
    note: 'PowerDNS also refuses a transfer or update if the key is wrong or the clocks differ. [Dynamic updates](dynamic-updates.md) has the setup of each nameserver.',
    codes: {
      'dns-update-unreachable': [
        'No connection, or no response in time',
        'Check the nameserver, `publishers.dns_update`, and that firewalls allow TCP',
      ],
      'dns-update-key-rejected': [
        'The nameserver does not accept the TSIG key',
        'Compare its name, algorithm and secret. Knot DNS also needs an `acl` with the key',
      ],
      'dns-update-clock-differs': ['The clocks differ by more than 300 s', 'Synchronize both hosts'],
      'dns-update-transfer-refused': [
        'The nameserver does not transfer the zone',
        'Allow it for the key: `allow-transfer` (BIND), `acl` (Knot DNS), `TSIG-ALLOW-AXFR` (PowerDNS)',
      ],
      'dns-update-refused': [
        'The nameserver rejects the update or a query',
        'Allow it for the key: `update-policy` and `allow-query` (BIND), `acl` (Knot DNS), `dnsupdate=yes` and `TSIG-ALLOW-DNSUPDATE` (PowerDNS)',
      ],
      'dns-update-response-invalid': [
        'The response is malformed, or not signed with the key',
        'Address the nameserver itself, not a proxy or resolver',
      ],
      'dns-update-too-large': ['The zone exceeds the limits', 'Delegate a smaller zone for the published names'],
      'dns-update-superseded': [
        'Another node has written with a newer fencing token',
        'Nothing after a change of the lease holder. If the lease store was replaced, delete the TXT records that the message names',
      ],
      'dns-update-lease-ended': ['The lease ended before the write', 'Nothing: the next holder of the lease writes the records'],
      'dns-update-records-changed': ['Records changed after they were read', 'If it repeats, find the other program that writes the name'],
      'dns-update-change-invalid': ['A name is too long, or has too many addresses', 'Shorten or exclude the name, or lower `answers`'],
      'dns-update-failed': [
        'The nameserver did not execute an update, query or transfer',
        'Check its log, and that it may write its zone files',
      ],
    },
  },
];
