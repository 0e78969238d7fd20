/** The entries of the messages `requests` and `request-names`. They contain nothing that a client has sent. */
import { networkGroups, requestFindings, type SuccessShares } from '../../events/health/requests.ts';
import { truncateTextToBytes } from '../../platform/truncate-text.ts';
import { identityLimits } from './limits.ts';
import {
  boolean,
  bytes,
  type Field,
  integer,
  invalid,
  listOf,
  nullable,
  oneOf,
  optional,
  service,
  text,
  type ValueOf,
  wireRecord,
} from './wire-fields.ts';

const accessLogsMax = 64;
export const loggedNamesMax = 1_000;

const count = integer(0, Number.MAX_SAFE_INTEGER);
const percent = integer(0, 100);

/** `no-checks`: the log used to show our own checks, and has stopped. `proxy`: all its clients have the address of a proxy or a CDN. */
const logStates = ['read', 'unreadable', 'not-understood', 'proxy', 'no-checks'] as const;

const pathBytesMax = 1_000;
export const sendablePath = (path: string): string => truncateTextToBytes(path.replace(/[\p{Cc}\p{Cs}]/gu, '?'), pathBytesMax);

/** `empty`: it has shown no check and no visitor since the agent opened it. `passed-check`: a check was lately passed to another host. */
const logSigns = ['empty', 'passed-check'] as const;
export type LogSign = (typeof logSigns)[number];

/** `reason` and `remedy`: null while it is `read`. */
const accessLog = wireRecord(
  { path: text(1, pathBytesMax), state: oneOf(logStates), reason: nullable(text(1, 500)), remedy: nullable(text(1, 500)) },
  { sign: optional(oneOf(logSigns)) },
);

/** See `RequestCounts` in `events/health/requests.ts`. */
const counts = wireRecord({
  spanMs: count,
  requests: count,
  errors: count,
  networks: count,
  failingNetworks: count,
  failedPercent: percent,
  lastingPercent: percent,
});

const group = integer(0, networkGroups - 1);
const groupAndPercent = bytes(0, 2 * networkGroups);

/** Two bytes for each group. */
const shares: Field<SuccessShares> = {
  write: (value) => Uint8Array.from(value.flat()),
  read(raw) {
    const all = groupAndPercent.read(raw);
    if (all === invalid || all.length % 2 !== 0) return invalid;
    const pairs = Array.from({ length: all.length / 2 }, (_, at): [number, number] => [all[2 * at] as number, all[2 * at + 1] as number]);
    return pairs.every(([own, share]) => own < networkGroups && share <= 100) ? pairs : invalid;
  },
};

/**
 * `name`: null for the lines without a host name. The totals are those since the start of the agent. The added fields are those of
 * `ServerRequests`.
 */
const nameRequests = wireRecord(
  { name: nullable(service), isProxied: boolean, requestsTotal: count, errorsTotal: count, counts },
  {
    successes: optional(wireRecord({ shares, visitors: listOf(group, networkGroups), usualPercent: percent })),
    finding: optional(oneOf(requestFindings)),
    unserved: optional(counts),
    passed: optional(wireRecord({ served: count, lost: count, agoMs: count })),
    servesPassed: optional(boolean),
  },
);
export type NameRequests = ValueOf<typeof nameRequests>;

/** Successes take up to 400 bytes for each name, so only so many names have them, and a report always fits a message. */
export const namesWithSuccessesMax = 250;

/** A complete report. `namesDigest`: of the last `request-names` of the receiver; empty: there was none. */
export const requestsFields = {
  namesDigest: text(0, 16),
  logs: listOf(accessLog, accessLogsMax),
  names: listOf(nameRequests, loggedNamesMax + 1),
};

const word = text(1, 253);
const wordsMax = 16;

/**
 * `hostNames`: under these, a log may have the requests of the name; `*.` is a wildcard. `checkMarks`: by these, the agent recognizes
 * checks in lines without our own User-Agent (`checkMarksOf` in `inputs/access-logs/own-checks.ts`).
 */
const servedName = wireRecord({ name: service, hostNames: listOf(word, wordsMax) }, { checkMarks: optional(listOf(word, wordsMax)) });
type ServedName = ValueOf<typeof servedName>;

/** Omits what a message cannot hold, because users write these texts. */
export function sendableNames(names: readonly ServedName[]): readonly ServedName[] {
  const sendable = (words: readonly string[] = []) => words.filter((each) => word.read(each) !== invalid).slice(0, wordsMax);
  let size = 1_024;
  return names
    .slice(0, loggedNamesMax)
    .map(({ name, hostNames, checkMarks }) => ({ name, hostNames: sendable(hostNames), checkMarks: sendable(checkMarks) }))
    .filter((entry) => (size += Buffer.byteLength(JSON.stringify(entry))) <= identityLimits.messageBytesMax);
}

/** The names that the host of the agent serves. */
export const requestNamesFields = {
  digest: text(16, 16),
  names: listOf(servedName, loggedNamesMax),
};
