/** New zones that are built while the previous ones are still served, together with the current answers. */

import type { Steps } from '../../base/steps.ts';
import type { ServiceAnswer } from '../../projections/answers/answers.ts';
import { type AnswerSource, zoneDnssec } from '../authority/records-at.ts';
import type { Name } from '../protocol/names.ts';
import { loadBalancedName, type ZoneSet } from '../zones/zone.ts';
import { createTableContents, type TableContents, type TableContentsOptions } from './contents/table-contents.ts';

export interface PendingZones {
  readonly view: AnswerSource;
  readonly contents: TableContents;
  /** Answers of services that only the new zones contain. */
  readonly kept: Map<string, ServiceAnswer>;
  /** Builds everything, one name per step. */
  readonly steps: Steps<void>;
  /** After all steps: services of `source` without a name in the new zones. */
  readonly gone: readonly string[];
}

export function preparePendingZones(
  zones: ZoneSet,
  source: AnswerSource,
  kept: Map<string, ServiceAnswer>,
  options: TableContentsOptions,
  previous?: TableContents,
): PendingZones {
  const view: AnswerSource = {
    zones,
    get clients() {
      return source.clients;
    },
    answerOf: (service) => kept.get(service) ?? source.answerOf(service),
    serialOf: (zone) => source.serialOf(zone),
    dnssec: dnssecWithFixedKeyState({ dnssec: source.dnssec, zones }, () => view),
  };
  const contents = createTableContents(view, options);
  const gone: string[] = [];
  function* steps(): Steps<void> {
    yield* contents.build(previous);
    for (const { nodes } of source.zones.zones.values()) {
      for (const { service } of nodes.values()) {
        if (service !== undefined && loadBalancedName(zones, service) === undefined) gone.push(service);
        yield;
      }
    }
  }
  return { view, contents, kept, steps: steps(), gone };
}

/*
 * Which zones wait for a key is fixed when a build starts: they are answered with SERVFAIL until the next build, which the
 * key triggers. A half-signed zone would have denials that contradict its answers.
 */

/** `view` provides the types at names; keys are read from `dnssec`, as they are now. */
function dnssecWithFixedKeyState(
  { dnssec, zones }: Pick<AnswerSource, 'dnssec' | 'zones'>,
  view: () => AnswerSource,
): AnswerSource['dnssec'] {
  if (dnssec === undefined) return undefined;
  const waiting = new Set<Name>([...zones.zones.values()].filter((zone) => dnssec.waitsForKey(zone)).map(({ apex }) => apex));
  return zoneDnssec(
    {
      signingOf: (zone) => (waiting.has(zone.apex) ? undefined : dnssec.signingOf(zone)),
      signatures: dnssec,
      waitsForKey: (zone) => waiting.has(zone.apex),
    },
    view,
  );
}

/** The same source with the fixed key state. */
export function withFixedKeyState(source: AnswerSource): AnswerSource {
  const view: AnswerSource = {
    get zones() {
      return source.zones;
    },
    get clients() {
      return source.clients;
    },
    answerOf: (service) => source.answerOf(service),
    serialOf: (zone) => source.serialOf(zone),
    dnssec: dnssecWithFixedKeyState(source, () => view),
  };
  return view;
}
