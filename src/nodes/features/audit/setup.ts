/** Evidence about a node: digests of its answers, the head of its log, and a copy of security events. */

import { join } from 'node:path';
import { createAttester } from '../../../engine/audit/answer-digests.ts';
import { createLogHead } from '../../../engine/audit/log-head.ts';
import { createSecurityEvents } from '../../../engine/audit/security-events.ts';
import type { KeptViews } from '../../../projections/kept-views.ts';
import type { Node } from '../../node.ts';
import { logHeadMetrics } from './metrics.ts';

export function setupAudit(node: Node, views: KeptViews): void {
  const { engine, world, logger } = node;
  const attester = createAttester(world.clock, views);
  node.onChange(attester.listener);
  node.onStart(() => attester.start(engine), attester.stop);

  const securityEvents = createSecurityEvents(node.host.files, {
    folder: join(node.folder, 'security'),
    warn: (sentence) => logger.warn(sentence),
  });
  node.onChange(securityEvents.listener);
  node.afterStop(securityEvents.close);

  const logHead = createLogHead(world.clock, world.log, logger);
  node.onStart(logHead.start, logHead.stop);
  node.metrics((exposition) => logHeadMetrics(exposition, logHead.published));
}
