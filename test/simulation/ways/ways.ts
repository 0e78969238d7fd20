/** The ways by which a change reaches the overwatch `ns1`. Each returns what the user is shown if the change is rejected. */

import assert from 'node:assert/strict';
import { recordValue } from '../../../src/base/values/record-text.ts';
import { editCheck, editName } from '../../../src/dashboard/edits/name-edits.tsx';
import { editRecord } from '../../../src/dashboard/edits/record-edits.ts';
import { editServer } from '../../../src/dashboard/edits/server-edits.ts';
import { fileOnlySettings } from '../../../src/events/settings/connection.ts';
import { differencesOf } from '../../../src/history/changed-values/change-differences.ts';
import { differenceLines } from '../../../src/history/changed-values/difference-text.ts';
import { mergedChanges } from '../../../src/history/changed-values/merged-changes.ts';
import type { HostName } from '../installation.ts';
import type { Scene } from './scene.ts';
import { fileOf, type Site, valueAt, zone } from './sites.ts';

type Request = readonly [method: string, path: string, body?: object];

/** How commands and the API make the change of a site. Omitted: they do not offer it. */
interface Offers {
  readonly command?: readonly string[] | undefined;
  readonly request?: Request;
  /** With the texts that a user enters. */
  readonly form?: (scene: Scene) => Promise<readonly [edit: ReturnType<typeof editName>, entered: Record<string, string>]>;
}

const isSection = (value: unknown) => value instanceof Object && !Array.isArray(value);
const textOf = (value: unknown) => ([value].flat().some(isSection) ? JSON.stringify(value) : String(value ?? ''));
const nested = (path: string, value: unknown) => Object(path.split('.').reduceRight((inner, key) => ({ [key]: inner }), value ?? null));
const read = async ({ api }: Scene, path: string) => (await api('ns1', path)).body;

/** A command makes a shared secret of a header, and `apply` shares none. */
export const setsHeaders = ({ paths }: Pick<Site, 'paths'>): boolean => paths[0]?.endsWith('health_check.headers') === true;

/** Other secrets and files stay on their node. Only its file may change its servers with a `dns_name`, or check its servers at another address. */
function isOnlyInFile({ paths, before }: Site): boolean {
  if (valueAt(before, 'regions[].servers[].dns_name') !== undefined || !(before.webhooks ?? []).every(isShareable)) return true;
  const key = paths[0]?.replace(/^webhooks.*\.(?!headers)|.*health_check\./, '') ?? '';
  if (setsHeaders({ paths })) return paths[0].includes('servers');
  return (
    Object.keys(fileOnlySettings({ [key]: true })).length > 0 || /^(?:domains|.*servers)\[\]\.health_check\.address/.test(`${paths[0]}`)
  );
}

function offersOf(site: Site): Offers {
  const {
    paths: [path = ''],
    before,
    after,
  } = site;
  const [, subject = '', setting = ''] = /^(.*?(?:servers|records|mappings)\[\d*\]|\w+\[\d*\])\.?(.*)$/.exec(path) ?? [];
  const [was, is, value] = [valueAt(before, subject), valueAt(after, subject), valueAt(after, path)];
  const key = setting.replace('health_check.', '');
  const entered = { [key]: setsHeaders(site) ? Object.entries(value)[0].join(': ') : [value ?? []].flat().join(', ') };
  if (subject === '' || isOnlyInFile(site)) return {};
  if (subject.startsWith('webhooks')) return webhookOffers(is, setting);
  if (subject.includes('records')) return recordOffers(was, is);
  if (subject.includes('servers')) return serverOffers(was, is, setting, valueAt(after, subject.replace(/\..*/, '.name')));
  if (subject.includes('mappings')) return { command: ['geo', 'set', is.cidr, is.region], request: ['PUT', '/geo/mappings', is] };
  if (is === undefined) return { command: ['remove', was.name], request: ['DELETE', `/domains/${was.name}`] };
  if (setting === '' || setting === 'name') return {};
  const isName = subject.startsWith('domains');
  const url = `/${isName ? 'domains' : 'regions'}/${was.name}`;
  async function form(scene: Scene) {
    const { domain } = await read(scene, url);
    return [key === setting ? editName(domain) : editCheck(domain, { type: 'http', ...domain.health_check }), entered] as const;
  }
  return {
    command: [isName ? 'names' : 'regions', 'set', was.name, `${setting}=${textOf(value)}`],
    request: ['PATCH', url, nested(setting, value)],
    ...(isName && key in { ...editName(was).fields, ...editCheck(was, {}).fields } && { form }),
  };
}

