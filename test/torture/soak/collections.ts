/**
 * The collections of a node that grow with events, and the edits that let each of them reach its limit within minutes. The program has
 * no setting for this: the process of a soak edits the sources while it loads them, and fails if a text is not there exactly once.
 */

interface Collection {
  /** Below `src`. */
  readonly file: string;
  /** The beginning of a statement. The collection is at its limit if that runs while `when` holds. */
  readonly dropsAt: string;
  readonly when?: string;
}

export interface Edit {
  readonly file: string;
  readonly from: string;
  readonly to: string;
}

/** All lowered periods divide this one, so the heap rises and falls with it. */
export const cycleMinutes = 2;

export const collections: Readonly<Record<string, Collection>> = {
  'last changes': { file: 'projections/intent/intent.ts', dropsAt: 'return { clock, changes: all', when: 'all.length > listedChangesMax' },
  'subjects and tombstones': { file: 'commands/intent/intent-size.ts', dropsAt: "return { rejected: 'too-many-changes'" },
  'idempotency keys': { file: 'projections/timers.ts', dropsAt: 'executedCommands.delete(key);' },
  'texts of endpoints': { file: 'base/memoize.ts', dropsAt: 'if (count === resultsMax) return', when: 'count === resultsMax' },
  'events and checkpoints': { file: 'engine/retention.ts', dropsAt: 'await log.deleteBefore(beginning.position);' },
  'stored changes': { file: 'history/changes/change-store.ts', dropsAt: 'surplus.push(file);' },
  'security events': {
    file: 'engine/audit/security-events.ts',
    dropsAt: 'if (size >= bytesMax) await files.promises.rename(',
    when: 'size >= bytesMax',
  },
  availability: { file: 'history/availability/live-availability.ts', dropsAt: 'earlier = [recorder.record];' },
  'routine spans': {
    file: 'history/changes/routine-spans.ts',
    dropsAt: 'since = before + 1;',
    when: 'spans.length === spansMax && spans.at(-1)?.to === before',
  },
  'recorded traffic': {
    file: 'history/traffic/compaction.ts',
    dropsAt: 'if (next === undefined) return files.remove(',
    when: 'next === undefined && files.list().some((chunk) => chunk.level === level && chunk.from + lengthMs <= end - keptMs)',
  },
  'recent queries': {
    file: 'dns/server/recent-queries.ts',
    dropsAt: 'for (const [key, { counts }] of replaced) if (sumOf(counts) === 0) replaced.delete(key);',
    when: '[...replaced.values()].some(({ counts }) => sumOf(counts) === 0)',
  },
  'changes for streams': { file: 'api/stream/changes.ts', dropsAt: 'frames = frames.slice(removed);' },
  'notified causes': {
    file: 'outputs/notifications/sent-causes.ts',
    dropsAt: 'for (const record of sent.values()) if (isExpired(record, now)) sent.delete(record.key);',
    when: '[...sent.values()].some((record) => isExpired(record, now))',
  },
  'clients of the API': {
    file: 'api/http/rate-limit.ts',
    dropsAt: 'if (buckets.size > requestAddressesMax && longestAgo !== undefined) buckets.delete(longestAgo);',
    when: 'buckets.size > requestAddressesMax',
  },
};

/** The file, the text before the value, the value, and the lowered one. */
const limits = [
  ['projections/intent/intent.ts', 'listedChangesMax = ', '1_000', '30'],
  ['commands/intent/intent-size.ts', 'subjectsMax: ', '100_000', '30'],
  ['projections/executed-commands.ts', 'rememberedMs = ', '24 * 60 * 60 * 1000', '120_000'],
  ['projections/servers/endpoint.ts', 'cachedTextsMax = ', '10_000', '40'],
  ['engine/retention.ts', 'last.at >= ', 'dayMs', '119_000'],
  ['engine/audit/security-events.ts', 'fileBytesMax = ', '4 * 1024 * 1024', '1024'],
  ['history/availability/live-availability.ts', 'recordSizeMax = ', '200_000', '30'],
  ['history/changes/routine-spans.ts', 'spansMax = ', '1_000', '5'],
  ['history/changes/routine-spans.ts', 'eventsMin = ', 'skippedEventsMin', '10'],
  ['history/traffic/traffic-files.ts', "'minute', lengthMs: minuteMs, stepMs: finestStepMs, keptMs: ", '2 * hourMs', '2 * minuteMs'],
  [
    'history/traffic/traffic-files.ts',
    "'hour', ",
    'lengthMs: hourMs, stepMs: 5 * minuteMs, keptMs: 2 * dayMs',
    'lengthMs: 2 * minuteMs, stepMs: minuteMs, keptMs: 2 * minuteMs',
  ],
  [
    'history/traffic/traffic-files.ts',
    "'day', ",
    'lengthMs: dayMs, stepMs: hourMs, keptMs: 35 * dayMs',
    'lengthMs: 2 * minuteMs, stepMs: minuteMs, keptMs: 2 * minuteMs',
  ],
  ['api/http/limits.ts', 'streamChangesBytesMax: ', '8 * 1024 * 1024', '16 * 1024'],
  ['api/http/limits.ts', 'requestAddressesMax: ', '10_000', '10'],
  ['outputs/notifications/sent-causes.ts', 'expiryMs: ', '86_400_000', '40_000'],
  ['dns/server/recent-queries.ts', 'sliceMs = ', '30_000', '10_000'],
  // The world keeps the output of each process, and deleted files until their folder is synced.
  ['simulation/world/disk/volume.ts', 'journalMax = ', '1000', '5'],
  ['simulation/world/standard-streams.ts', 'keptBytes = ', '1024 * 1024', '2048'],
] as const;

/** The sources send the name of a collection to this channel each time that it is at its limit. */
export const channelName = 'soak:limit';

function reportOf([name, { file, dropsAt, when = 'true' }]: readonly [string, Collection]): Edit {
  const channel = `process.getBuiltinModule('node:diagnostics_channel').channel('${channelName}')`;
  return { file, from: dropsAt, to: `if (${when}) ${channel}.publish('${name}'); ${dropsAt}` };
}

export const edits: readonly Edit[] = [
  ...limits.map(([file, before, value, lowered]) => ({ file, from: `${before}${value}`, to: `${before}${lowered}` })),
  ...Object.entries(collections).map(reportOf),
];
