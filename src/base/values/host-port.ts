/** Joins and splits `host:port`, with an IPv6 address in brackets (RFC 3986 section 3.2.2). Callers validate the host and the range of the port. */

export function joinHostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

const hostAndPort = /^(?:\[(.*)\]|([^:]*))(?::(\d{1,5}))?$/;

/**
 *     text                       host           port
 *     name:53, [::1]:53, :53     name, ::1, ''  53
 *     name, [::1]                name, ::1      undefined
 *     anything else, as ::1      the text       undefined
 */
export function splitHostPort(text: string): { readonly host: string; readonly port: number | undefined } {
  const [, bracketed, plain, port] = hostAndPort.exec(text) ?? [];
  return { host: bracketed ?? plain ?? text, port: port === undefined ? undefined : Number(port) };
}

/** Without port and brackets. */
export const hostOf = (text: string): string => splitHostPort(text).host;
