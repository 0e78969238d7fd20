/** The status of a publisher, in one form for all of them: for the API, `opengslb publishers` and `opengslb status`. */

/**
 *     state      meaning
 *     starting   waits for the first results of health checks
 *     active     keeps its receiver current
 *     standby    another node writes
 *     failing    its last attempt failed, and is repeated
 */
export const publisherStates = ['starting', 'active', 'standby', 'failing'] as const;

export interface PublisherProblem {
  readonly message: string;
  readonly remedy: string;
}

export interface PublisherStatus {
  /** Such as `traefik` or `cloudflare example.com`. */
  readonly name: string;
  readonly state: (typeof publisherStates)[number];
  /** For people, such as `12 records`. */
  readonly summary: string;
  readonly problems: readonly PublisherProblem[];
}
