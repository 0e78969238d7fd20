/** What a check reads of a response, in HTTP/1.1 and HTTP/2 alike. */
import type { IncomingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';

/** The stream is the body. It ends only if the body is complete. */
export interface HttpResponse extends Readable {
  readonly statusCode?: number | undefined;
  readonly headers: IncomingHttpHeaders;
}
