/** `opengslb readiness`: shows what the loss of each region would do. The exit code is the result. */
import type { Command } from 'commander';
import { getReadiness } from '../../../api/operations/readiness.ts';
import { durationText } from '../../../base/values/duration.ts';
import { percentText, usedText } from '../../../projections/readiness/sentences.ts';
import { type Answer, yes } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { exitCodes } from '../../terminal/failure.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { columns, momentOf, plain } from '../../terminal/table.ts';

interface ReadinessFlags extends NodeFlags {
  readonly from?: string;
  readonly to?: string;
  readonly region?: string;
  readonly ignore?: readonly string[];
  readonly ignoreSingleRegion?: true;
  readonly compact?: true;
}

type Report = Answer<typeof getReadiness>;
type Loss = Report['losses'][number];

const results = {
  ready: { paint: style.good, exitCode: exitCodes.done },
  not_ready: { paint: style.bad, exitCode: exitCodes.difference },
  unknown: { paint: style.odd, exitCode: exitCodes.unknown },
} as const;

export function readinessCommand(io: Io): Command {
  const examples = ['opengslb readiness', 'opengslb readiness --since 24h --ignore-single-region --json'];
  const collect = (name: string, before: readonly string[] = []) => [...before, serviceName(name)];
  return withNodeFlags(commandWith('readiness', 'Judge the loss of each region', ...examples))
    .option('--from <moment>', 'beginning of the period of demand (default: 7 days)', momentArgument)
    .option('--to <moment>', 'end of the period (default: now)', momentArgument)
    .option('--region <name>', 'only the loss of this region')
    .option('--ignore <name>', 'name that may lose its addresses (repeatable)', collect)
    .option('--ignore-single-region', 'the same for all names with one region')
    .option('--compact', 'with --json and many regions: only those that each loss changes most')
    .addHelpText('after', 'Exit codes: 0 ready, 4 not ready, 6 unknown.\n')
    .action(async (flags: ReadinessFlags) => {
      const query = {
        from: nodeMoment(io.time, flags.from),
        to: nodeMoment(io.time, flags.to, 'end'),
        region: flags.region,
        ignore: flags.ignore?.join(','),
        ignore_single_region: yes(flags.ignoreSingleRegion ?? false),
      };
      const compact = yes(flags.compact ?? !flags.json);
      // The first report of a node with very many services takes long.
      const shown = await requestOne(io, { timeout: '2m', ...flags }, (client) =>
        client.call(getReadiness, { query: { ...query, compact } }),
      );
      io.setExitCode(results[shown.result].exitCode);
      if (flags.json) printJson(io, shown);
      else io.stdout.write(`${reportText(shown)}\n`);
    });
}

function reportText({ result, summary, demand, assumptions, unknowns, losses }: Report): string {
  const basis =
    demand === null
      ? 'Shares are estimated from the weights of regions.'
      : `Busiest demand: ${demand.queries} queries from ${momentOf(demand.from)} to ${momentOf(demand.to)} at ${demand.overwatches.included.join(', ')}.`;
  const notJudged = unknowns.flatMap(({ text, remedy }) => [`  ${plain(text)}`, `    ${style.dim('what to do:')} ${plain(remedy)}`]);
  return [
    [results[result].paint(plain(summary)), plain(basis)],
    ...losses.map(lossLines),
    ...(unknowns.length === 0 ? [] : [[style.odd('Not judged:'), ...notJudged]]),
    ['Assumptions:', ...assumptions.map((sentence) => `  ${plain(sentence)}`)].map((line) => style.dim(line)),
  ]
    .map((lines) => lines.join('\n'))
    .join('\n\n');
}

function lossLines(loss: Loss): readonly string[] {
  const { regions, move_seconds: move, single_region: single, ignored } = loss;
  const amount = (load: number) => String(load >= 100 ? Math.round(load) : Number(load.toPrecision(3)));
  const time = (seconds: number) => durationText(1_000 * seconds);
  const count = (all: Loss['ignored']) => (all.count === 1 ? '1 name' : `${all.count} names`);
  const rows = regions.map(({ region, share_before: before, share, load, capacity, overloaded }) => {
    const used = capacity ? usedText(load / capacity) : '';
    const limit = capacity === null ? 'not set' : amount(capacity);
    return [
      plain(region),
      percentText(before),
      percentText(share),
      amount(load),
      limit,
      overloaded ? style.bad(`${used} overloaded`) : used,
    ];
  });
  const details = [
    plain(loss.summary),
    ...(rows.length === 0 ? [] : columns(['region', 'share now', 'then', 'load', 'capacity', 'used'], rows).split('\n')),
    ...(loss.share_unserved < 0.005 ? [] : [`${percentText(loss.share_unserved)} of the demand would reach no working server.`]),
    ...(move === null
      ? []
      : [
          `Clients would have moved after ${time(move.total)}: ${time(move.detection)} of health checks, then ${time(move.clients)} ` +
            `${move.measured ? 'as in past drains' : 'in caches, not measured'} (${plain(move.service)}).`,
        ]),
    ...(single.count === 0 ? [] : [`No other region is configured for ${count(single)}: --ignore-single-region accepts that.`]),
    ...(ignored.count === 0 ? [] : [`Ignored: ${count(ignored)} without a working address.`]),
  ];
  const head = `${style.strong(`Loss of ${plain(loss.region)}`)} (${percentText(loss.share_before)} of the demand)`;
  return [`${head}: ${results[loss.result].paint(loss.result.replace('_', ' '))}`, ...details.map((line) => `  ${line}`)];
}
