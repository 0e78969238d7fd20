/** The status of a publisher, in one form for all of them: for the API, `opengslb publishers` and `opengslb status`. */
import type { publisherStates } from '../../base/values/vocabulary.ts';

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
