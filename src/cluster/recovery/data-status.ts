/**
 * Decides whether an overwatch still has the data of its last run, and how it recovers lost data. Resolvers try the next nameserver after
 * SERVFAIL, but they believe a denial. So a node that may lack names must not deny any name. The functions of this file are pure.
 *
 *     status       the log                                            DNS
 *     complete     is the one of the last run, or was confirmed       answers
 *     new          is of a first start, and no peer has responded     answers
 *     restored     is older than that of the last run                 answers its names; SERVFAIL instead of a denial
 *     recovering   was lost                                           SERVFAIL
 */

export const dataStatuses = ['complete', 'new', 'restored', 'recovering'] as const;
export type DataStatus = (typeof dataStatuses)[number];

/** The statuses that only a peer or a person ends. */
export type Unconfirmed = 'restored' | 'recovering';

export const needsConfirmation = (status: DataStatus): status is Unconfirmed => status === 'restored' || status === 'recovering';

export interface StartEvidence {
  /** Whether the log has no configuration. */
  readonly isEmpty: boolean;
  /** Of its last event. */
  readonly position: number;
  /** A position that was on stable storage, from the membership record; undefined: the node has none. */
  readonly recordedPosition: number | undefined;
  /** What a restore or an earlier start has noted beside the log. */
  readonly marked: Unconfirmed | 'complete' | undefined;
}

/**
 * Depends on this node's files alone, so neither a restart nor absent peers can withhold an answer.
 *
 *     log                              membership record   mark   status
 *     empty                            exists              any    recovering
 *     any                              any                 set    as marked
 *     empty                            none                none   new
 *     ends before the recorded place   exists              none   restored
 *     any other                        any                 none   complete
 */
export function statusAtStart({ isEmpty, position, recordedPosition, marked }: StartEvidence): DataStatus {
  if (isEmpty && recordedPosition !== undefined) return 'recovering';
  if (marked !== undefined) return marked;
  if (isEmpty) return 'new';
  return position < (recordedPosition ?? 0) ? 'restored' : 'complete';
}

/**
 * After this node has merged all intent of a peer. Nodes that know too little do not confirm each other.
 *
 *     this node    the peer   then
 *     any          complete   complete
 *     new          new        complete
 *     recovering   restored   restored
 *     any other pair          unchanged
 */
export function statusAfterSync(own: DataStatus, peer: DataStatus): DataStatus {
  if (peer === 'complete' || (own === 'new' && peer === 'new')) return 'complete';
  return own === 'recovering' && peer === 'restored' ? 'restored' : own;
}
