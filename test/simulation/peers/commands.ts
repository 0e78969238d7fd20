/** Random commands of operators, mostly about what the node has. */
import type { Command, CommandEnvelope } from '../../../src/commands/command.ts';
import { changing, configurationOf, someone } from '../../support/given.ts';
import { drain, shift, undrain } from '../../support/traffic-moves.ts';
import type { Draws } from '../../torture/chance.ts';
import {
  addresses,
  contentOf,
  domains,
  nameOf,
  nested,
  nextFile,
  owners,
  randomDomain,
  randomRecord,
  randomRegion,
  randomServer,
  regions,
  regionsOf,
  type Settings,
  type Subjects,
  sectionOf,
} from './files.ts';

export const agents = ['agent-1', 'agent-2'] as const;
export const shortExpiryMsMax = 10_000;
/** Longer than a scenario. */
const longExpiryMs = 300 * 86_400_000;

export interface Order {
  /** For the statistics. */
  readonly kind: string;
  readonly envelope: CommandEnvelope;
  /** The subject that the command names, and the settings that it must have afterwards; null: it must not exist. */
  readonly aim?: { readonly key: string; readonly settings: Settings | null; readonly isUpdate?: boolean };
  /** The subjects of an applied file, which the node must have afterwards. */
  readonly applied?: Subjects;
}

export const orderOf = (kind: string, command: Command, aim?: Order['aim']): Order => ({
  kind,
  envelope: { command, actor: someone },
  ...(aim && { aim }),
});

