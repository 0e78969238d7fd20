/** What the steps of the conversion of one zone share: the choices of the user, and the list of findings. */
import type { Name } from '../../dns/protocol/names.ts';
import { escapedName } from '../../dns/zone-file/presentation.ts';
import type { Finding, SourceRecord, ZoneSource } from '../../dns/zone-file/zone-source.ts';

export interface ImportChoices {
  /** What becomes of records that Cloudflare proxies. Undefined: they stop the import. */
  readonly proxied?: 'omit' | 'publish' | undefined;
  readonly mergePolicies?: boolean | undefined;
  readonly keepDnskey?: boolean | undefined;
  /** These names and all below them are left out. */
  readonly skip?: readonly string[] | undefined;
}

export type Reason = Omit<Finding, 'line' | 'record'>;

export interface ZoneConversion {
  readonly source: ZoneSource;
  readonly choices: ImportChoices;
  /** The zones of all files of the import. */
  readonly zones: ReadonlySet<Name>;
  readonly findings: Finding[];
}

export const leftOut = (message: string, remedy: string): Reason => ({ action: 'left-out', message, remedy });
export const changed = (message: string, remedy: string): Reason => ({ action: 'changed', message, remedy });
export const routine = (reason: Reason): Reason => ({ ...reason, isRoutine: true });

export function addFinding({ findings }: ZoneConversion, { line, owner, type, aliasType }: SourceRecord, reason: Reason): void {
  findings.push({ line, record: `${escapedName(owner)} ${aliasType ?? type}`, ...reason });
}

/** A name in wire form ends with a zero byte, so the key is unambiguous. */
export const setKeyOf = ({ owner, type, aliasType = '' }: SourceRecord): string => `${owner}${type} ${aliasType}`;
