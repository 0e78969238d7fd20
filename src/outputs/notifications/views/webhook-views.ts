/**
 * Selects what each webhook should know at present. `cause-notifier.ts` compares that view with what was sent.
 *
 *     the webhook has          its view has the causes, and
 *     no setting               names without an address, urgent problems and stuck peers
 *     `essential_problems`     names without an address, and the problems that affect clients (`essential-problems.ts`)
 *     `problems`               all warnings and critical problems; with both settings also the notices that affect clients
 *
 * Mutes and `min_severity` then remove entries.
 */
import { type Causes, noCauses } from '../../../projections/causes/causes.ts';
import type { HostOf } from '../../../projections/hosts/host-labels.ts';
import type { Effects, Problems } from '../../../projections/problems/problems.ts';
import type { NotifiableCause, View } from '../cause-changes.ts';
import type { CauseRecipient } from '../cause-recipient.ts';
import { withEssentialProblems } from './essential-problems.ts';
import { type IsMuted, withoutMuted } from './muted-causes.ts';
import { missingCauses, notifiedProblems, problemLimits, stuckPeerCauses } from './notified-problems.ts';
import { type PastTakeover, untoldTakeovers } from './untold-takeovers.ts';

export interface ViewSources {
  /** Those from which the problems of the node are judged. A message also needs those that are hidden, but not over. */
  readonly causes: () => Promise<Pick<Causes, 'causes' | 'lasting' | 'checkedServers' | 'members' | 'wellForPeers'>>;
  /** It is called at each comparison. */
  readonly muted?: (causes: Pick<Causes, 'members'>) => IsMuted;
  /** Read only while a webhook needs them. `limit`: for each code and severity. */
  readonly problems: (limit: number) => Promise<Problems>;
  /** Names without an address that no cause explains. Webhooks with `problems` get them as problems instead. */
  readonly withoutAddress: () => Promise<readonly NotifiableCause[]>;
  /** Overloaded names, a hung disk and different answers, which these webhooks get as problems too. */
  readonly urgent?: (causes: Pick<Causes, 'wellForPeers'>) => readonly NotifiableCause[];
  /** It is called at each comparison. */
  readonly takeovers?: () => readonly PastTakeover[];
  /** Every webhook is notified of such a peer, so the problems are then read for all. */
  readonly hasStuckPeer?: () => boolean;
  /** The host of an address for a text, and the same with the hosts that are only a region. */
  readonly hostOf?: HostOf;
  readonly machineOf?: HostOf;
  /** Whether no peer has been heard for some seconds. */
  readonly isAlone?: () => boolean;
}

type Sources = ViewSources & { readonly node: string; readonly clock: { now(): number } };

interface Reading {
  readonly recipients: readonly CauseRecipient[];
  /** Every start has problems until the first checks have run, so none are read before. */
  readonly isInformed: boolean;
  /** Returns undefined if the work fails, so that one failed source does not silence the others. */
  attempt<T>(message: string, work: () => Promise<T>): Promise<T | undefined>;
}

export interface Views extends Pick<Causes, 'checkedServers' | 'members'> {
  viewOf(recipient: CauseRecipient): View;
  readonly isMuted: IsMuted;
  /** The causes or the names without an address could not be read. */
  readonly isIncomplete: boolean;
  /** Undefined: no webhook needs the problems, or the node cannot judge them. */
  readonly effects: Effects | undefined;
}

/** What the views of all webhooks are made from. */
interface Contents extends Pick<Causes, 'causes' | 'lasting' | 'checkedServers'> {
  readonly withoutAddress: readonly NotifiableCause[];
  readonly urgent: readonly NotifiableCause[];
  readonly takeovers: readonly PastTakeover[];
  readonly needsProblems: boolean;
  /** Undefined: no webhook needs the problems, or the node cannot judge them. */
  readonly list: Problems | undefined;
}

