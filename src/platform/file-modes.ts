/**
 * Whether the permissions of files are checked. Windows has no modes, and Node returns invented values there. Some mounts have none either
 * (WSL, Docker Desktop, shared folders of virtual machines): only the user can know that, so the user switches the checks off.
 */

/** The flag sets the variable, so that worker threads and child processes inherit it. */
export const ignoreFileModes = { flag: '--ignore-file-modes', variable: 'OPENGSLB_IGNORE_FILE_MODES' } as const;

/** The permission bits that count: none if modes are not checked. */
export function checkedMode(env: NodeJS.ProcessEnv, mode: number): number {
  const isIgnored = process.platform === 'win32' || /^(?:1|true|yes|on)$/i.test(env[ignoreFileModes.variable] ?? '');
  return isIgnored ? 0 : mode & 0o777;
}

/** The remedy for a wrong mode, followed by the one for a mount where `chmod` has no effect. */
export function modeRemedy(remedy: string): string {
  return `${remedy}; on a mount without file modes, use ${ignoreFileModes.flag} or ${ignoreFileModes.variable}=true`;
}
