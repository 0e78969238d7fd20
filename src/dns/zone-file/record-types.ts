/** The mnemonics of record types, and the fields of their data in the order of a zone file, which is also that of the wire form. */

/** `strings`, `hex`, `base64`, `location` and `parameters` take all remaining words. `text` is one word without a length on the wire. */
export type FieldKind =
  | 'u8'
  | 'u16'
  | 'u32'
  | 'seconds'
  | 'algorithm'
  | 'digest-type'
  | 'certificate-type'
  | 'name'
  | 'ipv4'
  | 'ipv6'
  | 'eui48'
  | 'eui64'
  | 'string'
  | 'text'
  | 'strings'
  | 'hex'
  | 'base64'
  | 'location'
  | 'parameters';

/** A type without fields is read in the generic form only. */
const recordTypes: Readonly<Record<string, readonly [code: number, ...fields: FieldKind[]]>> = {
  A: [1, 'ipv4'],
  NS: [2, 'name'],
  CNAME: [5, 'name'],
  SOA: [6, 'name', 'name', 'u32', 'seconds', 'seconds', 'seconds', 'seconds'],
  WKS: [11],
  PTR: [12, 'name'],
  HINFO: [13, 'string', 'string'],
  MINFO: [14, 'name', 'name'],
  MX: [15, 'u16', 'name'],
  TXT: [16, 'strings'],
  RP: [17, 'name', 'name'],
  AFSDB: [18, 'u16', 'name'],
  RT: [21, 'u16', 'name'],
  KEY: [25, 'u16', 'u8', 'algorithm', 'base64'],
  AAAA: [28, 'ipv6'],
  LOC: [29, 'location'],
  SRV: [33, 'u16', 'u16', 'u16', 'name'],
  NAPTR: [35, 'u16', 'u16', 'string', 'string', 'string', 'name'],
  KX: [36, 'u16', 'name'],
  CERT: [37, 'certificate-type', 'u16', 'algorithm', 'base64'],
  DNAME: [39, 'name'],
  APL: [42],
  DS: [43, 'u16', 'algorithm', 'digest-type', 'hex'],
  SSHFP: [44, 'u8', 'u8', 'hex'],
  IPSECKEY: [45],
  RRSIG: [46],
  NSEC: [47],
  DNSKEY: [48, 'u16', 'u8', 'algorithm', 'base64'],
  DHCID: [49, 'base64'],
  NSEC3: [50],
  NSEC3PARAM: [51],
  TLSA: [52, 'u8', 'u8', 'u8', 'hex'],
  SMIMEA: [53, 'u8', 'u8', 'u8', 'hex'],
  HIP: [55],
  CDS: [59],
  CDNSKEY: [60],
  OPENPGPKEY: [61, 'base64'],
  CSYNC: [62],
  ZONEMD: [63],
  SVCB: [64, 'u16', 'name', 'parameters'],
  HTTPS: [65, 'u16', 'name', 'parameters'],
  SPF: [99, 'strings'],
  EUI48: [108, 'eui48'],
  EUI64: [109, 'eui64'],
  TSIG: [250],
  URI: [256, 'u16', 'u16', 'text'],
  CAA: [257, 'u8', 'string', 'text'],
};

const mnemonics: ReadonlyMap<number, string> = new Map(Object.entries(recordTypes).map(([name, [code]]) => [code, name]));

/** The mnemonic for a word such as `mx` or `TYPE15`, or `TYPE65280` if there is none. Undefined: the word is no type. */
export function canonicalType(word: string): string | undefined {
  const text = word.toUpperCase();
  if (Object.hasOwn(recordTypes, text)) return text;
  const code = /^TYPE\d{1,5}$/.test(text) ? Number(text.slice(4)) : 0;
  return code > 0 && code <= 65_535 ? (mnemonics.get(code) ?? `TYPE${code}`) : undefined;
}

/** `type`: from `canonicalType`. */
export const codeOfType = (type: string): number => recordTypes[type]?.[0] ?? Number(type.slice(4));

export const fieldKindsOf = (type: string): readonly FieldKind[] => (recordTypes[type]?.slice(1) ?? []) as readonly FieldKind[];

/** Types that describe the old server's signatures, serial or transfer. BIND keeps its progress of signing in `TYPE65534`. */
export const typesOfOldServer: ReadonlySet<string> = new Set([
  'RRSIG',
  'NSEC',
  'NSEC3',
  'NSEC3PARAM',
  'CDS',
  'CDNSKEY',
  'CSYNC',
  'ZONEMD',
  'TSIG',
  'TYPE65534',
]);

/** Mnemonics of numbers (RFC 4034 appendix A.1, RFC 4398 section 2.1, and the registries of IANA). */
export const namedNumbers: Readonly<Record<'algorithm' | 'digest-type' | 'certificate-type', Readonly<Record<string, number>>>> = {
  algorithm: {
    RSAMD5: 1,
    DH: 2,
    DSA: 3,
    RSASHA1: 5,
    NSEC3DSA: 6,
    NSEC3RSASHA1: 7,
    RSASHA256: 8,
    RSASHA512: 10,
    ECCGOST: 12,
    ECDSAP256SHA256: 13,
    ECDSAP384SHA384: 14,
    ED25519: 15,
    ED448: 16,
  },
  'digest-type': { 'SHA-1': 1, SHA1: 1, 'SHA-256': 2, SHA256: 2, GOST: 3, 'SHA-384': 4, SHA384: 4 },
  'certificate-type': { PKIX: 1, SPKI: 2, PGP: 3, IPKIX: 4, ISPKI: 5, IPGP: 6, ACPKIX: 7, IACPKIX: 8, URI: 253, OID: 254 },
};

/** The parameters of SVCB and HTTPS records, each at the index of its key (RFC 9460 section 14.3.2). */
export const parameterNames = ['mandatory', 'alpn', 'no-default-alpn', 'port', 'ipv4hint', 'ech', 'ipv6hint', 'dohpath', 'ohttp'] as const;
