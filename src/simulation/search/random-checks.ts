/** Names with a health check of their own, and regions with checks over HTTPS, by ping or by DNS. */
import type { Choices } from './choices.ts';
import type { RandomInstallation } from './scene.ts';

const checksOfNames = [
  { interval: '2s', timeout: '1s' },
  { interval: '8s' },
  { failure_threshold: 2 },
  { failure_threshold: 4, success_threshold: 3 },
];
const types = [{ type: 'https' }, { type: 'https' }, { type: 'icmp' }, { type: 'dns', query_name: 'example.net' }];

/** The routes of a cluster need HTTP. */
export function withRandomChecks({ chance, perhaps, oneOf }: Choices, selected: RandomInstallation): RandomInstallation {
  const written: { readonly regions: readonly { readonly health_check?: object }[]; readonly domains: readonly object[] } = Object(
    selected.configuration,
  );
  const [share, type] = [chance(0.25) ? 0.7 : 0, selected.clusters.length === 0 && perhaps(0.3, oneOf(types))];
  const domains = written.domains.map((each) => ({ ...each, ...perhaps(share, { health_check: oneOf(checksOfNames) }) }));
  const regions = written.regions.map((region) => ({ ...region, health_check: { ...region.health_check, ...type } }));
  return { ...selected, configuration: { ...written, regions, domains } };
}
