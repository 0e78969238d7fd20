/** How long the health checks of each server took, by phase, until the moment of the page. */
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { useDashboard } from '../parts/dashboard-context.ts';
import { useLoaded } from '../parts/loaded.ts';
import type { CheckResult } from '../sources/history-source.ts';

/** Servers with a chart; those that respond slowest. */
const chartsMax = 9;
const heightPx = 110;
/** The scale ends above this share of the results, so that a few slow ones do not flatten the others. */
const shownShare = 0.98;

/** From the bottom to the top of the chart. */
const phases = [
  ['connect', 'Connect', ({ connectMs }: CheckResult) => connectMs],
  ['tls', 'TLS', ({ tlsMs }: CheckResult) => tlsMs],
  ['first-byte', 'First byte', ({ firstByteMs }: CheckResult) => firstByteMs],
] as const;

export function ResponseTimes({ service }: { readonly service: string }) {
  const { source, address, revision } = useDashboard();
  const { value: checks = [] } = useLoaded(() => source.checks(service, address.at), service, [address.at, revision]);
  if (checks.length === 0) return null;
  const byServer = byServerOf(checks);
  const meanOf = (results: readonly CheckResult[]) => results.reduce((sum, { totalMs }) => sum + totalMs, 0) / results.length;
  const all = Array.from(byServer, ([server, results]) => ({ server, results, mean: meanOf(results) }));
  const slowest = [...all].sort((a, b) => b.mean - a.mean).slice(0, chartsMax);
  const shown = slowest.sort((a, b) => a.server.localeCompare(b.server, 'en', { numeric: true }));
  const used = phases.filter(([, , durationOf]) => checks.some((check) => durationOf(check) !== null));
  const durations = shown.flatMap(({ results }) => results.flatMap(({ error, totalMs }) => (error === null ? [totalMs] : [])));
  const highest = Math.max(1, 1.3 * (durations.sort((a, b) => a - b)[Math.floor(durations.length * shownShare)] ?? 0));
  return (
    <section>
      <header class="section">
        <h2>Response times of health checks</h2>
        <p class="phases">
          {used.map(([name, label]) => (
            <span key={name} class={name}>
              {label}
            </span>
          ))}
        </p>
      </header>
      <div class="charts">
        {shown.map(({ server, results, mean }) => (
          <figure key={server}>
            <figcaption>
              <code>{server}</code> <span>{mean.toFixed(mean < 10 ? 1 : 0)} ms</span>
            </figcaption>
            <Chart results={results} highest={highest} />
          </figure>
        ))}
      </div>
      {all.length > chartsMax && (
        <p class="more">
          The {chartsMax} slowest of {all.length} servers
        </p>
      )}
    </section>
  );
}

function byServerOf(checks: readonly CheckResult[]): ReadonlyMap<string, readonly CheckResult[]> {
  const groups = new Map<string, CheckResult[]>();
  for (const check of checks) {
    const group = groups.get(check.server);
    if (group === undefined) groups.set(check.server, [check]);
    else group.push(check);
  }
  return groups;
}

/** Each phase on top of the one before it. The last one is drawn first, so that the others cover it. */
function dataOf(results: readonly CheckResult[]): uPlot.AlignedData {
  const stacked = phases.map((_, last) =>
    results.map((check) =>
      check.error === null ? phases.slice(0, last + 1).reduce((sum, [, , durationOf]) => sum + (durationOf(check) ?? 0), 0) : null,
    ),
  );
  return [results.map(({ at }) => at / 1_000), ...stacked.reverse()];
}

function Chart({ results, highest }: { readonly results: readonly CheckResult[]; readonly highest: number }) {
  const element = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot>(undefined);
  useEffect(() => {
    const parent = element.current;
    if (parent === null) return;
    const colours = getComputedStyle(document.documentElement);
    const [line, quiet] = [colours.getPropertyValue('--line'), colours.getPropertyValue('--quiet')];
    const axis = { stroke: quiet, grid: { stroke: line, width: 1 }, ticks: { show: false }, font: '11px system-ui' };
    const tints = ['55', '99', 'ff'];
    const created = new uPlot(
      {
        width: parent.clientWidth,
        height: heightPx,
        legend: { show: false },
        cursor: { show: false },
        tzDate: (at) => uPlot.tzDate(new Date(at * 1_000), 'UTC'),
        scales: { y: { range: (_, _low, high) => [0, Math.max(high, 1)] } },
        axes: [
          { ...axis, space: 70, size: 22, values: '{HH}:{mm}:{ss}' },
          { ...axis, space: 30, size: 42, values: (_, ticks) => ticks.map((tick) => `${tick} ms`) },
        ],
        series: [
          {},
          ...phases.map((_, index) => ({
            fill: `${colours.getPropertyValue('--accent')}${tints[index]}`,
            width: 0,
            points: { show: false },
          })),
        ],
      },
      dataOf(results),
      parent,
    );
    chart.current = created;
    const observer = new ResizeObserver(() => created.setSize({ width: parent.clientWidth, height: heightPx }));
    observer.observe(parent);
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, []);
  useEffect(() => {
    chart.current?.setData(dataOf(results), false);
    chart.current?.setScale('y', { min: 0, max: highest });
    chart.current?.setScale('x', { min: (results[0]?.at ?? 0) / 1_000, max: (results.at(-1)?.at ?? 0) / 1_000 });
  }, [results, highest]);
  return <div ref={element} />;
}