function serverOffers(was, is, setting: string, region: string): Offers {
  const { service, address, dns_name: dnsName, port } = was ?? is;
  const endpoint = `${address ?? dnsName}:${port}`;
  const url = `/services/${service}/${address ? 'servers' : 'dns-names'}`;
  if (was === undefined)
    return {
      command: ['servers', 'add', service, endpoint, '--region', region],
      request: address ? ['POST', url, { address, port, region }] : ['POST', `${url}/${endpoint}`, { region }],
    };
  if (setting.startsWith('health_check')) return { request: ['PATCH', `${url}/${endpoint}`, { health_check: is.health_check ?? null }] };
  if (setting !== 'weight' && setting !== 'host') return {};
  return {
    command: ['servers', 'set', service, endpoint, `--${setting}`, String(is[setting])],
    request: ['PATCH', `${url}/${endpoint}`, nested(setting, is[setting])],
    form: async (scene) => [editServer(await read(scene, `${url}/${endpoint}`), [region]), { [setting]: String(is[setting]) }],
  };
}

/** With another receiver, the request would add a second webhook. */
function webhookOffers(is, setting: string): Offers {
  if (['url', 'routing_key', 'to'].includes(setting)) return {};
  const flag = [`--${setting.replaceAll('_', '-')}`, ...(is[setting] === true ? [] : [is[setting]])];
  const hasFlag = ['template', 'problems', 'min_severity', 'link'].includes(setting);
  return { command: hasFlag ? ['webhooks', 'set', is.name, ...flag] : undefined, request: ['POST', '/webhooks', is] };
}

function recordOffers(was, is): Offers {
  const { name: owner, type, ...fields } = is ?? was;
  const name = owner === '@' ? zone : `${owner}.${zone}`;
  const url = `/records/${name}/${type}`;
  if (is === undefined) return { command: ['records', 'remove', name, type], request: ['DELETE', url] };
  if (was !== undefined && (was.name !== owner || was.type !== type)) return {};
  const value = recordValue(type, fields);
  async function form(scene: Scene) {
    const [set] = (await read(scene, `/records?name=${name}`)).record_sets;
    return [Object(editRecord(set, set.records[0])), { value, ttl: String(fields.ttl ?? '') }] as const;
  }
  return {
    command: ['records', 'set', name, type, value, ...(fields.ttl ? ['--ttl', String(fields.ttl)] : [])],
    request: ['PUT', url, { records: [fields] }],
    ...(was && { form }),
  };
}

type Rejection = string | undefined;

async function runCommand({ hosts, isForced, sites }: Scene, host: HostName, words: readonly string[]): Promise<Rejection> {
  const token = sites[0]?.before.api?.tokens?.at(-1).token;
  const { code, stdout, stderr } = await hosts[host].run([...words, ...(isForced ? ['--force', '--reason', 'test'] : [])], {
    env: token ? { OPENGSLB_TOKEN: token } : {},
  });
  return code === 0 ? undefined : stdout + stderr;
}

async function send({ api, isForced }: Scene, host: HostName, [method, path, body]: Request): Promise<Rejection> {
  const response = await api(host, isForced ? `${path}?force=true&reason=test` : path, method, body);
  return response.status < 300 ? undefined : response.body.error;
}

async function submit(scene: Scene, form: NonNullable<Offers['form']>): Promise<Rejection> {
  const [edit, entered] = await form(scene);
  const shown = Object.entries(edit.fields ?? {}).map(([key, { initial = '' }]) => [key, initial]);
  const { route, params, body } = Object(edit.requestOf({ ...Object.fromEntries(shown), ...entered }, edit.subject?.seen)).request;
  const [method, path] = route.split(' ');
  return send(scene, 'ns1', [method, path.replace(/:(\w+)/g, (_, key) => params[key]), body]);
}

export interface Way {
  /** In the history. */
  readonly listedAs: readonly string[];
  readonly hasPeer?: true;
  offers(site: Site): boolean;
  /** The other sites of the scene stay as they are. */
  change(scene: Scene, sites: readonly Site[]): Promise<Rejection>;
}

