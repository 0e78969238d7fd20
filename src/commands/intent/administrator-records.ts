/**
 * The holder of a key in the DNSKEY records of a zone can sign any of its names, and the removal of a key that is in use makes the zone
 * bogus. So only an administrator changes these records. The rule judges entries, so it also holds for an undo.
 */
import type { Subject } from '../../projections/intent/intent.ts';
import type { Command, Rejection } from '../command.ts';

/** A command that changes nothing is rejected too, so that its result does not depend on the present keys. */
export function administratorOnly(command: Command, entries: readonly Subject[]): Rejection | undefined {
  const subjects = command.kind === 'setRecords' ? [{ section: 'record', name: `${command.owner} ${command.type}` }] : entries;
  const keys = subjects.find(({ section, name }) => section === 'record' && name.endsWith(' DNSKEY'));
  if (keys === undefined) return undefined;
  return {
    rejected: 'role-insufficient',
    error: `role admin required for record ${keys.name}: the holder of such a key can sign the whole zone`,
    remedy: 'use a token with role admin',
  };
}
