/** `opengslb bundle`: writes a part of the log to one file, from a running node or from the log of a stopped one. */

import { Readable } from 'node:stream';
import type { Command } from 'commander';
import { downloadBundle } from '../../../api/operations/history/bundle.ts';
import { shellCommand } from '../../../base/shell-command.ts';
import { writeChecked } from '../../../engine/log/read-back.ts';
import type { BundleEnd, BundleHeader } from '../../../events/bundle.ts';
import { bundleText } from '../../../history/write-bundle.ts';
import { gzipStream } from '../../../platform/gzip-streams.ts';
import { version } from '../../../platform/version.ts';
import type { Io } from '../../io.ts';
import { openRecordedLog, recordedPeriod, restoreIn } from '../../recorded-log.ts';
import { CommandFailure, exitCodes } from '../../terminal/failure.ts';
import { momentArgument, nodeMoment } from '../../terminal/moment-flag.ts';
import { withOutput } from '../../terminal/new-file.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { progress } from '../../terminal/progress.ts';
import { moment, plain, seconds } from '../../terminal/table.ts';

interface BundleFlags extends NodeFlags {
  readonly from?: string;
  readonly to?: string;
  readonly redact?: true;
  readonly output: string;
  readonly log?: string;
}

export function bundleCommand(io: Io): Command {
  const examples = [
    'opengslb bundle --since -2h',
    'opengslb bundle --since -2h --until now --redact --output public.bundle',
    'opengslb bundle --log /var/lib/opengslb --since 2026-12-23T03:00Z',
  ];
  return withNodeFlags(commandWith('bundle', 'Save an incident in one file', ...examples))
    .option('--from <moment>', 'first time or position; default: beginning of the log', momentArgument)
    .option('--to <moment>', 'last time or position; default: now', momentArgument)
    .option('--redact', 'pseudonyms for names, addresses, keys and text')
    .option('--output <file>', 'output file; -: standard output', 'incident.bundle')
    .option('--log <path>', 'data directory of a stopped node; with --redact also a bundle')
    .action((flags: BundleFlags) => run(io, flags));
}

async function run(io: Io, flags: BundleFlags): Promise<void> {
  const { output, json, log } = flags;
  const line = progress(io);
  let bytes = 0;
  const summary = await withOutput(io, output, async (write): Promise<Summary> => {
    const counting = (chunk: Uint8Array) => {
      bytes += chunk.length;
      line.show(() => `writing: ${(bytes / 1024 / 1024).toFixed(1)} MiB`);
      return write(chunk);
    };
    const { first, last } = await writeChecked(
      io,
      log === undefined ? await fromNode(io, flags) : fromLog(io, log, flags),
      counting,
      !flags.redact,
    );
    if (first && last && 'header' in first && 'end' in last) return { file: output, bytes, header: first.header, ...last.end };
    throw new CommandFailure('the bundle is incomplete: the node ended the response', exitCodes.failed, 'repeat the command');
  }).finally(line.clear);
  if (output === '-') return;
  if (json) printJson(io, summary);
  else io.stdout.write(summaryText(summary));
}

async function fromNode(io: Io, flags: BundleFlags): Promise<AsyncIterable<Uint8Array>> {
  const { from, to, redact } = flags;
  return requestOne(io, flags, (client) =>
    client.download(downloadBundle, { query: { from: nodeMoment(io.time, from), to: nodeMoment(io.time, to, 'end'), redact } }),
  );
}

async function* fromLog(io: Io, path: string, { from, to, redact }: BundleFlags): AsyncGenerator<Uint8Array> {
  const opened = await openRecordedLog(io, path, { skipBad: false });
  const { source, log, close } = opened;
  const restore = log && restoreIn(io, path, log);
  try {
    const period = await recordedPeriod({ from, to }, opened);
    const text = Readable.from(
      bundleText(io.randomness, source, { ...period, redact: redact === true, version, ...(restore !== undefined && { restore }) }),
    );
    const compressed = gzipStream(io);
    text.on('error', (error) => compressed.destroy(error));
    yield* text.pipe(compressed);
  } finally {
    await close();
  }
}

interface Summary extends BundleEnd {
  readonly file: string;
  readonly bytes: number;
  readonly header: BundleHeader;
}

function summaryText({ file, bytes, header, events, at }: Summary): string {
  const size = `${Math.ceil(bytes / 1024).toLocaleString('en')} KiB`;
  return [
    `${plain(file)}: ${events.toLocaleString('en')} events of ${plain(header.node)}, ${size}${header.redacted ? ', redacted' : ''}`,
    `${moment(header.from)} to ${moment(at)} (${seconds(at - header.from)})`,
    `show it with: ${shellCommand`opengslb replay ${file}`}\n`,
  ].join('\n');
}
