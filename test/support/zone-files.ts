/** Random zone files of `example.com` that BIND loads, with the spellings that the format allows. */
import { seededRandom } from '../../src/simulation/world/seeded-random.ts';

const digest = '0123456789abcdefABCDEF'.repeat(3).slice(0, 64);

/** `NAME` stands for a name in one of its spellings. A type has one value for each line. */
const values: Readonly<Record<string, string>> = {
  A: String.raw`192.0.2.1
    198.51.100.200
    \# 4 c000 0207`,
  AAAA: `2001:db8::1
    2001:0DB8:0:0:0:0:0:00fF
    64:ff9b::192.0.2.1
    ::192.0.2.1`,
  CNAME: 'NAME',
  PTR: 'NAME',
  MX: String.raw`10 NAME
    0 .
    020 NAME
    \# 9 000a 0161 036e6574 00`,
  SRV: '0 5 5060 NAME',
  TXT: String.raw`"v=spf1 -all"
    "a\052b" "\"quoted\"; (no comment) \\"
    plain words\ joined @ a\;b
    "" "one""two"
    "gr\195\188n" "grün" "\009tab" "\194\160"
    "\#" 2 0161
    \# 4 0161 0162
    "$ORIGIN ${'$'}{HOME} $${'$'}{x} # no" 010 true null
    "${'k'.repeat(255)}" "rest"`,
  CAA: `0 issue "ca.example.net; account=7"
    128 issuewild ";"
    0 iodef mailto:a@example.com
    0 issue ""`,
  TLSA: `3 1 1 ${digest}
    3 1 1 ${digest.slice(0, 31)} ${digest.slice(31)}`,
  SSHFP: `4 2 ${digest}
    1 1 ${digest.slice(0, 20)} ${digest.slice(20, 40)}`,
  NAPTR: String.raw`100 10 "u" "E2U+sip" "!^(.*)$!sip:\\1@example.com!" .
    10 0 S SIP+D2U "" NAME`,
  HTTPS: String.raw`0 NAME
    1 . alpn="h3,h2" ipv4hint=192.0.2.1,192.0.2.2 port=8443
    2 NAME ipv6hint=2001:db8::1 ech=AAEC mandatory=port,alpn alpn=h2 no-default-alpn port="1"
    3 . key667="a\032b" alpn=h2
    4 . key3=\001\187 alpn="f\\\\o\\,x,h2"`,
  SVCB: '1 NAME alpn=h2 key7=/q{?dns}',
  SPF: '"v=spf1" " -all"',
  HINFO: '"PC x" Linux',
  RP: 'first\\.last.example.net. NAME',
  AFSDB: '1 NAME',
  KX: '1 NAME',
  LOC: `52 22 23.5 N 4 53 32.000 E -2.25m 0.00m 10000m 10m
    33 S 151 12 W 10 15m`,
  URI: '10 1 "https://example.com/a?b"',
  CERT: 'PGP 0 RSASHA256 AAEC AwQ=',
  OPENPGPKEY: 'AAECAwQF BgcI',
  SMIMEA: `3 0 1 ${digest}`,
  EUI48: '00-00-5e-00-53-2A',
  TYPE65280: String.raw`\# 0
    \# 3 ABCDEF`,
};

const typeNumbers: Readonly<Record<string, number>> = { A: 1, MX: 15, TXT: 16, SSHFP: 44, HTTPS: 65 };

export function randomZoneFile(seed: number, names: number): string {
  const random = seededRandom(seed, 'zone file');
  const pick = <T>(...items: readonly T[]): T => items[Math.floor(random() * items.length)] as T;
  const gap = () => pick(' ', '\t', '   ', ' \t');
  const ttl = () => pick('0', '1', '300', '0600', '1h30m', '1W', '2d3H');
  const target = () => pick('@', 'host', 'Host.Sub', 'mail.example.net.', 'm\\097il.EXAMPLE.net.', 'h\\ost');
  const soa = `SOA ns.example.net. hostmaster (\n  1 ; serial (\n  2h 15M 2w\n  ${pick('300', '1h')} )`;
  const lines = [pick('$ORIGIN example.com.\n@', '$ORIGIN .\nexample.com', 'Example.COM.') + pick(' ', ' 7200 IN ', ' IN ') + soa];
  lines.push('\tNS ns.example.net.', '$ORIGIN example.com.');
  let origin = 'example.com.';
  const record = (owner: string, type: string) => {
    const value = pick(...(values[type] ?? '').split(/\n +/)).replace('NAME', target());
    const between = pick([], [ttl()], [pick('IN', 'in', 'CLASS1')], [ttl(), 'IN'], ['IN', ttl()]);
    const written = pick(type, type.toLowerCase(), type in typeNumbers ? `TYPE${typeNumbers[type]}` : type);
    const data = pick(value, value, `(${value})`, `( ; "comment\n${value}\n\n)`);
    return [owner, ...between, written, data].join(gap()) + pick('', ' ', ' ; comment )', ';x');
  };
  for (let index = 0; index < names; index += 1) {
    const subzone = origin === 'example.com.' ? ['$ORIGIN Sub', 'sub.example.com.'] : ['$origin example.com. ; back', 'example.com.'];
    if (random() < 0.1) {
      lines.push(subzone[0] as string);
      origin = subzone[1] as string;
    }
    if (random() < 0.05) lines.push(pick('$TTL ', '$ttl\t') + ttl());
    lines.push(...pick([], [], [''], ['; comment'], ['  ']));
    const owner = pick(`h${index}`, `H${index}.${origin}`, `*.h${index}`, `\\042.h${index}`, `_s._tcp.h${index}`, `\\104${index}`);
    const type = pick(...Object.keys(values));
    lines.push(record(owner, type));
    for (let more = type === 'CNAME' ? 0 : pick(0, 1, 3); more > 0; more -= 1)
      lines.push(record(pick('', owner), pick(type, 'A', 'TXT', 'MX')));
  }
  lines.push(
    record('@', 'TXT'),
    record('', 'MX'),
    record('Example.com.', 'CAA'),
    'child 60 NS ns.child',
    `child 60 DS 1 ${pick('13', 'ECDSAP256SHA256')} ${pick('2', 'SHA-256')} ( ${digest.slice(0, 8)}\n ${digest.slice(8)} )`,
    'ns.child 60 A 192.0.2.53',
    'again 10 A 192.0.2.1',
    'between 20 A 192.0.2.1',
    'again 30 A 192.0.2.2',
    `$GENERATE 1-9/4 g$-\${10,3,${pick('d', 'o', 'x', 'X')}} ${pick('', '60', '60 IN')} A 192.0.2.$`,
    `$GENERATE 7-8 m$ 60 MX "10 mx\${-1}"`,
  );
  return `${lines.join('\n')}\n`.replaceAll('\n', pick('\n', '\r\n'));
}
