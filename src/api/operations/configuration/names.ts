/** Adds a name with its servers and its health check in one request. */

import { z } from 'zod';
import { dnsQuestionOf } from '../../../base/values/monitor-url.ts';
import { plainRecord } from '../../../base/values/plain-record.ts';
import { serviceName } from '../../../base/values/scalars.ts';
import { commandOperation, dryRunSchema, executed } from '../command-fields.ts';
import { regionName } from '../fields.ts';
import { addressOrName } from '../targets.ts';

const defaultPorts: Readonly<Record<string, number | undefined>> = {
  https: 443,
  http: 80,
  tcp: undefined,
  icmp: undefined,
  dns: 53,
  grpcs: 443,
  grpc: 80,
};

export interface NameUrl {
  readonly service: string;
  /** Both are omitted for a name without a protocol, and the port may be omitted for `icmp`. */
  readonly port?: number | undefined;
  readonly check?: { readonly type: string; readonly path?: string; readonly host?: string; readonly [setting: string]: unknown };
}

/** A text is the error. It never quotes the URL, which may contain a password. */
export function parseNameUrl(text: string): NameUrl | string {
  const expected = 'expected a URL such as https://www.example.com/healthz or tcp://db.example.com:5432';
  const name = serviceName.safeParse(text).data;
  if (name !== undefined) return { service: name };
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const type = url?.protocol.slice(0, -1) ?? '';
  if (url === undefined) return expected;
  if (!Object.hasOwn(defaultPorts, type)) return `${expected}; the schemes are ${Object.keys(defaultPorts).join(', ')}`;
  if (url.username !== '' || url.password !== '')
    return 'expected a URL without a user and a password, which the log would store; health_check.expected_status=401 accepts a page with a login';
  if (url.hash !== '') return 'expected a URL without #, because a server never receives that part';
  // Only for its own schemes does `URL` convert an international name.
  const host = URL.canParse(`http://${url.hostname}`) ? new URL(`http://${url.hostname}`).hostname : '';
  const service = /^[\d.]+$/.test(host) ? undefined : serviceName.safeParse(host).data;
  if (service === undefined) return `${expected}, with the name that clients look up`;
  const [port, path] = [url.port === '' ? defaultPorts[type] : Number(url.port), url.pathname + url.search];
  if (type === 'icmp')
    return port === 0 || path.length > 1 ? 'expected a URL such as icmp://vpn.example.com' : { service, port, check: { type } };
  if (!port || (type === 'tcp' && path.length > 1)) return `${expected}; tcp requires a port, and has no path`;
  if (type === 'dns') return droppedPartOf(url) ?? dnsUrl(service, port, path);
  if (type.startsWith('grpc')) return grpcUrl(service, port, type, path);
  return { service, port, check: type === 'tcp' ? { type } : { type, path, host: service } };
}

/** As in the URL of a monitor, the path is the service of the health request. */
function grpcUrl(service: string, port: number, type: string, path: string): NameUrl | string {
  if (!/^(?:\/[\w.-]{0,127})?$/.test(path))
    return 'expected a URL such as grpcs://api.example.com/shop.v1.Orders, whose path is the name of a service, or empty for the whole server';
  return { service, port, check: { type, host: service, ...(path.length > 1 && { grpc_service: path.slice(1) }) } };
}

function dnsUrl(service: string, port: number, path: string): NameUrl | string {
  const question = dnsQuestionOf({ path: path || '/' });
  if (typeof question === 'string')
    return 'expected a URL such as dns://resolver.example.com/example.com?type=MX, with a type that monitors can query';
  // A misspelled parameter would leave a check that accepts any answer.
  if ([...new URL(path, 'http://dns').searchParams.keys()].some((key) => key !== 'type' && key !== 'answer'))
    return 'expected only the parameters type and answer, as in dns://resolver.example.com/example.com?type=A&answer=192.0.2.1';
  const { name, type, answers } = question;
  return {
    service,
    port,
    check: { type: 'dns', query_name: name, query_type: type, ...(answers.length > 0 && { expected_records: answers }) },
  };
}

/** A query would go without these parts of the URL, so the check would test less than its author believes. */
function droppedPartOf({ pathname, searchParams }: URL): string | undefined {
  const expected = 'expected a URL such as dns://resolver.example.com/example.com?type=A&answer=192.0.2.1';
  if (!/^\/[^/\\]+$/.test(pathname)) return `${expected}, whose path is one name below the root`;
  if (searchParams.getAll('type').length > 1) return `${expected}, with one type`;
  return searchParams.getAll('answer').includes('') ? `${expected}, with a record after each answer=` : undefined;
}

const nameUrl = z
  .string()
  .max(2_000)
  .transform((text, context): NameUrl => {
    const parsed = parseNameUrl(text);
    if (typeof parsed !== 'string') return parsed;
    context.issues.push({ code: 'custom', input: undefined, message: parsed });
    return z.NEVER;
  });

const serverGroup = z.strictObject({
  addresses: z
    .array(addressOrName)
    .min(1)
    .max(100)
    .describe('HOST, ADDRESS or DNS_NAME, with :PORT for another port than that of the URL.'),
  region: regionName.optional().describe('Added if it does not exist. Default: the present region of the addresses, or a new one.'),
});

const presentRecords = z
  .array(z.strictObject({ name: z.string(), ...plainRecord.shape }))
  .optional()
  .describe('The A, AAAA and CNAME records at the provider before the change. Omitted: they were not read.');

export const addName = commandOperation({
  method: 'POST',
  path: '/names',
  summary: 'Add a name with its servers and its health check',
  access: 'operator',
  body: z.strictObject({
    url: nameUrl.describe(
      'The health check, with `https`, `http`, `tcp`, `icmp`, `dns`, `grpcs` or `grpc`. Its host is the name. An existing name needs no URL.',
    ),
    servers: z.array(serverGroup).max(100).default([]).describe('With the algorithm `failover`, the first one is the primary.'),
    settings: z.looseObject({}).optional().describe('Settings of the name, such as `routing_algorithm`.'),
  }),
  responses: {
    200: z.strictObject({
      name: z.string(),
      warnings: z.array(z.string()).describe('What differs from the request, such as a server with a check of its own.'),
      next_step: z.string().describe('What the installation needs next, with its command.'),
      present_records: presentRecords,
      ...executed,
    }),
  },
  preview: dryRunSchema.extend({ present_records: presentRecords }),
});
