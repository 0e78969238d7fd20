/**
 * The first stage of a message: selects the findings that a webhook gets, as *incidents* with the key of their alert.
 *
 *     the webhook has    it gets
 *     no setting         what harms visitors or ends their protection, after its grace period
 *     `problems`         also the other warnings and critical problems, and each problem at once and by itself
 *     `min_severity`     only the critical ones of those
 */
import type { Configuration } from '../../events/settings/configuration.ts';
import { type HostOf, withHostRegions, withHosts } from '../../projections/hosts/host-labels.ts';
import { type ProblemCode, problemCodes, problemRules } from '../../projections/problems/problems.ts';
import { counted, thisNode, type Words } from '../../projections/problems/words.ts';
import type { Cause } from '../../projections/situation/causes.ts';
import { addressesMax } from '../../projections/situation/kinds.ts';
import { problemOf } from '../../projections/situation/problem-list.ts';
import type { Failure } from '../../projections/situation/recovery-text.ts';
import type { Finding, Situation } from '../../projections/situation/situation.ts';
import { isOpen, type SentCauses, sentLimits, shortenedCause } from './sent-causes.ts';

export interface Incident {
  readonly key: string;
  readonly kind: string;
  readonly event: string;
  /** 1: a warning. 2: critical. */
  readonly level: 1 | 2;
  readonly since: number | undefined;
  readonly graceMs: number;
  readonly names: readonly string[];
  readonly counts?: Cause['counts'] | undefined;
  /** Its hosts or its subject. An open alert that has all of them has told it already (`alerts.ts`). */
  readonly topics: readonly string[];
  readonly finding?: Finding;
  describe(): IncidentWords;
}

export interface IncidentWords extends Words {
  readonly subject: string;
  /** For the message about its end. */
  readonly failure?: Failure;
}

export interface Selection {
  readonly node: string;
  readonly sent: SentCauses;
  readonly settings: Configuration['webhooks'][number];
  /** The host of an address for a text, and the same with the hosts that are only a region. */
  readonly hostOf?: HostOf | undefined;
  readonly machineOf?: HostOf | undefined;
}

/** A cause tells of the first. A working name can have the second from its first check on, also after an upgrade. */
const neverSent: readonly ProblemCode[] = ['service-affected', 'name-check-fails'];
const namedMax = 5;
const othersKey = 'others';

/** Implements the table above. `others`: those that are no findings. */
export function selectIncidents(
  situation: Situation,
  findings: readonly Finding[],
  others: readonly Incident[],
  selection: Selection,
): Incident[] {
  const { sent, settings } = selection;
  const isWanted = ({ code, subject, severity, graceMs, cause }: Finding) =>
    // A webhook would learn of its own failure only when that is over.
    subject !== `webhook ${settings.name}` &&
    !neverSent.includes(code) &&
    (graceMs < Infinity || (settings.problems === true && severity !== 'notice' && cause === undefined));
  const all = [...findings.filter(isWanted).map((finding) => incidentOf(situation, finding, selection)), ...others];
  const severe = all.filter(({ level }) => level === 2 || settings.min_severity !== 'critical');
  // A name without an address replaces a lesser cause of the same key.
  const distinct = Array.from(Map.groupBy(severe, ({ key }) => key).values(), ([worst]) => worst as Incident);
  const byCode = Map.groupBy(distinct, ({ finding }) => (finding?.cause === undefined ? finding?.code : undefined));
  const limited = [...byCode].flatMap(([code, own]) => {
    const key = code && `${keyOfCode(code, selection.node)}:*`;
    return key === undefined ? own : withinLimit(own, namedMax, sent, { key, kind: 'problem', event: 'problem' }, `problem`);
  });
  return withinLimit(limited, sentLimits.openMax, sent, { key: othersKey, kind: othersKey }, 'failure');
}

/** Incidents that were sent keep their keys, and warnings take no room from critical ones. The rest becomes one. */
function withinLimit(
  all: readonly Incident[],
  max: number,
  sent: SentCauses,
  identity: Pick<Incident, 'key' | 'kind'> & Partial<Incident>,
  what: string,
): Incident[] {
  if (all.length <= max) return [...all];
  const named = all.filter(({ key }) => isOpen(sent.get(key)));
  const rest = all.filter(({ key }) => !isOpen(sent.get(key))).sort((a, b) => b.level - a.level);
  const taken = named.filter(({ level }) => level >= (rest[0]?.level ?? 0)).length;
  named.push(...rest.splice(0, Math.max(0, max - taken)));
  const [worst] = rest;
  if (worst === undefined) return named;
  const title = `${counted(rest.length, `more ${what}`)}${identity.kind === 'problem' ? ` of the code ${worst.finding?.code}` : ''}`;
  const describe = () => ({ subject: title, title, effect: '', advice: 'See "opengslb status".' });
  const names = rest.flatMap((each) => each.names);
  return [...named, { ...worst, counts: undefined, names, topics: [], describe, ...identity }];
}

