/** `opengslb names decay`: how long clients took to leave in past drains, beside the TTL. */
import type { Command } from 'commander';
import { fetchDecays, figureTexts, type ShownDecay, secondsBeyondTtl } from '../../client/drain-decay.ts';
import type { Io } from '../../io.ts';
import { style } from '../../terminal/colours.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { serviceName } from '../../terminal/setting-arguments.ts';
import { columns, minuteOf, plain } from '../../terminal/table.ts';

export function domainDecayCommand(io: Io): Command {
  return withNodeFlags(commandWith('decay', 'Show how fast clients left past drains', 'opengslb names decay'))
    .argument('[name]', 'DNS name; default: all with a measured drain', serviceName)
    .action(async (service: string | undefined, flags: NodeFlags) => {
      const services = await requestOne(io, flags, (client) => fetchDecays(client, { service }));
      if (flags.json) return printJson(io, { services });
      const none =
        'no measurement of a drain is complete. One may still be running: it ends up to 5 minutes after the last connection, also after --idle.\n' +
        'It needs an agent, at least 20 recent connections, and a drain that lasts until clients have left.';
      io.stdout.write(`${services.length === 0 ? none : decayRows(services)}\n`);
    });
}

function decayRows(decays: readonly ShownDecay[]): string {
  const rows = [...decays]
    .sort((a, b) => secondsBeyondTtl(b) - secondsBeyondTtl(a))
    .map((decay) => [
      secondsBeyondTtl(decay) > 0 ? style.odd(plain(decay.service)) : plain(decay.service),
      `${decay.ttl} s`,
      ...figureTexts(decay).map((text) => text ?? 'too few connections'),
      String(decay.drains),
      minuteOf(decay.last_at),
    ]);
  return columns(['name', 'TTL', '50 % left', '95 % left', '99 % left', 'drains', 'last'], rows);
}
