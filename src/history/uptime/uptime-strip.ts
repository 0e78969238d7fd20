/** How the dashboard and the status page draw the history of a monitor: a strip with one bar for each step, and the uptime beside it. */

/** By the letter of a step. Each state has a height of its own, so that none depends on colour alone. */
const states = {
  u: { state: 'up', text: 'up', height: 14 },
  s: { state: 'degraded', text: 'degraded', height: 19 },
  d: { state: 'down', text: 'down', height: 24 },
  m: { state: 'maintenance', text: 'maintenance', height: 8 },
  '-': { state: 'no-data', text: 'no data', height: 3 },
} as const;

export const stripHeight = 24;

/** Consecutive steps with the same state. */
export interface StripRun {
  readonly state: string;
  readonly text: string;
  /** The first step, and the one after the last. */
  readonly from: number;
  readonly to: number;
  /** Attributes of an SVG `line` whose dashes are the bars; a step is 1 wide. */
  readonly line: Readonly<Record<string, number | string>>;
}

export function stripRuns(strip: string): readonly StripRun[] {
  return Array.from(strip.matchAll(/(.)\1*/g), ({ 0: run, index: from }) => {
    const { state, text, height } = states[run[0] as keyof typeof states] ?? states['-'];
    const [to, y] = [from + run.length, stripHeight - height / 2];
    return { state, text, from, to, line: { x1: from, x2: to, y1: y, y2: y, 'stroke-width': height, 'stroke-dasharray': '.75 .25' } };
  });
}

/** `99.95 %`. Rounded down, so that only a period without downtime has 100 %. */
export function uptimeText(share: number | null): string {
  if (share === null) return 'no data';
  return share >= 1 ? '100 %' : `${(Math.min(9_999, Math.floor(share * 10_000 + 1e-6)) / 100).toFixed(2)} %`;
}
