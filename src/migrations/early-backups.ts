/** Backups of the releases before 0.3.0, whose restored nodes did not wait for a peer. */
import type { BackupContents } from '../engine/backup/read-backup.ts';

/** Such a backup restores to the answers that its release gave, denials included. */
export const isEarlyBackup = ({ version }: Pick<BackupContents, 'version'>): boolean => /^0\.[0-2]\./.test(version);
