/** The routes of an overwatch that belong to no single feature: its state, changes of it, and its past. */

import type { OverwatchContext, Routes } from '../../api/route-context.ts';
import type { History } from '../../history/open-history.ts';
import { apiTokenRoutes } from '../features/api-tokens/routes.ts';
import { tokenRuleRoutes } from '../features/api-tokens/rule-routes.ts';
import { availabilityRoutes } from '../features/availability/routes.ts';
import { applyRoute } from '../features/configuration/apply-routes.ts';
import { nameRoute } from '../features/configuration/name-routes.ts';
import { recordRoutes } from '../features/configuration/record-routes.ts';
import { domainAndRegionRoutes } from '../features/configuration/routes.ts';
import { originRoute } from '../features/delegation/routes.ts';
import { freezeRoutes } from '../features/freezes/routes.ts';
import { bundleRoutes } from '../features/history/bundle-routes.ts';
import { historyRoutes } from '../features/history/routes.ts';
import { hostRoutes } from '../features/hosts/routes.ts';
import { muteRoutes } from '../features/mutes/routes.ts';
import { readyRoute } from '../features/node/routes.ts';
import { auditLogRoutes } from '../features/original-api/audit-log-routes.ts';
import { originalDomainRoutes } from '../features/original-api/domain-routes.ts';
import { originalLatencyRoutes } from '../features/original-api/latency-routes.ts';
import { nodeMetricsRoutes } from '../features/original-api/node-metric-routes.ts';
import { nodesRoutes } from '../features/original-api/node-routes.ts';
import { routingAlgorithmRoutes } from '../features/original-api/routing-algorithm-routes.ts';
import { routingDecisionRoutes } from '../features/original-api/routing-decision-routes.ts';
import { originalRoutingRoutes } from '../features/original-api/routing-test-routes.ts';
import { originalServerRoutes } from '../features/original-api/server-routes.ts';
import { settingsRoutes } from '../features/original-api/setting-routes.ts';
import { overrideRoutes } from '../features/overrides/routes.ts';
import { primaryRoutes } from '../features/primaries/routes.ts';
import { type ProblemSource, problemRoutes } from '../features/problems/routes.ts';
import { providerRoutes } from '../features/publishers/provider-routes.ts';
import { namedServerRoutes } from '../features/servers/named-routes.ts';
import { serverRoutes } from '../features/servers/routes.ts';
import { serviceRoutes } from '../features/servers/service-routes.ts';
import { drainStatusRoutes } from '../features/traffic-moves/drain-status-routes.ts';
import { trafficMoveRoutes } from '../features/traffic-moves/routes.ts';

interface OverwatchSources
  extends Pick<
    OverwatchContext,
    | 'geography'
    | 'dnsNames'
    | 'gossip'
    | 'recentQueries'
    | 'redactionKey'
    | 'sharedSecrets'
    | 'causes'
    | 'views'
    | 'messagesSince'
    | 'peersWithoutPing'
    | 'availability'
    | 'servedTime'
    | 'publishedCopies'
    | 'watchedLogs'
    | 'lookUpAtProvider'
    | 'providerZones'
    | 'servedZone'
  > {
  readonly history: History;
  readonly problems: ProblemSource;
}

const subjects = [
  readyRoute,
  overrideRoutes,
  serviceRoutes,
  historyRoutes,
  originRoute,
  availabilityRoutes,
  bundleRoutes,
  serverRoutes,
  namedServerRoutes,
  domainAndRegionRoutes,
  nameRoute,
  hostRoutes,
  recordRoutes,
  providerRoutes,
  trafficMoveRoutes,
  drainStatusRoutes,
  freezeRoutes,
  muteRoutes,
  primaryRoutes,
  applyRoute,
  apiTokenRoutes,
  tokenRuleRoutes,
  originalServerRoutes,
  originalDomainRoutes,
  originalLatencyRoutes,
  originalRoutingRoutes,
  auditLogRoutes,
  nodesRoutes,
  routingDecisionRoutes,
  routingAlgorithmRoutes,
  nodeMetricsRoutes,
  settingsRoutes,
];

export function overwatchRoutes({ history, problems, ...sources }: OverwatchSources): Routes {
  return (api, shared) => {
    const { scans, engine } = shared;
    const context: OverwatchContext = {
      ...shared,
      ...sources,
      history: (identity, socket, ask) =>
        scans.run(identity, socket, async (pause) => {
          // The history reads only synced events, and a question about now would miss the newest.
          await engine.sync();
          return ask(history.queries(pause));
        }),
    };
    for (const register of subjects) register(api, context);
    problemRoutes(api, context, problems);
  };
}
