/** Events about domains that are not in the configuration file. */
import { z } from 'zod';
import { agentName, serviceName } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

/** Maximum number of domains that agents add behind wildcards, and of the domains in one event. */
export const discoveredDomainsMax = 1_000;

const services = z.array(serviceName).min(1).max(discoveredDomainsMax);

export const domainDiscovered = defineEvent({
  type: 'domain.discovered',
  code: 90,
  meaning: 'An agent claimed backends of new names below a wildcard with `discover`. Each is now behind the wildcard.',
  data: z.strictObject({ agent: agentName, behind: serviceName, services }),
});

export const domainDerived = defineEvent({
  type: 'domain.derived',
  code: 133,
  meaning: 'Clusters have these new names below a wildcard. Each now has its own answer, and the settings of the wildcard.',
  data: z.strictObject({ wildcard: serviceName, services }),
});

export const domainRemoved = defineEvent({
  type: 'domain.removed',
  code: 91,
  meaning: 'Discovered names were removed: no agent claims them, or the configuration contains or excludes them.',
  data: z.strictObject({ services }),
});
