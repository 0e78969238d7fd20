/**
 * Recognizes the bytes with which a server that speaks only HTTP/2 replies to a request of HTTP/1.1:
 *
 *     the reply begins with                       sent by
 *     a frame SETTINGS or GOAWAY                  most servers without TLS, and many gRPC servers
 *     400 "...sent to an HTTP/2 only endpoint"    Kestrel
 *     403 "Missing ALPN Protocol"                 Node
 *     426 with an Upgrade to HTTP/2, or 505       applications and proxies that follow RFC 9110 section 15
 */

/** Its length is below 65,536, and it belongs to no stream (RFC 9113 section 4.1). */
function isFirstFrame(received: string): boolean {
  return received[0] === '\0' && (received[3] === '\x04' || received[3] === '\x07') && received.slice(5, 9) === '\0\0\0\0';
}

const refusal =
  /^HTTP\/1\.[01] (?:400 .*HTTP\/2 only endpoint|403 .*(?:Missing|Unknown) ALPN Protocol|426 .*\nupgrade: *(?:h2|HTTP\/2)|505 )/is;

/** `received`: the first bytes, as Latin-1. */
export const refusesHttp1 = (received: string): boolean => isFirstFrame(received) || refusal.test(received.slice(0, 1_024));
