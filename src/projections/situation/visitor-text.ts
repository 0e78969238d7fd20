/** The sentences about what visitors get (`service.ts`). Messages, `status` and the dashboard all use them, and no code reads them. */

import { familyOf } from '../answers/address-family.ts';
import { outlierOf } from '../outliers/comparisons.ts';
import { passesAllOn } from '../outliers/passed-requests.ts';
import { firstThree } from '../problems/words.ts';
import type { State } from '../state.ts';
import { familyNames } from './failed-servers.ts';
import { type HostWords, hostWordsOf, shortened } from './host-words.ts';
import { namesMax } from './kinds.ts';
import { type Reason, reasons, type Service } from './service.ts';

interface Parts {
  /** Selects the verb for one name or for several. */
  verb(one: string, several: string): string;
  readonly blamed: string;
  readonly served: string;
  readonly first: Service;
  /** Whether a served address is held as an outlier, so that visitors have only just returned to it. */
  readonly hasReturned: boolean;
  /** Whether the blamed addresses pass all failed requests to another host. */
  readonly isPassedOn: boolean;
}

/** The first text continues the names, and the second one "Visitors". */
const sentences: Readonly<Record<Reason, (parts: Parts) => readonly [route: string, visitors: string]>> = {
  unwritten: ({ verb, blamed, first }) => [
    `${first.isCertain ? verb('still goes', 'still go') : 'may still go'} to ${blamed}`,
    `${errors(first)} until all nameservers of the DNS provider have the change`,
  ],
  fallback: ({ verb }) => [`${verb('has', 'have')} no working server left`, 'are sent to the fallback address (fallback_cname)'],
  failed: ({ verb, blamed, first }) =>
    first.isDown && !first.hasSpare
      ? [`${verb('has', 'have')} no working server left`, errors(first)]
      : [`still ${verb('goes', 'go')} to ${blamed}`, `${errors(first)} there`],
  'no-address': ({ verb, first }) =>
    first.served.length === 0
      ? [`${verb('has', 'have')} no working server left`, 'get errors, because DNS has no address for them']
      : [`${verb('has', 'have')} no working server for some regions`, 'get errors in these regions'],
  fault: ({ verb }) => [`${verb('fails', 'fail')} for another reason than a server`, 'get errors'],
  errors: ({ verb, served, blamed, first }) => [`${verb('goes', 'go')} to ${served}`, `${errors(first)} or delays on ${blamed}`],
  'no-ipv4': ({ verb, served }) => [`${verb('goes', 'go')} to ${served}`, 'who have only IPv4 get errors'],
  'manual-record': ({ verb, served }) => [
    `${verb('has', 'have')} no working server left`,
    `go to ${served}, which was set by hand and has no check`,
  ],
  frozen: ({ verb, blamed }) => [`still ${verb('goes', 'go')} to ${blamed}, whose checks fail during a freeze`, 'may get errors there'],
  'stopped-log': ({ verb, blamed }) => [
    `${verb('goes', 'go')} to ${blamed}, whose access log has stopped`,
    'may get errors there, as with a full disk',
  ],
  unchecked: ({ verb }) => [`${verb('has', 'have')} servers that are not checked`, 'may be sent to dead servers'],
  passed: ({ verb, blamed }) => [`${verb('goes', 'go')} to ${blamed}, which passes failed requests on`, 'are served by another host'],
  drained: ({ verb, served }) => [
    `now ${verb('goes', 'go')} to ${served}, which is drained but still works`,
    'are served there, so do not stop it',
  ],
  left: ({ verb, served, blamed, first, isPassedOn }) => [
    `now ${verb('goes', 'go')} to ${served}`,
    `${areServed(first)} there, ${isPassedOn ? `and ${blamed} passes its requests on` : 'after a short interruption'}`,
  ],
  held: ({ verb, served, blamed, first }) => [
    `now ${verb('goes', 'go')} to ${served}`,
    `${areServed(first)} there, and return when ${blamed} has worked for some minutes`,
  ],
  reached: ({ verb }) => [`${verb('keeps its', 'keep their')} last healthy addresses, which work`, 'are not affected'],
  none: ({ verb, served, first, hasReturned }) =>
    first.hasSpare
      ? [`${verb('goes', 'go')} to ${served}`, `${areServed(first)}${first.blamed.length > 0 ? ', unless they have only IPv6' : ''}`]
      : [
          `${hasReturned ? verb('returns to', 'return to') : verb('stays on', 'stay on')} ${served}, with no standby left`,
          `${areServed(first)} there`,
        ],
};

const errors = ({ isCertain }: Service): string => (isCertain ? 'get errors' : 'may get errors');
const areServed = ({ isCertain }: Service): string => (isCertain ? 'are served' : 'are probably served');

export const asText = (parts: readonly string[]): string => parts.map((sentence) => `${sentence}.`).join(' ');

/**
 * Two sentences for each of the worst groups of names. Only a few names are told apart by their hosts, so that thousands need no more.
 * `isSample`: there are further names, which were not judged.
 */
export function visitorSentences(state: State, services: readonly Service[], { groupsMax = 3, isSample = false } = {}): readonly string[] {
  const keyOf = ({ reason, isDown, hasSpare, served, blamed }: Service) =>
    `${reason} ${isDown} ${hasSpare} ${services.length > namesMax ? '' : [served, blamed]}`;
  const groups = [...Map.groupBy(services, (each) => keyOf(each)).values()] as [Service, ...Service[]][];
  groups.sort(([a], [b]) => Number(b.isDown) - Number(a.isDown) || reasons.indexOf(a.reason) - reasons.indexOf(b.reason));
  return groups.slice(0, groupsMax).flatMap((group) => {
    const examples = group.slice(0, namesMax);
    const hosts = hostWordsOf(
      state,
      examples.map(({ name }) => name),
    );
    const [route, visitors] = sentences[group[0].reason]({
      verb: (one, several) => (group.length === 1 ? one : several),
      blamed: hosts.listed(examples.flatMap((each) => each.blamed)) ?? 'several servers',
      served: `${hosts.listed(examples.flatMap((each) => each.served)) ?? 'other servers'}${familyNote(group[0], hosts)}`,
      first: group[0],
      isPassedOn: examples.every(({ name, blamed }) => blamed.every((address) => passesAllOn(state, name, address))),
      hasReturned: group[0].served.some((address) => outlierOf(state, group[0].name, address) !== undefined),
    });
    const count = `${group.length}${isSample ? ' or more' : ''} names`;
    const names = group.length > 3 ? count : firstThree(group.map(({ name }) => shortened(name, 60)));
    return [`${names} ${route}`, `${groups.length > 1 ? `Visitors of ${names}` : 'Visitors'} ${visitors}`];
  });
}

export const visitorText = (...all: Parameters<typeof visitorSentences>): string => asText(visitorSentences(...all));

/** A host that has failed may still have visitors at its other address, and a name may have lost a whole family. */
function familyNote({ served, blamed }: Service, hosts: HostWords): string {
  const families = new Set(served.map(familyOf));
  const [only] = families;
  if (only !== undefined && families.size === 1 && blamed.some((address) => familyOf(address) !== only))
    return ` (only by ${familyNames[only]})`;
  const left = new Set(blamed.flatMap((address) => (served.includes(address) ? [] : hosts.nameAt(address))));
  const kept = served.find((address) => left.has(hosts.nameAt(address)));
  return kept === undefined ? '' : ` (${hosts.nameAt(kept)} only by ${familyNames[familyOf(kept)]})`;
}
