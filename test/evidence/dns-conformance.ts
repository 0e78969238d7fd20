/** What the DNS server does for each RFC section about authoritative servers, and the test files that verify it. `docs/dns.md` has the summary. */
import type { Evidence } from './evidence.ts';

const files = {
  conformance: 'test/integration/modules/dns/zones/conformance.test.ts',
  responder: 'test/unit/dns/authority/responder.test.ts',
  families: 'test/unit/projections/health/family-failures.test.ts',
  signed: 'test/unit/dns/protocol/signed-responder.test.ts',
  wire: 'test/unit/dns/protocol/wire.test.ts',
  reply: 'test/unit/dns/protocol/reply.test.ts',
  names: 'test/unit/dns/protocol/names.test.ts',
  zones: 'test/unit/dns/zones/zones.test.ts',
  serials: 'test/integration/modules/dns/publication/serials.test.ts',
  rules: 'test/unit/commands/settings/zones.test.ts',
  export: 'test/unit/dns/authority/zone-contents.test.ts',
  places: 'test/unit/dns/authority/client-places.test.ts',
  ranges: 'test/property/client-map.test.ts',
  cookies: 'test/unit/dns/protocol/cookies.test.ts',
  limits: 'test/integration/modules/dns/server/rate-limit.test.ts',
  tsig: 'test/unit/dns/server/signed-queries.test.ts',
  diagnostics: 'test/unit/dns/server/diagnostic-options.test.ts',
  connection: 'test/unit/dns/server/tcp.test.ts',
  dnskey: 'test/unit/dns/dnssec/signing-key.test.ts',
  nsec: 'test/unit/dns/dnssec/nsec.test.ts',
  signatures: 'test/unit/dns/dnssec/signatures.test.ts',
  sockets: 'test/integration/dns.test.ts',
  threads: 'test/integration/dns-workers.test.ts',
  dig: 'test/integration/dns-dig.test.ts',
  rfc8906: 'test/integration/dns-rfc8906.test.ts',
  verifiers: 'test/integration/dnssec-verifiers.test.ts',
  waiting: 'test/unit/dns/compiled/contents/table-contents.test.ts',
  rotation: 'test/e2e/rotation-secure.test.ts',
  parents: 'test/simulation/key-rotation.test.ts',
  unbound: 'test/integration/dnssec-unbound.test.ts',
  laws: 'test/property/dns.test.ts',
  proofs: 'test/property/dnssec.test.ts',
  table: 'test/property/dns-table.test.ts',
};

