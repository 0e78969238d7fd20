/** The steps of a scenario that people do. */
import { z } from 'zod';
import { network } from '../../base/values/addresses.ts';
import { serviceName } from '../../base/values/scalars.ts';
import { healthCheck } from '../../events/settings/health-check.ts';
import { node, positiveTime, server } from '../scenario-values.ts';

const clientNetwork = network.refine(
  (text) => text.endsWith(text.includes(':') ? '/48' : '/24'),
  'expected a /24 of IPv4 or a /48 of IPv6',
);

const fileChange = z.strictObject({
  /** A value of the file, and the one that it gets instead. */
  replace: z.tuple([z.string(), z.string()], 'expected two values, such as [192.0.2.1, 192.0.2.11]').optional(),
  /** An address or a domain that the file lacks. */
  without: z.string().min(1).optional(),
});
export type FileChange = z.output<typeof fileChange>;

export const requests = {
  /** The agent drains the backends on its host, as `opengslb drain on`. */
  drain: node.optional(),
  /** A person gives the HTTP checks of a region, or of `all`, a path that no server has, and resets the region at the end of the step. */
  mistyped_check: z.string().min(1).optional(),
  /** Sets an override on all overwatches that can be reached, and clears it at the end of the step. */
  override: z
    .strictObject({
      server,
      action: z.enum(['up', 'down', 'drain']),
      /** Default: all services of the server. */
      service: serviceName.optional(),
      /** Who sets it. Default `operator`. */
      by: z.string().min(1).max(100).default('operator'),
      reason: z.string().min(1).max(500).default('set by the scenario'),
      /** Default: until it is cleared. */
      expires_in: positiveTime.optional(),
    })
    .optional(),
  /** Applies the domains of the configuration with this TTL on the overwatch, as `opengslb apply`. */
  apply: z.strictObject({ node, ttl: z.int().min(1).max(86_400) }).optional(),
  /** The file of each overwatch gives the name this check, and is reloaded. The former file is reloaded at the end of the step. */
  reload: z.strictObject({ name: serviceName, health_check: healthCheck }).optional(),
  /** The file of each overwatch is changed, and they restart in turn. The former file is deployed at the end of the step. */
  deploy: fileChange.optional(),
  /** The same with a new secret for the name: in a header of its check, or the token of its agents, which get it at the end of the step. */
  new_secret: z.strictObject({ name: serviceName, of: z.enum(['check', 'agents']) }).optional(),
  /** A command line on the host of an overwatch, without `opengslb`, and another one at the end of the step. `works_on`: see `people/host-work.ts`. */
  run: z.strictObject({ on: node, command: z.string().min(1), at_end: z.string().min(1).optional(), works_on: node.optional() }).optional(),
  /** Applies the regions and domains of the configuration with `--prune` and a slip, and without the slip at the end of the step. */
  slip: fileChange
    .extend({
      on: node,
      force: z.boolean().optional(),
      /** Default: the same overwatch. */
      revert_on: node.optional(),
    })
    .optional(),
  /** A team with a token for one domain applies its part of the file with `--prune`, and the unchanged part at the end of the step. */
  team: z
    .strictObject({
      on: node,
      name: serviceName,
      /** Default: that of the configuration. */
      ttl: z.int().min(1).max(86_400).optional(),
      /** An address that the file lacks. */
      without: z.string().min(1).optional(),
      /** Another domain that the file contains. */
      also: serviceName.optional(),
      force: z.boolean().optional(),
      /** A command line that the team runs instead of the first file, without `opengslb`. */
      command: z.string().min(1).optional(),
      /** Whether the token is one of the identity provider, with a rule of its own. */
      jwt: z.boolean().optional(),
    })
    .optional(),
  /** An operator enters latencies from the networks to the regions, the nearest region first, and clears the networks at the end of the step. */
  latency: z.strictObject({ on: node, networks: z.array(clientNetwork).min(1), nearest: z.array(z.string().min(1)).min(1) }).optional(),
  /** Clients in the networks connect to the agents of the regions, the nearest region first. With `once`, each network does so once for each region. */
  connections: z
    .strictObject({ networks: z.array(clientNetwork).min(1), nearest: z.array(z.string().min(1)).min(1), once: z.boolean().optional() })
    .optional(),
  /** A person gets a token of this name, and invites an overwatch. At the end of the step, the token is revoked, or all invitations are cancelled. */
  leave: z
    .strictObject({
      name: z.string().regex(/^[a-z]{1,40}$/, 'expected 1 to 40 small letters'),
      on: node,
      ended_on: node.optional(),
      cancel: z.boolean().optional(),
      /** The token is one of the identity provider. Instead of a revocation, its subject is blocked, or its rule is removed. */
      jwt: z.enum(['block', 'distrust']).optional(),
    })
    .optional(),
  /** The overwatch starts for the first time. */
  joins: node.optional(),
  /** An operator runs `opengslb status` on the overwatch, and then the first command in it that changes something. */
  follow_advice: node.optional(),
  /** An operator repeats `opengslb zones check` on this overwatch, or on another one that runs, and does each step when it is due. */
  move: z.strictObject({ on: node, to: z.enum(['overwatches', 'provider']), unsigned: z.boolean().optional() }).optional(),
  /** That operator takes back the last step, and then continues. */
  step_back: z.literal(true).optional(),
  /** The NS, DS and DNSKEY records there get a TTL of 2 s. */
  lower_ttls: z.enum(['parent', 'provider']).optional(),
} as const;
