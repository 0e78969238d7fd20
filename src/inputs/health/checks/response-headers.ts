/** Headers of a response for results that many can read: a session cookie in them would be a login. */
import type { IncomingHttpHeaders } from 'node:http';

const secretName = /cookie|authorization|token|secret|passw|api-?key|session/;

export function headersWithoutSecrets(headers: IncomingHttpHeaders): Record<string, string> {
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, secretName.test(name) ? '[redacted]' : String(value)]));
}
