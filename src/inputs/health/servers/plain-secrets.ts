/** The state has digests in place of the secrets of a check, and a request needs their values. */
import { isSharedHeader } from '../../../base/values/shared-headers.ts';
import type { RequestSettings } from '../../../projections/health/check-settings.ts';
import { restoreSecrets } from '../../configuration/secrets.ts';
import { digestPrefix } from '../../secrets/text-secrets.ts';

export function withPlainSecrets(
  { headers, path, parts, ...settings }: RequestSettings,
  secrets: ReadonlyMap<string, string>,
): RequestSettings {
  const plain = Object.entries(headers).map(([name, value]) => [name, secrets.get(value) ?? value]);
  return {
    ...settings,
    path: restoreSecrets(path, secrets),
    ...(settings.proxy !== undefined && { proxy: restoreSecrets(settings.proxy, secrets) }),
    headers: Object.fromEntries(plain),
    ...(parts !== undefined && { parts: { ...parts, checks: parts.checks.map((part) => withPlainSecrets(part, secrets)) } }),
  };
}

/** Whether the result of `withPlainSecrets` still has a digest. A request with it would fail although the server works. */
export function lacksSecrets({ headers, path, proxy, parts }: RequestSettings): boolean {
  return (
    [path, proxy, ...Object.values(headers)].some((text) => text?.includes(digestPrefix) || isSharedHeader(text ?? '')) ||
    (parts?.checks.some(lacksSecrets) ?? false)
  );
}

/**
 * Returns what can be checked without the secrets that the node lacks, so that they neither remove a server nor keep a dead one.
 *
 *     the check that lacks a secret                     instead
 *     is an HTTP check, and has a successor or a proxy  sends the secrets of the successor, and accepts a response below 500
 *     is any other                                      only connects
 *
 * A check that lacks the login of its proxy still lacks it afterwards: see `bypassed-proxies.ts`.
 */
export function withoutLostSecrets(check: RequestSettings, successor?: Pick<RequestSettings, 'path' | 'headers'>): RequestSettings {
  if (!lacksSecrets(check)) return check;
  const { parts, expectedBody: _body, expectedJson: _json, conditions: _conditions, ...settings } = check;
  const known = Object.entries(check.headers).filter(([, value]) => !value.includes(digestPrefix) && !isSharedHeader(value));
  const path = check.path.includes(digestPrefix) ? (successor?.path ?? '/') : check.path;
  const request = { ...settings, path, headers: { ...successor?.headers, ...Object.fromEntries(known) } };
  if (parts !== undefined)
    return { ...request, parts: { ...parts, checks: parts.checks.map((part) => withoutLostSecrets(part, successor)) } };
  const isRequested = ['http', 'https'].includes(check.type) && (successor !== undefined || (check.proxy ?? 'none') !== 'none');
  return isRequested ? { ...request, expectedStatus: [...check.expectedStatus, [200, 499]] } : { ...request, type: 'tcp' };
}
