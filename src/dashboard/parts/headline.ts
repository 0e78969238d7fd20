/** The headline of the overview: the worst finding. With late checks, no server is known to be healthy. */
import { countText } from './time-text.ts';

export function headline(services: number, critical: number, count: number, areChecksLate: boolean): string {
  if (services === 0) return 'No services are configured';
  if (critical > 0) return `${countText(critical, 'service')} without a healthy server`;
  if (count > 0) return `${countText(count, 'service')} with a failed server`;
  if (areChecksLate) return 'Health checks are late';
  return services === 1
    ? 'The service answers with healthy servers'
    : `All ${services.toLocaleString('en')} services answer with healthy servers`;
}
