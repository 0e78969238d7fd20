/** No request skips a guard any more. */
import type { FastifyRequest } from 'fastify';

export const skipsLaterGuards = (_request: FastifyRequest, _release: undefined): boolean => false;
