/** Validates requests. The validator of Fastify cannot pause, so a large body is validated in slices before the validator runs. */
import type { FastifyRequest } from 'fastify';
import { validatorCompiler } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { createMemo } from '../../base/memoize.ts';
import { parseInSteps } from '../../base/parse-in-steps.ts';
import { hasManyValues } from '../../base/plain-data.ts';
import type { Time } from '../../platform/host/time.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import type { Api } from './server.ts';

/** Must be called before the routes are registered. */
export function validateRequests(time: Time, api: Api): void {
  const validBodies = createMemo<object, { readonly value: unknown } | undefined>();
  api.setValidatorCompiler<z.ZodType>((route) => {
    const validate = validatorCompiler(route);
    return (data) => validBodies.get(data) ?? validate(data);
  });
  api.addHook('onRoute', (route) => {
    const schema = route.schema?.body;
    if (route.bodyLimit === undefined || !(schema instanceof z.ZodType)) return;
    const validateLarge = async ({ body }: FastifyRequest): Promise<void> => {
      if (hasManyValues(body)) validBodies.keep(body as object, await runInSlices(time, parseInSteps(schema, body), 1));
    };
    route.preValidation = [route.preValidation ?? [], validateLarge].flat();
  });
}
