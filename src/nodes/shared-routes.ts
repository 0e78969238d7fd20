/** The routes that overwatches and monitor nodes both have. */
import type { Routes } from '../api/route-context.ts';
import { probeRoutes } from './features/checks/probe-routes.ts';
import { configurationRoutes } from './features/configuration/reload-routes.ts';
import { eventRoutes } from './features/events/routes.ts';
import { streamRoutes } from './features/events/stream-routes.ts';
import { nodeRoutes } from './features/node/routes.ts';

export const sharedRoutes: readonly Routes[] = [nodeRoutes, eventRoutes, streamRoutes, configurationRoutes, probeRoutes];
