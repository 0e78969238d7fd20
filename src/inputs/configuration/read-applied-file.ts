/**
 * Reads the sections of a configuration that `opengslb apply` shares: `regions`, `domains` and `dns.zones`. Other settings are only
 * named, so their variables and files need not exist on this host. The node validates the sections against what it has already.
 *
 * Webhooks are read only on request, or if the file contains nothing else, because the file of a node may have webhooks of its own.
 */

import type { AppliedFile } from '../../commands/configuration/applied-file.ts';
import { appliedFileProblems, appliedWebhookProblems } from '../../commands/configuration/applied-file-problems.ts';
import { type Configuration, configuration as schema } from '../../events/settings/configuration.ts';
import { dns } from '../../events/settings/dns.ts';
import type { Host } from '../../platform/host/host.ts';
import { recordSetName } from '../../projections/configuration/record-sets.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import type { Environment } from './environment.ts';
import { withServiceNames } from './missing-service.ts';
import { withoutMeaninglessSettings } from './original-settings.ts';
import { formatLocation, formatProblem, type Path, problemList, type Report } from './problem.ts';
import { invalidConditions, located, rejectDigests } from './read.ts';
import { readSources } from './read-sources.ts';
import { withoutRetiredSettings } from './replace-retired.ts';
import { parseTree } from './schema-problems.ts';
import { isEmpty, locationAt, type MapTree } from './tree.ts';
import { typedValue } from './typed-values.ts';

export interface ReadAppliedFile {
  readonly file: AppliedFile;
  readonly webhooks: Configuration['webhooks'] | undefined;
  /** The other settings that the file contains. */
  readonly notApplied: readonly string[];
  readonly warnings: readonly string[];
  /** The file and line of the subject with which a message begins, such as `domain www.example.com`. */
  locate(message: string): string | undefined;
}

/** Throws a `ConfigurationError` with all problems. */
export function readAppliedFile(host: Host, path: string, environment: Environment, wantsWebhooks = false): ReadAppliedFile {
  const problems = problemList('file');
  const warnings = new Set<string>();
  let withWebhooks = wantsWebhooks;
  /** Until it is known whether the file has only webhooks. */
  const deferred: (() => void)[] = [];
  const filtered =
    (to: Report): Report =>
    (problem) => {
      const path = problem.path.split(/[.[]/);
      if (!isOther(path, withWebhooks)) to(problem);
      else if (path[0] === 'webhooks') deferred.push(() => to(problem));
    };
  const report = filtered(problems.report);
  const warn = filtered((problem) => warnings.add(formatProblem(problem)));
  const { tree: whole } = readSources(host, { path, environment, report, warn });
  if (whole === undefined) return problems.fail();
  withWebhooks ||= [...whole.entries.keys()].every((key) => key === 'webhooks' || key.startsWith('x-'));
  if (withWebhooks) for (const note of deferred) note();
  const current = withoutRetiredSettings(withoutMeaninglessSettings(whole, warn), environment, warn);
  const { tree, notApplied } = sharedPart(current.tree, withWebhooks);
  const written = typedValue(host, tree, schema, { environment, folder: '.', report, warn });
  const parsed = parseTree(host.env, schema, tree, written);
  if ('problems' in parsed) {
    const reported = problems.locations();
    for (const problem of parsed.problems) if (!reported.has(formatLocation(problem))) problems.report(withServiceNames(problem, written));
    return problems.fail();
  }
  const file: AppliedFile = {
    regions: 'regions' in written ? parsed.value.regions : undefined,
    domains: 'domains' in written ? parsed.value.domains : undefined,
    zones: parsed.value.dns.zones,
  };
  const webhooks = 'webhooks' in written ? parsed.value.webhooks : undefined;
  if (webhooks === undefined && file.regions === undefined && file.domains === undefined && file.zones?.length === 0) {
    report({
      ...tree.location,
      path: '',
      message: 'contains nothing to apply',
      remedy: 'add regions, names or dns.zones, or use --webhooks for its webhooks',
    });
  }
  rejectDigests(tree, written, report);
  for (const problem of [...appliedFileProblems(file), ...appliedWebhookProblems(webhooks), ...invalidConditions(parsed.value)])
    report(located(problem, tree));
  problems.failIfAny();
  const locate = (message: string) => {
    const found = pathsOf(file).get(/^(.+?)[:,] /.exec(message)?.[1] ?? '');
    return found && formatLocation(locationAt(tree, found));
  };
  return { file, webhooks, notApplied, warnings: [...warnings], locate };
}

/** Unknown keys are kept, so that the schema reports them. */
function isOther([section = '', inner = '']: readonly string[], withWebhooks: boolean): boolean {
  if (section === 'webhooks') return !withWebhooks;
  if (section === 'dns') return inner !== 'zones' && Object.hasOwn(dns.shape, inner);
  return section !== 'regions' && section !== 'domains' && Object.hasOwn(schema.shape, section);
}

function sharedPart(whole: MapTree, withWebhooks: boolean): { readonly tree: MapTree; readonly notApplied: readonly string[] } {
  const notApplied: string[] = [];
  const part = (tree: MapTree, above: readonly string[]): MapTree => {
    const entries = new Map(tree.entries);
    for (const [key, entry] of tree.entries) {
      const path = [...above, key];
      if (isOther(path, withWebhooks)) {
        entries.delete(key);
        if (!isEmpty(entry.value)) notApplied.push(path.join('.'));
      } else if (key === 'dns' && entry.value.kind === 'map') entries.set(key, { ...entry, value: part(entry.value, path) });
    }
    return { ...tree, entries };
  };
  return { tree: part(whole, []), notApplied };
}

function pathsOf({ regions = [], domains = [], zones = [] }: AppliedFile): ReadonlyMap<string, Path> {
  const paths = new Map<string, Path>();
  for (const [index, { name }] of domains.entries()) paths.set(`name ${name}`, ['domains', index]);
  for (const [index, { name, servers }] of regions.entries()) {
    paths.set(`region ${name}`, ['regions', index]);
    for (const [number, { service, address, dns_name: dnsName = '', port }] of servers.entries())
      paths.set(`server ${service} ${endpointText(address ?? dnsName, port)}`, ['regions', index, 'servers', number]);
  }
  for (const [index, { name, records }] of zones.entries()) {
    paths.set(`zone ${name}`, ['dns', 'zones', index]);
    for (const [number, record] of records.entries())
      paths.set(`record ${recordSetName(record, name)}`, ['dns', 'zones', index, 'records', number]);
  }
  return paths;
}
