/** The requests and responses of a client, before any schema applies. `client.ts` sends them over HTTP, or through a peer. */
import type { IncomingHttpHeaders } from 'node:http';
import type { AnyRequest, Operation } from '../../../api/operations/operation.ts';
import type { LongWait } from '../long-wait.ts';

/** A request as it is sent. */
export interface ApiRequest extends Omit<AnyRequest, 'params'> {
  readonly method?: Operation['method'];
  /** The path after `/api/v1`, percent-encoded. */
  readonly path: string;
  /** Idempotency key: makes a retry safe. */
  readonly key?: string | undefined;
  /** Other statuses than 2xx with a regular response body. */
  readonly alsoStatuses?: readonly number[];
  /** Default: that of the client. */
  readonly timeoutMs?: number | undefined;
  /** The node may need minutes for it. */
  readonly work?: LongWait['work'];
}

/** A regular response, before it is validated. */
export interface ApiResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: unknown;
}

/** How a client reaches its node. */
export interface Transport {
  /** URL of the node, without `/api/v1`. */
  readonly endpoint: string;
  /** Whether a response has had the header `opengslb-version` with a release that works with this one. Its peers are then not asked. */
  namesVersion(): boolean;
  send(request: ApiRequest): Promise<ApiResponse>;
  /** The body of a response of any size. Fails after a minute without data. */
  open(request: ApiRequest): Promise<AsyncIterable<Uint8Array>>;
}
