/**
 * The pinned certificate of each agent, the services that it may claim, and its replay mark. The mark only rises: older messages
 * have no effect, so they cannot be replayed. The effect of a new pin on the mark:
 *
 *     the agent   its certificate  mark
 *     is new      -                starts anew
 *     was pinned  the same         unchanged
 *     was pinned  another          starts anew: messages signed with the old one are void
 */
import type { EventOf } from '../../events/event.ts';

/** The maximum number of known agents, including revoked ones (I9). */
export const agentsMax = 20_000;

/** The maximum number of earlier certificates per agent; older ones are removed (I9). */
const pastMax = 64;

/** The Kubernetes cluster to which an identity is bound: see `cluster-holders.ts`. */
export interface Holder {
  readonly uid: string;
  readonly since: number;
  /** Certificates of earlier holders. They are in `past`, but their clusters may return with them. */
  readonly displaced: readonly string[];
  /** The cluster from which it took the identity by a better right. */
  readonly overruled?: string | undefined;
}

export interface Pin {
  readonly agent: string;
  /** null: a legacy agent. */
  readonly fingerprint: string | null;
  /** DER in base64. */
  readonly certificate: string | null;
  readonly region: string;
  /** Those whose tokens the agent proved. */
  readonly services: readonly string[];
  /** The gossip address of the agent; without a port, only the source of its connections. */
  readonly address: string;
  readonly legacy: boolean;
  /** The event that pinned this certificate. */
  readonly position: number;
  readonly pinnedAt: number;
  /** null: the agent is trusted. */
  readonly revokedAt: number | null;
  readonly revokedBecause: string | null;
  /** Fingerprints that are never trusted again, oldest first. */
  readonly past: readonly string[];
  readonly holder?: Holder | undefined;
  /** The newest accepted message. */
  readonly boot: number;
  readonly sequence: number;
}

export interface MutablePin extends Pin {
  boot: number;
  sequence: number;
}

/** agent -> pin. */
export type Trust = ReadonlyMap<string, Pin>;
export type MutableTrust = Map<string, MutablePin>;

type TrustEvent = EventOf<'agent.pinned' | 'agent.rotated' | 'agent.revoked'>;

export function evolveTrust(trust: MutableTrust, event: TrustEvent): void {
  const { position, at, data } = event;
  const known = trust.get(data.agent);
  if (event.type === 'agent.pinned') {
    const { fingerprint, certificate, region, services, address, legacy } = event.data;
    const isSame = known !== undefined && known.fingerprint === fingerprint;
    trust.set(data.agent, {
      agent: data.agent,
      fingerprint,
      certificate,
      region,
      services,
      address,
      legacy,
      position,
      pinnedAt: at,
      revokedAt: null,
      revokedBecause: null,
      past: known === undefined ? [] : pastAfterPinning(known, isSame),
      ...(known?.holder !== undefined && { holder: known.holder }),
      boot: isSame ? known.boot : 0,
      sequence: isSame ? known.sequence : 0,
    });
  } else if (known === undefined) return;
  else if (event.type === 'agent.rotated') {
    const { fingerprint, certificate, previous } = event.data;
    trust.set(data.agent, { ...known, fingerprint, certificate, position, pinnedAt: at, past: withPast(known, previous) });
  } else {
    const { fingerprint, reason } = event.data;
    const { holder: _holder, ...pin } = known;
    trust.set(data.agent, { ...pin, revokedAt: at, revokedBecause: reason, past: withPast(known, fingerprint) });
  }
}

function withPast({ past }: Pin, fingerprint: string | null): readonly string[] {
  return fingerprint === null || past.includes(fingerprint) ? past : [...past, fingerprint].slice(-pastMax);
}

/** The pin of a trusted agent. */
export function trusted(trust: Trust, agent: string): Pin | undefined {
  const pin = trust.get(agent);
  return pin === undefined || pin.revokedAt !== null ? undefined : pin;
}

export interface Mark {
  readonly boot: number;
  readonly sequence: number;
}

/** Whether a message is newer than all accepted ones. */
export function isNewer({ boot, sequence }: Mark, than: Mark): boolean {
  return boot > than.boot || (boot === than.boot && sequence > than.sequence);
}

/** Accepts a message if it is newer than all before it. */
export function raiseMark(pin: MutablePin, { boot, sequence }: Mark): boolean {
  if (!isNewer({ boot, sequence }, pin)) return false;
  pin.boot = boot;
  pin.sequence = sequence;
  return true;
}

function pastAfterPinning(known: Pin, isSame: boolean): Pin['past'] {
  return isSame ? known.past : withPast(known, known.fingerprint);
}
