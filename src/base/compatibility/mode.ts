/**
 * The compatibility mode, in which nodes and the command line return the words of an earlier release. This folder has the tables of old
 * words; the API, the metrics, the command line and the reader of configurations apply them. No other code contains old words.
 */

/** The only release whose words differ from the current ones. */
export const oldRelease = '2026-12-17';
export type OldRelease = typeof oldRelease;

/** Turns the mode on in the command line, and in a node like its setting `compatibility`. */
export const compatibilityVariable = 'OPENGSLB_COMPATIBILITY';

/** With this header and value, a client receives the current words from every node. */
export const compatibilityHeader = 'opengslb-compatibility';
export const noCompatibility = 'none';
