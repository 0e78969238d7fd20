/** Applies suspended entries as soon as they can apply: after the events that may have removed their obstacle. */
import type { Change, Engine, Listener } from '../../engine/engine.ts';
import { onceLater } from '../../engine/follow-input.ts';
import type { Clock } from '../../platform/clock.ts';
import { changesConfiguration } from '../../projections/configuration/runtime-changes.ts';
import { changesSection, entriesOf } from '../../projections/intent/intent.ts';
import { serverName } from '../../projections/intent/intent-subjects.ts';
import { sharedNamesOf } from '../../projections/servers/dns-names.ts';
import type { State } from '../../projections/state.ts';

export interface Resumer {
  readonly listener: Listener;
  /** For a start, whose file may be another one. */
  resume(): Promise<unknown>;
}

export function createResumer(engine: Engine, clock: Clock): Resumer {
  const resume = () => engine.execute({ actor: { kind: 'system', name: 'peer' }, command: { kind: 'resumeIntent' } }, { mayBuffer: true });
  const resumeSoon = onceLater(
    () => void resume(),
    (run) => clock.schedule(clock.now(), run),
  );
  return {
    resume,
    listener(change, state) {
      if (mayResume(change, state)) resumeSoon();
    },
  };
}

function mayResume({ cause }: Change, { intent, configuration, dnsNames }: State): boolean {
  if ('deadline' in cause) return cause.deadline.kind === 'override-expires' && intent.has('local-override');
  const { event } = cause;
  if (event.type === 'agent.pinned' || event.type === 'agent.rotated') return intent.has('revocation');
  // It ends the cordon of the agent, also one that a peer set later.
  if (event.type === 'agent.revoked') return intent.has('cordon');
  // A shared DNS name may have the address too.
  if (event.type === 'server.deregistered') {
    const { service, address } = event.data;
    return sharedNamesOf(configuration, service).some(({ dns_name: name }) => dnsNames.get(name)?.addresses.includes(address));
  }
  // A removed peer frees the name of its nameserver.
  if (event.type !== 'server.registered') return changesConfiguration(event) || changesSection(event, 'peer');
  return event.data.source === 'static' && entriesOf(intent, { section: 'server', name: serverName(event.data) }).length > 0;
}
