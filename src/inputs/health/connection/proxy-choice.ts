/**
 * The proxy of a connection. The first row that applies:
 *
 *     proxy         host                                proxy used
 *     left out      any                                 none
 *     any           in no_proxy                         none
 *     a URL         any                                 that one
 *     environment   localhost or a loopback address     none
 *     environment   any, for http and ws                http_proxy, else all_proxy
 *     environment   any, for other types                https_proxy, else all_proxy
 *
 * Each variable is read in lower case, then in upper case. The entries of no_proxy mean what they mean in Go's `httpproxy`.
 */
import { isIP } from 'node:net';
import { addressBits, isWithin, networkBits } from '../../../base/network-bits.ts';
import { canonicalAddress, canonicalNetwork } from '../../../base/values/addresses.ts';
import { splitHostPort } from '../../../base/values/host-port.ts';
import { type ProxyServer, parseProxyUrl } from '../../../base/values/proxy-url.ts';
import type { CheckTarget } from '../check.ts';

type Destination = Pick<CheckTarget, 'type' | 'address' | 'port' | 'proxy' | 'noProxy'>;

/** Undefined: a direct connection. Throws if a variable has no URL of a proxy: to go around it might be forbidden. */
export function proxyOf(target: Destination, environment: NodeJS.ProcessEnv = process.env): ProxyServer | undefined {
  const { type, address, proxy, noProxy } = target;
  if (proxy === undefined) return undefined;
  if (proxy !== 'environment') return noProxy?.some((entry) => matches(entry, target)) ? undefined : parse(proxy);
  if (/^(?:127(?:\.\d+){3}|::1|localhost\.?)$/.test(address)) return undefined;
  const variable = (name: string) => environment[name] || environment[name.toUpperCase()] || undefined;
  const url = variable(type === 'http' || type === 'ws' ? 'http_proxy' : 'https_proxy') ?? variable('all_proxy');
  if (url === undefined) return undefined;
  const exceptions = noProxy ?? variable('no_proxy')?.split(/[\s,]+/);
  return exceptions?.some((entry) => matches(entry, target)) ? undefined : parse(url.includes('://') ? url : `http://${url}`);
}

function parse(url: string): ProxyServer {
  const proxy = parseProxyUrl(url);
  if (proxy === undefined) throw Object.assign(new Error('not the URL of a proxy'), { code: 'OPENGSLB_NOT_A_PROXY' });
  return proxy;
}

/** A name is not resolved to compare it with addresses. */
function matches(entry: string, { address, port }: Destination): boolean {
  if (entry === '*') return true;
  if (entry.includes('/')) return isInNetwork(address, entry);
  const { host, port: onlyPort = port } = splitHostPort(entry.toLowerCase());
  if (onlyPort !== port || host === '') return false;
  if (isIP(address) !== 0) return canonicalAddress(host) === address;
  const [name, domain] = [address.replace(/\.$/, ''), host.replace(/^\*\./, '.').replace(/\.$/, '')];
  return name === domain || name.endsWith(domain.startsWith('.') ? domain : `.${domain}`);
}

function isInNetwork(address: string, network: string): boolean {
  const canonical = canonicalNetwork(network);
  return canonical !== undefined && isIP(address) !== 0 && isWithin(networkBits(canonical), addressBits(address));
}
