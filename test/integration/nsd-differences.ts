/**
 * Accepted differences between responses of this server and of NSD, with their extent. Any other difference
 * is a bug on one side. A row that never occurs is obsolete.
 */
import { types } from '../../src/dns/protocol/codes.ts';
import { dnsLimits } from '../../src/dns/protocol/limits.ts';
import type { Said } from './nsd-messages.ts';
import type { Question } from './nsd-zones.ts';

export interface Difference {
  readonly what: string;
  /** Whether these responses have this difference and no other. */
  readonly holds: (ours: Said, theirs: Said, question: Question) => boolean;
}

/** The different fields. */
function differing(ours: Said, theirs: Said): string {
  const keys = Object.keys(ours) as (keyof Said)[];
  return keys.filter((key) => String(ours[key]) !== String(theirs[key])).join();
}

const isWithin = (few: readonly string[], all: readonly string[]) => few.every((record) => all.includes(record));
const typeOf = (record: string) => record.split(' ')[2];
const ofType = (records: readonly string[], type: string) => records.filter((record) => typeOf(record) === type);
const isEmpty = ({ answer, authority, additional }: Said) => answer.length + authority.length + additional.length === 0;
const isOneRRset = (records: readonly string[]) => new Set(records.map(typeOf).filter((type) => type !== 'RRSIG')).size === 1;
/** All zones here have two labels, or are inside one that has. */
const zoneOf = (name: string) => name.toLowerCase().split('.').slice(-2).join('.');

export const differences: readonly Difference[] = [
  {
    // This server stops after the eighth, which limits the work for one query.
    what: 'more than eight aliases in a row',
    holds(ours, theirs) {
      if (ofType(ours.answer, 'CNAME').length !== dnsLimits.aliasesMax) return false;
      if (theirs.tc) return differing(ours, theirs) === 'tc,answer';
      return /^answer(,authority)?$/.test(differing(ours, theirs)) && isWithin(ours.answer, theirs.answer);
    },
  },
  {
    // This server sends it empty, because resolvers must not use a partial response (RFC 2181 section 9).
    what: 'a reply that is truncated',
    holds: (ours, theirs) => ours.tc && isEmpty(ours) && theirs.tc && /^(answer|authority|additional|,)+$/.test(differing(ours, theirs)),
  },
  {
    // This server sets TC, because a referral is useless without glue (RFC 9471).
    what: 'glue that does not fit',
    holds: (ours, theirs) =>
      ours.tc && isEmpty(ours) && !theirs.aa && differing(ours, theirs) === 'tc,authority' && ofType(theirs.authority, 'NS').length > 0,
  },
  {
    // This server sets TC, because a validator would treat a response without the proof as bogus.
    what: 'a proof that does not fit',
    holds: (ours, theirs, { dnssecOk }) =>
      dnssecOk &&
      ours.tc &&
      isEmpty(ours) &&
      differing(ours, theirs) === 'tc,answer,authority' &&
      ofType(theirs.authority, 'NSEC').length < 2,
  },
  {
    // Owner names are compressed only against the question and the zone, so that responses can be prepared in advance.
    what: 'a reply that fits where every name is compressed',
    holds: (ours, theirs) =>
      ours.tc && isEmpty(ours) && differing(ours, theirs) === 'tc,answer' && ofType(theirs.answer, 'CNAME').length > 1,
  },
  {
    // RFC 8482 allows any RRset. This server sends that of the lowest type, which is consistent with NSEC.
    what: '`ANY`',
    holds: (ours, theirs, { type }) =>
      type === types.ANY && /^answer(,additional)?$/.test(differing(ours, theirs)) && isOneRRset(ours.answer) && isOneRRset(theirs.answer),
  },
  {
    // This server sends only the signature of the NSEC, which keeps the response small.
    what: '`RRSIG` as a question',
    holds: (ours, theirs, { type }) =>
      type === types.RRSIG &&
      ours.answer.length === 1 &&
      (theirs.tc ? differing(ours, theirs) === 'tc,answer' : differing(ours, theirs) === 'answer' && isWithin(ours.answer, theirs.answer)),
  },
  {
    // This server sends them with the NS records, which saves the resolver a query.
    what: 'addresses of nameservers in another of our zones',
    holds(ours, theirs, { name }) {
      const more = ours.additional.filter((record) => !theirs.additional.includes(record));
      const isElsewhere = more.every((record) => zoneOf(record.split(' ')[0] as string) !== zoneOf(name));
      return differing(ours, theirs) === 'additional' && isWithin(theirs.additional, ours.additional) && isElsewhere;
    },
  },
];

/** Undefined: an unexpected difference. */
export function differenceBetween(ours: Said, theirs: Said, question: Question): Difference | 'none' | undefined {
  return differing(ours, theirs) === '' ? 'none' : differences.find(({ holds }) => holds(ours, theirs, question));
}