/** `view`, `file`: those of the node. `changeIds`: of the earlier changes. */
export function randomOrder(draws: Draws, view: Subjects, file: Subjects, changeIds: readonly string[]): Order {
  const force = draws.happens(0.9);
  const reason = `reason ${draws.whole(10_000)}`;
  const keysOf = (section: string) => [...view.keys()].filter((key) => sectionOf(key) === section);
  const existing = (section: string, otherwise: string) => draws.pick(keysOf(section)) ?? otherwise;
  const oneOf = (settings: Settings): Settings => Object.fromEntries([draws.pick(Object.entries(settings))]);
  const service = nameOf(existing('domain', `domain ${domains[0]}`));
  const anyServer = `server ${service} ${draws.pick(addresses)}:80`;
  const targetOf = (key: string) => ({ service: nameOf(key), address: key.split(/[ :]/)[2] as string, port: 80 });

  function override(): Order {
    const onlyThisNode = draws.happens(0.2);
    const here = (order: Order) => (onlyThisNode ? { kind: `local ${order.kind}`, envelope: { ...order.envelope, onlyThisNode } } : order);
    if (keysOf('override').length > 0 && draws.happens(0.4)) {
      const key = existing('override', '');
      const target = { ...targetOf(key), port: key.includes(':') ? 80 : null };
      const command = { kind: 'clearOverride', ...target, reason, authority: key.endsWith('tool') ? 'tool' : 'human', force } as const;
      return here(orderOf('override clear', command, { key, settings: null }));
    }
    const target = { ...targetOf(existing('server', anyServer)), ...(draws.happens(0.2) && { port: null }) };
    const authority = draws.happens(0.8) ? 'human' : 'tool';
    const settings = { action: draws.pick(['up', 'down', 'drain'] as const), reason };
    const expiresInMs = draws.pick([null, null, 1 + draws.whole(shortExpiryMsMax), longExpiryMs + draws.whole(1e9)]);
    const key = `override ${target.service} ${target.address}${target.port === null ? '' : ':80'} ${authority}`;
    const command = { kind: 'setOverride', ...target, ...settings, authority, expiresInMs, force } as const;
    return here(orderOf(expiresInMs === null ? 'override' : 'override with expiry', command, { key, settings }));
  }

  function server(): Order {
    const action = draws.pick(['add', 'add', 'update', 'update', 'remove']);
    const key = action === 'add' ? anyServer : existing('server', anyServer);
    const all = randomServer(draws, regionsOf(view.get(`domain ${nameOf(key)}`)).concat('eu'));
    const target = { ...targetOf(key), force };
    if (action === 'add') return orderOf('server add', { kind: 'registerServer', ...target, ...all } as Command, { key, settings: all });
    if (action === 'remove') return orderOf('server remove', { kind: 'deregisterServer', ...target }, { key, settings: null });
    const settings = oneOf(all);
    return orderOf('server update', { kind: 'updateServer', ...target, ...settings }, { key, settings, isUpdate: true });
  }

  function domainOrRegion(subject: 'domain' | 'region'): Order {
    const action = draws.pick(['add', 'add', 'update', 'update', 'update', 'replace', 'remove', 'reset'] as const);
    const names: readonly string[] = subject === 'domain' ? domains : regions;
    const missing = names.filter((each) => !view.has(`${subject} ${each}`));
    const pickName = () => {
      if (action === 'add') return draws.pick(missing) ?? names[0];
      return action === 'replace' ? draws.pick(names) : nameOf(existing(subject, ' '));
    };
    const name = pickName();
    const [kind, key] = [`${subject} ${action}`, `${subject} ${name}`];
    if (action === 'reset') return orderOf(kind, changing(subject, name, action, force));
    if (action === 'remove') return orderOf(kind, changing(subject, name, action, force), { key, settings: null });
    const all = subject === 'domain' ? randomDomain(draws, keysOf('region').map(nameOf)) : randomRegion(draws);
    const isUpdate = action === 'update';
    const settings = isUpdate ? oneOf(all) : all;
    return orderOf(kind, changing(subject, name, { action, settings: nested(settings) }, force), { key, settings, isUpdate });
  }

  function network(): Order {
    const cidr = draws.pick(['198.51.100.0/24', '203.0.113.0/24']);
    const key = `network ${cidr}`;
    if (view.has(key) && draws.happens(0.5)) return orderOf('network remove', { kind: 'removeGeoMapping', cidr }, { key, settings: null });
    const settings = { region: nameOf(existing('region', ' ')), comment: reason };
    return orderOf('network', { kind: 'setGeoMapping', cidr, ...settings }, { key, settings });
  }

  function ofAgent(): Order {
    const words = { agent: draws.pick(agents), reason, force };
    const key = `cordon ${words.agent}`;
    if (draws.happens(0.15)) return orderOf('revocation', { kind: 'revokeAgent', ...words });
    if (view.has(key) && draws.happens(0.6)) return orderOf('uncordon', { kind: 'uncordonAgent', ...words }, { key, settings: null });
    return orderOf('cordon', { kind: 'cordonAgent', ...words }, { key, settings: { reason } });
  }

  function move(): Order {
    const region = nameOf(existing('region', ' '));
    const services = draws.happens(0.5) ? null : [service];
    const shifted = existing('shift', `shift ${service}`);
    const ofShift = { service: nameOf(shifted), force: true } as const;
    return draws.pick([
      orderOf('drain', drain(region, { services, overMs: draws.pick([0, 5_000]), reason, force })),
      orderOf('undrain', undrain(region, { services, reason, force })),
      orderOf('shift', shift(region, { service, steps: [1 + draws.whole(99)], reason, force })),
      draws.happens(0.5)
        ? orderOf('shift end', { kind: 'endShift', ...ofShift })
        : orderOf('shift abort', { kind: 'abortShift', ...ofShift, id: String(view.get(shifted)?.id), node: 'any', reason }),
    ]);
  }

  function record(): Order {
    const owner = draws.pick(owners);
    const key = `record ${owner} TXT`;
    const settings = view.has(key) && draws.happens(0.5) ? null : randomRecord(draws);
    const records = settings && [{ name: `${owner}.`, type: 'TXT', text: String(settings.text) } as const];
    return orderOf(settings ? 'record' : 'record remove', { kind: 'setRecords', owner, type: 'TXT', records, force }, { key, settings });
  }

  function apply(): Order {
    const applied = nextFile(draws, nextFile(draws, file, undefined, view), undefined, view);
    const { regions, domains, dns } = configurationOf(contentOf(applied, []));
    const prune = draws.happens(0.5);
    const command = { kind: 'applyFile', file: { regions, domains, zones: dns.zones }, prune, force } as const;
    return { ...orderOf(prune ? 'apply --prune' : 'apply', command), applied };
  }

  const undo = () => orderOf('undo', { kind: 'undoChange', id: draws.pick(changeIds.slice(-5)) ?? '', authority: 'human', force });
  const domain = () => domainOrRegion('domain');
  return draws.pick([
    override,
    override,
    server,
    server,
    server,
    domain,
    domain,
    () => domainOrRegion('region'),
    network,
    ofAgent,
    move,
    undo,
    draws.pick([record, record, apply]),
  ])();
}
