/** Events about the servers of a service. Their health status is derived elsewhere. */
import { z } from 'zod';
import { address } from '../../base/values/addresses.ts';
import { agentName, domainName, port, serviceName } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { healthCheck } from '../settings/health-check.ts';

/** Identifies one backend. */
const backend = { service: serviceName, address, port };

const attributesBefore = {
  region: z.string(),
  /** Share of the answers under `weighted`; 0 counts as draining. */
  weight: z.int().nonnegative(),
  /** Host header and TLS server name for its health checks. */
  host: z.string().optional(),
  /** Its own health check; overrides that of the region. */
  health_check: healthCheck.optional(),
};
const attributes = {
  ...attributesBefore,
  /** The agent that reports on it; absent: none. */
  agent: agentName.optional(),
};
/** The DNS name in the configuration that this address belongs to; absent: the address was registered by itself. */
const dns_name = domainName.optional();
const source = z.enum(['static', 'agent', 'api']);
/** Versions before agents existed, and before DNS names: no server had one. */
const unchanged = (data: never) => data;

export const serverRegistered = defineEvent({
  type: 'server.registered',
  code: 10,
  meaning: 'A server was added to a name.',
  data: z.strictObject({ ...backend, source, ...attributes, dns_name }),
  older: [attributesBefore, attributes].map((before) => ({ data: z.strictObject({ ...backend, source, ...before }), upcast: unchanged })),
});

export const serverUpdated = defineEvent({
  type: 'server.updated',
  code: 11,
  meaning: 'The attributes of a server changed. The event contains all of them.',
  data: z.strictObject({ ...backend, ...attributes }),
  older: [{ data: z.strictObject({ ...backend, ...attributesBefore }), upcast: unchanged }],
});

export const serverDeregistered = defineEvent({
  type: 'server.deregistered',
  code: 12,
  meaning: 'A server was removed from a name.',
  data: z.strictObject(backend),
});
