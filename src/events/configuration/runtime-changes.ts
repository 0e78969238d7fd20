/** Events about domains, regions and static records that were changed at run time, in addition to the configuration file. */
import { z } from 'zod';
import { domainName, serviceName } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';
import { domain } from '../settings/domains.ts';
import { region } from '../settings/regions.ts';
import { firstStaticRecord, staticRecord } from '../settings/zones.ts';

/** All settings of a domain except its name, as in the configuration file. */
export const domainSettings = domain.omit({ name: true });
export type DomainSettings = z.output<typeof domainSettings>;

/** The same of a region. Its servers have their own events. */
export const regionSettings = region.omit({ name: true, servers: true });
export type RegionSettings = z.output<typeof regionSettings>;

/** The same of a server with a DNS name. Its addresses have their own events. */
const namedServerSettings = region.shape.servers
  .unwrap()
  .element.pick({ answer: true, weight: true, host: true, health_check: true })
  .extend({ region: region.shape.name });
export type NamedServerSettings = z.output<typeof namedServerSettings>;

/** All static records of one name and type, with absolute names. */
export const recordSettings = z.strictObject({ records: z.array(staticRecord).min(1) });
export type RecordSettings = z.output<typeof recordSettings>;

const firstRecordSettings = z.strictObject({ records: z.array(firstStaticRecord).min(1) });

export const recordType = z
  .string()
  .toUpperCase()
  .regex(
    /^(?:A|AAAA|ALIAS|CAA|CNAME|DNSKEY|DS|HTTPS|MX|NAPTR|NS|PTR|SRV|SSHFP|SVCB|TLSA|TXT|TYPE[1-9]\d{0,4})$/,
    'expected a record type such as A, TXT or TYPE65280',
  );

/** Maximum number of domains, of regions, and of record sets that are changed at run time. */
export const runtimeChangesMax = 10_000;

const regionName = region.shape.name;
/** null: an operator requested it, or the file now contains the same settings. */
const reason = z.string().max(1_000).nullable();

export const domainChanged = defineEvent({
  type: 'domain.changed',
  code: 92,
  meaning: 'A name has these settings instead of those in the configuration file. null: it was removed.',
  data: z.strictObject({ name: serviceName, settings: domainSettings.nullable() }),
});

export const domainReset = defineEvent({
  type: 'domain.reset',
  code: 93,
  meaning: 'A change of a name at run time ended. The configuration file applies again. `reason`: why the file replaced the change.',
  data: z.strictObject({ name: serviceName, reason }),
});

const suspendedReason = z.string().max(1_000);

export const domainSuspended = defineEvent({
  type: 'domain.suspended',
  code: 96,
  meaning: 'A change of a name at run time does not fit the configuration file. It applies again after the next `domain.changed`.',
  data: z.strictObject({ name: serviceName, reason: suspendedReason }),
});

export const regionChanged = defineEvent({
  type: 'region.changed',
  code: 94,
  meaning: 'A region has these settings instead of those in the configuration file. null: it was removed.',
  data: z.strictObject({ name: regionName, settings: regionSettings.nullable() }),
});

export const regionReset = defineEvent({
  type: 'region.reset',
  code: 95,
  meaning: 'A change of a region at run time ended. The configuration file applies again. `reason`: why the file replaced the change.',
  data: z.strictObject({ name: regionName, reason }),
});

export const regionSuspended = defineEvent({
  type: 'region.suspended',
  code: 97,
  meaning: 'A change of a region at run time does not fit the configuration file. It applies again after the next `region.changed`.',
  data: z.strictObject({ name: regionName, reason: suspendedReason }),
});

/** `reset`: without a reason. `replaced`: reset with one. */
function editsOf<S extends z.ZodType>(name: z.ZodType<string, string>, settings: S) {
  const withReasons = z.array(z.strictObject({ name, reason: suspendedReason })).optional();
  const changed = z.array(z.strictObject({ name, settings: settings.nullable() }));
  return z.strictObject({ changed, reset: z.array(name), replaced: withReasons, suspended: withReasons });
}

/** `name`: the owner and the type, such as `www.example.com TXT`. */
export const recordChange = z.strictObject({ name: z.string().max(300), settings: recordSettings.nullable() });
/** The same with the types of releases up to 0.3.0. */
export const firstRecordChange = recordChange.extend({ settings: firstRecordSettings.nullable() });

/** `name`: the service, and the DNS name with its port, such as `app.example.com lb.example.net:443`. */
export const namedServerChange = z.strictObject({ name: z.string().max(400), settings: namedServerSettings.nullable() });

/** An added zone has no settings: its nameservers are those of the first zone of the file. */
export const zoneChange = z.strictObject({ name: domainName, settings: z.strictObject({}).nullable() });

const version1 = z.strictObject({
  domains: editsOf(serviceName, domainSettings),
  regions: editsOf(regionName, regionSettings),
  records: editsOf(recordChange.shape.name, firstRecordSettings).optional(),
});
const version2 = version1.extend({ zones: editsOf(domainName, zoneChange.shape.settings.unwrap()).optional() });

export const configurationChanged = defineEvent({
  type: 'configuration.changed',
  code: 98,
  meaning:
    'Zones, static records or servers with a DNS name changed, or several names and regions at once, each as by its own `changed`, `reset` or `suspended` event.',
  data: version2.extend({
    records: editsOf(recordChange.shape.name, recordSettings).optional(),
    servers: editsOf(namedServerChange.shape.name, namedServerSettings).optional(),
  }),
  older: [version1, version2].map((data) => ({ data, upcast: (stored: never) => stored })),
});
