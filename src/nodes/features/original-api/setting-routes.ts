/** The active settings by subject, in the format of the original. The configuration file changes them. */
import type { z } from 'zod';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { getSettings, getSubjectSettings } from '../../../api/operations/original-api/settings.ts';
import type { RouteContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import type { Configuration } from '../../../events/settings/configuration.ts';
import type { ActiveConfiguration } from '../../../projections/configuration/configuration.ts';
import { thresholdsOf } from '../../../projections/health/check-settings.ts';

type Subject = keyof typeof getSubjectSettings;

export function settingsRoutes(api: Api, { engine, log, version }: RouteContext): void {
  const settingsOf = (active: ActiveConfiguration): Readonly<Record<Subject, Record<string, z.core.util.JSONType>>> => {
    const { configuration } = active;
    return {
      system: { version, mode: configuration.mode, node_id: log.node, region: configuration.overwatch.identity.region },
      dns: dnsSettings(configuration),
      'health-check': checkSettings(active),
      logging: { ...configuration.logging },
    };
  };
  const active = () => {
    const { configuration } = engine.state;
    if (configuration === undefined) throw new ApiError('not-available', 'there is no configuration yet', 'retry after the start');
    return configuration;
  };

  serve(api, getSettings, () => ({ config: settingsOf(active()) }));
  for (const subject of Object.keys(getSubjectSettings) as Subject[]) {
    serve(api, getSubjectSettings[subject], () => ({
      config: settingsOf(active())[subject],
    }));
  }
}

function dnsSettings({ dns, overwatch }: Configuration) {
  return {
    listen_address: dns.listen_address as z.core.util.JSONType,
    default_ttl: dns.default_ttl,
    zones: dns.zones.map(({ name }) => name),
    dnssec_enabled: overwatch.dnssec.enabled,
    ecs_enabled: overwatch.geolocation.ecs_enabled,
  };
}

/** For servers without settings of their own or of their region. */
function checkSettings(active: ActiveConfiguration) {
  const { enabled, check_interval: interval, check_timeout: timeout = null } = active.configuration.overwatch.validation;
  const { failure, success } = thresholdsOf(active, { service: '', region: '', healthCheck: undefined });
  return { enabled, interval, timeout, failure_threshold: failure, success_threshold: success };
}
