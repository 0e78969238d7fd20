/**
 * The compatibility mode, in which nodes and the command line act as an earlier release did. This folder has the tables; the API, the
 * metrics, the command line and the reader of configurations apply them. No other code contains old words.
 *
 *     value         words   refusals, exit codes and lines    defaults of a node
 *     2026-12-17    old     old                               those of `firstDefaults`
 *     2026-12-25    current old                               those of `secondDefaults`; requests without a key stay on the node
 *     2026-12-26    current those of `thirdBehaviors`         current; `init` and `join` write only the settings of 0.2.0
 *     2026-12-29    current those of `fourthBehaviors`        current; an overwatch fails over as 0.3.0 did
 *
 * A script of the first release meets the same refusals as one of the second. But 0.2.0 had the first value, and its nodes must answer
 * and share the same after an upgrade, so that value does not get the defaults of the second. For the same reason, only the last
 * value restores the failover of 0.3.0.
 */

export const oldReleases = ['2026-12-17', '2026-12-25', '2026-12-26', '2026-12-29'] as const;
export const [firstRelease, secondRelease, thirdRelease, fourthRelease] = oldReleases;
export type OldRelease = (typeof oldReleases)[number];

/** Turns the mode on in the command line, and in a node like its setting `compatibility`. */
export const compatibilityVariable = 'OPENGSLB_COMPATIBILITY';

/** Undefined: the variable is not set, or has another value. */
export function releaseIn(environment: Readonly<Record<string, string | undefined>>): OldRelease | undefined {
  return oldReleases.find((release) => release === environment[compatibilityVariable]);
}

export function hasOldWords(release: OldRelease | undefined): boolean {
  return release === firstRelease;
}

/** The modes of the two releases 0.1.0 change defaults and skip guards. Later modes do neither. */
export function hasOldDefaults(release: OldRelease | undefined): boolean {
  return release === firstRelease || release === secondRelease;
}

/** Whether an overwatch fails over as 0.3.0 did. The log stores the mode with the configuration, so a replay gives the same answers. */
export function hasOldFailover(release: OldRelease | undefined): boolean {
  return release === fourthRelease;
}

/** With this header and value, every node treats a client as if the mode were off. */
export const compatibilityHeader = 'opengslb-compatibility';
export const noCompatibility = 'none';

/**
 * With this header and the value `secondRelease`, every node skips the guards that this release did not have. It is a header of its own,
 * because a node of 0.2.0 in the mode rejects other values of `compatibilityHeader`.
 */
export const guardsHeader = 'opengslb-guards';
