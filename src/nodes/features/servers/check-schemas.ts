/** The health check of a server or region in the API. Its schemas need the settings, so the operations describe only its form. */
import { z } from 'zod';
import { asciiName } from '../../../base/values/scalars.ts';
import type { ConditionSettings } from '../../../events/settings/conditions.ts';
import { healthCheck } from '../../../events/settings/health-check.ts';
import { hasPathToken } from '../../../inputs/secrets/text-secrets.ts';
import { conditionProblems } from '../../../platform/compile-condition.ts';
import { allPartsOf } from '../../../projections/health/check-parts.ts';

const headersRejected = 'headers are not accepted here: give them to the check of the name or the region';
const pathRejected =
  'this path seems to contain a secret, which the log would store: use a plain path such as /healthz, or set it in the configuration file';
const fileRejected = 'files of the node are not accepted here: configure them in the health_check of the region';
const noFile = z.never(fileRejected).optional().describe('Not accepted here.');
const proxyRejected = 'a proxy is not accepted here: configure it in the health_check of the region';
const noProxy = z.never(proxyRejected).optional().describe('Not accepted here.');
export const notAccepted = {
  headers: z.never(headersRejected).optional().describe('Not accepted here.'),
  ca_path: noFile,
  client_cert_path: noFile,
  client_key_path: noFile,
  system_ca: noFile,
  proxy: noProxy,
  no_proxy: noProxy,
};
const partsWithoutSecrets = healthCheck.shape.all.refine(
  (all) => !allPartsOf({ all }).some(({ own: { path } }) => path !== undefined && hasPathToken(path)),
  pathRejected,
);

export const checkWithoutSecrets = healthCheck.extend({
  ...notAccepted,
  path: healthCheck.shape.path.refine((path) => path === undefined || !hasPathToken(path), pathRejected),
  host: healthCheck.shape.host.overwrite((host) => host?.replace(/^[^:]+/, asciiName)),
  all: partsWithoutSecrets,
  any: partsWithoutSecrets,
  of: partsWithoutSecrets,
});

/** Rejects patterns and JSON paths that do not compile. */
export function validConditions(check: ConditionSettings, context: z.RefinementCtx): void {
  for (const { path, message, remedy } of conditionProblems(check))
    context.addIssue({ code: 'custom', path: [...path], message: `${message}; ${remedy}` });
}

const parts = z.array(z.looseObject({})).optional();

/** Encoded as it is: responses cannot apply the transformation of the input. */
export const shownCheck = healthCheck.extend({
  address: z.string().optional(),
  server_name: z.string().optional(),
  query_name: z.string().optional(),
  all: parts,
  any: parts,
  of: parts,
});
