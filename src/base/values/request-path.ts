/** The path of the target of an HTTP request, without its query. A server must also accept a whole URL there (RFC 9112 section 3.2.2). */
export function requestPath(target: string): string {
  return target.replace(/\?.*$/s, '').replace(/^https?:\/\/[^/]*\/?/i, '/');
}