function keyOfCode(code: ProblemCode, node: string): string {
  return problemRules[code].isCommon ? `problem:${code}` : `problem:${code}@${node}`;
}

function incidentOf(situation: Situation, finding: Finding, selection: Selection): Incident {
  const { node, settings, machineOf } = selection;
  const { code, subject, severity, since, cause, names = [], addresses = [], topic } = finding;
  const machines = (words: readonly string[]) => [...new Set(words.map((word) => shortenedCause(machineOf?.(word) ?? word)))];
  const isAlone = settings.problems === true && cause === undefined && severity !== 'notice';
  const describe = () => wordsOf(situation, finding, selection);
  const common = {
    level: severity === 'critical' ? 2 : 1,
    since,
    graceMs: isAlone ? 0 : finding.graceMs,
    names,
    finding,
    describe,
  } as const;
  if (cause !== undefined) {
    const { key, kind, event, counts, areHostsDead } = cause;
    const hosts = machines(addresses.slice(0, sentLimits.topicsMax));
    // No alert about some of its sites or requests has told that a host is dead.
    const topics = [
      ...hosts,
      ...(areHostsDead ? hosts.map((host) => `dead ${host}`) : []),
      ...(addresses.length > sentLimits.topicsMax ? [key] : []),
    ];
    return { ...common, key, kind, event: event ?? 'problem', counts, topics };
  }
  const own = topic === undefined ? addresses.slice(0, sentLimits.topicsMax) : [topic];
  const topics = isAlone ? [] : machines(own.length > 0 ? own : [`${code} ${subject === thisNode ? node : subject}`]);
  if (code === 'service-impaired' && severity === 'critical') {
    const counts = { servers: 0, names: 1, failover: 0, no_healthy_server: 1 };
    return { ...common, key: `name:${subject}`, kind: 'name', event: 'no_healthy_server', counts, topics };
  }
  const key = shortenedCause(subject === thisNode ? keyOfCode(code, node) : `${keyOfCode(code, node)}:${subject}`);
  return { ...common, key, kind: 'problem', event: 'problem', topics };
}

function wordsOf(situation: Situation, finding: Finding, { node, hostOf = () => undefined }: Selection): IncidentWords {
  const { code, subject, cause, names = [], addresses = [] } = finding;
  const { title, effect, text, remedy, command, details } = problemOf(situation, finding);
  // A name that will not return by itself must be in the message about the recovery.
  const manual = names.find((name) => situation.state.configuration?.domains.get(name)?.failback === 'manual');
  const examples = [...new Set([...names.slice(0, 2), ...(manual === undefined ? [] : [manual]), ...names.slice(0, 3)])].slice(0, 3);
  const hasMoved = (cause?.counts.failover ?? 0) > 0;
  const failureOf = (recovery: string, all: readonly string[]): Failure => {
    const ofExamples = [...new Set(all)].slice(0, 2 * addressesMax);
    return { recovery: shortenedCause(recovery), addresses: ofExamples, names: examples, nameCount: new Set(names).size, hasMoved };
  };
  if (details !== undefined) {
    const own = cause?.members.flatMap(({ server }) => (examples.includes(server.service) ? server.address : [])) ?? [];
    return { ...details, subject, failure: failureOf(details.recovery, own) };
  }
  const named = (part: string): string => withHostRegions(withHosts(part, hostOf), hostOf);
  const headline = problemRules[code].isCommon ? named(title) : `opengslb (${node}): ${named(title)}`;
  const advice = `${remedy.charAt(0).toUpperCase()}${remedy.slice(1).replace(/\.?$/, '.')}${command === undefined ? '' : ` Command: \`${command}\`.`}`;
  return {
    subject: code === 'service-impaired' ? subject : title,
    title: headline,
    effect: withHostRegions(effect, hostOf),
    advice: withHostRegions(advice, hostOf),
    details: withHostRegions(subject === thisNode ? text : `${subject}: ${text} (at ${node})`, hostOf),
    ...(names.length > 0 && { failure: failureOf(`Resolved: "${headline}" is over`, addresses) }),
  };
}

const codesOfEvents: Readonly<Record<string, ProblemCode>> = {
  shift_rolled_back: 'shift-rolled-back',
  no_healthy_server: 'service-affected',
};

/** The record of a sent cause may come from a peer with a later release, whose code is unknown here. */
export function runbookOfCause({ key, event }: Pick<Incident, 'key' | 'event'>): string {
  if (event === 'test') return 'docs/notifications.md';
  const code = event === 'problem' ? codeOfKey(key) : (codesOfEvents[event] ?? 'servers-failed');
  return code === undefined ? 'docs/problems.md' : `docs/${problemRules[code].runbook}`;
}

export const codeOfKey = (key: string): ProblemCode | undefined => problemCodes.find((code) => code === key.split(/[:@]/)[1]);
