/**
 * The nine laws of `docs/guarantees.md`, and the guarantees by which the judge checks each. The names of guarantees are part of the output
 * of `opengslb simulate`, so none may change.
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
  'ill-servers-stay': 1,
  'harmless-errors-move-nothing': 1,
  'common-errors-move-once': 1,
  'node-starts': 1,
  'target-is-followed': 1,
  'latency-is-followed': 1,
  'partition-keeps-an-address': 1,
  'failed-server-leaves': 2,
  'ill-server-leaves': 2,
  'failing-pages-leave': 2,
  'reported-failure-leaves': 2,
  'closed-host-leaves': 2,
  'lossy-host-leaves': 2,
  'known-failure-stays-out': 2,
  'cut-off-host-is-answered': 2,
  'new-server-waits': 2,
  'failed-canary-is-avoided': 2,
  'published-records-follow': 2,
  'dark-host-is-replaced': 2,
  'blindness-keeps-answers': 3,
  'restart-keeps-answers': 3,
  'last-addresses-stay': 3,
  'partition-changes-little': 3,
  'quiet-zone-is-not-written': 3,
  'quiet-zone-is-rarely-asked': 3,
  'primary-stays': 4,
  'chosen-standby-is-answered': 4,
  'primaries-agree': 4,
  'votes-keep-primary': 4,
  'takeover-is-followed': 4,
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
  'foreign-records-stay': 6,
  'edited-record-stays': 6,
  'outage-is-reported': 7,
  'last-server-is-reported': 7,
  'illness-is-reported': 7,
  'failing-pages-are-reported': 7,
  'closed-host-is-reported': 7,
  'no-false-alarm': 7,
  'last-message-is-true': 7,
  'trouble-is-sent': 7,
  'one-message-per-incident': 7,
  'recovery-is-sent': 7,
  'missed-incident-is-sent': 7,
  'planned-work-is-silent': 7,
  'mute-is-silent': 7,
  'failure-is-explained': 7,
  'claimed-failover-is-served': 7,
  'unwritten-failover-is-critical': 7,
  'outdated-nameserver-is-named': 7,
  'safe-to-stop-is-true': 8,
  'advice-does-no-harm': 8,
  'moving-zone-is-served': 8,
  'moves-do-no-harm': 9,
} as const;

export type GuaranteeId = keyof typeof guarantees;

/** Rare situations. A long search must reach each, and each guarantee must apply at some time: otherwise its silence proves nothing. */
export const rareStates = [
  'blind for longer than stale.remove_after',
  'blind with a failure that an agent reports',
  'blind with a failure that a peer reports',
  'blind under a freeze',
  'restart while blind',
  'restart with a full disk',
  'recovery from a lost log',
  'change received with a full disk',
  'concurrent changes of one subject',
  'votes keep the primary',
  'a takeover is decided alone',
  'a takeover is followed after a vote',
  'a takeover is followed after an absence',
  'a command meets a vote',
  'a partition has split the primaries',
  'a name with a manual primary has an outlier',
  'a move has cost requests',
  'all servers die after failing in part',
  'a host is called safe to stop',
  'a host gets another address',
  'an overwatch stays away',
  'a trouble outlasts its mute',
  'a mute leaves a trouble audible',
  'restricted clients without a server',
  'fallback CNAME',
  'container outlives its engine',
  'a latency group decided an answer',
  'two keys in a zone',
  'new key signs',
  'new name below a wildcard that serves',
  'name of a silent cluster is missing',
  'Ingress of a primary returns',
  'signed zone moves in',
  'zone moves in without a DS record',
  'zone has moved out',
  'alias of a load-balanced name',
  'restart while a target has no address',
  'server follows its DNS name',
  'target is followed through a peer',
  'alias keeps the addresses of its earlier target',
  'agents have moved a provider',
  'a restricted provider is moved',
  'restart with a moved provider',
  'a provider stays moved without a database',
  'an assignment outranks a provider',
  'the agents behind a provider are revoked',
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

export interface Findings {
  /** The first of each guarantee, overwatch and service. */
  readonly violations: () => readonly Violation[];
  readonly reached: ReadonlySet<Reached>;
  readonly judgements: Judgements;
  resultsOf(overwatch: string, service: string | null): Results;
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
