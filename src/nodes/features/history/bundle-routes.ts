/** A part of the log as one file, for a post-mortem or another machine. */
import { createGzip } from 'node:zlib';
import { z } from 'zod';
import { identityOf } from '../../../api/http/authentication.ts';
import { ApiError } from '../../../api/http/errors.ts';
import type { Api } from '../../../api/http/server.ts';
import { errorResponses, flag, viewerAccess } from '../../../api/http/shapes.ts';
import { inOrder, momentText, readMoment } from '../../../api/moment-parameter.ts';
import type { OverwatchContext } from '../../../api/route-context.ts';
import { BundleError, bundleText } from '../../../history/write-bundle.ts';

const query = z.strictObject({
  from: momentText.optional().describe('First moment. Default: the beginning of the log.'),
  to: momentText.optional().describe('Last moment. Default: now.'),
  redact: flag.describe('Replaces names, addresses, keys and text by pseudonyms.'),
});

const file = z.undefined().describe('The bundle: lines of JSON, compressed with gzip. `opengslb replay` reads it.');

export function bundleRoutes(api: Api, context: OverwatchContext): void {
  const { log, scans, restore, version } = context;
  const schema = {
    summary: 'Download events with the state before them as one file',
    querystring: query,
    response: { 200: file, ...errorResponses },
  };
  api.get('/bundle', { config: { ...viewerAccess, takesTurns: true }, schema }, async (request, reply) => {
    const { from, to, redact } = request.query;
    const last = readMoment(to ?? 'now', context, 'end');
    const first = from === undefined ? undefined : inOrder(readMoment(from, context), last)[0];
    const options = { from: first, to: last, redact, version, ...(restore !== undefined && { restore }) };
    const content = await scans
      .stream(identityOf(request), request.socket, (pause) => bundleText(log, { ...options, pause }))
      .catch((error: unknown) => {
        throw error instanceof BundleError ? new ApiError('request-invalid', error.message, error.remedy) : error;
      });
    const compressed = createGzip();
    content.on('error', (error) => compressed.destroy(error));
    compressed.on('close', () => content.destroy());
    void reply.type('application/gzip').header('content-disposition', 'attachment; filename="incident.bundle"');
    return reply.send(content.pipe(compressed) as never);
  });
}