export async function readViews(sources: Sources, { recipients, isInformed, attempt }: Reading): Promise<Views> {
  const { node, clock, hostOf } = sources;
  const found = await attempt('causes cannot be computed', sources.causes);
  const causes = found ?? noCauses;
  const needsProblems =
    isInformed && (recipients.some((each) => wantsProblems(each) || wantsEssentials(each)) || sources.hasStuckPeer?.() === true);
  const names = isInformed ? await attempt('names without an address cannot be found', sources.withoutAddress) : [];
  const isIncomplete = found === undefined || names === undefined;
  const urgent = isInformed ? await attempt('urgent problems cannot be found', async () => sources.urgent?.(causes)) : [];
  const withoutAddress = [...(names ?? []), ...(isIncomplete ? [missingCauses({ node, now: clock.now() })] : [])];
  const read = () => sources.problems(problemLimits.listedMax);
  const list = needsProblems ? await attempt('problems cannot be judged, only causes are notified', read) : undefined;
  const stuck = list === undefined ? [] : stuckPeerCauses(list, { node, now: clock.now(), hostOf });
  const takeovers = (await attempt('takeovers cannot be found', async () => sources.takeovers?.())) ?? [];
  const isMuted = (await attempt('mutes cannot be read', async () => sources.muted?.(causes))) ?? (() => false);
  const contents = { ...causes, withoutAddress, urgent: [...(urgent ?? []), ...stuck], takeovers, needsProblems, list };
  function viewOf(recipient: CauseRecipient): View {
    const view = withoutMuted(wholeViewOf(recipient, contents, sources), recipient.sent, isMuted);
    return wantsOnlyCritical(recipient) ? onlyCritical(view) : view;
  }
  return { viewOf, isMuted, isIncomplete, effects: found && list?.effects, checkedServers: causes.checkedServers, members: causes.members };
}

function wholeViewOf(recipient: CauseRecipient, contents: Contents, { node, clock, hostOf, machineOf, isAlone }: Sources): View {
  const { lasting, checkedServers, needsProblems, list } = contents;
  const { sent, isolation, missed, graceStarts, covers, webhook } = recipient;
  const topicOf = (word: string) => machineOf?.(word) ?? word;
  function withTopics(cause: NotifiableCause): NotifiableCause {
    const servers = checkedServers.get(cause.key)?.slice(0, hostsMax) ?? [];
    return { ...cause, topics: [...new Set(servers.map(({ address }) => topicOf(address)))] };
  }
  // The summary of a missed outage replaces the message that this overwatch was cut off.
  const cutOff = missed.size > 0 && isAlone?.() !== true ? [] : isolation.causes();
  const ofServers = wantsEssentials(recipient) ? contents.causes.map(withTopics) : contents.causes;
  const causes = [...cutOff, ...ofServers, ...untoldTakeovers(contents.takeovers, sent)];
  const sender = { node, now: clock.now(), sent, hostOf, isHarmed: list?.effects?.unusual.some(({ effect }) => effect === 'harmed') };
  const selection = { ...sender, list, topicOf, graceStarts, covers, webhook: webhook.settings().name };
  if (needsProblems && wantsProblems(recipient)) {
    const problems = notifiedProblems(list, sender);
    const view = { causes: [...causes, ...problems.causes], lasting: new Map([...lasting, ...problems.lasting]) };
    const notices = list && { ...list, problems: list.problems.filter(({ severity }) => severity === 'notice') };
    return wantsEssentials(recipient) ? withEssentialProblems(view, { ...selection, list: notices }) : view;
  }
  const selects = needsProblems && wantsEssentials(recipient);
  const urgent = selects && list !== undefined ? [] : contents.urgent;
  const view = withNames({ causes, lasting }, [...contents.withoutAddress, ...urgent]);
  return selects ? withEssentialProblems(view, selection) : view;
}

const wantsProblems = ({ webhook }: CauseRecipient): boolean => webhook.settings().problems === true;
export const wantsEssentials = ({ webhook }: CauseRecipient): boolean => webhook.settings().essential_problems === true;
export const wantsOnlyCritical = ({ webhook }: CauseRecipient): boolean => webhook.settings().min_severity === 'critical';

/** PagerDuty and Alertmanager show the open alerts, and have no last message. */
export const wantsAccount = (recipient: CauseRecipient): boolean =>
  wantsEssentials(recipient) && !wantsOnlyCritical(recipient) && !/pagerduty|alertmanager/.test(recipient.webhook.settings().template);

/** The hosts of a cause are taken from so many of its servers. */
const hostsMax = 20;

/** A critical cause that becomes a warning is then over. */
function onlyCritical({ causes, lasting }: View): View {
  return { causes: causes.filter(({ level }) => level === 2), lasting: new Map([...lasting].filter(([, level]) => level === 2)) };
}

/** A name replaces a lesser cause of the same key. */
function withNames({ causes, lasting }: View, names: readonly NotifiableCause[]): View {
  if (names.length === 0) return { causes, lasting };
  const levels = new Map(names.map(({ key, level }) => [key, level]));
  return { causes: [...causes.filter(({ key }) => !levels.has(key)), ...names], lasting: new Map([...lasting, ...levels]) };
}
