/** The URL of a proxy: `http://user:password@proxy.example.com:3128`, also with `https`, `socks5` or `socks5h`. */
import { hostOf } from './host-port.ts';
import { decodeLogin } from './monitor-url.ts';

export interface ProxyServer {
  readonly protocol: 'http' | 'https' | 'socks5';
  /** Name, or IP address without brackets. */
  readonly host: string;
  readonly port: number;
  /** Decoded; undefined: no login. */
  readonly login: readonly [user: string, password: string] | undefined;
}

/** Values of the setting `proxy` that are no URL. */
export const proxyWords: readonly string[] = ['environment', 'none'];

const schemes: Readonly<Record<string, Pick<ProxyServer, 'protocol' | 'port'>>> = {
  'http:': { protocol: 'http', port: 80 },
  'https:': { protocol: 'https', port: 443 },
  'socks5:': { protocol: 'socks5', port: 1080 },
  'socks5h:': { protocol: 'socks5', port: 1080 },
};

/** Undefined: the text is no such URL. */
export function parseProxyUrl(text: string): ProxyServer | undefined {
  if (!URL.canParse(text)) return undefined;
  const { protocol, hostname, port, username, password, pathname, search, hash } = new URL(text);
  const scheme = schemes[protocol];
  if (scheme === undefined || hostname === '' || port === '0' || pathname.length > 1 || search + hash !== '') return undefined;
  return {
    protocol: scheme.protocol,
    host: hostOf(hostname),
    port: port === '' ? scheme.port : Number(port),
    login: username + password === '' ? undefined : [decodeLogin(username), decodeLogin(password)],
  };
}
