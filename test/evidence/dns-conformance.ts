/** What the DNS server does for each RFC section about authoritative servers, and the tests that verify it. `docs/dns.md` has the summary. */
import type { Evidence } from './evidence.ts';

const files = {
  conformance: 'test/unit/dns/zones/conformance.test.ts',
  responder: 'test/unit/dns/authority/responder.test.ts',
  families: 'test/unit/projections/health/family-failures.test.ts',
  signed: 'test/unit/dns/protocol/signed-responder.test.ts',
  wire: 'test/unit/dns/protocol/wire.test.ts',
  reply: 'test/unit/dns/protocol/reply.test.ts',
  names: 'test/unit/dns/protocol/names.test.ts',
  zones: 'test/unit/dns/zones/zones.test.ts',
  serials: 'test/unit/dns/publication/serials.test.ts',
  rules: 'test/unit/commands/settings/zones.test.ts',
  export: 'test/unit/dns/authority/zone-contents.test.ts',
  places: 'test/unit/dns/authority/client-places.test.ts',
  ranges: 'test/property/client-map.test.ts',
  cookies: 'test/unit/dns/protocol/cookies.test.ts',
  limits: 'test/unit/dns/server/rate-limit.test.ts',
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
        tests: { responder: ['x.app.demo.local', 'deep.demo.local', 'silent.demo.local'] },
      },
      {
        section: '3.6.2',
        claim:
          'The server follows at most eight CNAMEs inside its zones. A loop ends with the records found so far. The rcode is that of the last name (RFC 6604). Load-balanced names can be targets',
        tests: { responder: ['far.demo.local', 'loop-a.demo.local', 'hop1.demo.local', 'broken.demo.local'] },
      },
      {
        section: '3.6.2',
        claim: "A CNAME is rejected beside other records, beside a second CNAME, at a zone's apex, and at the name of a domain",
        tests: { zones: ['a CNAME beside others', 'two CNAMEs', 'a CNAME at the apex', 'a CNAME at a domain'] },
      },
      {
        section: '4.2.1',
        claim:
          'NS records below the apex delegate. Referrals include the glue from the configuration, which is never returned as an answer',
        tests: { conformance: ['4.2.1: includes the glue of in-zone nameservers in a referral'], responder: ['ns.cut.demo.local'] },
      },
      {
        section: '4.2.1',
        claim: 'A zone inside another zone of the server is delegated automatically, to its own nameservers',
        tests: { zones: ['can be nested: the outer zone delegates to the inner one'], responder: ['inner.demo.local'] },
      },
      {
        section: '4.3.1',
        claim: 'No recursion: RA is never set, RD is copied, and names outside the zones return REFUSED',
        tests: { responder: ['copy RD, and never set RA, Z, AD and CD', 'example.com'] },
      },
      {
        section: '4.3.2 step 2',
        claim: 'The zone with the longest matching name answers',
        tests: { responder: ['x.inner.demo.local', 'xdemo.local'] },
      },
      {
        section: '4.3.2 step 3',
        claim: 'The server follows CNAMEs and delegations for every query type',
        tests: { conformance: ['4.3.2 step 3'], responder: ['into-cut.demo.local'] },
      },
      { section: '4.3.2 step 3c, 4.3.3', claim: 'Wildcards: see RFC 4592', tests: { conformance: ['RFC 4592'] } },
      {
        section: '4.3.2 step 6',
        claim: 'Additional addresses are sent with NS records only. Resolvers query targets of MX and SRV anyway, and responses stay small',
        tests: { conformance: ['4.3.2 step 6'] },
      },
      {
        section: '4.3.5',
        claim: 'No zone transfers: each overwatch has the zones in its configuration. AXFR and IXFR return REFUSED (RFC 5936)',
        tests: { dig: ['+tcp demo.local AXFR'], responder: ['demo.local'] },
      },
    ],
    'RFC 1035: messages': [
      {
        section: '2.3.1, 2.3.4',
        claim: 'Labels have at most 63 bytes and names at most 255, in queries and in zones',
        tests: {
          wire: ['a name of 255 bytes', 'a name of 256 bytes', 'an unknown label type'],
          names: ['rejects invalid labels'],
          conformance: ['2.3.4, 3.2.1'],
        },
      },
      {
        section: '2.3.3',
        claim:
          'ASCII letters are compared case-insensitively, other bytes exactly (RFC 4343). Responses keep the case of the query, also in owner names',
        tests: { responder: ['copy the ID and the case of the question'], laws: ['gets the same response in upper and lower case'] },
      },
      { section: '3.2.1', claim: 'TTLs are from 0 to 604800', tests: { conformance: ['2.3.4, 3.2.1'] } },
      {
        section: '3.2.4',
        claim: 'Classes other than IN return REFUSED, including `CH TXT version.bind`',
        tests: { responder: ['returns REFUSED for every class except IN'], dig: ['version.bind CH TXT'] },
      },
      {
        section: '3.3',
        claim: 'Names in rdata are never compressed, also for types that allow it',
        tests: { conformance: ['3.3, and RFC 3597 4'] },
      },
      { section: '3.3.14', claim: 'TXT strings have at most 255 bytes', tests: { zones: ['split long text into strings of 255 bytes'] } },
      {
        section: '4.1.1',
        claim: 'QR is set; opcode and RD are copied; Z, AD and CD are clear. AA refers to the first name in the answer',
        tests: { responder: ['copy RD, and never set RA, Z, AD and CD'], conformance: ['4.1.1: clears AA in a referral'] },
      },
      {
        section: '4.1.1',
        claim: 'Responses are dropped, so that two servers cannot answer each other in a loop',
        tests: { wire: ['drops packets that are shorter than a header'], laws: ['is never answered if it is a response'] },
      },
      {
        section: '4.1.2',
        claim: 'A query must have exactly one question; otherwise FORMERR (RFC 9619)',
        tests: { wire: ['no question', 'two questions'] },
      },
      {
        section: '4.1.3',
        claim: 'A query must have complete records in the right sections, and no trailing bytes',
        tests: { conformance: ['5.1, 5.2, 5.5'], wire: ['trailing bytes'] },
      },
      {
        section: '4.1.4',
        claim: 'Owner names are compressed only against the query name and its zone, so that responses can be prepared in advance',
        tests: { reply: ['is compressed with pointers to the question and its zone'] },
      },
      {
        section: '4.1.4',
        claim: 'Compression pointers in queries are not followed, so they cannot loop',
        tests: { conformance: ['4.1.4: never follows pointers in a query: FORMERR in the question'], wire: ['a pointer as name'] },
      },
      {
        section: '4.2.1',
        claim: 'The limit is 512 bytes over UDP without EDNS. Longer responses are empty, with TC',
        tests: {
          reply: ["is limited by the client's UDP size between 512 and 1232 bytes"],
          dig: ['+notcp +ignore +bufsize=512 middle.demo.local TXT'],
        },
      },
      {
        section: '4.2.2',
        claim: 'TCP: see RFC 7766',
        tests: { sockets: ['truncates a response over UDP, and returns it completely over TCP'] },
      },
      {
        section: '5',
        claim: 'Master files are neither read nor written. Tests write the records of a zone as one, for NSD and other programs',
        tests: {
          export: ['starts with the SOA and contains all records', 'escapes characters with a meaning in zone files'],
          verifiers: ['accepts the export of'],
        },
      },
      {
        section: '6.2',
        claim: 'Whether a name exists does not depend on the query type',
        tests: { conformance: ['6.2: returns the same rcode for all types of an existing name'] },
      },
    ],
    'RFC 2181: clarifications': [
      {
        section: '4.1, 4.2',
        claim: 'The source address and port of a response are the destination of the query, also when the server listens on all addresses',
        tests: { sockets: ['comes from the queried address and port'] },
      },
      {
        section: '5.1, 5.5',
        claim:
          'An RRset is sent once and complete, or not at all. For a load-balanced name, the RRset consists of the addresses selected for this client',
        tests: { conformance: ['5.1, 5.2, 5.5'], responder: ['returns all addresses of a variant in order'] },
      },
      {
        section: '5.2',
        claim: 'An RRset has one TTL. If the configuration has several, the shortest applies, with a warning',
        tests: { zones: ['use the shortest TTL of an RRset'], rules: ['warns about different TTLs in one record set'] },
      },
      {
        section: '6.1',
        claim: 'NS records are authoritative in their zone, and not in the parent zone',
        tests: { conformance: ['6.1: returns the NS records of its own zone as authoritative'] },
      },
      {
        section: '7.1, 7.2',
        claim:
          'The SOA of a negative response is in the authority section. Its TTL is 0 only if `dns.apex_ttl` or the TTL of a service in the zone is 0',
        tests: {
          conformance: [
            '3, 5: limits the TTL of the SOA in negative responses to its minimum',
            '3, 5: limits the negative TTL to the shortest TTL of the services in the zone',
          ],
          responder: ['is short for negative responses'],
        },
      },
      {
        section: '7.3',
        claim: 'MNAME is the first nameserver, not the zone',
        tests: { conformance: ['7.3: has the first nameserver as primary in the SOA'] },
      },
      { section: '8', claim: 'The highest bit of a TTL is never set', tests: { conformance: ['2.3.4, 3.2.1, and RFC 2181 8'] } },
      {
        section: '9',
        claim: 'TC is set if required records do not fit, including glue of a referral. Optional addresses are omitted without TC',
        tests: {
          reply: ['omits optional records first, and otherwise is empty with TC'],
          responder: ['truncates a referral whose required glue does not fit'],
        },
      },
      {
        section: '10.1',
        claim: 'Only DNSSEC records can exist beside a CNAME',
        tests: { rules: ['rejects a CNAME beside other records'], zones: ['a CNAME beside others'] },
      },
      {
        section: '10.2',
        claim: 'PTR records can be configured, several at a name too',
        tests: { conformance: ['returns configured PTR, TLSA, SVCB, HTTPS and generic records'] },
      },
      {
        section: '10.3',
        claim: "A zone's nameserver that is a CNAME is an error; NS, MX and SRV records that point to one cause a warning",
        tests: { rules: ['warns about a target that is an alias'] },
      },
      {
        section: '11',
        claim: 'Query labels can contain any byte; only ASCII letters are case-insensitive',
        tests: { responder: ['distinguish labels by all bytes'], names: ['is read in lower case from its offset'] },
      },
    ],
    'RFC 2308: negative answers': [
      {
        section: '2.1, 2.2',
        claim: 'NXDOMAIN and NODATA include the SOA but no NS records, so that they do not look like referrals',
        tests: { conformance: ['2.1, 2.2: returns no NS records in negative responses'], responder: ['nowhere.demo.local'] },
      },
      {
        section: '2.1, 2.2',
        claim: "After a CNAME, the SOA is that of the target's zone",
        tests: { conformance: ["2.1, 2.2: returns the SOA of the target's zone for a negative response after an alias"] },
      },
      {
        section: '3, 4, 5',
        claim:
          'The TTL of the SOA is the lesser of `dns.apex_ttl` and the SOA minimum: 30 seconds, or the shortest TTL of a service in the zone',
        tests: {
          conformance: [
            '3, 5: limits the TTL of the SOA in negative responses to its minimum',
            '3, 5: limits the negative TTL to the shortest TTL of the services in the zone',
          ],
          dig: ['nowhere.demo.local A'],
        },
      },
      {
        section: '2.2',
        claim: 'If all servers of an address family are down, that family returns NODATA while the other is answered',
        tests: { families: ['address families of a name'] },
      },
      {
        section: '7.1',
        claim: 'A service without available servers returns SERVFAIL without cacheable records, never a negative response',
        tests: { conformance: ['7: returns SERVFAIL without cacheable records if no server is available'], responder: ['dark.demo.local'] },
      },
    ],
    'RFC 3597: unknown types': [
      {
        section: '2, 3',
        claim: 'Unknown query types are handled like others: NODATA, NXDOMAIN, CNAME or referral, never an error',
        tests: { conformance: ['4.3.2 step 3'], dig: ['app.demo.local TYPE4711'], rfc8906: ['8.1.2 unknown types'] },
      },
      { section: '4', claim: 'Names in rdata are not compressed', tests: { conformance: ['3.3, and RFC 3597 4'] } },
      {
        section: '5',
        claim:
          '`dns.zones` accepts records in the generic form, such as `TYPE65280` with `\\# 4 0a000001`. A wrong length is an error, and so are types with fields of their own. Exports use `\\#` for types without a text format',
        tests: {
          conformance: ['returns configured PTR, TLSA, SVCB, HTTPS and generic records'],
          rules: ['rejects a generic form of a type with fields, and of types that are no records'],
          export: ['returns unknown types in the generic format'],
        },
      },
      {
        section: '6',
        claim: 'Records are compared by their bytes, and duplicates are removed',
        tests: { zones: ['use the shortest TTL of an RRset'] },
      },
    ],
    'RFC 4033, 4034, 4035: DNSSEC': [
      {
        section: '4034 2',
        claim: 'Each zone has one combined signing key, with flags 257 and protocol 3: ECDSA P-256 (13) or P-384 (14), RFC 6605',
        tests: { dnskey: ['has the expected DNSKEY record and key tag', 'is rejected with a remedy'] },
      },
      {
        section: '4034 3.1.3',
        claim: 'Records from a wildcard have its signature, whose number of labels shows that',
        tests: { proofs: ['is proven to a validator'], verifiers: ['any.shops.demo.local A'], unbound: ['any.shops.demo.local'] },
      },
      {
        section: '4034 3',
        claim:
          'Signatures are valid from one hour ago for seven to eight days, and are renewed three days before they expire. The server never sends expired or future signatures (docs/adr/0023-renew-signatures-on-demand.md)',
        tests: {
          dnskey: ['creates and verifies signatures over the same data as the example'],
          signatures: [
            'is valid from one hour ago for seven to eight days',
            'is never returned if it is expired',
            'remains valid when seconds exceed 32 bits',
          ],
        },
      },
      { section: '4034 4', claim: 'NSEC has a type bitmap without empty blocks', tests: { nsec: ['matches RFC 4034 section 4.3'] } },
      {
        section: '4034 5',
        claim:
          'DS records use SHA-256 (RFC 4509). A DS record for a zone of others can have any digest type; for types 1, 2 and 4 (SHA-1, SHA-256, SHA-384) its length is checked',
        tests: {
          dnskey: ['matches the digests of RFC 6605 and RFC 4509'],
          rules: ['accepts each type at a valid name'],
          zones: ['a truncated digest'],
        },
      },
      {
        section: '4034 6',
        claim: 'Names, records and RRsets have canonical form and order',
        tests: {
          nsec: ['matches RFC 4034 section 6.1', 'sorts records by bytes, shorter ones first'],
          signatures: ['does not depend on the order of records'],
        },
      },
      {
        section: '4035 2.1',
        claim: 'The DNSKEY RRset is at the apex, signed by every published key',
        tests: { signatures: ['all sign DNSKEY, CDS and CDNSKEY'], signed: ['demo.local'] },
      },
      {
        section: '4035 2.2',
        claim: 'All authoritative RRsets are signed; glue and delegating NS records are not',
        tests: { export: ['has signatures for all authoritative records and no others'], verifiers: ['accepts the export of'] },
      },
      {
        section: '4035 2.3',
        claim:
          'The NSEC chain has all names with authoritative records, without glue and empty non-terminals. It follows the configuration, not health, so names and types that are out of service still exist. An address family exists if the service has a server of it; without any servers both exist. One exception: the NSEC record that proves the NODATA of a dead address family appears in that response only',
        tests: {
          nsec: [
            'contains exactly the names with authoritative records',
            'is closed and contains every name once',
            'depends on the servers of a service',
          ],
          signed: ['with a proof that omits only this type'],
          verifiers: ['rejects it with a modified signature'],
        },
      },
      {
        section: '4035 2.4',
        claim: 'A signed zone inside another zone of the server gets its DS record there automatically, according to its CDS record',
        tests: { dnskey: ['of an inner zone on this server follows its CDS record'], signed: ['inner.demo.local'] },
      },
      {
        section: '4035 2.4',
        claim:
          "A delegation to others has the DS records from `dns.zones[].records`, with a signature. They require NS records at the same name, and are not sent if the parent zone is unsigned. For a zone of this server a DS record is rejected, because the server creates it from the zone's keys",
        tests: {
          signed: ['safe.demo.local'],
          rules: ['rejects a DS record without a delegation', 'rejects a DS record for a zone of this node'],
          zones: ['DS of a zone of this server'],
        },
      },
      { section: '4035 2.5', claim: 'Only RRSIG and NSEC exist beside a CNAME', tests: { signed: ['www.demo.local'] } },
      {
        section: '4035 3.1',
        claim:
          'With DO, responses include signatures and proofs; without it they do not. A query for RRSIG returns the signature of the NSEC record',
        tests: {
          signed: ['contains no DNSSEC records unless they were queried', 'returns the signature of the NSEC record for RRSIG'],
          proofs: ['is proven to a validator'],
        },
      },
      {
        section: '4035 3.1.1',
        claim:
          'Each RRSIG follows its RRset, with the same owner and TTL, in the same section. If proofs do not fit, the response is truncated; optional addresses are omitted first. In referrals, authoritative addresses are signed, but never cause truncation',
        tests: {
          signed: [
            'has each RRSIG after its RRset',
            'is truncated if the proof does not fit',
            'are omitted if their signatures do not fit',
          ],
        },
      },
      {
        section: '4035 3.1.2',
        claim: 'Not supported: sending DNSKEY without a query for it, which is optional and makes responses larger',
        tests: {},
      },
      {
        section: '4035 3.1.3',
        claim:
          'NODATA includes the NSEC record of the name. NXDOMAIN includes those that cover the name and the wildcard, or one that covers both. Empty non-terminals are proven by the NSEC record around them. An answer from a wildcard includes the NSEC record that covers the name, and NODATA also that of the wildcard',
        tests: {
          signed: ['nowhere.demo.local', 'x.www.demo.local', 'deep.demo.local', 'any.shops.demo.local', 'any.notes.demo.local'],
          nsec: ['proves a missing name by the NSEC records that cover it and the wildcard'],
        },
      },
      {
        section: '4035 3.1.4',
        claim:
          'A referral includes DS records, or an NSEC record that proves their absence. A delegated zone is secure if a DS record matches its key, bogus if none matches, and insecure without DS records',
        tests: {
          signed: ['a.cut.demo.local', 'a.safe.demo.local'],
          unbound: [
            'resolves as secure if the DS matches its key',
            'returns SERVFAIL for wrong.ours.test',
            'returns none.ours.test as insecure',
          ],
        },
      },
      {
        section: '4035 3.1.4.1',
        claim: 'DS queries are answered from the parent zone if the server has it. Otherwise a DS query for the apex returns NODATA',
        tests: { responder: ['cut.demo.local', 'safe.demo.local'], signed: ['demo.local'] },
      },
      { section: '4035 3.1.5', claim: 'No zone transfers, signed or unsigned', tests: { dig: ['+tcp demo.local AXFR'] } },
      {
        section: '4035 3.1.6',
        claim: 'CD is cleared and AD is never set, because the server does not validate',
        tests: { responder: ['copy RD, and never set RA, Z, AD and CD'], dig: ['+cdflag +adflag +zflag app.demo.local A'] },
      },
      {
        section: '4035 5',
        claim: 'Validating resolvers accept all answers, also after changes, and detect modified ones as bogus',
        tests: {
          unbound: ['resolves as secure', 'returns SERVFAIL for modified answers'],
          verifiers: ['validates'],
          signed: ['rejects modified, expired and future signatures'],
        },
      },
      {
        section: '4035',
        claim:
          'Until a zone has its key, all its queries return SERVFAIL, never unsigned answers. A parent zone on the same server does not answer about its DS record',
        tests: { waiting: ['is not answered before its key exists and all answers are signed'] },
      },
      {
        section: '6781 4.1',
        claim:
          'A zone stays secure in every stage of a key rotation: for resolvers with and without a cache, behind a non-validating resolver, and with a slow or inactive parent',
        tests: {
          rotation: ['keeps all answers secure at every time'],
          parents: ['keeps all answers secure in every stage', 'waits for a slow parent'],
        },
      },
      {
        claim:
          'Not supported: NSEC3, because load-balanced names are not secret; reading CDS of delegated zones (RFC 7344 section 6), because the configuration has their DS records',
        tests: {},
      },
    ],
    'RFC 4592: wildcards': [
      {
        section: '2.1.1',
        claim: 'A `*` can be the first label of a record or domain. As another label it is a configuration error',
        tests: { rules: ['accepts a wildcard as the first label', 'rejects a wildcard as another label, or as part of one'] },
      },
      {
        section: '2.2.1',
        claim:
          'A wildcard answers for names that do not exist, if it is directly below their closest existing ancestor. All examples of this section are tested',
        tests: { conformance: ['2.2.1'] },
      },
      {
        section: '2.2.2',
        claim: 'All names above an existing name exist, so a wildcard does not match them',
        tests: { conformance: ['2.2.1'], zones: ['contain only their own names, including empty non-terminals'] },
      },
      {
        section: '3.3.1',
        claim:
          'The queried name is the owner of the records. Load-balanced wildcards answer like other services, with one sequence for all names',
        tests: { conformance: ['3.3.1'], laws: ['gets the same response over UDP and TCP'] },
      },
      { section: '4.2', claim: 'A wildcard cannot be delegated', tests: { rules: ['rejects a delegated wildcard'] } },
      {
        section: '4.4',
        claim: 'A CNAME at a wildcard is followed. Its target can match the same wildcard, which ends the response as a loop',
        tests: { conformance: ['4.4'] },
      },
      { section: '4.6, 4.7', claim: 'DNSSEC: see RFC 4035, section 3.1.3', tests: { signed: ['any.shops.demo.local'] } },
    ],
    'RFC 6840: DNSSEC clarifications': [
      {
        section: '4.1, 4.4',
        claim:
          'An NSEC record at a delegation has NS, and DS if present, but no SOA. So it cannot prove anything about names below the delegation',
        tests: { nsec: ['lists only NS and DS at a delegation'] },
      },
      {
        section: '5.1',
        claim: 'Names in NSEC and RRSIG records are lower case, like all names of the zones',
        tests: { verifiers: ['validates'], nsec: ['is closed and contains every name once'] },
      },
      { section: '5.6', claim: 'DO is copied from the query', tests: { wire: ['copies DO and no other flag'] } },
      { section: '5.7, 5.8', claim: 'AD in a query is ignored, and never set in a response', tests: { rfc8906: ['8.1.3.2 AD=1 queries'] } },
      { section: '5.9', claim: 'CD in a query has no effect', tests: { rfc8906: ['8.1.3.1 CD=1 queries'] } },
      {
        section: '5.11',
        claim:
          'Each DS algorithm has a signature over DNSKEY: rotations keep the algorithm. Another signer with another one gets a warning',
        tests: { signatures: ['all sign DNSKEY, CDS and CDNSKEY'] },
      },
    ],
    'RFC 5001: NSID': [
      {
        section: '2.2',
        claim: 'With `dns.nsid`, a query with the NSID option gets the name of the node, if it fits',
        tests: { diagnostics: ['is sent only on request, and only while it is set', 'never costs a record'] },
      },
    ],
    'RFC 6891: EDNS': [
      {
        section: '6.1.1',
        claim: 'A response has one OPT record, in the additional section, if and only if the query has one',
        tests: { conformance: ['6.1.1: returns one OPT record if the query has one'] },
      },
      {
        section: '6.1.1',
        claim: 'OPT can be at any position in the additional section. Two OPT records, or one that is not at the root, return FORMERR',
        tests: {
          conformance: [
            '6.1.1: accepts OPT at any position in the additional section',
            '6.1.1, 7: returns FORMERR with an empty OPT record for two OPT records or a malformed record after OPT',
          ],
          wire: ['OPT that is not at the root'],
        },
      },
      {
        section: '6.1.2',
        claim: 'Unknown options are ignored and not copied. Options that exceed their record return FORMERR',
        tests: {
          wire: ['an unknown option', 'an option with a truncated header', 'an option with truncated data'],
          dig: ['+ednsopt=100 app.demo.local A'],
        },
      },
      {
        section: '6.1.3',
        claim: 'Later EDNS versions return BADVERS, whatever their options are. Responses always have version 0',
        tests: { wire: ['returns BADVERS and version 0 for a later version'], conformance: ['6.1.3, 6.1.4: returns version 0'] },
      },
      { section: '6.1.4', claim: 'DO is copied; all other flags are 0', tests: { wire: ['copies DO and no other flag'] } },
      {
        section: '6.2.3',
        claim: 'A payload size below 512 counts as 512',
        tests: {
          conformance: ['6.2.3: treats a UDP size below 512 as 512'],
          reply: ["is limited by the client's UDP size between 512 and 1232 bytes"],
        },
      },
      {
        section: '6.2.4, 6.2.5',
        claim: "The server's payload size is 1232, which avoids fragmentation on common paths. No UDP response is longer",
        tests: { conformance: ['6.2.5: limits UDP responses to 1232 bytes'] },
      },
      {
        section: '7',
        claim: 'Errors after a readable OPT record return FORMERR with OPT; without OPT in the query there is none in the response',
        tests: {
          conformance: ['6.1.1, 7: returns FORMERR with an empty OPT record for two OPT records or a malformed record after OPT'],
          wire: ['trailing bytes after OPT'],
        },
      },
    ],
    'RFC 7344, 8078: CDS and CDNSKEY': [
      {
        section: '7344 3, 4',
        claim: 'CDS and CDNSKEY agree with each other and with the key for the parent',
        tests: { dnskey: ['contain the DS and the key'] },
      },
      {
        section: '7344 4.1',
        claim: 'CDS and CDNSKEY exist at the apex during a rotation, signed by every published key. Otherwise they return NODATA',
        tests: { signatures: ['all sign DNSKEY, CDS and CDNSKEY'], signed: ['demo.local'] },
      },
      { section: '7344 6', claim: 'The server checks whether the parent has the new DS record: docs/dnssec.md', tests: {} },
    ],
    'RFC 7766: TCP': [
      {
        section: '5',
        claim: 'TCP is available on the same port for all queries, without a UDP query before it',
        tests: {
          sockets: ['answers over UDP and TCP on one port'],
          threads: ['answer UDP on the same port as TCP'],
          laws: ['gets the same response over UDP and TCP'],
          rfc8906: ['TCP (8.1.5)'],
        },
      },
      {
        section: '6.2.1',
        claim: 'Clients can reuse a connection',
        tests: { sockets: ['can reuse a connection, and open several at once'] },
      },
      {
        section: '6.2.1.1, 7',
        claim:
          'Clients can send queries without waiting for responses. Responses are computed at once and sent in order, so reordering has no benefit',
        tests: { sockets: ['can send many queries at once, in any parts'] },
      },
      {
        section: '6.2.2',
        claim:
          'Several connections are allowed, with limits for each client and in total. At a limit, a new connection closes the longest-idle one',
        tests: { sockets: ['closes the longest-idle connection at a limit'] },
      },
      {
        section: '6.2.3',
        claim: 'A connection is closed after 10 seconds without an answered query, even if bytes arrive',
        tests: { sockets: ['is disconnected when it is idle', 'is disconnected if it sends a query byte by byte'] },
      },
      {
        section: '6.2.4',
        claim:
          'A client that closes its sending side still receives its responses. After a full close the server stops reading and writing',
        tests: {
          sockets: ['can close its side after the last query and still gets all responses'],
          connection: ['stops answering when the peer disconnects'],
        },
      },
      {
        section: '8',
        claim: 'The length and the message are sent in one write, and so are all responses to queries that arrive together',
        tests: { connection: ['writes length and message together'] },
      },
      {
        section: '10',
        claim: 'The server stops reading from clients that do not read. No client can block others, and memory is limited',
        tests: {
          sockets: [
            'is not read while it does not read responses',
            'does not block other clients',
            'that sends faster than it is answered has to buffer its queries itself',
            'is disconnected immediately if it announces a query that is too long',
          ],
        },
      },
      { claim: 'Not supported: `edns-tcp-keepalive` (RFC 7828), TCP fast open, DNS over TLS', tests: {} },
    ],
    'RFC 7871: client subnet': [
      {
        section: '6, 7.2.1',
        claim: 'Invalid options return FORMERR: host bits, scope, family, length, or more than one option',
        tests: { wire: ['host bits set', 'a scope in a query', 'an unknown family', 'too many octets', 'two options'] },
      },
      {
        section: '6',
        claim: 'Family 0 with prefix 0 is accepted, because `dig +subnet=0` sends it',
        tests: { wire: ['family 0 /0'], dig: ['+subnet=0 app.demo.local A'] },
      },
      {
        section: '7.1.2',
        claim: "With prefix 0 the client's subnet is hidden: the resolver's address decides, and the scope is 0",
        tests: {
          places: ['prefix 0: the sender, for all clients'],
          conformance: ['7.1.2, 7.5: returns scope 0 and no address to a client that sends prefix 0'],
        },
      },
      {
        section: '7.2.1',
        claim: 'Responses contain the option if and only if the query does, with the same family, source prefix and address',
        tests: { conformance: ['7.2.1: returns the option only if the query has it'], wire: ['is copied with scope 0'] },
      },
      {
        section: '7.2.1',
        claim:
          'If answers depend on the client, the scope is the shortest prefix around the subnet in which all addresses get the same answer. It is longer than the source prefix if necessary',
        tests: {
          places: ['a subnet in a network', 'a subnet that is wider than the network', 'an alias has the scope of its target'],
          ranges: ['select the longest prefix, with the widest scope in which all addresses have the same region'],
        },
      },
      {
        section: '7.2.1',
        claim: 'Scopes of different answers never overlap',
        tests: { ranges: ['never have overlapping scopes for different regions'] },
      },
      {
        section: '7.4',
        claim: 'With `allowed_regions`, SERVFAIL and NODATA can depend on the client, and then have its scope',
        tests: { places: ['for restricted clients, with their scope, and as usual for others'] },
      },
      {
        section: '7.2.1, 7.4',
        claim: 'All other negative responses, referrals, static records and errors have scope 0',
        tests: { conformance: ['7.2.1: returns scope 0 for responses that do not depend on the client'] },
      },
      {
        section: '7.2.1',
        claim: 'Truncated responses have a scope too',
        tests: { conformance: ['7.2.1: includes the scope in a truncated response'] },
      },
      { section: '11.1', claim: 'No subnet is sent anywhere, and only `dns.query_log` logs it', tests: {} },
      {
        section: '11.3',
        claim:
          'Clients can send a false subnet, which only affects their own answer. `overwatch.geolocation.ecs_enabled: false` ignores all subnets',
        tests: { places: ['subnets are ignored: the sender'] },
      },
    ],
    'RFC 7873, 9018: cookies': [
      { section: '7873 4', claim: 'Only the first cookie of a query counts', tests: { wire: ['counts once: further ones are ignored'] } },
      {
        section: '7873 5.2.1',
        claim: 'Responses to queries without a cookie have none',
        tests: { wire: ['and only if the query has it'] },
      },
      { section: '7873 5.2.2', claim: 'A cookie of an invalid length returns FORMERR', tests: { wire: ['has 8 bytes, or 16 to 40'] } },
      {
        section: '7873 5.2.3, 5.2.4',
        claim:
          'A query with a client cookie alone, or with an invalid or old server cookie, is answered normally, with a new server cookie. BADCOOKIE is never sent',
        tests: { cookies: ['A.1: a new server cookie', 'is not valid for longer', 'is not valid for another address'] },
      },
      {
        section: '7873 5.2.5',
        claim: 'A valid server cookie exempts from rate limiting',
        tests: { limits: ['exempts clients with a valid cookie'] },
      },
      {
        section: '7873 5.4',
        claim: 'Not supported: queries without a question, which return FORMERR. Clients get a server cookie with any query',
        tests: {},
      },
      {
        section: '9018 4',
        claim: 'Server cookies have version 1 with SipHash-2-4, as in other nameservers',
        tests: { cookies: ['A.2: renewed after 40 minutes', 'A.3: reserved bits are hashed', 'A.4: IPv6, and a secret that was replaced'] },
      },
      {
        section: '9018 4.3',
        claim: 'A server cookie is valid for an hour, and is renewed after half an hour',
        tests: { cookies: ['is renewed after half an hour', 'is valid for an hour', 'is valid up to five minutes before its time'] },
      },
      {
        section: '9018 5',
        claim: 'The secret can be replaced while the node runs. Cookies of the previous secret stay valid',
        tests: { sockets: ['is renewed when the secret changes'] },
      },
    ],
    'RFC 8198: aggressive use of NSEC': [
      {
        section: '4, 5.4',
        claim:
          'NSEC records and negative responses have the same TTL, at most 30 seconds (RFC 9077). So resolvers synthesize negative responses for at most that long',
        tests: { nsec: ['NSEC chain of a zone'], conformance: ['3, 5: limits the TTL of the SOA in negative responses to its minimum'] },
      },
      {
        section: '5.1',
        claim:
          'Only the NODATA response for an address family without an available server has an NSEC record without that family. All other NSEC records list both, so cached ones do not delay a recovery',
        tests: {
          unbound: [
            'resolves IPv4, and IPv6 soon after it has recovered',
            'resolves a recovered address after a negative response for another type',
          ],
        },
      },
      {
        section: '5.1',
        claim: 'The NSEC chain follows the configuration, not health',
        tests: { nsec: ['depends on the servers of a service'], proofs: ['is the same in two exports at the same time'] },
      },
    ],
    'RFC 8482: ANY': [
      {
        section: '4.1',
        claim:
          'ANY returns one existing RRset, the one with the lowest type number: the addresses of a load-balanced name. It is consistent with NSEC',
        tests: { responder: ['returns one RRset for ANY at the apex'], conformance: ['4.1: signs the RRset for ANY with DO'] },
      },
      { section: '4.2', claim: 'No synthesized HINFO record, which NSEC would have to list', tests: { dig: ['app.demo.local ANY'] } },
      {
        section: '4.4',
        claim: 'The same applies over TCP',
        tests: { conformance: ['4.1, 4.4: returns the same single RRset for ANY over UDP and TCP'] },
      },
    ],
    'RFC 8906: failure to communicate': [
      {
        section: '3.1.1',
        claim: 'Each zone of the server has a SOA. Queries for other zones return REFUSED',
        tests: { rfc8906: ['8.1.1 is the server configured for the zone'], responder: ['example.com'] },
      },
      {
        section: '3.1.2',
        claim:
          'Unknown types are handled like others. Unassigned meta types return NOTIMP. OPT, TSIG, NXNAME and type 0 in a question return FORMERR (RFC 6895)',
        tests: { rfc8906: ['8.1.2 unknown types'], responder: ['app.demo.local'] },
      },
      {
        section: '3.1.3',
        claim: 'Unknown flags are ignored and not copied',
        tests: {
          rfc8906: ['8.1.3.1 CD=1 queries', '8.1.3.2 AD=1 queries', '8.1.3.3 reserved bit'],
          wire: ['flags without meaning in a query'],
        },
      },
      {
        section: '3.1.4',
        claim: 'Opcodes other than QUERY return NOTIMP, with the header only',
        tests: { rfc8906: ['8.1.4 unknown opcodes'], wire: ['copies only the header for an unknown opcode'] },
      },
      { section: '3.1.5', claim: 'TCP queries are answered', tests: { rfc8906: ['TCP (8.1.5)'] } },
      {
        section: '3.2',
        claim: 'EDNS versions, options, flags and DO are handled as specified',
        tests: {
          rfc8906: [
            '8.2.1 minimal EDNS',
            '8.2.2 EDNS version negotiation',
            '8.2.3 unknown EDNS options',
            '8.2.4 unknown EDNS flags',
            '8.2.8 DO=1 handling',
          ],
        },
      },
      {
        section: '8',
        claim: 'All test commands of this section pass, over UDP and TCP',
        tests: {
          rfc8906: [
            'RFC 8906 section 8 with dig',
            '8.2.5 EDNS version negotiation with unknown flags',
            '8.2.6 EDNS version negotiation with unknown options',
            '8.2.7 truncated responses',
            '8.2.9 EDNS version negotiation with DO=1',
            '8.2.10 multiple defined EDNS options',
          ],
        },
      },
      {
        section: '9, 10',
        claim: 'Any packet gets at most one response, with the same ID, and never causes an exception',
        tests: {
          laws: ['never throws, is not modified, and gets at most one valid response with its ID'],
          table: ['returns the same bytes as the reference'],
        },
      },
    ],
    'RFC 8914: extended errors': [
      {
        section: '2, 4',
        claim: 'SERVFAIL and REFUSED to a query with EDNS have one extended error, with the cause',
        tests: { diagnostics: ['names the cause'] },
      },
      {
        section: '3',
        claim: 'The extended error is omitted before a response is truncated',
        tests: { diagnostics: ['is omitted beyond the rate limit', 'are omitted before a signed response is truncated'] },
      },
    ],
    'RFC 8945: TSIG': [
      {
        section: '5.2',
        claim:
          'A query with an unknown key, a wrong MAC or a wrong time returns NOTAUTH. A TSIG that is not the last record returns FORMERR',
        tests: { tsig: ['gets NOTAUTH for an unknown key', 'gets FORMERR if another record follows'] },
      },
      {
        section: '5.3',
        claim: 'The response to a signed query is signed, and truncated if the TSIG does not fit',
        tests: { tsig: ['gets the usual response, signed', 'is truncated and signed if the response fits only'] },
      },
    ],
    'RFC 9460: SVCB and HTTPS': [
      {
        section: '2.1, 2.2',
        claim:
          '`params` has the parameters of RFC 9460, RFC 9461 and RFC 9540 by their names. They are sorted in the record. Others need the generic form',
        tests: { conformance: ['2.1, 2.2'], verifiers: ['web.demo.local HTTPS'] },
      },
      {
        section: '2.4.2',
        claim: 'A record with priority 0 is an alias, and has no parameters',
        tests: { rules: ['rejects parameters of an alias'] },
      },
      { section: '4.1', claim: 'Not supported: additional records for the target, which are optional. Resolvers query them', tests: {} },
      {
        section: '7.1, 8',
        claim: '`no-default-alpn` requires `alpn`, and each `mandatory` parameter must be present',
        tests: { rules: ['rejects service parameters that contradict each other'] },
      },
      {
        section: '7.3',
        claim: 'Address hints are rejected at load-balanced names and for targets that are load-balanced',
        tests: { rules: ['rejects address hints for a domain, also in the generic form'] },
      },
    ],
    Others: [
      {
        section: '1982, 1912 2.2',
        claim: 'The SOA serial increases with each change of a file or of the intent, and never decreases',
        tests: { serials: ['increases in the zone of a change', 'never decreases', 'wraps around at 32 bits'] },
      },
      {
        section: '4343',
        claim: 'ASCII letters are compared case-insensitively',
        tests: { responder: ['copy the ID and the case of the question'] },
      },
      {
        section: '6698 2.1',
        claim: 'TLSA records can be configured. The length of a digest is checked',
        tests: { rules: ['rejects a truncated TLSA digest'] },
      },
      { section: '6604', claim: 'The rcode after CNAMEs is that of the last name', tests: { responder: ['broken.demo.local'] } },
    ],
  },
};
