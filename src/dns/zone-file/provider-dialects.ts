/** What the exports of providers have beyond the format of zone files, and the lines that may mean something else than BIND reads. */
import type { Entry, Word } from './entries.ts';
import type { Finding, RoutingPolicy } from './zone-source.ts';

const ofWins = 'add records for the names that only WINS resolves';
const ofRedirect = 'before the move, point the name at a web server that redirects';

/** Words in the place of a type, each with its remedy: those of Windows Server, Azure, PowerDNS, and the redirects of registrars. */
export const providerTypes: ReadonlyMap<string, string> = new Map([
  ['WINS', ofWins],
  ['WINSR', ofWins],
  ['AZURE', 'before the move, add a CNAME or an ALIAS with the DNS name of that Azure resource, or an A record with its address'],
  ['LUA', 'add it as a load-balanced name before the move'],
  ['URL', ofRedirect],
  ['URL301', ofRedirect],
  ['HTTPRED', ofRedirect],
]);

/** `primary`: the first field of the SOA record. */
export const isOfRoute53 = (primary: string): boolean => /\.awsdns-\d+\./i.test(primary);

/** Route 53 writes a wildcard in octal, and exports copy that. As a decimal escape it would be the digit 4. */
export const withoutOctalWildcard = (name: string): string => name.replace(/^\\052(?=\.|$)/, '*');

export function routingPolicy(failover: unknown, weight: unknown, isMultivalue: boolean): RoutingPolicy {
  if (failover) return { kind: 'failover', isStandby: failover === 'SECONDARY' };
  if (/^\d+$/.test(String(weight))) return { kind: 'weighted', weight: Number(weight) };
  return { kind: isMultivalue ? 'multivalue' : 'location' };
}

/** cli53 writes a policy as a comment, such as `; AWS routing="WEIGHTED" weight=1`. */
export function policyOfComment(comment: string): RoutingPolicy | undefined {
  if (!/;\s*AWS\s+routing=/.test(comment)) return undefined;
  return routingPolicy(/ failover="(\w+)"/.exec(comment)?.[1], / weight=(\d+)/.exec(comment)?.[1], comment.includes('routing="MULTIVALUE'));
}

type Doubt = Pick<Finding, 'action' | 'message' | 'remedy'>;

const cutText: Doubt = {
  action: 'check',
  message: 'the text has no quotes, so its semicolon begins a comment and the rest is lost',
  remedy: 'put the whole text in quotes, and import the file again',
};

const octalEscape: Doubt = {
  action: 'check',
  message: 'an escape is read as decimal, but an export may have copied it from Route 53, where it is octal',
  remedy: 'import the JSON of "aws route53 list-resource-record-sets" instead',
};

const hasNumber = (text: string): boolean => /\\\d{3}/.test(text.replaceAll('\\\\', ''));

export function* readingDoubts({ words, comment }: Entry, type: string, data: readonly Word[], primary: string): Generator<Doubt> {
  // DKIM and DMARC separate their tags by semicolons.
  if (type === 'TXT' && data.at(-1)?.isQuoted === false && /^;\s*[a-z]{1,5}=/i.test(comment)) yield cutText;
  if (isOfRoute53(primary) && words.some(({ text }, index) => hasNumber(index === 0 ? withoutOctalWildcard(text) : text)))
    yield octalEscape;
}
