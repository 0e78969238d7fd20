/**
 * The file of a start that could not apply before DNS opened. The running node judges it with all guards, keeps the accepted form of the
 * entries that they protect, and judges these again while their reason may end. A reload that applies ends all of this.
 *
 *     an entry was kept, because                           it is judged again
 *     a name of the file would lack working servers        for ten minutes, and later while that name has no healthy server
 *     the parent relies on it, or cannot be asked          after half its age, at least once an hour
 *     the node was too busy, or its disk failed            after each pause
 *     it does not fit the other kept entries               together with these
 *     of any other guard, as for a removed name            at the next reload or start
 *
 * The guards let anything replace servers that fail. Here the successor must pass, because nobody reads the result: a reboot of the
 * accepted servers would otherwise let a mistyped address in.
 */
import { hourMs, minuteMs } from '../base/values/duration.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { changedEntries } from '../inputs/configuration/reload/changed-entries.ts';
import { applyUnguardedEntries, type KeptEntries, type Objection } from '../inputs/configuration/reload/guarded-entries.ts';
import { lostSecretsIn } from '../inputs/configuration/reload/kept-secrets.ts';
import type { ActiveSecrets } from '../inputs/configuration/reload/reload.ts';
import { servedId } from '../inputs/configuration/reload/served-settings.ts';
import type { Clock } from '../platform/clock.ts';
import type { Logger } from '../platform/logger.ts';
import { answerOf, hasHealthyServer } from '../projections/answers/answers.ts';
import { hasPassedHere, healthOf } from '../projections/health/health.ts';
import type { KeptAtStart } from '../projections/problems/facts.ts';
import { serversOf } from '../projections/servers/registry.ts';
import type { State } from '../projections/state.ts';

const eagerMs = 10 * minuteMs;
const pauseMsMin = 5_000;

interface PendingOptions {
  readonly state: State;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly secrets: ActiveSecrets;
  /** Applies a configuration unless a guard objects. Each name in `mustPass` needs a server that passes its check. */
  readonly attempt: (configuration: Configuration, mustPass: ReadonlySet<string>) => Promise<Objection | undefined>;
  /** Called when the whole file applies. The caller then stops this. */
  readonly onApplied: () => void;
}

export interface PendingFile {
  /** Resolves when the file has been judged once. Never rejects. */
  judge(): Promise<void>;
  kept(): KeptAtStart;
  stop(): void;
}

export function followPendingFile(file: Configuration, options: PendingOptions): PendingFile {
  const { state, clock, logger, secrets, attempt, onApplied } = options;
  const startedAt = clock.now();
  const accepted = (): Configuration => state.configuration?.file.configuration ?? file;
  const inFile = new Set(file.domains.map(({ name }) => name));
  // The mixture of a large file takes long to validate.
  const pauseMs = pauseMsMin + inFile.size;
  let kept: KeptEntries = new Map();
  let shown: KeptAtStart = { entries: [], reasons: [], endangered: [], withoutSecrets: [], withoutProxy: [] };
  let parentsDueAt = 0;
  let isStopped = false;
  let cancel = (): void => {};

  function awaitedNames({ rejected, names = [] }: Objection): readonly string[] {
    return rejected === 'check-fails' || rejected === 'would-empty-service' ? names.filter((name) => inFile.has(name)) : [];
  }

  function isDue(objection: Objection): boolean {
    if (objection.rejected === 'parent') return clock.now() >= parentsDueAt;
    if (objection.rejected === 'too-many-commands' || objection.rejected === 'log-unavailable') return true;
    return awaitedNames(objection).some((name) => {
      const answer = answerOf(state, name);
      return clock.now() < startedAt + eagerMs || (answer !== undefined && !hasHealthyServer(answer));
    });
  }

  async function round(): Promise<void> {
    const skipped = new Map([...kept].filter(([, each]) => !isDue(each) && each.rejected !== 'configuration-inconsistent'));
    const mustPass = new Set(kept.size === 0 ? movedNames(file, state) : [...kept.values()].flatMap(awaitedNames));
    const next = await applyUnguardedEntries(changedEntries(file, accepted()), (each) => attempt(each, mustPass), skipped);
    if (isStopped) return;
    if ([...next].some(([label, { rejected }]) => rejected === 'parent' && !skipped.has(label)))
      parentsDueAt = clock.now() + Math.min((clock.now() - startedAt) / 2, hourMs);
    if (next.size === 0) return onApplied();
    const isNews = next.size !== kept.size;
    kept = next;
    const entries = [...kept.keys()];
    const reasons = [...new Set(Array.from(kept.values(), ({ error }) => error))];
    const endangered = [...new Set([...kept.values()].flatMap(awaitedNames))];
    shown = { entries, reasons, endangered, ...lostSecretsIn(accepted(), secrets.current) };
    if (!isNews) return;
    const [first] = kept.values();
    const toAccept = `opengslb config reload --force --reason TEXT; or start with --force, or with OPENGSLB_FORCE=${servedId(file)}`;
    const reason = reasons.slice(0, 10).join('; ');
    const fields = {
      count: entries.length,
      kept: entries.slice(0, 10),
      reason,
      remedy: first?.remedy,
      toAccept,
      ...(endangered.length > 0 && { endangered: endangered.slice(0, 10) }),
    };
    logger.error(fields, 'configuration rejected, serving the last accepted');
  }

  function watch(): void {
    if (isStopped) return;
    cancel = clock.schedule(clock.now() + pauseMs, () => ([...kept.values()].some(isDue) ? void judge() : watch()));
  }

  const judge = (): Promise<void> =>
    round().then(watch, (error: unknown) => {
      if (!isStopped) logger.error({ err: error }, 'cannot judge the configuration of the start');
    });

  return {
    judge,
    kept: () => shown,
    stop() {
      isStopped = true;
      cancel();
    },
  };
}

/** Returns the names whose servers have worked, and are all replaced by the file. */
function movedNames({ regions }: Configuration, { registry, health }: State): readonly string[] {
  const listed = Map.groupBy(
    regions.flatMap(({ servers }) => servers),
    ({ service }) => service,
  );
  return [...listed].flatMap(([name, successors]) => {
    const endpoints = new Set(successors.map(({ address, dns_name: dnsName, port }) => `${dnsName ?? address} ${port}`));
    const servers = [...serversOf(registry, name)];
    const areReplaced = servers.every(
      ({ source, address, dnsName, port }) => source === 'static' && !endpoints.has(`${dnsName ?? address} ${port}`),
    );
    return areReplaced && servers.some(({ address, port }) => hasPassedHere(healthOf(health, name, address, port))) ? name : [];
  });
}
