/** Validates requests. The validator of Fastify cannot pause, so a large body is validated in slices before the validator runs. */
import type { FastifyRequest } from 'fastify';
import { validatorCompiler } from 'fastify-type-provider-zod';
import { z } from 'zod';
import { createMemo } from '../../base/memoize.ts';
import { parseInSteps } from '../../base/parse-in-steps.ts';
import { hasManyValues } from '../../base/plain-data.ts';
import type { Time } from '../../platform/host/time.ts';
import { runInSlices } from '../../platform/run-in-slices.ts';
import { schemaError } from './errors.ts';
import type { Api } from './server.ts';

/** Must be called before the routes are registered. */
export function validateRequests(time: Time, api: Api): void {
  const validBodies = createMemo<object, { readonly value: unknown }>();
  api.setValidatorCompiler<z.ZodType>((route) => {
    const validate = validatorCompiler(route);
    return (data) => validBodies.get(data) ?? validate(data);
  });
  api.addHook('onRoute', (route) => {
    const schema = route.schema?.body;
    if (!(schema instanceof z.ZodType)) return;
    const validateLarge = async ({ body }: FastifyRequest): Promise<void> => {
      if (!hasManyValues(body)) return;
      const parsed = await runInSlices(time, parseInSteps(schema, body, { mayHaveManyMistakes: true }), 1);
      if ('value' in parsed) return void validBodies.keep(body as object, parsed);
      throw schemaError({ part: 'body', problems: parsed.issues.map(({ path, message }) => ({ instancePath: path.join('/'), message })) });
    };
    route.preValidation = [route.preValidation ?? [], validateLarge].flat();
  });
}
