/** Laws 5 and 6 for what is no load-balanced name: static records, and the keys of zones. */
import type { RecordType } from 'dns-packet';
import type { Recipient } from '../laws.ts';
import type { Outlook } from '../ledger.ts';
import { type Ask, anyClient } from '../responses.ts';
import type { Observation, Sources } from '../sources.ts';

const keysOf = (ask: Ask, zone: string): readonly string[] => ask(zone, 'DNSKEY', anyClient, 1).data;

/** Each record set that people have changed, with a function that reads its data. */
function recordsOf({ ledger }: Sources) {
  return ledger.subjects('record').flatMap((subject) => {
    const [name = '', type = ''] = subject.name.split(' ');
    const read = (ask: Ask): string => ask(name, type as RecordType, anyClient, 1).data.join(' ');
    // A load-balanced name rejects such a record.
    const isStatic = ledger.subjects('domain', name).length === 0 && ['A', 'AAAA', 'CNAME', 'TXT'].includes(type);
    return isStatic ? { subject, name, type, read } : [];
  });
}

export function checkRecords(sources: Sources, { serving }: Observation, outlook: Outlook, recipient: Recipient): void {
  const { ledger } = sources;
  for (const { subject, name, type, read } of recordsOf(sources)) {
    for (const [overwatch, ask] of serving) {
      const [data, values] = [read(ask), ledger.readerOf(overwatch, outlook).possible('record', '', subject.name)];
      // The configuration or a wildcard may have the name too, so any data is right without a change.
      const isRight = values.includes(data) || (values.includes(undefined) && !ledger.valuesOf(subject).includes(data));
      const reason = `the ${type} record is ${data || 'missing'}, although the last change has ${values.map((value) => value ?? 'removed it').join(' or ')}`;
      recipient.resultsOf(overwatch, name).check('later-change-wins', !isRight && reason);
    }
  }
}

/** A resolver may get the keys from one overwatch, and a signature from another. `zones` has the keys that have signed each zone so far. */
export function checkKeys({ truth, findings }: Sources, { serving }: Observation, zones: ReadonlyMap<string, Set<string>>): void {
  for (const [zone, haveSigned] of truth.arePeers ? zones : []) {
    for (const [overwatch, ask] of serving) {
      const results = findings.resultsOf(overwatch, zone);
      const { signers, data: soa } = ask(zone, 'SOA', anyClient, 1);
      for (const tag of signers) haveSigned.add(tag);
      if (truth.configuration.overwatch.dnssec.enabled && soa.length > 0)
        results.check('answer-validates', signers.length === 0 && 'it answers without a signature');
      if (keysOf(ask, zone).length > 1) results.reach('two keys in a zone');
      if (haveSigned.size > 1) results.reach('new key signs');
      for (const [other, askOther] of serving) {
        const keys = keysOf(askOther, zone);
        if (signers.length === 0 || keys.length === 0 || (other !== overwatch && !truth.areLinked(other, overwatch))) continue;
        const reason = `it signs with the key ${signers.join(', ')}, which ${other} does not publish`;
        results.check('signing-key-is-published', !signers.some((tag) => keys.includes(tag)) && reason);
      }
    }
  }
}

/** At rest, linked overwatches have the same records and keys. */
export function checkZoneAgreement(sources: Sources, { serving }: Observation, zones: readonly string[]): void {
  const { truth, rest } = sources;
  const keys = zones.map((name) => ({ name, type: 'DNSKEY', read: (ask: Ask) => keysOf(ask, name).join(' ') }));
  for (const { name, type, read } of [...recordsOf(sources), ...keys]) {
    for (const [one, ask] of serving) {
      for (const [other, askOther] of serving) {
        if (one >= other || !truth.areLinked(one, other) || [one, other].some(truth.hasDiskFault)) continue;
        const [own, theirs] = [read(ask), read(askOther)];
        const reason = `its ${type} records are ${own || 'missing'}, and ${theirs || 'missing'} on ${other}, although they reach each other`;
        rest.held.resultsOf(one, name).check('overwatches-agree', own !== theirs && reason);
      }
    }
  }
}
