/**
 * Resolves a name as the C library does: `/etc/hosts`, then DNS with the servers and the search list of `/etc/resolv.conf`. The function of
 * the C library itself (`dns.lookup`) blocks a thread for each name, and Node runs two of them at a time: a slow name would delay the checks
 * of all others. Other sources of `/etc/nsswitch.conf`, such as mDNS, are not used.
 */

import { isIP } from 'node:net';
import { tryOr } from '../../../base/try-or.ts';
import { errorCode } from '../../../platform/error-code.ts';
import { alternating } from '../../../platform/host/connect-first.ts';
import type { Host } from '../../../platform/host/host.ts';
import { isDenial, type Resolver } from '../../../platform/host/resolver-fallback.ts';
import type { Time } from '../../../platform/host/time.ts';
import { inSystemFolder } from '../../../platform/host/windows-command.ts';

type Family = 'ipv4' | 'ipv6';

/** Time for which IPv6 addresses may arrive later than those of IPv4 (RFC 8305 section 3). */
const resolutionDelayMs = 50;

/**
 * Returns at least one address, in the order in which to try them: IPv6 first, alternating. Rejects with a code of `failure-reasons.ts`. Each
 * call has its own resolver, which reads `/etc/resolv.conf` again; `signal` cancels its queries. `family`: only such addresses.
 */
export async function resolveName(host: Host, name: string, signal: AbortSignal, family?: Family): Promise<readonly string[]> {
  const local = hosts(host)
    .get(name.toLowerCase().replace(/\.$/, ''))
    ?.filter((address) => family === undefined || family === `ipv${isIP(address)}`);
  if (local !== undefined && local.length > 0) return alternating(local);
  if (local !== undefined) throw Object.assign(new Error(`${name} has no address of ${family}`), { code: 'DNS_ENODATA' });
  const resolver = host.network.createResolver();
  signal.addEventListener('abort', () => resolver.cancel(), { once: true });
  let failure: unknown;
  for (const candidate of searchedNames(name, search(host))) {
    const result = await query(host.time, resolver, candidate, family);
    if (Array.isArray(result)) return result;
    failure ??= result;
    if (!isDenial(result)) break;
  }
  const code = `DNS_${errorCode(failure)}`;
  throw Object.assign(new Error(`cannot resolve ${name}: ${code}`, { cause: failure }), { code });
}

/** The addresses, or the error. */
async function query(time: Time, resolver: Resolver, name: string, family: Family | undefined): Promise<readonly string[] | Error> {
  if (family !== undefined) return (family === 'ipv4' ? resolver.resolve4(name) : resolver.resolve6(name)).catch((error: Error) => error);
  const ipv4 = resolver.resolve4(name);
  const ipv6 = resolver.resolve6(name);
  const tooLate = ipv4.then(
    () => time.sleep(resolutionDelayMs).then(() => []),
    () => ipv6,
  );
  const results = await Promise.allSettled([ipv4, Promise.race([ipv6, tooLate])]);
  const addresses = results.flatMap((result) => (result.status === 'fulfilled' ? result.value : []));
  if (addresses.length > 0) return alternating(addresses);
  const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as Error] : []));
  return errors.find((error) => !isDenial(error)) ?? errors[0] ?? new Error('no addresses');
}

/*
 * The files of the resolver.
 */

const hosts = fileContent('/etc/hosts', parseHosts);
const search = fileContent('/etc/resolv.conf', parseSearch);

/** Returns a function that reads the file when it has changed. A file that cannot be read is empty. */
function fileContent<T>(file: string, parse: (text: string) => T): (host: Host) => T {
  let version = '';
  let content = parse('');
  return ({ files, env }) => {
    const path = process.platform === 'win32' ? inSystemFolder(env, `drivers${file}`) : file;
    const { mtimeMs = 0, size = 0, ino = 0 } = files.statSync(path, { throwIfNoEntry: false }) ?? {};
    const current = `${mtimeMs} ${size} ${ino}`;
    if (current === version) return content;
    version = current;
    content = tryOr(() => parse(files.readFileSync(path, 'utf8')), undefined) ?? parse('');
    return content;
  };
}

function wordsOf(line: string): readonly string[] {
  return line
    .replace(/[#;].*/, '')
    .split(/\s+/)
    .filter((word) => word !== '');
}

/** Addresses by name (hosts(5)). `localhost` is always this machine (RFC 6761 section 6.3). */
export function parseHosts(text: string): ReadonlyMap<string, readonly string[]> {
  const byName = new Map<string, string[]>();
  for (const line of text.split('\n')) {
    const [address = '', ...names] = wordsOf(line);
    if (isIP(address) === 0) continue;
    for (const name of names) {
      const addresses = byName.getOrInsertComputed(name.toLowerCase(), (): string[] => []);
      if (!addresses.includes(address)) addresses.push(address);
    }
  }
  if (!byName.has('localhost')) byName.set('localhost', ['127.0.0.1', '::1']);
  return byName;
}

export interface Search {
  readonly domains: readonly string[];
  /** A name with fewer dots is searched in the domains first. */
  readonly dots: number;
}

/** The search list of resolv.conf(5). Of several lines the last one applies. */
export function parseSearch(text: string): Search {
  const lines = text.split('\n').map(wordsOf);
  const domains = lines.findLast(([word]) => word === 'search' || word === 'domain')?.slice(1) ?? [];
  const option = lines
    .filter(([word]) => word === 'options')
    .flat()
    .findLast((word) => /^ndots:\d+$/.test(word));
  return { domains, dots: Number(option?.slice('ndots:'.length) ?? 1) };
}

/** The names to query in order. A name with a final dot is complete. */
export function searchedNames(name: string, { domains, dots }: Search): readonly string[] {
  if (name.endsWith('.')) return [name];
  const searched = domains.filter((domain) => domain !== '.').map((domain) => `${name}.${domain}`);
  return name.split('.').length > dots ? [name, ...searched] : [...searched, name];
}
