/** The price that the overwatches state for an incident, beside what the computed clients have lost. */
import type { Machine } from '../../../src/demo/machines.ts';
import type { ServedTime } from '../../../src/history/availability/availability-shapes.ts';
import { priceText as wordsOf } from '../../../src/history/availability/price-text.ts';
import { checkout, moduleOf } from '../../releases/programs.ts';
import type { Programs } from '../programs.ts';
import { type Incident, incidents } from './incidents.ts';
import { primary, standby } from './network.ts';
import type { Result, Results } from './results.ts';

export type Price = Pick<ServedTime['services'][number], 'error_seconds' | 'uncertain_seconds'>;

/** Asks the standby, or the primary if the standby is off or hangs. */
export async function statedPrice(programs: Programs, from: Date, to: Date): Promise<Price> {
  const period = ['--since', from.toISOString(), '--until', to.toISOString()];
  const command = [process.execPath, moduleOf(checkout, 'cli/main'), 'uptime', ...period, '--json', '--timeout', '30s'];
  // A note and the exit code 6 say that an overwatch is off.
  const ask = ({ name }: Machine) => programs.run(name, command, [0, 6]);
  const output = await ask(standby).catch(() => ask(primary));
  const { services } = JSON.parse(output.slice(output.indexOf('{\n'), output.lastIndexOf('\n}') + 2)) as ServedTime;
  return services[0] as Price;
}

const toleranceSeconds = 10;

/** An uncertain price is a range, whose words must say so. Any other price is one figure. */
function isRight({ computedSeconds: lost, price }: Result, { priceIsUncertain }: Incident): boolean {
  if (price === undefined) return true;
  const isRange = / up to /.test(wordsOf(price));
  const most = price.error_seconds + (isRange ? price.uncertain_seconds : 0);
  return lost >= price.error_seconds - toleranceSeconds && lost <= most + toleranceSeconds && (!isRange || priceIsUncertain !== undefined);
}

function priceText({ price }: Result): string {
  const ends = price === undefined ? [] : [price.error_seconds, price.error_seconds + price.uncertain_seconds];
  return [...new Set(ends.map((seconds) => seconds.toFixed(0)))].join(' to ');
}

export function missedPricesOf(name: string, results: Results): readonly string[] {
  return Object.entries(results).flatMap(([contender, result]) =>
    isRight(result, incidents[name] as Incident)
      ? []
      : `${name} with ${contender}: the price is ${priceText(result)} s, and clients lost ${result.computedSeconds.toFixed(0)} s`,
  );
}

export function priceTableOf(played: Readonly<Record<string, Results>>): string {
  const cellOf = (name: string, result: Result | undefined) =>
    result === undefined
      ? '-'
      : `${priceText(result)} (${result.computedSeconds.toFixed(0)})${isRight(result, incidents[name] as Incident) ? '' : ' wrong'}`;
  const head = ['seconds of errors: stated (lost)', 'build', 'provider', 'why the price may be a range'];
  const rows = Object.entries(played).map(([name, { build, provider }]) => [
    name,
    cellOf(name, build),
    cellOf(name, provider),
    incidents[name]?.priceIsUncertain ?? '',
  ]);
  return [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
