/**
 * Serves the rendered manual, for the listeners of the API and of the metrics. A listener reads each file at its first request and keeps
 * it, so the manual costs nothing until it is read, and a flood of requests never reaches the disk.
 */
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import type { IncomingHttpHeaders } from 'node:http';
import { extname, join, sep } from 'node:path';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { citationPattern, pageFileOf } from '../../base/manual-page.ts';
import { requestPath } from '../../base/values/request-path.ts';

export const acceptsGzip = (headers: IncomingHttpHeaders): boolean => /\bgzip\b(?!;q=0(\.0*)?(,|$))/.test(headers['accept-encoding'] ?? '');

const contentTypes: Readonly<Record<string, string>> = {
  '.css': 'text/css; charset=utf-8',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.png': 'image/png',
  '.svg': 'image/svg+xml',
};

/** The pages share their origin with the API, so they may open no connection at all. */
const commonHeaders = {
  'cache-control': 'no-cache',
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "base-uri 'none'",
    "form-action 'self'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; '),
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  vary: 'accept-encoding',
};

interface ManualResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Buffer | string;
}

/** Responds to a request for `/manual` or a path below it. It never rejects. */
export type ManualResponder = (url: string, headers: IncomingHttpHeaders) => Promise<ManualResponse>;

async function loadFile(path: string) {
  const plain = await readFile(path);
  return { plain, compressed: await promisify(gzip)(plain), etag: `W/"${createHash('sha256').update(plain).digest('base64url')}"` };
}

async function listFiles(folder: string): Promise<ReadonlySet<string>> {
  return new Set((await readdir(folder, { recursive: true })).map((name) => name.replaceAll(sep, '/')));
}

/** Links and redirects are relative, because a proxy may serve the node below a path. */
export function createManualResponder(folder: string): ManualResponder {
  let names: ReturnType<typeof listFiles> | undefined;
  const files = new Map<string, ReturnType<typeof loadFile>>();
  return async (url, requestHeaders) => {
    const path = requestPath(url);
    if (path === '/manual') return { status: 302, headers: { location: 'manual/' } };
    const name = path.replace(/\/$/, '/index.html').slice('/manual/'.length);
    // The field `runbook` of a problem has this form.
    if (citationPattern.exec(name)?.[0] === name) return { status: 302, headers: { location: linkFrom(name, pageFileOf(name)) } };
    const type = contentTypes[extname(name)];
    try {
      names ??= listFiles(folder);
      // Only a listed name is opened, so no request leaves the folder.
      if (!(await names).has(name) || type === undefined) return failure(404, 'The manual of this version has no such page.', name);
      const { plain, compressed, etag } = await files.getOrInsertComputed(name, () => loadFile(join(folder, name)));
      const headers = { ...commonHeaders, 'content-type': type, etag };
      if (requestHeaders['if-none-match'] === etag) return { status: 304, headers };
      if (!acceptsGzip(requestHeaders)) return { status: 200, headers, body: plain };
      return { status: 200, headers: { ...headers, 'content-encoding': 'gzip' }, body: compressed };
    } catch (error) {
      names = undefined;
      files.delete(name);
      const { code } = error as NodeJS.ErrnoException;
      return failure(503, `The node cannot read its manual (${code}). Check the folder dist/manual of the installation.`, name);
    }
  };
}

const linkFrom = (name: string, file: string): string => `${'../'.repeat(name.split('/').length - 1)}${file}`;

function failure(status: number, text: string, name: string): ManualResponse {
  const index = linkFrom(name, 'index.html');
  const body = `<!doctype html><html lang="en"><title>opengslb manual</title><p>${text}<p><a href="${index}">Open the index</a>\n`;
  return { status, headers: { ...commonHeaders, 'content-type': 'text/html; charset=utf-8' }, body };
}
