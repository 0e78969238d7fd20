/** Finds out what the policy of a nameserver allows the TSIG key, without a change of the zone. */

import { types } from '../../../dns/protocol/codes.ts';
import { nameOf } from '../../../dns/protocol/names.ts';
import { textRdata } from '../../../dns/protocol/rdata.ts';
import { opcodes, rcodes } from '../../../dns/update/message.ts';
import type { DnsUpdateSettings } from '../../../events/settings/publishers.ts';
import { notesName } from '../records/notes.ts';
import type { RecordSet } from '../records/record-target.ts';
import { DnsUpdateError, ZoneRefusal } from './dns-update-error.ts';
import { type NameUpdate, oneOf, updateRecordOf, withoutRecord } from './name-updates.ts';
import type { Nameserver } from './nameserver.ts';

/** Data that no real record has. */
const absentRdata = { A: Buffer.alloc(4), AAAA: Buffer.alloc(16), TXT: textRdata('opengslb-trial') };

export function keyPolicy(server: Nameserver, { zone, owner }: Pick<DnsUpdateSettings, 'zone' | 'owner'>, timeoutMs: number) {
  /** Deletes a record that does not exist: the nameserver applies its policy, and changes nothing. */
  async function mayChange(name: string, type: keyof typeof absentRdata, signal: AbortSignal): Promise<boolean> {
    const updates = [withoutRecord(updateRecordOf(nameOf(name)!, types[type], absentRdata[type]))];
    const request = { opcode: opcodes.update, name: nameOf(zone)!, type: types.SOA, updates };
    try {
      return (await server.sendOnce(request, { timeoutMs, signal })).rcode === rcodes.NOERROR;
    } catch (error) {
      // Knot DNS responds to a denied type as to an unknown key.
      if (error instanceof DnsUpdateError && error.isUnauthorized) return false;
      throw error;
    }
  }

  /** A key may be limited to some names or types. The refusal of one name must then not block the failover of the others. */
  async function withCause(error: unknown, names: readonly NameUpdate[], signal: AbortSignal): Promise<unknown> {
    if (!(error instanceof DnsUpdateError) || !error.isUnauthorized) return error;
    const alias = names.find(({ updates }) => updates.some(({ type }) => type === types.CNAME))?.name;
    if (!(await mayChange(notesName(zone, owner), 'TXT', signal).catch(() => false))) return asZoneRefusal(error, signal);
    return alias === undefined ? namesRefused(names, error) : aliasRefused(alias, error);
  }

  /** A signed answer to a query proves that the nameserver has the zone, and accepts the key. */
  async function acceptsKey(signal: AbortSignal): Promise<boolean> {
    const request = { opcode: opcodes.query, name: nameOf(zone)!, type: types.SOA };
    const response = await server.sendOnce(request, { timeoutMs, signal }).catch(() => undefined);
    return response?.rcode === rcodes.NOERROR;
  }

  /** For the error of an update that the content of the update does not explain. */
  async function asZoneRefusal(error: unknown, signal: AbortSignal): Promise<unknown> {
    if (!(error instanceof DnsUpdateError) || !error.isUnauthorized) return error;
    return (await acceptsKey(signal)) ? updatesRefused(server.name, zone) : error;
  }

  /** A key may be limited to the published names, so one of them is tried too. A frozen zone of Knot DNS queues updates without a response. */
  async function tryWrite(owned: Pick<RecordSet, 'name' | 'type'> | undefined, signal: AbortSignal): Promise<void> {
    const note = { name: notesName(zone, owner), type: 'TXT' } as const;
    for (const { name, type } of [note, owned ?? note]) if (await mayChange(name, type, signal).catch(() => false)) return;
    if (await acceptsKey(signal)) throw updatesRefused(server.name, zone);
    throw new DnsUpdateError(
      'dns-update-failed',
      `nameserver ${server.name} did not execute a trial update of ${zone}`,
      'check that it runs',
    );
  }

  async function warnings(signal: AbortSignal): Promise<readonly string[]> {
    const denied: string[] = [];
    for (const type of ['A', 'AAAA'] as const) if (!(await mayChange(`opengslb-trial.${zone}`, type, signal))) denied.push(type);
    if (denied.length === 0) return [];
    return [
      `the key may not change ${denied.join(' and ')} records in all of ${zone}. Allow that for the names that you add, ${policyPlaces}`,
    ];
  }

  return { withCause, asZoneRefusal, tryWrite, warnings };
}

const policyPlaces = 'in update-policy of BIND, or in the acl of Knot DNS';

const updatesRefused = (server: string, zone: string) =>
  new ZoneRefusal(
    `the zone ${zone} is frozen or closed for updates: nameserver ${server} accepts the key, but refuses every update`,
    'thaw the zone with rndc thaw or knotc zone-thaw. Otherwise check that this nameserver is the primary, and allow updates for the key: BIND needs update-policy or allow-update, Knot DNS an acl with action: [transfer, update], PowerDNS dnsupdate=yes and the metadata TSIG-ALLOW-DNSUPDATE',
  );

function aliasRefused(name: string, { message }: DnsUpdateError): DnsUpdateError {
  const remedy = 'allow the type CNAME for the TSIG key: in update-policy of BIND, or in update-type of Knot DNS';
  return new DnsUpdateError('dns-update-change-invalid', `the CNAME record of ${name} cannot be changed: ${message}`, remedy, true);
}

function namesRefused(names: readonly NameUpdate[], { code, message }: DnsUpdateError): DnsUpdateError {
  const remedy = `allow its addresses and the TXT records below _opengslb-a and _opengslb-aaaa for the TSIG key, ${policyPlaces}`;
  return new DnsUpdateError(code, `the key may not change ${oneOf(names)}: ${message}`, remedy, true);
}
