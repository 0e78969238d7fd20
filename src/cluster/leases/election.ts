/**
 * Gives a lease to the best of several candidates. Those that do not hold it announce themselves with a lease of their own, whose name has
 * their condition and priority. So each sees the others that work now, and a free lease goes to the best of them without a vote.
 *
 *     the lease is held by   last term   other candidates                this node
 *     another node           -           -                               requests it: the answer names the holder
 *     this one, or none      own         one in a better condition       releases it, and waits
 *     this one, or none      own         none in a better condition      requests it
 *     none                   not own     a better one, or not yet known  waits
 *     none                   not own     none is better                  requests it
 *
 * So a priority decides only who follows: no candidate takes the lease from a node that works. After a failure of the store, candidates leave
 * the lease to the last holder for half of the time to live. It is also the time in which all candidates of a new cluster announce themselves.
 *
 * The order of candidates is a preference. That one of them at a time holds the lease is the guarantee of the store.
 */
import type { Clock } from '../../platform/clock.ts';
import type { LeaseSource } from './lease-keeper.ts';
import type { LeaseStore, Term } from './lease-store.ts';

/** From worst to best. `failed`: it cannot do the work of the holder. `cordoned`: an operator keeps new traffic away from its host. */
const conditions = ['failed', 'cordoned', 'ready'] as const;

export interface Candidate {
  readonly condition: (typeof conditions)[number];
  /** From 0 to 100. Decides among candidates in the same condition. */
  readonly priority: number;
}

export interface Candidacy {
  readonly own: Candidate;
  /** Those that do not hold the lease, without this node. Undefined: not yet known. */
  readonly others: readonly Candidate[] | undefined;
  readonly heldBy: 'other' | 'self' | 'none';
  /** Whether no other node had the lease since the last term of this one. */
  readonly isLastHolder: boolean;
}

const conditionOf = ({ condition }: Candidate) => conditions.indexOf(condition);

export function decideCandidacy({ own, others, heldBy, isLastHolder }: Candidacy): 'request' | 'release' | 'wait' {
  if (heldBy === 'other') return 'request';
  if (isLastHolder) return others?.some((other) => conditionOf(other) > conditionOf(own)) ? 'release' : 'request';
  const isBetter = (other: Candidate) => (conditionOf(other) - conditionOf(own) || other.priority - own.priority) > 0;
  return others === undefined || others.some(isBetter) ? 'wait' : 'request';
}

export interface ElectionOptions {
  readonly store: Pick<LeaseStore, 'acquire' | 'release' | 'list'>;
  /** This node, now. */
  readonly candidate: () => Candidate;
  /** The last term of this node in its log, if no event ended it. */
  readonly lastTerm: Term | undefined;
  /**
   * Time that candidates leave to better ones and to the last holder, in a new cluster and after a failure of the store. Default: half of
   * the time to live.
   */
  readonly announcementMs?: number;
  /** Another node certainly holds the lease. Called with each answer. */
  readonly onOther: () => void;
  readonly clock: Pick<Clock, 'now'>;
}

export interface Election extends LeaseSource {
  /** Ends the candidacy: others no longer wait for this node. */
  withdraw(): Promise<void>;
}

/** For a lease keeper. */
export function joinElection({ store, candidate, lastTerm, announcementMs, onOther, clock }: ElectionOptions): Election {
  let own = lastTerm;
  let announced: Term | undefined;
  /** Since when the store works without a failure. */
  let connectedAt: number | undefined;

  async function withdraw(): Promise<void> {
    if (announced !== undefined) await store.release(announced);
    announced = undefined;
  }

  async function announce(lease: string, holder: string, ttlMs: number): Promise<void> {
    const { condition, priority } = candidate();
    const name = `${candidatesOf(lease)}${condition}/${priority}/${holder}`;
    if (announced?.lease !== name) await withdraw();
    announced = (await store.acquire({ lease: name, holder, ttlMs })).term;
  }

  return {
    async acquire(request) {
      const { lease, holder, ttlMs } = request;
      try {
        // A ready holder needs nothing but its renewal.
        if (own === undefined || candidate().condition !== 'ready') {
          if (own === undefined) await announce(lease, holder, ttlMs);
          const held = await store.list(lease);
          connectedAt ??= clock.now();
          const current = held.find((term) => term.lease === lease);
          const decision = decideCandidacy({
            own: candidate(),
            others:
              own === undefined && clock.now() - connectedAt < (announcementMs ?? ttlMs / 2)
                ? undefined
                : candidatesIn(held, lease, holder),
            heldBy: heldByOf(current, holder),
            isLastHolder: own !== undefined,
          });
          if (decision === 'release' && own !== undefined) {
            await withdraw();
            await store.release(own);
          }
          if (decision !== 'request') return undefined;
        }
        const answer = await store.acquire(request);
        own = answer.isHolder ? answer.term : undefined;
        if (!answer.isHolder) onOther();
        return answer;
      } catch (error) {
        connectedAt = undefined;
        throw error;
      }
    },
    release: store.release,
    withdraw,
  };
}

const candidatesOf = (lease: string) => `${lease}/candidates/`;

function candidatesIn(held: readonly Term[], lease: string, self: string): readonly Candidate[] {
  const prefix = candidatesOf(lease);
  return held.flatMap((term) => {
    if (!term.lease.startsWith(prefix) || term.holder === self) return [];
    const [name, priority] = term.lease.slice(prefix.length).split('/');
    const condition = conditions.find((each) => each === name);
    return condition === undefined ? [] : [{ condition, priority: Number(priority) }];
  });
}

function heldByOf(term: Term | undefined, self: string): Candidacy['heldBy'] {
  if (term === undefined) return 'none';
  return term.holder === self ? 'self' : 'other';
}
