/** The published head of the log as a metric. */
import type { LogEnd } from '../../../engine/log/log.ts';
import type { Exposition } from '../../../outputs/metrics/exposition.ts';

/** `logHead`: undefined before the first one. */
export function logHeadMetrics(exposition: Exposition, logHead: () => LogEnd | undefined): void {
  exposition.gauge(
    { name: 'log_head', help: 'Position of the last published head of the log; the label is its hash.', labels: ['hash'] },
    () => {
      const head = logHead();
      return head === undefined ? [] : [[head.position, Buffer.from(head.hash).toString('hex')]];
    },
  );
}
