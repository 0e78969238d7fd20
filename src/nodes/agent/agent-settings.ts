/** The section `agent` of the configuration. */
import type { Configuration } from '../../events/settings/configuration.ts';

export type AgentSettings = NonNullable<Configuration['agent']>;
