/**
 * What operators changed with an earlier release, and no entry describes: its events were deleted before the upgrade. It stays on this
 * node until `opengslb sync` shares it.
 */

import { type Configured, currentValue, fileOf } from '../commands/intent/intent-values.ts';
import type { IntentChange, IntentEntry } from '../events/intent/intent.ts';
import { entriesOf, type Subject, wholeEntry } from '../projections/intent/intent.ts';
import { overrideName, serverName } from '../projections/intent/intent-subjects.ts';
import { allServers } from '../projections/servers/registry.ts';
import { entriesOfEvent, type Unversioned, withVersion } from './commands-as-changes.ts';

/** One change for each subject, with the time at which it was last changed. */
export function unsharedChanges(state: Configured, node: string): readonly IntentChange[] {
  const { intent } = state;
  const found: IntentChange[] = [];
  function add({ at, actor }: Pick<Unversioned, 'at' | 'actor'>, [entry]: readonly IntentEntry[]): void {
    if (entry === undefined || entry.value === null || wholeEntry(entriesOf(intent, entry)) !== undefined) return;
    found.push(withVersion({ node, at, ...(actor && { actor }), entries: [entry] }, at));
  }
  const current = (subject: Subject) => [{ ...subject, value: currentValue(state, subject), ...fileOf(state, subject) }];

  for (const override of [...state.overrides.values()].flatMap((ofService) => [...ofService.values()])) {
    if (entriesOf(intent, { section: 'local-override', name: overrideName(override) }).length === 0)
      add(override, entriesOfEvent({ type: 'override.set', data: override }, override.at, state));
  }
  for (const [name, cordon] of state.cordons) add(cordon, [{ section: 'cordon', name, value: { reason: cordon.reason } }]);
  for (const { agent, fingerprint, revokedAt: at, revokedBecause: reason, past } of state.trust.values()) {
    if (at !== null) add({ at }, [{ section: 'revocation', name: `${agent} ${fingerprint}`, value: { reason, past: [...past] } }]);
  }
  for (const { cidr: name, region, comment, at } of state.geoMappings)
    add({ at }, [{ section: 'network', name, value: { region, comment } }]);
  for (const section of ['region', 'domain'] as const) {
    for (const { name, at } of state.runtimeChanges[`${section}s`])
      if (entriesOf(intent, { section, name }).length === 0) add({ at }, current({ section, name }));
  }
  for (const server of allServers(state.registry)) {
    const subject = { section: 'server', name: serverName(server) };
    // Entries of settings describe a server of the file, but add none.
    const isChanged = server.source === 'static' && server.updatedAt > server.registeredAt && entriesOf(intent, subject).length === 0;
    if (isChanged) add({ at: server.updatedAt }, current(subject));
    if (server.source === 'api')
      add({ at: entriesOf(intent, subject).length > 0 ? server.registeredAt : server.updatedAt }, current(subject));
  }
  return found;
}