/** By RFC. Most tests use the reference responder; property tests verify that the answer table gives the same bytes. */
export const dnsConformance: Evidence<keyof typeof files> = {
  files,
  claims: {
    'RFC 1034: concepts': [
      {
        section: '3.1, 4.2',
        claim:
          'A name exists if the configuration has records at it or below it, whatever the health status. Missing names return NXDOMAIN, missing types NODATA',
        tests: ['responder'],
      },
      {
        section: '3.6.2',
        claim:
          'The server follows at most eight CNAMEs inside its zones. A loop ends with the records found so far. The rcode is that of the last name (RFC 6604). Load-balanced names can be targets',
        tests: ['responder'],
      },
      {
        section: '3.6.2',
        claim: "A CNAME is rejected beside other records, beside a second CNAME, at a zone's apex, and at the name of a domain",
        tests: ['zones'],
      },
      {
        section: '4.2.1',
        claim:
          'NS records below the apex delegate. Referrals include the glue from the configuration, which is never returned as an answer',
        tests: ['conformance', 'responder'],
      },
      {
        section: '4.2.1',
        claim: 'A zone inside another zone of the server is delegated automatically, to its own nameservers',
        tests: ['zones', 'responder'],
      },
      {
        section: '4.3.1',
        claim: 'No recursion: RA is never set, RD is copied, and names outside the zones return REFUSED',
        tests: ['responder'],
      },
      { section: '4.3.2 step 2', claim: 'The zone with the longest matching name answers', tests: ['responder'] },
      {
        section: '4.3.2 step 3',
        claim: 'The server follows CNAMEs and delegations for every query type',
        tests: ['conformance', 'responder'],
      },
      { section: '4.3.2 step 3c, 4.3.3', claim: 'Wildcards: see RFC 4592', tests: ['conformance'] },
      {
        section: '4.3.2 step 6',
        claim: 'Additional addresses are sent with NS records only. Resolvers query targets of MX and SRV anyway, and responses stay small',
        tests: ['conformance'],
      },
      {
        section: '4.3.5',
        claim: 'No zone transfers: each overwatch has the zones in its configuration. AXFR and IXFR return REFUSED (RFC 5936)',
        tests: ['dig', 'responder'],
      },
    ],
    'RFC 1035: messages': [
      {
        section: '2.3.1, 2.3.4',
        claim: 'Labels have at most 63 bytes and names at most 255, in queries and in zones',
        tests: ['wire', 'names', 'conformance'],
      },
      {
        section: '2.3.3',
        claim:
          'ASCII letters are compared case-insensitively, other bytes exactly (RFC 4343). Responses keep the case of the query, also in owner names',
        tests: ['responder', 'laws'],
      },
      { section: '3.2.1', claim: 'TTLs are from 0 to 604800', tests: ['conformance'] },
      { section: '3.2.4', claim: 'Classes other than IN return REFUSED, including `CH TXT version.bind`', tests: ['responder', 'dig'] },
      { section: '3.3', claim: 'Names in rdata are never compressed, also for types that allow it', tests: ['conformance'] },
      { section: '3.3.14', claim: 'TXT strings have at most 255 bytes', tests: ['zones'] },
      {
        section: '4.1.1',
        claim: 'QR is set; opcode and RD are copied; Z, AD and CD are clear. AA refers to the first name in the answer',
        tests: ['responder', 'conformance'],
      },
      { section: '4.1.1', claim: 'Responses are dropped, so that two servers cannot answer each other in a loop', tests: ['wire', 'laws'] },
      { section: '4.1.2', claim: 'A query must have exactly one question; otherwise FORMERR (RFC 9619)', tests: ['wire'] },
      {
        section: '4.1.3',
        claim: 'A query must have complete records in the right sections, and no trailing bytes',
        tests: ['conformance', 'wire'],
      },
      {
        section: '4.1.4',
        claim: 'Owner names are compressed only against the query name and its zone, so that responses can be prepared in advance',
        tests: ['reply'],
      },
      { section: '4.1.4', claim: 'Compression pointers in queries are not followed, so they cannot loop', tests: ['conformance', 'wire'] },
      {
        section: '4.2.1',
        claim: 'The limit is 512 bytes over UDP without EDNS. Longer responses are empty, with TC',
        tests: ['reply', 'dig'],
      },
      { section: '4.2.2', claim: 'TCP: see RFC 7766', tests: ['sockets'] },
      {
        section: '5',
        claim: 'Master files are neither read nor written. Tests write the records of a zone as one, for NSD and other programs',
        tests: ['export', 'verifiers'],
      },
      { section: '6.2', claim: 'Whether a name exists does not depend on the query type', tests: ['conformance'] },
    ],
    'RFC 2181: clarifications': [
      {
        section: '4.1, 4.2',
        claim: 'The source address and port of a response are the destination of the query, also when the server listens on all addresses',
        tests: ['sockets'],
      },
      {
        section: '5.1, 5.5',
        claim:
          'An RRset is sent once and complete, or not at all. For a load-balanced name, the RRset consists of the addresses selected for this client',
        tests: ['conformance', 'responder'],
      },
      {
        section: '5.2',
        claim: 'An RRset has one TTL. If the configuration has several, the shortest applies, with a warning',
        tests: ['zones', 'rules'],
      },
      { section: '6.1', claim: 'NS records are authoritative in their zone, and not in the parent zone', tests: ['conformance'] },
      {
        section: '7.1, 7.2',
        claim:
          'The SOA of a negative response is in the authority section. Its TTL is 0 only if `dns.apex_ttl` or the TTL of a service in the zone is 0',
        tests: ['conformance', 'responder'],
      },
      { section: '7.3', claim: 'MNAME is the first nameserver, not the zone', tests: ['conformance'] },
      { section: '8', claim: 'The highest bit of a TTL is never set', tests: ['conformance'] },
      {
        section: '9',
        claim: 'TC is set if required records do not fit, including glue of a referral. Optional addresses are omitted without TC',
        tests: ['reply', 'responder'],
      },
      { section: '10.1', claim: 'Only DNSSEC records can exist beside a CNAME', tests: ['rules', 'zones'] },
      { section: '10.2', claim: 'PTR records can be configured, several at a name too', tests: ['conformance'] },
      {
        section: '10.3',
        claim: "A zone's nameserver that is a CNAME is an error; NS, MX and SRV records that point to one cause a warning",
        tests: ['rules'],
      },
      { section: '11', claim: 'Query labels can contain any byte; only ASCII letters are case-insensitive', tests: ['responder', 'names'] },
    ],
    'RFC 2308: negative answers': [
      {
        section: '2.1, 2.2',
        claim: 'NXDOMAIN and NODATA include the SOA but no NS records, so that they do not look like referrals',
        tests: ['conformance', 'responder'],
      },
      { section: '2.1, 2.2', claim: "After a CNAME, the SOA is that of the target's zone", tests: ['conformance'] },
      {
        section: '3, 4, 5',
        claim:
          'The TTL of the SOA is the lesser of `dns.apex_ttl` and the SOA minimum: 30 seconds, or the shortest TTL of a service in the zone',
        tests: ['conformance', 'dig'],
      },
      {
        section: '2.2',
        claim: 'If all servers of an address family are down, that family returns NODATA while the other is answered',
        tests: ['families'],
      },
      {
        section: '7.1',
        claim: 'A service without available servers returns SERVFAIL without cacheable records, never a negative response',
        tests: ['conformance', 'responder'],
      },
    ],
    'RFC 3597: unknown types': [
      {
        section: '2, 3',
        claim: 'Unknown query types are handled like others: NODATA, NXDOMAIN, CNAME or referral, never an error',
        tests: ['conformance', 'dig', 'rfc8906'],
      },
      { section: '4', claim: 'Names in rdata are not compressed', tests: ['conformance'] },
      {
        section: '5',
        claim:
          '`dns.zones` accepts records in the generic form, such as `TYPE65280` with `\\# 4 0a000001`. A wrong length is an error, and so are types with fields of their own. Exports use `\\#` for types without a text format',
        tests: ['conformance', 'rules', 'export'],
      },
      { section: '6', claim: 'Records are compared by their bytes, and duplicates are removed', tests: ['zones'] },
    ],
    'RFC 4033, 4034, 4035: DNSSEC': [
      {
        section: '4034 2',
        claim: 'Each zone has one combined signing key, with flags 257 and protocol 3: ECDSA P-256 (13) or P-384 (14), RFC 6605',
        tests: ['dnskey'],
      },
      {
        section: '4034 3.1.3',
        claim: 'Records from a wildcard have its signature, whose number of labels shows that',
        tests: ['proofs', 'verifiers', 'unbound'],
      },
      {
        section: '4034 3',
        claim:
          'Signatures are valid from one hour ago for seven to eight days, and are renewed three days before they expire. The server never sends expired or future signatures (docs/adr/0023-renew-signatures-on-demand.md)',
        tests: ['dnskey', 'signatures'],
      },
      { section: '4034 4', claim: 'NSEC has a type bitmap without empty blocks', tests: ['nsec'] },
      {
        section: '4034 5',
        claim:
          'DS records use SHA-256 (RFC 4509). A DS record for a zone of others can have any digest type; for types 1, 2 and 4 (SHA-1, SHA-256, SHA-384) its length is checked',
        tests: ['dnskey', 'rules', 'zones'],
      },
      { section: '4034 6', claim: 'Names, records and RRsets have canonical form and order', tests: ['nsec', 'signatures'] },
      { section: '4035 2.1', claim: 'The DNSKEY RRset is at the apex, signed by every published key', tests: ['signatures', 'signed'] },
      {
        section: '4035 2.2',
        claim: 'All authoritative RRsets are signed; glue and delegating NS records are not',
        tests: ['export', 'verifiers'],
      },
      {
        section: '4035 2.3',
        claim:
          'The NSEC chain has all names with authoritative records, without glue and empty non-terminals. It follows the configuration, not health, so names and types that are out of service still exist. An address family exists if the service has a server of it; without any servers both exist. One exception: the NSEC record that proves the NODATA of a dead address family appears in that response only',
        tests: ['nsec', 'signed', 'verifiers'],
      },
      {
        section: '4035 2.4',
        claim: 'A signed zone inside another zone of the server gets its DS record there automatically, according to its CDS record',
        tests: ['dnskey', 'signed'],
      },
      {
        section: '4035 2.4',
        claim:
          "A delegation to others has the DS records from `dns.zones[].records`, with a signature. They require NS records at the same name, and are not sent if the parent zone is unsigned. For a zone of this server a DS record is rejected, because the server creates it from the zone's keys",
        tests: ['signed', 'rules', 'zones'],
      },
      { section: '4035 2.5', claim: 'Only RRSIG and NSEC exist beside a CNAME', tests: ['signed'] },
      {
        section: '4035 3.1',
        claim:
          'With DO, responses include signatures and proofs; without it they do not. A query for RRSIG returns the signature of the NSEC record',
        tests: ['signed', 'proofs'],
      },
      {
        section: '4035 3.1.1',
        claim:
          'Each RRSIG follows its RRset, with the same owner and TTL, in the same section. If proofs do not fit, the response is truncated; optional addresses are omitted first. In referrals, authoritative addresses are signed, but never cause truncation',
        tests: ['signed'],
      },
      {
        section: '4035 3.1.2',
        claim: 'Not supported: sending DNSKEY without a query for it, which is optional and makes responses larger',
        tests: [],
      },
      {
        section: '4035 3.1.3',
        claim:
          'NODATA includes the NSEC record of the name. NXDOMAIN includes those that cover the name and the wildcard, or one that covers both. Empty non-terminals are proven by the NSEC record around them. An answer from a wildcard includes the NSEC record that covers the name, and NODATA also that of the wildcard',
        tests: ['signed', 'nsec'],
      },
      {
        section: '4035 3.1.4',
        claim:
          'A referral includes DS records, or an NSEC record that proves their absence. A delegated zone is secure if a DS record matches its key, bogus if none matches, and insecure without DS records',
        tests: ['signed', 'unbound'],
      },
      {
        section: '4035 3.1.4.1',
        claim: 'DS queries are answered from the parent zone if the server has it. Otherwise a DS query for the apex returns NODATA',
        tests: ['responder', 'signed'],
      },
      { section: '4035 3.1.5', claim: 'No zone transfers, signed or unsigned', tests: ['dig'] },
      {
        section: '4035 3.1.6',
        claim: 'CD is cleared and AD is never set, because the server does not validate',
        tests: ['responder', 'dig'],
      },
      {
        section: '4035 5',
        claim: 'Validating resolvers accept all answers, also after changes, and detect modified ones as bogus',
        tests: ['unbound', 'verifiers', 'signed'],
      },
      {
        section: '4035',
        claim:
          'Until a zone has its key, all its queries return SERVFAIL, never unsigned answers. A parent zone on the same server does not answer about its DS record',
        tests: ['waiting'],
      },
      {
        section: '6781 4.1',
        claim:
          'A zone stays secure in every stage of a key rotation: for resolvers with and without a cache, behind a non-validating resolver, and with a slow or inactive parent',
        tests: ['rotation', 'parents'],
      },
      {
        claim:
          'Not supported: NSEC3, because load-balanced names are not secret; reading CDS of delegated zones (RFC 7344 section 6), because the configuration has their DS records',
        tests: [],
      },
    ],
    'RFC 4592: wildcards': [
      {
        section: '2.1.1',
        claim: 'A `*` can be the first label of a record or domain. As another label it is a configuration error',
        tests: ['rules'],
      },
      {
        section: '2.2.1',
        claim:
          'A wildcard answers for names that do not exist, if it is directly below their closest existing ancestor. All examples of this section are tested',
        tests: ['conformance'],
      },
      {
        section: '2.2.2',
        claim: 'All names above an existing name exist, so a wildcard does not match them',
        tests: ['conformance', 'zones'],
      },
      {
        section: '3.3.1',
        claim:
          'The queried name is the owner of the records. Load-balanced wildcards answer like other services, with one sequence for all names',
        tests: ['conformance', 'laws'],
      },
      { section: '4.2', claim: 'A wildcard cannot be delegated', tests: ['rules'] },
      {
        section: '4.4',
        claim: 'A CNAME at a wildcard is followed. Its target can match the same wildcard, which ends the response as a loop',
        tests: ['conformance'],
      },
      { section: '4.6, 4.7', claim: 'DNSSEC: see RFC 4035, section 3.1.3', tests: ['signed'] },
    ],
    'RFC 6840: DNSSEC clarifications': [
      {
        section: '4.1, 4.4',
        claim:
          'An NSEC record at a delegation has NS, and DS if present, but no SOA. So it cannot prove anything about names below the delegation',
        tests: ['nsec'],
      },
      {
        section: '5.1',
        claim: 'Names in NSEC and RRSIG records are lower case, like all names of the zones',
        tests: ['verifiers', 'nsec'],
      },
      { section: '5.6', claim: 'DO is copied from the query', tests: ['wire'] },
      { section: '5.7, 5.8', claim: 'AD in a query is ignored, and never set in a response', tests: ['rfc8906'] },
      { section: '5.9', claim: 'CD in a query has no effect', tests: ['rfc8906'] },
      {
        section: '5.11',
        claim:
          'Each DS algorithm has a signature over DNSKEY: rotations keep the algorithm. Another signer with another one gets a warning',
        tests: ['signatures'],
      },
    ],
    'RFC 5001: NSID': [
      {
        section: '2.2',
        claim: 'With `dns.nsid`, a query with the NSID option gets the name of the node, if it fits',
        tests: ['diagnostics'],
      },
    ],
    'RFC 6891: EDNS': [
      {
        section: '6.1.1',
        claim: 'A response has one OPT record, in the additional section, if and only if the query has one',
        tests: ['conformance'],
      },
      {
        section: '6.1.1',
        claim: 'OPT can be at any position in the additional section. Two OPT records, or one that is not at the root, return FORMERR',
        tests: ['conformance', 'wire'],
      },
      {
        section: '6.1.2',
        claim: 'Unknown options are ignored and not copied. Options that exceed their record return FORMERR',
        tests: ['wire', 'dig'],
      },
      {
        section: '6.1.3',
        claim: 'Later EDNS versions return BADVERS, whatever their options are. Responses always have version 0',
        tests: ['wire', 'conformance'],
      },
      { section: '6.1.4', claim: 'DO is copied; all other flags are 0', tests: ['wire'] },
      { section: '6.2.3', claim: 'A payload size below 512 counts as 512', tests: ['conformance', 'reply'] },
      {
        section: '6.2.4, 6.2.5',
        claim: "The server's payload size is 1232, which avoids fragmentation on common paths. No UDP response is longer",
        tests: ['conformance'],
      },
      {
        section: '7',
        claim: 'Errors after a readable OPT record return FORMERR with OPT; without OPT in the query there is none in the response',
        tests: ['conformance', 'wire'],
      },
    ],
    'RFC 7344, 8078: CDS and CDNSKEY': [
      { section: '7344 3, 4', claim: 'CDS and CDNSKEY agree with each other and with the key for the parent', tests: ['dnskey'] },
      {
        section: '7344 4.1',
        claim: 'CDS and CDNSKEY exist at the apex during a rotation, signed by every published key. Otherwise they return NODATA',
        tests: ['signatures', 'signed'],
      },
      { section: '7344 6', claim: 'The server checks whether the parent has the new DS record: docs/dnssec.md', tests: [] },
    ],
    'RFC 7766: TCP': [
      {
        section: '5',
        claim: 'TCP is available on the same port for all queries, without a UDP query before it',
        tests: ['sockets', 'threads', 'laws', 'rfc8906'],
      },
      { section: '6.2.1', claim: 'Clients can reuse a connection', tests: ['sockets'] },
      {
        section: '6.2.1.1, 7',
        claim:
          'Clients can send queries without waiting for responses. Responses are computed at once and sent in order, so reordering has no benefit',
        tests: ['sockets'],
      },
      {
        section: '6.2.2',
        claim:
          'Several connections are allowed, with limits for each client and in total. At a limit, a new connection closes the longest-idle one',
        tests: ['sockets'],
      },
      {
        section: '6.2.3',
        claim: 'A connection is closed after 10 seconds without an answered query, even if bytes arrive',
        tests: ['sockets'],
      },
      {
        section: '6.2.4',
        claim:
          'A client that closes its sending side still receives its responses. After a full close the server stops reading and writing',
        tests: ['sockets', 'connection'],
      },
      {
        section: '8',
        claim: 'The length and the message are sent in one write, and so are all responses to queries that arrive together',
        tests: ['connection'],
      },
      {
        section: '10',
        claim: 'The server stops reading from clients that do not read. No client can block others, and memory is limited',
        tests: ['sockets'],
      },
      { claim: 'Not supported: `edns-tcp-keepalive` (RFC 7828), TCP fast open, DNS over TLS', tests: [] },
    ],
    'RFC 7871: client subnet': [
      {
        section: '6, 7.2.1',
        claim: 'Invalid options return FORMERR: host bits, scope, family, length, or more than one option',
        tests: ['wire'],
      },
      { section: '6', claim: 'Family 0 with prefix 0 is accepted, because `dig +subnet=0` sends it', tests: ['wire', 'dig'] },
      {
        section: '7.1.2',
        claim: "With prefix 0 the client's subnet is hidden: the resolver's address decides, and the scope is 0",
        tests: ['places', 'conformance'],
      },
      {
        section: '7.2.1',
        claim: 'Responses contain the option if and only if the query does, with the same family, source prefix and address',
        tests: ['conformance', 'wire'],
      },
      {
        section: '7.2.1',
        claim:
          'If answers depend on the client, the scope is the shortest prefix around the subnet in which all addresses get the same answer. It is longer than the source prefix if necessary',
        tests: ['places', 'ranges'],
      },
      { section: '7.2.1', claim: 'Scopes of different answers never overlap', tests: ['ranges'] },
      {
        section: '7.4',
        claim: 'With `allowed_regions`, SERVFAIL and NODATA can depend on the client, and then have its scope',
        tests: ['places'],
      },
      {
        section: '7.2.1, 7.4',
        claim: 'All other negative responses, referrals, static records and errors have scope 0',
        tests: ['conformance'],
      },
      { section: '7.2.1', claim: 'Truncated responses have a scope too', tests: ['conformance'] },
      { section: '11.1', claim: 'No subnet is sent anywhere, and only `dns.query_log` logs it', tests: [] },
      {
        section: '11.3',
        claim:
          'Clients can send a false subnet, which only affects their own answer. `overwatch.geolocation.ecs_enabled: false` ignores all subnets',
        tests: ['places'],
      },
    ],
    'RFC 7873, 9018: cookies': [
      { section: '7873 4', claim: 'Only the first cookie of a query counts', tests: ['wire'] },
      { section: '7873 5.2.1', claim: 'Responses to queries without a cookie have none', tests: ['wire'] },
      { section: '7873 5.2.2', claim: 'A cookie of an invalid length returns FORMERR', tests: ['wire'] },
      {
        section: '7873 5.2.3, 5.2.4',
        claim:
          'A query with a client cookie alone, or with an invalid or old server cookie, is answered normally, with a new server cookie. BADCOOKIE is never sent',
        tests: ['cookies'],
      },
      { section: '7873 5.2.5', claim: 'A valid server cookie exempts from rate limiting', tests: ['limits'] },
      {
        section: '7873 5.4',
        claim: 'Not supported: queries without a question, which return FORMERR. Clients get a server cookie with any query',
        tests: [],
      },
      { section: '9018 4', claim: 'Server cookies have version 1 with SipHash-2-4, as in other nameservers', tests: ['cookies'] },
      { section: '9018 4.3', claim: 'A server cookie is valid for an hour, and is renewed after half an hour', tests: ['cookies'] },
      {
        section: '9018 5',
        claim: 'The secret can be replaced while the node runs. Cookies of the previous secret stay valid',
        tests: ['sockets'],
      },
    ],
    'RFC 8198: aggressive use of NSEC': [
      {
        section: '4, 5.4',
        claim:
          'NSEC records and negative responses have the same TTL, at most 30 seconds (RFC 9077). So resolvers synthesize negative responses for at most that long',
        tests: ['nsec', 'conformance'],
      },
      {
        section: '5.1',
        claim:
          'Only the NODATA response for an address family without an available server has an NSEC record without that family. All other NSEC records list both, so cached ones do not delay a recovery',
        tests: ['unbound'],
      },
      { section: '5.1', claim: 'The NSEC chain follows the configuration, not health', tests: ['nsec', 'proofs'] },
    ],
    'RFC 8482: ANY': [
      {
        section: '4.1',
        claim:
          'ANY returns one existing RRset, the one with the lowest type number: the addresses of a load-balanced name. It is consistent with NSEC',
        tests: ['responder', 'conformance'],
      },
      { section: '4.2', claim: 'No synthesized HINFO record, which NSEC would have to list', tests: ['dig'] },
      { section: '4.4', claim: 'The same applies over TCP', tests: ['conformance'] },
    ],
    'RFC 8906: failure to communicate': [
      {
        section: '3.1.1',
        claim: 'Each zone of the server has a SOA. Queries for other zones return REFUSED',
        tests: ['rfc8906', 'responder'],
      },
      {
        section: '3.1.2',
        claim:
          'Unknown types are handled like others. Unassigned meta types return NOTIMP. OPT, TSIG, NXNAME and type 0 in a question return FORMERR (RFC 6895)',
        tests: ['rfc8906', 'responder'],
      },
      { section: '3.1.3', claim: 'Unknown flags are ignored and not copied', tests: ['rfc8906', 'wire'] },
      { section: '3.1.4', claim: 'Opcodes other than QUERY return NOTIMP, with the header only', tests: ['rfc8906', 'wire'] },
      { section: '3.1.5', claim: 'TCP queries are answered', tests: ['rfc8906'] },
      { section: '3.2', claim: 'EDNS versions, options, flags and DO are handled as specified', tests: ['rfc8906'] },
      { section: '8', claim: 'All test commands of this section pass, over UDP and TCP', tests: ['rfc8906'] },
      {
        section: '9, 10',
        claim: 'Any packet gets at most one response, with the same ID, and never causes an exception',
        tests: ['laws', 'table'],
      },
    ],
    'RFC 8914: extended errors': [
      {
        section: '2, 4',
        claim: 'SERVFAIL and REFUSED to a query with EDNS have one extended error, with the cause',
        tests: ['diagnostics'],
      },
      { section: '3', claim: 'The extended error is omitted before a response is truncated', tests: ['diagnostics'] },
    ],
    'RFC 8945: TSIG': [
      {
        section: '5.2',
        claim:
          'A query with an unknown key, a wrong MAC or a wrong time returns NOTAUTH. A TSIG that is not the last record returns FORMERR',
        tests: ['tsig'],
      },
      { section: '5.3', claim: 'The response to a signed query is signed, and truncated if the TSIG does not fit', tests: ['tsig'] },
    ],
    'RFC 9460: SVCB and HTTPS': [
      {
        section: '2.1, 2.2',
        claim:
          '`params` has the parameters of RFC 9460, RFC 9461 and RFC 9540 by their names. They are sorted in the record. Others need the generic form',
        tests: ['conformance', 'verifiers'],
      },
      { section: '2.4.2', claim: 'A record with priority 0 is an alias, and has no parameters', tests: ['rules'] },
      { section: '4.1', claim: 'Not supported: additional records for the target, which are optional. Resolvers query them', tests: [] },
      { section: '7.1, 8', claim: '`no-default-alpn` requires `alpn`, and each `mandatory` parameter must be present', tests: ['rules'] },
      {
        section: '7.3',
        claim: 'Address hints are rejected at load-balanced names and for targets that are load-balanced',
        tests: ['rules'],
      },
    ],
    Others: [
      {
        section: '1982, 1912 2.2',
        claim: 'The SOA serial increases with each change of a file or of the intent, and never decreases',
        tests: ['serials'],
      },
      { section: '4343', claim: 'ASCII letters are compared case-insensitively', tests: ['responder'] },
      { section: '6698 2.1', claim: 'TLSA records can be configured. The length of a digest is checked', tests: ['rules'] },
      { section: '6604', claim: 'The rcode after CNAMEs is that of the last name', tests: ['responder'] },
    ],
  },
};
