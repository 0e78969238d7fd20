/**
 * The oldest release whose nodes and command lines work together with this one. Peers, agents, joins and the API reject an older one with
 * the same words. Its stored data still opens: see `migrations`.
 */

const oldestMinor = 8;
export const oldestRelease = `0.${oldestMinor}.0`;

/** Whether a peer of this version would ignore the secrets behind the headers that commands give to checks. */
export const lacksSharedHeaders = (version: string | undefined): boolean => version?.startsWith('0.8.') === true;

export interface ReleaseRejection {
  readonly error: string;
  readonly remedy: string;
}

/**
 * `subject`: the other side, such as `the agent web1`. `version`: what the other side has reported. Only releases before the oldest one
 * report none. Undefined: the two work together.
 */
export function releaseRejection(subject: string, version: string | undefined): ReleaseRejection | undefined {
  const minor = version === undefined ? 0 : Number(/^0\.(\d+)\./.exec(version)?.[1] ?? oldestMinor);
  if (minor >= oldestMinor) return undefined;
  return {
    error: `${subject} runs ${version ?? 'an old release'}, but ${oldestRelease} or later is required`,
    remedy: 'upgrade it. For nodes, follow the steps from an older release in "opengslb manual upgrading"',
  };
}
