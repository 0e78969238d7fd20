/**
 * The time of the whole page: a slider over the recorded period with its outages and changes, and playback. At its end the page is live.
 */

import { useContext, useEffect, useMemo, useState } from 'preact/hooks';
import { minuteMs } from '../../base/values/duration.ts';
import type { Outage } from '../../history/availability/availability-shapes.ts';
import type { Entry } from '../parts/causes.ts';
import { Select } from '../parts/controls.tsx';
import { barBeginning, useDashboard } from '../parts/dashboard-context.ts';
import { useLoaded } from '../parts/loaded.ts';
import { SituationContext } from '../parts/situation.ts';
import { clockText, countText, dayText, fullTimeText, momentText, roundedDurationText, zoneText } from '../parts/time-text.ts';

/** Lengths of the period that the slider covers. */
const lengths = [
  ['15 min', 15 * minuteMs],
  ['1 h', 60 * minuteMs],
  ['6 h', 360 * minuteMs],
  ['24 h', 1_440 * minuteMs],
  ['7 d', 10_080 * minuteMs],
  ['all', Number.POSITIVE_INFINITY],
] as const;
const lengthChoices = lengths.map(([text, ms]) => [String(ms), text] as const);
const speeds = [1, 10, 60] as const;
const frameMs = 250;
const steps = 2_000;

export function TimeDock() {
  const { source, address, period, open } = useDashboard();
  const { length, setLength } = period;
  // The period of a node is loaded only from time to time, so a link may name a later moment.
  const to = source.live === undefined ? period.to : Math.max(period.to, Math.min(address.at ?? 0, source.live.now()));
  const [speed, setSpeed] = useState<number>();
  const first = barBeginning({ period, address });
  const entries = period.timeline?.entries ?? [];
  const at = Math.min(address.at ?? to, to);

  const move = (moment: number) => open({ at: moment >= to ? undefined : Math.max(moment, first) }, true);
  usePlayback(speed, at, to, move, () => setSpeed(undefined));

  const isLive = address.at === undefined;
  const { isOutdated } = useContext(SituationContext);
  const [pointed, setPointed] = useState<string>();
  const loaded = useLoaded(() => source.outages(first, undefined), 'outages', [first, period.to]);
  const [outages, outagesError] = [loaded.value?.outages ?? [], loaded.error];
  // An outage may begin or end without a changed answer, as when the last server fails and stays in DNS.
  const times = useMemo(() => {
    const all = [...entries.map((entry) => entry.at), ...outages.flatMap((outage) => [outage.from, outage.to ?? outage.from])];
    return all.map(Date.parse).sort((a, b) => a - b);
  }, [entries, loaded.value]);
  const previous = times.findLast((time) => time < at);
  const next = isLive ? undefined : times.find((time) => time > at);
  const outageText = loaded.value?.missing === undefined ? 'Outage' : 'Outage (some times are no longer stored)';
  return (
    <section class="dock" aria-label="Time">
      {(!isLive || source.live === undefined) && (
        <div class="rewound">
          <output aria-live="off">
            <b>{clockText(at)}</b> <span>{`${zoneText(at)}, ${placeText(at, to, source.live !== undefined)}`}</span>
          </output>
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
          <button type="button" class="main" disabled={isLive} onClick={() => open({ at: undefined })}>
            {source.live === undefined ? 'Go to the end' : 'Go live'}
          </button>
        </div>
      )}
      <div class="controls">
        <Step text="Previous change" sign="‹" at={previous} />
        <Step text="Next change" sign="›" at={next} />
        <div class="rail">
          <Marks entries={entries} outages={outages} from={first} to={to} />
          <input
            type="range"
            aria-label="Moment that the page shows"
            aria-valuetext={isLive ? 'now' : fullTimeText(at)}
            title={pointed}
            onPointerMove={({ currentTarget, offsetX }) =>
              setPointed(pointedText(outages, first + (offsetX / currentTarget.clientWidth) * (to - first), to))
            }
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
            <span class="key">
              <span class="critical">{outagesError === undefined ? outageText : 'Outages cannot be loaded'}</span>
              <span class="warning">Degraded</span>
              <span class="request">Request</span>
              <span class="changed">Changed answer</span>
            </span>
            <time>{`${clockText(to)} ${zoneText(to)}`}</time>
          </span>
        </div>
        {isLive && source.live !== undefined && <b class={isOutdated ? 'live lost' : 'live'}>{isOutdated ? 'Offline' : 'Live'}</b>}
        <label class="length" for="period">
          <span>Period</span>
          <Select id="period" aria-label="Period" value={String(length)} choices={lengthChoices} onChoose={(ms) => setLength(Number(ms))} />
        </label>
      </div>
    </section>
  );
}

/**
 * | source    | moment | text                             |
 * |-----------|--------|----------------------------------|
 * | node      | past   | 23 Dec, 4 min ago                |
 * | recording | end    | end of the recording             |
 * | recording | past   | 23 Dec, 4 min before the end     |
 */
function placeText(at: number, to: number, isNode: boolean): string {
  if (at === to && !isNode) return 'end of the recording';
  return `${dayText(at)}, ${roundedDurationText(to - at)} ${isNode ? 'ago' : 'before the end'}`;
}

function Step({ text, sign, at }: { readonly text: string; readonly sign: string; readonly at: number | undefined }) {
  const { open } = useDashboard();
  return (
    <button type="button" class="step" aria-label={text} title={text} disabled={at === undefined} onClick={() => open({ at })}>
      {sign}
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

const endOf = ({ to }: Outage, now: number): number => (to === null ? now : Date.parse(to));

/** The moment, and its first outages. */
function pointedText(outages: readonly Outage[], at: number, now: number): string {
  const lasting = outages.filter((outage) => Date.parse(outage.from) <= at && at <= endOf(outage, now)).slice(0, 5);
  return [momentText(at, now), ...lasting.map(({ text, services }) => `${text}: ${countText(services, 'name')}`)].join('\n');
}

interface MarksProps {
  readonly entries: readonly Entry[];
  readonly outages: readonly Outage[];
  readonly from: number;
  readonly to: number;
}

/** A span for each outage and a line for each change, as one path for each kind. None if all events have the same time. */
function Marks({ entries, outages, from, to }: MarksProps) {
  const xOf = (at: number) => Math.round(((at - from) / (to - from)) * 1_000);
  const spans = (severity: Outage['severity']) =>
    outages.flatMap((outage) => {
      const [left, right] = [Math.max(0, xOf(Date.parse(outage.from))), xOf(endOf(outage, to))];
      return outage.severity === severity && right >= left ? `M${left} 0H${right}V24H${left}z` : [];
    });
  const lines = (isAnswer: boolean) =>
    entries.flatMap(({ at, kind }) => {
      const x = xOf(Date.parse(at));
      return (kind === 'answer') === isAnswer && x >= 0 ? `M${x} 24v-${isAnswer ? 8 : 24}` : [];
    });
  const paths = { warning: spans('warning'), critical: spans('critical'), changed: lines(true), request: lines(false) };
  return (
    <svg viewBox="0 0 1000 24" preserveAspectRatio="none" aria-hidden="true">
      {Object.entries(paths).map(([kind, parts]) => parts.length > 0 && <path key={kind} class={kind} d={[...new Set(parts)].join('')} />)}
    </svg>
  );
}
