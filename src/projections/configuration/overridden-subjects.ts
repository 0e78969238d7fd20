/** Where a change at run time overrides the configuration file. A name that the file lacks overrides nothing; a further server of its names does. */

import { isSame } from '../../base/plain-data.ts';
import type { Subject } from '../intent/intent.ts';
import { isNamedServer, settingsIn, targetOfName } from '../intent/intent-subjects.ts';
import { subjectLabel } from '../intent/subject-label.ts';
import { serverOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { activeChanges, listOfChanges } from './runtime-changes.ts';

/** Such as `domain app.example.com`. */
export function overriddenSubjects({ configuration: active, runtimeChanges, intent, registry }: State): readonly string[] {
  if (active === undefined) return [];
  const { file } = active;
  const changed = listOfChanges(activeChanges(runtimeChanges)).filter((subject) => {
    if (subject.section === 'server') return file.domains.has(targetOfName(subject.name).service);
    const ofFile = settingsIn(file, subject);
    return ofFile !== undefined && !isSame(ofFile, settingsIn(active, subject));
  });
  const servers: Subject[] = [];
  for (const [name, entries] of (file.domains.size > 0 && intent.get('server')) || []) {
    const subject = { section: 'server', name };
    const { service, address, port } = targetOfName(name);
    const isChanged = entries.some(({ value, superseded }) => value !== null && superseded === undefined);
    if (!isChanged || port === null || !file.domains.has(service) || isNamedServer(subject)) continue;
    const [ofFile, server] = [settingsIn(file, subject), serverOf(registry, service, address, port)];
    const settings = server && { region: server.region, weight: server.weight, host: server.host, health_check: server.healthCheck };
    if (ofFile === undefined ? server?.source === 'api' : !isSame(ofFile, settings)) servers.push(subject);
  }
  return [...changed, ...servers].map(subjectLabel);
}
