/**
 * `opengslb geo`: shows the region of a client network, and sets or removes the mapping.
 */
import { type Command, InvalidArgumentError } from 'commander';
import {
  listGeoMappings,
  movePlace,
  placeName,
  removeGeoMapping,
  setGeoMapping,
  testClientLocation,
} from '../../../api/operations/geography.ts';
import { listLatencies } from '../../../api/operations/original-api/latency.ts';
import { canonicalAddress, canonicalNetwork } from '../../../base/values/addresses.ts';
import { latencyText } from '../../../projections/explain/client-latency.ts';
import { type Answer, changeQuery, nodeCommand } from '../../client/client.ts';
import type { Io } from '../../io.ts';
import { applyToNodes, type ChangeFlags, sending, withDryRunFlags, withGuardFlags } from '../../terminal/change.ts';
import { style } from '../../terminal/colours.ts';
import { commandWith, type NodeFlags, printJson, withNodeFlags } from '../../terminal/node-flags.ts';
import { requestOne } from '../../terminal/node-selection.ts';
import { columns, momentOf, plain } from '../../terminal/table.ts';
import { geoAdviceCommand } from '../inspect/geo-advice.ts';

interface MappingFlags extends ChangeFlags {
  readonly comment?: string;
}

type ShownMapping = Answer<typeof listGeoMappings>['mappings'][number];
type ShownLatency = Answer<typeof listLatencies>['entries'][number];
type ShownLocation = Answer<typeof testClientLocation>;

export function geoCommand(io: Io): Command {
  const example = 'opengslb geo set 10.1.0.0/16 eu --comment "offices in Lyon"';
  return commandWith('geo', 'Manage client regions', 'opengslb geo list', example)
    .addCommand(listCommand(io))
    .addCommand(setCommand(io))
    .addCommand(removeCommand(io))
    .addCommand(moveCommand(io))
    .addCommand(testCommand(io))
    .addCommand(latenciesCommand(io))
    .addCommand(geoAdviceCommand(io));
}

function listCommand(io: Io): Command {
  const description = 'List networks and their regions';
  return withNodeFlags(commandWith('list', description, 'opengslb geo list --json')).action(async (flags: NodeFlags) => {
    const mappings = await requestOne(io, flags, (client) => client.call(listGeoMappings).then(({ mappings }) => mappings));
    if (flags.json) printJson(io, { mappings });
    else io.stdout.write(mappings.length === 0 ? 'no networks\n' : `${mappingRows(mappings)}\n`);
  });
}

function mappingRows(mappings: readonly ShownMapping[]): string {
  const rows = mappings.map(({ cidr, region, source, comment = '' }) => [plain(cidr), plain(region), plain(source), plain(comment)]);
  return columns(['network', 'region', 'source', 'comment'], rows);
}

function setCommand(io: Io): Command {
  const example = 'opengslb geo set 10.1.0.0/16 eu --comment "offices in Lyon"';
  const description = 'Map a network to a region';
  return withDryRunFlags(commandWith('set', description, example))
    .argument('<network>', 'network, such as 10.1.0.0/16 (longest prefix wins)', networkOf)
    .argument('<region>', 'region name')
    .option('--comment <text>', 'comment')
    .option('--reason <text>', 'reason, listed with the change')
    .action((cidr: string, region: string, flags: MappingFlags) => {
      const mapping = { cidr, region, ...(flags.comment !== undefined && { comment: flags.comment }) };
      return applyToNodes(io, flags, sending('set', nodeCommand(setGeoMapping, { body: mapping, query: { reason: flags.reason } })));
    });
}

function removeCommand(io: Io): Command {
  const description = 'Remove a network mapping';
  return withDryRunFlags(commandWith('remove', description, 'opengslb geo remove 10.1.0.0/16'))
    .argument('<network>', 'network', networkOf)
    .option('--reason <text>', 'reason, listed with the change')
    .action((cidr: string, flags: MappingFlags) =>
      applyToNodes(io, flags, sending('removed', nodeCommand(removeGeoMapping, { params: { cidr }, query: { reason: flags.reason } }))),
    );
}

function moveCommand(io: Io): Command {
  return withGuardFlags(commandWith('move', 'Move a country or provider to a region', 'opengslb geo move AS64500 eu --dry-run'))
    .argument('<place>', 'country, such as MA, or autonomous system, such as AS64500', placeOf)
    .argument('<region>', 'region name')
    .action((place: string, region: string, flags: MappingFlags) => {
      const request = { params: { place }, query: changeQuery(flags), body: { region } };
      // The answers of the regions stay the same, so the table alone would not show the move.
      const effect = /^AS\d/i.test(place)
        ? `its clients in all countries get the answer of ${region}, and the latency of the provider no longer steers them`
        : `its clients get the answer of ${region}, unless a rule of higher precedence applies`;
      const text = plain(`move of ${place.toUpperCase()} to ${region}: ${effect}`);
      return applyToNodes(io, flags, {
        ...(flags.dryRun && { summary: { text, fields: {} } }),
        async apply(client, key) {
          const { repeated, change } = await client.call(movePlace, { ...request, key });
          if (repeated) return 'already moved';
          return change ? 'moved' : 'already there: no change';
        },
        preview: (client) => client.preview(movePlace, request),
      });
    });
}

