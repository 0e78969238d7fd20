/** The sections `monitor` and `webhooks`: the node that runs monitors, and its notifications. */

import { z } from 'zod';
import { duration } from '../values/scalars.ts';
import { namedConnectionFields } from './connection.ts';
import { concurrentChecks, httpUrl, path } from './fields.ts';
import { monitorSettings, monitorsMax } from './monitor.ts';
import { lease } from './stores.ts';

export const monitor = z.strictObject({
  /** Location of this node, such as `va`: one node of each datacenter runs the monitors. With a database, the id of its datacenter. */
  datacenter: z.string().min(1).max(100).default('default'),
  /** URLs that are checked. At most 10,000. */
  monitors: z.array(monitorSettings).max(monitorsMax, `expected at most ${monitorsMax} monitors`).default([]),
  /** Whether monitors are also loaded from the tables `api_monitors`, `schedules` and `datacenter_monitors` of `postgres.url`. */
  from_database: z.boolean().default(false),
  /** Name of this node. Unique among the nodes of the datacenter. Default: the host name. */
  node_id: z.string().min(1).max(253).optional(),
  /** Interval between reloads of the monitors in the database. At least 1s. */
  reload_interval: duration(1000).default('60s'),
  /** Concurrent checks. `0`: as many as are due, within the limit of open files. */
  max_concurrent: concurrentChecks,
  /** The lease that allows one node of the datacenter at a time to run the monitors. */
  lease: lease.prefault({}),
  /** Folder of the log and the secrets. */
  data_dir: path.default('/var/lib/opengslb/monitor'),
});

export const webhook = z.strictObject({
  /** Name in logs and metrics. Unique. */
  name: z.string().min(1).max(100),
  /** URL that receives POST requests. Treated as a secret, because many services put a token into it. */
  url: httpUrl,
  /** Body of the requests: `json` for programs, `slack` also for Mattermost and Discord, `alertmanager` for its API v2. */
  template: z.enum(['json', 'slack', 'alertmanager']).default('json'),
  /** Key of the HMAC-SHA256 signature in the header `X-OpenGSLB-Signature`. Default: not signed. */
  secret: z.string().min(16, 'expected at least 16 characters').optional(),
  /** Link in each notification, such as `https://grafana.example.com/d/monitors?var-id={monitor}`; on an overwatch with `{cause}`. Default: none. */
  link: httpUrl.max(500).optional(),
  ...namedConnectionFields,
});
