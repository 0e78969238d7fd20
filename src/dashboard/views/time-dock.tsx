/**
 * The time of the whole page: a slider over the recorded period with a mark for each change, and playback. At its end the page is live.
 */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { type Entry, markOfEffect } from '../parts/causes.ts';
import { useDashboard } from '../parts/dashboard-context.ts';
import { clockText, dayText, durationText, momentText } from '../parts/time-text.ts';

const minuteMs = 60_000;
/** Lengths of the period that the slider covers. */
const lengths = [
  ['15 min', 15 * minuteMs],
  ['1 h', 60 * minuteMs],
  ['6 h', 360 * minuteMs],
  ['24 h', 1_440 * minuteMs],
  ['7 d', 10_080 * minuteMs],
  ['all', Number.POSITIVE_INFINITY],
] as const;
const speeds = [1, 10, 60] as const;
const frameMs = 250;
const steps = 2_000;

export function TimeDock() {
  const { source, address, period, open } = useDashboard();
  const { length, setLength } = period;
  // The period of a node is loaded only from time to time, so a link may name a later moment.
  const to = source.live === undefined ? period.to : Math.max(period.to, Math.min(address.at ?? 0, source.live.now()));
  const [speed, setSpeed] = useState<number>();
  // A moment that a link names may be before the chosen period.
  const first = Math.min(period.from, address.at ?? period.from);
  const entries = period.timeline?.entries ?? [];
  const at = Math.min(address.at ?? to, to);

  const move = (moment: number) => open({ at: moment >= to ? undefined : Math.max(moment, first) }, true);
  usePlayback(speed, at, to, move, () => setSpeed(undefined));

  const times = useMemo(() => entries.map((entry) => Date.parse(entry.at)), [entries]);
  const previous = times.findLast((time) => time < at);
  const next = address.at === undefined ? undefined : times.find((time) => time > at);
  const isLive = address.at === undefined;
  return (
    <section class="dock" aria-label="Time">
      <div class="controls">
        <Step text="Previous change" sign="‹" at={previous} />
        <Step text="Next change" sign="›" at={next} />
        <fieldset>
          <legend>Play</legend>
          {speeds.map((each) => (
            <button
              type="button"
              key={each}
              aria-pressed={speed === each}
              disabled={isLive}
              onClick={() => setSpeed(speed === each ? undefined : each)}
            >
              {each}×
            </button>
          ))}
        </fieldset>
        <output class={isLive ? 'now' : 'past'} aria-live="off">
          <b>{isLive && source.live !== undefined ? 'Live' : clockText(at)}</b>
          <span>{placeText(at, to, source.live !== undefined)}</span>
        </output>
        <button type="button" disabled={isLive} onClick={() => open({ at: undefined })}>
          {source.live === undefined ? 'Go to the end' : 'Go live'}
        </button>
        <label class="length">
          Period
          <select value={String(length)} onChange={({ currentTarget }) => setLength(Number(currentTarget.value))}>
            {lengths.map(([text, ms]) => (
              <option key={text} value={String(ms)}>
                {text}
              </option>
            ))}
          </select>
        </label>
      </div>
      <div class="rail">
        <Marks entries={entries} from={first} to={to} />
        <input
          type="range"
          aria-label="Moment that the page shows"
          aria-valuetext={isLive ? 'now' : `${dayText(at)} ${clockText(at)}`}
          min={0}
          max={steps}
          // The last step is only for the live page: a slider that is already there cannot be moved to it.
          value={isLive || to === first ? steps : Math.min(steps - 1, Math.round(((at - first) / (to - first)) * steps))}
          onInput={({ currentTarget }) => {
            const step = Number(currentTarget.value);
            move(step === steps ? to : first + (step / steps) * (to - first));
          }}
        />
        <span class="ends">
          <time>{momentText(first, to)}</time>
          <time>{clockText(to)}</time>
        </span>
      </div>
    </section>
  );
}

/**
 * | source    | moment | text                             |
 * |-----------|--------|----------------------------------|
 * | node      | now    | its time                         |
 * | node      | past   | 23 Dec, 4 min ago                |
 * | recording | end    | end of the recording             |
 * | recording | past   | 23 Dec, 4 min before the end     |
 */
function placeText(at: number, to: number, isNode: boolean): string {
  if (at === to) return isNode ? `${clockText(to)} UTC` : 'end of the recording';
  return `${dayText(at)}, ${durationText(to - at)} ${isNode ? 'ago' : 'before the end'}`;
}

/** Narrow screens show only the sign. */
function Step({ text, sign, at }: { readonly text: string; readonly sign: string; readonly at: number | undefined }) {
  const { open } = useDashboard();
  return (
    <button type="button" class="step" aria-label={text} disabled={at === undefined} onClick={() => open({ at })}>
      <b aria-hidden="true">{sign}</b> <span>{text}</span>
    </button>
  );
}

function usePlayback(speed: number | undefined, at: number, to: number, move: (at: number) => void, onEnd: () => void): void {
  useEffect(() => {
    if (speed === undefined) return;
    const timer = setTimeout(() => {
      const next = at + frameMs * speed;
      if (next >= to) onEnd();
      move(next);
    }, frameMs);
    return () => clearTimeout(timer);
  }, [speed, at]);
}

/** A line for each change: red where a service has no healthy server afterwards. None if all events have the same time. */
function Marks({ entries, from, to }: { readonly entries: readonly Entry[]; readonly from: number; readonly to: number }) {
  return (
    <svg viewBox="0 0 1000 24" preserveAspectRatio="none" aria-hidden="true">
      {entries.map((entry, index) => {
        const x = ((Date.parse(entry.at) - from) / (to - from)) * 1_000;
        return !(x >= 0) ? null : (
          <path
            key={`${entry.at} ${index}`}
            d={`M${x.toFixed(1)} 4v16`}
            class={entry.kind === 'answer' ? markOfEffect(entry)[0] : 'request'}
          />
        );
      })}
    </svg>
  );
}