function oneByOne<Kind extends keyof Offers>(
  kind: Kind,
  make: (scene: Scene, offer: NonNullable<Offers[Kind]>) => Promise<Rejection>,
): Way {
  return {
    listedAs: ['command'],
    offers: (site) => offersOf(site)[kind] !== undefined,
    async change(scene, sites) {
      const rejections: Rejection[] = [];
      for (const site of sites) rejections.push(await make(scene, Object(offersOf(site)[kind])));
      return rejections.filter(Boolean).join('\n') || undefined;
    },
  };
}

const partsWith = ({ sites }: Scene, changed: readonly Site[]) => sites.map((site) => (changed.includes(site) ? site.after : site.before));

function applyAt(host: HostName): Way {
  return {
    listedAs: ['apply'],
    offers: (site) =>
      /^(?:regions|domains|webhooks|dns\.zones\[\]\.records)/.test(`${site.paths[0]}`) && !isOnlyInFile(site) && !setsHeaders(site),
    change(scene, sites) {
      const { regions, domains, dns, webhooks } = fileOf(partsWith(scene, sites));
      const file = webhooks.length > 0 ? { webhooks: webhooks.filter(isShareable) } : { regions, domains, dns: { zones: dns.zones } };
      scene.write(host, '/tmp/names.yaml', JSON.stringify(file));
      return runCommand(scene, host, ['apply', '/tmp/names.yaml', '--prune']);
    },
  };
}

const isShareable = ({ headers: _, ...webhook }) => Object.keys(fileOnlySettings(webhook)).length === 0;

/** Commands cannot change the webhooks of a file, so these ways begin with shared ones. */
export async function begin(scene: Scene, { listedAs, hasPeer }: Way): Promise<void> {
  const parts = partsWith(scene, []);
  const isShared = fileOf(parts).webhooks.length > 0 && ['command', 'apply'].includes(`${listedAs[0]}`);
  await scene.begin(isShared ? parts.map((part) => ({ ...part, webhooks: [] })) : parts, hasPeer);
  await scene.world.pass(2_000);
  if (isShared) assert.equal(await applyAt('ns1').change(scene, []), undefined);
  await scene.world.pass(1_000);
}

const [restAtPeer, applyAtPeer] = [oneByOne('request', (scene, request) => send(scene, 'ns2', request)), applyAt('ns2')];

export const ways = {
  command: oneByOne('command', (scene, words) => runCommand(scene, 'ns1', words)),
  REST: oneByOne('request', (scene, request) => send(scene, 'ns1', request)),
  dashboard: oneByOne('form', submit),
  apply: applyAt('ns1'),
  peer: {
    listedAs: ['command', 'apply'],
    hasPeer: true,
    offers: (site) => restAtPeer.offers(site) || applyAtPeer.offers(site),
    async change(scene, sites) {
      const others = sites.filter((site) => !restAtPeer.offers(site));
      const rejection = others.length > 0 ? await applyAtPeer.change(scene, others) : undefined;
      return rejection ?? restAtPeer.change(scene, sites.filter(restAtPeer.offers));
    },
  },
  reload: {
    listedAs: ['reload'],
    offers: () => true,
    change(scene, sites) {
      scene.writeFile(partsWith(scene, sites));
      return runCommand(scene, 'ns1', ['config', 'reload']);
    },
  },
  restart: {
    listedAs: ['start'],
    offers: () => true,
    async change(scene, sites) {
      scene.writeFile(partsWith(scene, sites));
      await scene.systemctl('ns1', 'systemctl restart opengslb-overwatch');
      return scene.output('ns1').match(/.*configuration rejected.*/)?.[0];
    },
  },
} satisfies Record<string, Way>;

/** The lines of `opengslb changes` since a moment, for each subject. An applied file also lists the subjects that it does not change. */
export async function historySince(scene: Scene, since: number) {
  const { changes: requested, file_changes: ofFiles } = await read(scene, '/changes?limit=1000');
  const changes = mergedChanges(requested, ofFiles);
  const listed: { readonly way: string; readonly text: string }[] = [];
  for (const change of changes.filter(({ at }) => Date.parse(at) >= since)) {
    const { entries } = change.entry_count > change.entries.length ? await read(scene, `/changes/${change.id}`) : change;
    for (const difference of differencesOf(entries).filter(({ action }) => action !== 'shared'))
      listed.push({
        way: change.way,
        text: differenceLines(difference)
          .map(({ text }) => text.trim())
          .join(' '),
      });
  }
  return listed;
}
