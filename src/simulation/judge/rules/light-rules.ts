/**
 * Law 7 for `opengslb status` at rest, and the report that law 4 requires.
 *
 *     the situation                                            status has                    guarantee
 *     no server works for a client, or the disk hangs          a critical problem            outage-is-reported
 *     no peer reaches the host of the overwatch                a problem about that host     closed-host-is-reported
 *     linked overwatches answer different working primaries    a critical problem            primaries-agree
 *     only checks fail, and a peer reaches the servers         no critical problem           no-false-alarm
 *     everything is repaired, and each name has its servers    no problem about a fault      no-false-alarm
 */
import { mistypedPath } from '../../world/servers.ts';
import { type Address, isInUse, isUsable, passes } from '../addresses.ts';
import { mayAwaitPerson } from '../files.ts';
import { type CheckStatus, isCritical, type ShownProblem } from '../lights.ts';
import { addressIn, answeredPlace, clientText, hasManualFailback, mayBeManual, mayOverflow, type SeenName, type View } from '../names.ts';
import { isFailure } from '../sights.ts';
import { type Observation, othersOf, type Sources } from '../sources.ts';
import { hasHappened } from '../truth.ts';
import { witnessAgainst } from './answer-rules.ts';

/** Warnings that claim a fault of a server, a node or the network. Others may be about the configuration, or about what people did. */
export const claimsFault =
  /^(servers-failed|server-outlier|server-errors|server-flapping|service-overloaded|peer-|node-|agent-stale|zone-|log-|lease-|publisher-|issuer-|problems-)/;

/** No server can serve the client, and the overwatch can know it. */
export function isOutage(name: SeenName, { possible }: View): boolean {
  const isLost = ({ mayBeListed, outBy, fate, sight, mayBeUp }: Address): boolean =>
    !mayBeListed || outBy === 'down' || (fate === 'fails' && isFailure(sight) && !mayBeUp);
  return name.exists && possible.every(isLost);
}

/** Each client has a server of each family that nothing takes out, and no server has a fault. */
export function isSound({ mayExist, listed, views }: SeenName): boolean {
  const hasServers = ({ allowed, texts }: View): boolean =>
    texts.length > 0 &&
    allowed.length > 0 &&
    allowed.every(({ family }) => allowed.some((each) => each.family === family && isInUse(each)));
  const isWell = (each: Address): boolean => each.fate === 'works' && passes(each) && (each.isListed || each.agent === undefined);
  return !mayExist || (listed.every(isWell) && views.every(hasServers));
}

/** The primaries that the overwatch and a linked peer answer, if both work and differ. */
function otherPrimaryOf({ truth }: Sources, name: SeenName, others: readonly SeenName[]): SeenName | undefined {
  const placeOf = (each: SeenName): string | undefined =>
    hasManualFailback(each) && each.views[0].answered.every(isUsable) ? answeredPlace(each, each.views[0]) : undefined;
  const own = placeOf(name);
  return others.find((other) => own !== undefined && truth.areLinked(other.overwatch, name.overwatch) && (placeOf(other) ?? own) !== own);
}

const lacks = (truth: string, isMeant: (problem: ShownProblem) => boolean) => (problems: readonly ShownProblem[]) =>
  !problems.some(isMeant) && `${truth}, but status does not show that`;

const shows = (truth: string, isAlarm: (problem: ShownProblem) => boolean) => (problems: readonly ShownProblem[]) => {
  const alarm = problems.find(isAlarm);
  return alarm && `${truth}, but status shows the ${alarm.severity} ${alarm.code}: ${alarm.subject}: ${alarm.text}`;
};

