/** Reports the records that `outputs/publishers/records/kept-records.ts` leaves as a person has set them. */

import { shellCommand } from '../../../base/shell-command.ts';
import type { KeptName } from '../facts.ts';
import type { Occurrence, Rule } from '../rule.ts';
import { firstThree } from '../words.ts';

export const keptRules = {
  'records-kept': {
    meaning: 'No server of a name works, so the records that a person has set at the DNS provider stay',
    severities: ['warning'],
    // The first checks of a new server take less, and so does an outdated list of the provider.
    graceMs: 10_000,
    isCommon: true,
    isOfName: true,
    remedy: 'Repair a server, and opengslb replaces these records. To keep them for longer, remove the name.',
    runbook: 'runbooks/provider-problems.md#records-kept',
    find: ({ keptRecords = [] }) => keptRecords.map(occurrenceOf),
  },
} satisfies Record<string, Rule>;

function occurrenceOf({ name, targets, family }: KeptName): Occurrence {
  const until = `until a server works${family === undefined ? '' : ` over ${family === 'A' ? 'IPv4' : 'IPv6'}`}`;
  return {
    subject: name,
    title: `${name} keeps the manual record ${firstThree(targets)} ${until}`,
    text: `keeps ${firstThree(targets)}, which was set at the provider, ${until}`,
    command: shellCommand`opengslb explain ${name}`,
    effect: 'Visitors go there, and opengslb does not change that.',
  };
}
