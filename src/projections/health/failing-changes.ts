/** The changed checks that have failed on all their servers while the old ones keep servers in DNS, for problems and the list of changes. */

import type { PendingCheck } from '../../events/health/health.ts';
import { derivedFrom } from '../configuration/discovered-domains.ts';
import { entriesOf, type ListedChange } from '../intent/intent.ts';
import { serverName } from '../intent/intent-subjects.ts';
import type { State } from '../state.ts';
import { healthOf } from './health.ts';

export interface FailingChange {
  readonly region: string;
  /** Undefined: the configuration file or an agent changed the checks, or their change was replaced. */
  readonly change: ListedChange | undefined;
  readonly checks: readonly [PendingCheck, ...PendingCheck[]];
}

export function failingChanges(state: State): readonly FailingChange[] {
  const passesOld = ({ service, address, port }: PendingCheck) => healthOf(state.health, service, address, port)?.status === 'healthy';
  const failing = [...state.pendingChecks.values()]
    .flatMap((checks) => [...Map.groupBy([...checks.values()], ({ region, difference }) => `${difference} ${region}`).values()])
    .filter((together) => together.every(({ error }) => error !== null) && together.some(passesOld))
    .flat();
  const changes = new Map<number, ListedChange | undefined>();
  const changeBehind = (check: PendingCheck) => changes.getOrInsertComputed(check.position, () => changeOf(state, check));
  const groups = Map.groupBy(failing, (check) => `${changeBehind(check)?.id} ${check.region}`);
  return Array.from(groups.values(), (group) => {
    const checks = group as unknown as FailingChange['checks'];
    return { region: checks[0].region, change: changeBehind(checks[0]), checks };
  });
}

const aboutChecks = /^(?:health_check(?!.*(?:interval|threshold)$)|host$|region$)/;

/** A change is the next one after its effects. Undefined also if a later one has replaced its entries, so that an undo would not help. */
function changeOf({ intent, history, discovered }: State, check: PendingCheck): ListedChange | undefined {
  const entries = [
    ...entriesOf(intent, { section: 'region', name: check.region }),
    ...entriesOf(intent, { section: 'domain', name: derivedFrom(discovered, check.service) ?? check.service }),
    ...entriesOf(intent, { section: 'server', name: serverName(check) }),
  ];
  const ids = entries.filter(({ setting }) => setting === undefined || aboutChecks.test(setting)).map(({ change }) => change.id);
  const next = history.changes.find(({ position }) => position > check.position)?.position;
  return history.changes.find(({ id, position }) => position === next && ids.includes(id));
}

/** Such as `the new check fails on 3 servers of app.example.com in eu: status 404, expected 200-299`. */
export function failingChangeText({ region, checks }: FailingChange): string {
  const [{ service, error }] = checks;
  const others = new Set(checks.map((check) => check.service)).size - 1;
  const names = others === 0 ? service : `${service} and ${others} more ${others === 1 ? 'name' : 'names'}`;
  return `the new check fails on ${checks.length === 1 ? '1 server' : `${checks.length} servers`} of ${names} in ${region}: ${error}`;
}
