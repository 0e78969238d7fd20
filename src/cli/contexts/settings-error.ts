/** Errors in the selection of nodes. Separate from the settings, so that displaying an error does not load them. */
import { ProgramError } from '../../base/program-error.ts';

/** An invalid flag or environment variable. */
export class SettingsError extends ProgramError {}
