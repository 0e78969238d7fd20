/**
 * The nine laws of `docs/guarantees.md`, and the guarantees by which the judge checks each. The names of guarantees are part of the output
 * of `opengslb simulate`. Law 9 is about seconds, so the table of single events checks it, and the judge does not.
 */
import type { Excuse, ExcuseOfLaw } from './exceptions.ts';

export const laws = [
  'Available',
  'Best evidence',
  'Blindness changes nothing',
  'One primary',
  'No false denial',
  'Nothing is lost',
  'Lights are true',
  'Advice is safe',
  'No harm',
] as const;

/** The number of the law of each guarantee. */
export const guarantees = {
  'answer-while-available': 1,
  'working-server-returns': 1,
  'servers-return': 1,
  'node-starts': 1,
  'target-is-followed': 1,
  'partition-keeps-an-address': 1,
  'failed-server-leaves': 2,
  'reported-failure-leaves': 2,
  'closed-host-leaves': 2,
  'cut-off-host-is-answered': 2,
  'new-server-waits': 2,
  'published-records-follow': 2,
  'dark-host-is-replaced': 2,
  'blindness-keeps-answers': 3,
  'restart-keeps-answers': 3,
  'last-addresses-stay': 3,
  'primary-stays': 4,
  'chosen-standby-is-answered': 4,
  'primaries-agree': 4,
  'votes-keep-primary': 4,
  'existing-name-is-not-denied': 5,
  'last-record-stays': 5,
  'signing-key-is-published': 5,
  'answer-validates': 5,
  'moving-zone-validates': 5,
  'person-decides': 6,
  'drain-arrives': 6,
  'last-file-holds': 6,
  'later-change-wins': 6,
  'revocation-holds': 6,
  'access-stays': 6,
  'overwatches-agree': 6,
  'replay-agrees': 6,
  'invariants-hold': 6,
  'foreign-records-stay': 6,
  'edited-record-stays': 6,
  'outage-is-reported': 7,
  'last-server-is-reported': 7,
  'closed-host-is-reported': 7,
  'no-false-alarm': 7,
  'last-message-is-true': 7,
  'recovery-is-sent': 7,
  'planned-work-is-silent': 7,
  'failure-is-explained': 7,
  'claimed-failover-is-served': 7,
  'unwritten-failover-is-critical': 7,
  'outdated-nameserver-is-named': 7,
  'safe-to-stop-is-true': 8,
  'advice-does-no-harm': 8,
  'moving-zone-is-served': 8,
} as const;

export type GuaranteeId = keyof typeof guarantees;

/** Rare situations. A long search must reach each, and each guarantee must apply at some time: otherwise its silence proves nothing. */
export const rareStates = [
  'blind with a failure that an agent reports',
  'blind with a failure that a peer reports',
  'blind under a freeze',
  'restart with a full disk',
  'recovery from a lost log',
  'a host is called safe to stop',
  'fallback CNAME',
  'two keys in a zone',
  'new key signs',
  'name of a silent cluster is missing',
  'signed zone moves in',
  'zone moves in without a DS record',
  'zone has moved out',
  'alias of a load-balanced name',
  'server follows its DNS name',
  'target is followed through a peer',
  'an overwatch is away while a person leaves',
  'a team has applied its file',
  'a JWT is accepted after a restart without its provider',
] as const;

export type Reached = (typeof rareStates)[number] | GuaranteeId;

export interface Violation {
  /** True time. */
  readonly at: number;
  readonly law: number;
  readonly guarantee: GuaranteeId;
  readonly overwatch: string;
  /** null: it concerns the node. */
  readonly service: string | null;
  readonly reason: string;
}

/** Where the rules about one overwatch and name put their results. */
export interface Results {
  /** The guarantee applies now. `breach`: what is wrong; undefined or false: it holds. */
  check(guarantee: GuaranteeId, breach: string | undefined | false): void;
  /** Call it before `check`, once the premise holds. Returns whether there is an excuse, and then counts an excused judgement. */
  excuses<Id extends GuaranteeId>(guarantee: Id, excuse: ExcuseOfLaw<(typeof guarantees)[Id]> | undefined | false): boolean;
  reach(state: Reached): void;
}

/** How often the premise of each guarantee held, by whether the judge then checked it, or which exception excused it. */
export type Judgements = Partial<Record<GuaranteeId, Partial<Record<Excuse | 'checked', number>>>>;

function countJudgements(all: Judgements, guarantee: GuaranteeId, outcome: Excuse | 'checked'): void {
  const own = (all[guarantee] ??= {});
  own[outcome] = (own[outcome] ?? 0) + 1;
}

export interface Recipient {
  resultsOf(overwatch: string, service: string | null): Results;
}

/** A breach that is reported here is a violation at once. */
export interface Findings extends Recipient {
  /** The first of each guarantee, overwatch and service. */
  readonly violations: () => readonly Violation[];
  readonly reached: ReadonlySet<Reached>;
  readonly judgements: Judgements;
}

export function createFindings(now: () => number): Findings {
  const violations = new Map<string, Violation>();
  const reached = new Set<Reached>();
  const judgements: Judgements = {};
  return {
    violations: () => [...violations.values()],
    reached,
    judgements,
    resultsOf: (overwatch, service) => ({
      reach: (state) => void reached.add(state),
      excuses(guarantee, excuse) {
        if (excuse) countJudgements(judgements, guarantee, excuse);
        return Boolean(excuse);
      },
      check(guarantee, reason) {
        countJudgements(judgements, guarantee, 'checked');
        reached.add(guarantee);
        if (reason === undefined || reason === false) return;
        const key = `${guarantee} ${overwatch} ${service}`;
        if (!violations.has(key)) violations.set(key, { at: now(), law: guarantees[guarantee], guarantee, overwatch, service, reason });
      },
    }),
  };
}
