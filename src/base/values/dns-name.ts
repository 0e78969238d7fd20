/** The syntax of DNS names. Apart from the schemas, so that the DNS workers do not load zod. */

/** Ordinary labels of at most 63 characters, joined by dots. */
const ordinaryName = /^[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?(?:\.[a-z0-9_](?:[a-z0-9_-]{0,61}[a-z0-9_])?)*$/;

/** Whether this is a DNS name of ordinary labels, in lower case, without the final dot. `*` is not an ordinary label. */
export function isDomainName(name: string): boolean {
  return name.length <= 253 && ordinaryName.test(name);
}

/** The same, or a wildcard: `*.` and such a name (RFC 4592 section 2.1.1). */
export function isServiceName(name: string): boolean {
  return name.length <= 253 && isDomainName(name.startsWith('*.') ? name.slice(2) : name);
}
