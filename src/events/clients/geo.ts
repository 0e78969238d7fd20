/**
 * Events about the regions of clients: networks that were set through the API, in addition to those of the configuration, and the
 * country database.
 */
import { z } from 'zod';
import { network } from '../../base/values/addresses.ts';
import { sha256, timestamp } from '../../base/values/scalars.ts';
import { defineEvent } from '../define-event.ts';

export const mappingFields = { cidr: network, region: z.string().min(1).max(100), comment: z.string().max(1000).nullable() };

export const geoMappingSet = defineEvent({
  type: 'geo_mapping.set',
  code: 60,
  meaning: 'Clients in this network were assigned to this region. This takes precedence over the configuration.',
  data: z.strictObject(mappingFields),
});

export const geoMappingRemoved = defineEvent({
  type: 'geo_mapping.removed',
  code: 61,
  meaning: 'The assignment of this network to a region was removed. The configuration applies again.',
  data: z.strictObject({ cidr: network }),
});

export const geoDatabaseFields = {
  /** The name in the file, such as `GeoLite2-Country`. */
  type: z.string().max(200),
  builtAt: timestamp,
  /** SHA-256 of the file. */
  digest: sha256,
};

export const geoDatabaseLoaded = defineEvent({
  type: 'geo_database.loaded',
  code: 62,
  meaning: 'Another country database is used. The log contains its digest, not its contents.',
  data: z.strictObject(geoDatabaseFields),
});
