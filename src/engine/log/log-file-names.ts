/** The names of the files in a log directory. `CURRENT` marks a directory as a log. */

/** LevelDB ignores files with unknown names. */
export const syncedPositionFileName = 'SYNCED';

/** Other names are not part of the log, such as `lost+found` if the log has a volume of its own. */
export function isLogFile(name: string): boolean {
  return name === 'CURRENT' || name === syncedPositionFileName || /^MANIFEST-\d+$/.test(name) || isTable(name) || isWriteAhead(name);
}

export const isTable = (name: string): boolean => /^\d+\.(?:ldb|sst)$/.test(name);
export const isWriteAhead = (name: string): boolean => /^\d+\.log$/.test(name);
