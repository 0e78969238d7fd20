/**
 * Serves the dashboard: the page at `/`, and its script and style below `/dashboard/`. They are built with the program, contain no data,
 * and are kept in memory. The page uses the API as any other client does, with the token that its user enters.
 * Its links lead to the manual below `/manual/`.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { acceptsGzip, createManualResponder } from '../../platform/manual/manual-responder.ts';
import type { Api } from './server.ts';

/** Where the build puts the files. The same from `src/` and `dist/`. */
export const builtDashboard = fileURLToPath(new URL('../../../dist/dashboard/', import.meta.url));

/** The page that shows a bundle without a node. */
export const readReportTemplate = (): Promise<string> => readFile(join(builtDashboard, 'report.html'), 'utf8');

const contentTypes: Readonly<Record<string, string>> = {
  css: 'text/css; charset=utf-8',
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
};

/**
 * The page can load and contact only this node, and no other page can embed it. Texts cannot become markup: the browser rejects
 * `innerHTML` and the like.
 */
const pageHeaders = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "connect-src 'self'",
    'img-src data:',
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  vary: 'accept-encoding',
};

/** Names contain a digest of the content, except that of the page. */
const yearSeconds = 31_536_000;
const keptForever = `public, max-age=${yearSeconds}, immutable`;

/** Without built files, as when the program runs from its sources, there are no pages. */
export function dashboardPages(api: Api, folder: string): void {
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder)) {
    const compressed = `${folder}/${name}.gz`;
    if (!existsSync(compressed)) continue;
    const [plain, gzip] = [readFileSync(`${folder}/${name}`), readFileSync(compressed)];
    const isPage = name === 'index.html';
    const headers = {
      ...pageHeaders,
      'cache-control': isPage ? 'no-cache' : keptForever,
      'content-type': contentTypes[name.replace(/^.*\./, '')] ?? 'application/octet-stream',
    };
    api.get(isPage ? '/' : `/dashboard/${name}`, { config: { access: 'network' } }, (request, reply) => {
      void reply.headers(headers);
      if (!acceptsGzip(request.headers)) return reply.send(plain);
      return reply.header('content-encoding', 'gzip').send(gzip);
    });
  }
}

/** The manual needs no token: a link cannot carry one, and a reader may be looking for the reason why a token fails. */
export function manualPages(api: Api, folder: string): void {
  const respond = createManualResponder(folder);
  for (const path of ['/manual', '/manual/*']) {
    api.get(path, { config: { access: 'network' } }, async (request, reply) => {
      const { status, headers, body } = await respond(request.url, request.headers);
      return reply.code(status).headers(headers).send(body);
    });
  }
}
