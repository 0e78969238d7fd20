/** Overrides as a table. */
import { type HostOf, withHosts } from '../../projections/hosts/host-labels.ts';
import { targetText } from '../../projections/servers/endpoint.ts';
import type { ShownOverride } from '../client/node-api.ts';
import { noHosts } from '../hosts/named-hosts.ts';
import { style } from './colours.ts';
import { filledColumns, momentOf, plain, styledStatus } from './table.ts';

export function overrideRows(overrides: readonly ShownOverride[], hostOf: HostOf = noHosts): string {
  const rows = overrides.map((override) => {
    const { service, address, port, action, authority, source, created_at: at, expires_at: until, reason } = override;
    const applies = appliesText(override);
    return [
      plain(service),
      plain(withHosts(targetText(address, port), hostOf)),
      styledStatus(action, 'up', 'down'),
      applies === 'yes' ? applies : style.odd(applies),
      override.only_this_node ? style.odd(`only ${plain(override.node ?? 'this node')}`) : '',
      `${plain(authority)} ${plain(source)}`,
      momentOf(at),
      until === null ? 'never' : momentOf(until),
      plain(reason),
    ];
  });
  return filledColumns(['name', 'server', 'override', 'applies', 'where', 'set by', 'since', 'expires', 'reason'], rows);
}

function appliesText({ applies, overruled_by: other }: ShownOverride): string {
  if (applies === undefined) return '';
  if (other === undefined) return 'yes';
  return applies ? 'other ports' : 'no';
}