function testCommand(io: Io): Command {
  return withNodeFlags(commandWith('test', 'Show the region of a client', 'opengslb geo test 10.1.2.3'))
    .argument('<address>', 'client address or network', addressOf)
    .action(async (address: string, flags: NodeFlags) => {
      const located = await requestOne(io, flags, (client) => client.call(testClientLocation, { query: { ip: address } }));
      if (flags.json) printJson(io, located);
      else io.stdout.write(`${regionText(located)}${detailsText(located)}${measuredText(located)}${candidateText(located)}\n`);
    });
}

function latenciesCommand(io: Io): Command {
  const command = commandWith('latencies', 'List measured latencies of clients', 'opengslb geo latencies');
  return withNodeFlags(command).action(async (flags: NodeFlags) => {
    const { entries, subnet_count: networks } = await requestOne(io, flags, (client) => client.call(listLatencies));
    if (flags.json) printJson(io, { entries, subnet_count: networks });
    else io.stdout.write(entries.length === 0 ? 'no measured latencies\n' : `${latencyRows(entries, networks)}\n`);
  });
}

function latencyRows(entries: readonly ShownLatency[], networks: number): string {
  const rows = entries.map(({ subnet, region, backend, ewma_ms: ms, sample_count: samples, last_updated: at }) => [
    plain(subnet),
    plain(region),
    `${ms.toFixed(1)} ms`,
    String(samples),
    plain(backend || '(entered)'),
    momentOf(at),
  ]);
  const shown = new Set(entries.map(({ subnet }) => subnet)).size;
  const more = shown < networks ? `\nthe latest ${shown} of ${networks} networks` : '';
  return `${columns(['network', 'region', 'latency', 'samples', 'agent', 'last report'], rows)}${more}`;
}

/** Latencies take precedence for names with `learned_latency` only. Each name has its own available regions, which `explain` shows. */
function measuredText({ latencies = [], latency_group: group }: Pick<ShownLocation, 'latencies' | 'latency_group'>): string {
  const textOf = (region: string | undefined, source: string) =>
    plain(`; with learned_latency ${region} while that region is available, by ${source}`);
  if (latencies.length === 0) return group === undefined ? '' : textOf(group.regions[0], `${group.name}: ${group.evidence}`);
  const regions = latencies.map(({ region, latency_ms: ms, samples }) => ({ region, rttUs: 1_000 * ms, samples }));
  return textOf(regions[0]?.region, latencyText(regions));
}

/** A network with its own result explores all regions. */
function candidateText({ latency_candidate: region, latencies = [] }: ShownLocation): string {
  if (region === undefined || latencies.length > 0) return '';
  return plain(`; ${region} may be nearer to its provider, so exploring answers have ${region} while that region is available`);
}

function detailsText({ subdivisions = [], asn, note }: ShownLocation): string {
  const places = [...subdivisions, ...(asn === undefined ? [] : [`AS ${asn}`])];
  return plain(`${places.length === 0 ? '' : `; in ${places.join(', ')}`}${note === undefined ? '' : `; ${note}`}`);
}

function regionText({ ip, region, matched_cidr: cidr, comment, country, matched_place: matched }: ShownLocation): string {
  const place = country === undefined ? '' : `, country ${plain(country)}`;
  if (region === null) return `${plain(ip)}: no region (no matching network${place}, no default region)`;
  const located = `${plain(ip)}: region ${style.strong(plain(region))}`;
  if (matched !== undefined) return `${located} (${plain(matched)})`;
  if (cidr === undefined) return `${located} (default region${place})`;
  return `${located} (network ${plain(cidr)}${comment === undefined ? '' : `, ${plain(comment)}`})`;
}

function placeOf(text: string): string {
  if (placeName.safeParse(text).success) return text;
  throw new InvalidArgumentError('Expected a country such as DE, or an autonomous system such as AS64500. For a network, use geo set.');
}

function networkOf(text: string): string {
  const network = canonicalNetwork(text);
  if (network !== undefined) return network;
  throw new InvalidArgumentError('Expected a network such as 10.0.0.0/8 or 2001:db8::/32.');
}

/** Of a network, the first address, as "opengslb explain --client" uses it. */
function addressOf(text: string): string {
  const address = canonicalAddress(text) ?? canonicalNetwork(text)?.split('/')[0];
  if (address !== undefined) return address;
  throw new InvalidArgumentError('Expected a client address or network, such as 192.0.2.70 or 2001:db8::/56.');
}
