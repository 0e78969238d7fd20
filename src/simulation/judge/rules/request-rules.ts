/**
 * Laws 5 and 6 for one answer: a name is not denied, and the answer has nothing that people have taken out. These rules always hold for the
 * changes that an overwatch must have, and at rest for those that it will have.
 */
import { isInUse, isUsable, passes } from '../addresses.ts';
import { hasOwnIdentity } from '../balancers.ts';
import type { Results } from '../laws.ts';
import { addressIn, clientText, type SeenName, type View } from '../names.ts';
import type { Truth } from '../truth.ts';

const guaranteeOf = ({ used }: SeenName) =>
  [...used].every(({ kind, change }) => kind !== 'domain' || change.isFile) ? 'last-file-holds' : 'later-change-wins';

const ttlsOf = ({ configuration }: Truth, { domains }: SeenName): readonly (number | undefined)[] =>
  domains.map((domain) => domain && (domain.ttl ?? configuration.dns.default_ttl));

const ttlOf = ({ responses }: View): number | undefined => responses.A.ttlSeconds ?? responses.AAAA.ttlSeconds;

export function checkRequests(truth: Truth, name: SeenName, view: View, results: Results): void {
  const { rcode, hasCname } = view.responses.A;
  const { answered, possible } = view;
  if (name.exists) results.check('existing-name-is-not-denied', ['NXDOMAIN', 'REFUSED'].includes(rcode) && `the response is ${rcode}`);
  if (hasCname) results.reach('fallback CNAME');
  // An overwatch may shorten the TTL while it doubts an address.
  const [ttl, ttls] = [ttlOf(view), ttlsOf(truth, name)];
  if (ttl !== undefined && !ttls.includes(undefined))
    results.check(
      guaranteeOf(name),
      ttls.every((each = 0) => each < ttl) && `the TTL is ${ttl}, although the last change has ${ttls.join(' or ')}`,
    );
  const foreign = hasCname ? undefined : view.texts.find((text) => addressIn(name, text) === undefined);
  const down = answered.find(({ outBy }) => outBy === 'down');
  const forbidden = view.isRestricted ? answered.find((each) => each.isListed && !possible.includes(each)) : undefined;
  results.check('person-decides', foreign && `${foreign} is answered, although nobody has given it to the name`);
  results.check('person-decides', down && `${down.address} is answered${clientText(view)}, although a person set it down`);
  results.check('person-decides', forbidden && `${forbidden.address} is answered${clientText(view)}`);
}

/** These changes take an address out only once another one can replace it. */
export function checkReplacements(truth: Truth, name: SeenName, view: View, results: Results): void {
  const { answered, allowed } = view;
  const isFrozen = name.mayBeFrozen;
  for (const { address, outBy, family } of name.addresses) {
    if (outBy === undefined || isFrozen || !allowed.some((other) => other.family === family && isUsable(other))) continue;
    const reason = `${address} is answered${clientText(view)}, although ${outBy === 'agent' ? 'its agent drains' : 'a person drained'} it`;
    results.check(outBy === 'agent' ? 'drain-arrives' : 'person-decides', view.texts.includes(address) && reason);
  }
  const removed = answered.find(({ mayBeListed }) => !mayBeListed);
  const hasSuccessors = !isFrozen && name.listed.length > 0 && name.listed.every((each) => isInUse(each) && passes(each));
  if (hasSuccessors || !name.mayExist)
    results.check(guaranteeOf(name), removed && `${removed.address} is answered, although it was removed`);
  checkClusterName(truth, name, view, results);
}

/** An overwatch that lacks the reports of a cluster denies none of its names. */
function checkClusterName(truth: Truth, { overwatch, service, wildcard, fallback, exists }: SeenName, view: View, results: Results): void {
  const isMissing = ({ name }: Truth['clusters'][number]): boolean =>
    truth.clusterOf(name).reportOf(service) !== undefined && hasOwnIdentity(truth, name) && !truth.mayBeLinked(name, overwatch);
  if (wildcard === undefined || fallback === undefined || fallback === 'nodata' || view.isRestricted || !truth.clusters.some(isMissing))
    return;
  if (!exists) results.reach('name of a silent cluster is missing');
  const { rcode, hasCname } = view.responses.A;
  const isDenied = rcode === 'NXDOMAIN' || (rcode === 'NOERROR' && view.texts.length === 0 && !hasCname);
  results.check('existing-name-is-not-denied', isDenied && 'it denies the name, although it lacks the reports of its cluster');
}

/** Once no address is in doubt, the TTL is the written one. */
export function checkTtl(truth: Truth, name: SeenName, view: View, results: Results): void {
  const [ttl, ttls] = [ttlOf(view), ttlsOf(truth, name)];
  if (ttl === undefined || ttls.includes(undefined) || !name.listed.every(passes) || !view.answered.every(passes)) return;
  results.check(guaranteeOf(name), !ttls.includes(ttl) && `the TTL is ${ttl}, although the last change has ${ttls.join(' or ')}`);
}
