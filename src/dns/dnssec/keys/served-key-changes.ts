/**
 * Computes since when DNS answers reflect a stage of a key rotation. The event of a key is recorded first; compiling and signing
 * the answers follows, and takes seconds for many names. Caches hold the previous records until then, so a waiting period begins
 * when the new answers are served, not at the event.
 *
 *     event                                                answers reflect it
 *     since the start of this node, and published          since the publication
 *     since the start of this node, not published yet      not yet
 *     shortly before the start of this node                since the start: the node may have crashed before the publication
 *     before a long downtime                               since its end: a clock that was ahead may have feigned it
 *     earlier                                              since the event
 */

/** Upper limit for the time to build and sign a table. */
const buildMsMax = 600_000;

export interface ServedKeyChanges {
  /** An event about the zone's keys was applied. */
  changed(zone: string): void;
  /** Called when a build of all changes so far starts. The returned function is called with the time when the new table is served. */
  buildStarted(): (at: number) => void;
  /** For an event at `eventAt`; undefined: not yet. */
  servedSince(zone: string, eventAt: number): number | undefined;
}

/** `startedAt`: returns the time when this node started to serve DNS. `resumedAt`: the end of its last long downtime. */
export function createServedKeyChanges(startedAt: () => number, resumedAt: () => number): ServedKeyChanges {
  /** Number of changes per zone, and the latest served change. */
  const changes = new Map<string, number>();
  const servedChanges = new Map<string, { readonly change: number; readonly at: number }>();
  return {
    changed: (zone) => void changes.set(zone, (changes.get(zone) ?? 0) + 1),
    buildStarted() {
      const pending = [...changes].filter(([zone, change]) => servedChanges.get(zone)?.change !== change);
      return (at) => {
        for (const [zone, change] of pending) servedChanges.set(zone, { change, at });
      };
    },
    servedSince(zone, eventAt) {
      const change = changes.get(zone);
      const found = servedChanges.get(zone);
      if (change !== undefined) return found?.change === change ? Math.max(found.at, eventAt, resumedAt()) : undefined;
      const started = startedAt();
      return Math.max(started > eventAt && started - eventAt < buildMsMax ? started : eventAt, resumedAt());
    },
  };
}