function checkName(sources: Sources, observation: Observation, name: SeenName, checkStatus: CheckStatus): void {
  const { truth, history, rest } = sources;
  const { overwatch } = name;
  const results = rest.held.resultsOf(overwatch, name.service);
  const others = othersOf(observation, name);
  const lost = name.views.find((view) => isOutage(name, view));
  if (lost !== undefined && !results.excuses('outage-is-reported', name.mayBeFrozen && 'freeze'))
    checkStatus(overwatch, results, 'outage-is-reported', lacks(`no server works${clientText(lost)}`, isCritical));
  const other = otherPrimaryOf(sources, name, others);
  if (
    other !== undefined &&
    !results.excuses('primaries-agree', [name, other].some((each) => each.mayBeShifted || mayOverflow(each)) && 'moved-by-setting')
  ) {
    const text = `it answers ${answeredPlace(name, name.views[0])} and ${other.overwatch} answers ${answeredPlace(other, other.views[0])}`;
    checkStatus(overwatch, results, 'primaries-agree', lacks(text, isCritical));
  }
  const peers = others.filter((each) => truth.areLinked(each.overwatch, overwatch));
  for (const own of name.views[0].answered.concat(name.listed).filter((each) => each.host === overwatch && isInUse(each) && passes(each))) {
    const witness = witnessAgainst({ truth, peers }, own);
    const isClosed =
      peers.length === truth.overwatches.length - 1 && peers.every((peer) => addressIn(peer, own.address)?.sight === 'silent');
    if (witness === undefined || !isClosed || mayBeManual(name) || own.mayBeUp) continue;
    const hasReached = history.hasWholePast(witness.overwatch) && own.isOriginal;
    if (results.excuses('closed-host-is-reported', (name.mayBeFrozen && 'freeze') || (!hasReached && 'never-reached'))) continue;
    const isMeant = (each: ShownProblem): boolean => each.severity !== 'notice' && JSON.stringify(each).includes(own.address);
    checkStatus(overwatch, results, 'closed-host-is-reported', lacks(`no peer reaches ${own.address}`, isMeant));
  }
}

/** The codes of problems that last until a person acts, after what has happened so far. */
export function lastingCodesOf(sources: Sources, observation: Observation): readonly string[] {
  const { truth, ledger } = sources;
  const settings = [...ledger.subjects('region'), ...ledger.subjects('domain')].flatMap((subject) => ledger.valuesOf(subject));
  const hasOtherPrimaries = observation.names.some(
    (name) => mayBeManual(name) && othersOf(observation, name).some(({ views }) => String(views[0].texts) !== String(name.views[0].texts)),
  );
  const hasRemovedName = ledger.subjects('domain').some((subject) => ledger.valuesOf(subject).includes(undefined));
  const mayFilesDiffer = ledger.subjects().some((subject) => ledger.entriesOf(subject).some(mayAwaitPerson));
  const codes = {
    'primaries-differ': hasOtherPrimaries,
    'new-check-fails': settings.some((value) => value?.health_check?.path === mistypedPath),
    // A removed name leaves ordinary records at the provider, which only `add` takes over again.
    'publisher-failing': truth.provider !== undefined && hasRemovedName,
    'configuration-rejected': mayFilesDiffer,
    'peer-differs': mayFilesDiffer,
    'shared-change-suspended': mayFilesDiffer,
    // A shift that was rolled back stays until a person ends it.
    shift: observation.names.some(({ mayBeShifted }) => mayBeShifted),
    'delegation-differs': hasHappened(truth, (step) => step.move),
  };
  return Object.entries(codes).flatMap(([code, isTrue]) => (isTrue ? code : []));
}

/** `isWell`: whether everything is repaired, and nothing that people have left behind harms a name. */
export function checkLights(sources: Sources, observation: Observation, isWell: boolean, checkStatus: CheckStatus): void {
  const { truth, rest } = sources;
  const { names, serving } = observation;
  for (const name of names) checkName(sources, observation, name, checkStatus);
  const lasting = lastingCodesOf(sources, observation);
  const isAlarm = (each: ShownProblem): boolean => isCritical(each) && !lasting.includes(each.code);
  const hasWitness = (name: SeenName): boolean =>
    othersOf(observation, name).some(
      (other) =>
        truth.areLinked(other.overwatch, name.overwatch) && isSound(other) && other.listed.every(({ host }) => host !== other.overwatch),
    );
  const isServed = (name: SeenName): boolean => name.views.every(({ texts }) => texts.length > 0) && !mayBeManual(name);
  const onlyChecksFail = truth.faults().length > 0 && truth.faults().every(({ block }) => block?.only === 'checks');
  const isHarmless = onlyChecksFail && names.every((name) => isSound(name) || (isServed(name) && hasWitness(name)));
  for (const overwatch of serving.keys()) {
    const results = rest.held.resultsOf(overwatch, null);
    const isOfDisk = (each: ShownProblem): boolean => isCritical(each) && /log is not writable/.test(each.text);
    if (truth.hasHungDisk(overwatch)) checkStatus(overwatch, results, 'outage-is-reported', lacks('its disk hangs', isOfDisk));
    if (isHarmless && truth.provider === undefined) checkStatus(overwatch, results, 'no-false-alarm', shows('only checks fail', isAlarm));
    const claims = (each: ShownProblem): boolean =>
      each.severity !== 'notice' && claimsFault.test(each.code) && !lasting.includes(each.code);
    if (isWell)
      checkStatus(
        overwatch,
        rest.healed.resultsOf(overwatch, null),
        'no-false-alarm',
        shows('nothing fails', (each) => isAlarm(each) || claims(each)),
      );
  }
}
