/** A part of the log as one file, for a post-mortem or another machine. */

import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { inOrder, readMoment } from '../../../api/moment-parameter.ts';
import { downloadBundle } from '../../../api/operations/history/bundle.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { serve } from '../../../api/serve.ts';
import { type LongRead, openLongRead } from '../../../api/stream/long-reads.ts';
import type { Pause } from '../../../history/threads/reading-thread.ts';
import { BundleError } from '../../../history/write-bundle.ts';
import { gzipStream } from '../../../platform/gzip-streams.ts';

export function bundleRoutes(api: Api, context: OverwatchContext): void {
  const { scans, version } = context;
  async function* textOf(question: Parameters<LongRead['bundle']>[0], pause: Pause): AsyncGenerator<string> {
    const read = openLongRead(context, pause);
    try {
      yield* read.bundle(question);
    } finally {
      read.close();
    }
  }

  serve(api, downloadBundle, async (request, reply) => {
    const { from, to, redact } = request.query;
    const last = readMoment(to ?? 'now', context, 'end');
    const first = from === undefined ? undefined : inOrder(readMoment(from, context), last)[0];
    const question = { from: first, to: last, redact, version };
    const content = await scans
      .stream(identityOf(request), request.socket, (pause) => textOf(question, pause))
      .catch((error: unknown) => {
        throw error instanceof BundleError ? new ApiError('request-invalid', error.message, error.remedy) : error;
      });
    const compressed = gzipStream(context.host);
    content.on('error', (error) => compressed.destroy(error));
    compressed.on('close', () => content.destroy());
    void reply.type('application/gzip').header('content-disposition', 'attachment; filename="incident.bundle"');
    return content.pipe(compressed);
  });
}
