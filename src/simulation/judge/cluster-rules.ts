/** Laws 2 and 5 for a name of clusters that has no domain of its own, while it is new or its reports are missing. */
import type { Address } from './addresses.ts';
import type { Answer } from './answer-rules.ts';
import type { ClusterWatch } from './clusters.ts';
import { clientText, type SeenName } from './names.ts';
import { agentReconnectsMs, type Truth } from './truth.ts';

export interface ClusterContext {
  readonly truth: Truth;
  readonly clusters: ClusterWatch;
  /** The wildcard above the name, on the same overwatch. */
  readonly wildcard: SeenName;
  /** Names for which a load balancer may have served. */
  readonly served: Set<string>;
}

export function checkDerivedName(answer: Answer, context: ClusterContext): void {
  checkNewName(answer, context);
  checkMissingReport(answer, context);
}

/** Until one of its load balancers can serve, the name has the answer of the wildcard. */
function checkNewName({ name, view, answered, results }: Answer, { wildcard, served }: ClusterContext): void {
  const own = name.addresses.filter(({ balancer }) => balancer !== undefined);
  const mayServe = ({ mayBeListed, mayHavePassed, mayBeUp, balancer }: Address): boolean =>
    mayBeListed && (mayBeUp || (mayHavePassed && balancer?.isOut === false));
  if (own.some(mayServe)) served.add(name.service);
  const ofWildcard = wildcard.views.find(({ client }) => client === view.client);
  const working = ofWildcard?.allowed.find(({ address, usableMs }) => usableMs >= 0 && ofWildcard.answered.includes(address));
  if (served.has(name.service) || working === undefined || !own.some(({ isListed }) => isListed)) return;
  results.reach('new name below a wildcard that serves');
  const untried = answered.find((address) => own.includes(address));
  const reason = `${untried?.address ?? 'no address'} is answered${clientText(view)}, although no cluster has served the name, and ${working.address} of the wildcard works`;
  results.check('new-server-waits', (untried !== undefined || view.answered.length === 0) && reason);
}

/** An overwatch that knows that it lacks the reports of a cluster denies none of its names. */
function checkMissingReport({ name, view, results }: Answer, { truth, clusters }: ClusterContext): void {
  const { overwatch, service, domains } = name;
  const isMissing = truth.clusters.some(
    ({ name: cluster }) =>
      truth.clusterOf(cluster).reportOf(service) !== undefined && clusters.silentMs(cluster, overwatch) > agentReconnectsMs,
  );
  const mayChooseNoData = domains.some((domain) => domain === undefined || domain.when_all_unhealthy === 'nodata');
  if (!isMissing || mayChooseNoData || view.isRestricted) return;
  if (!name.exists) results.reach('name of a silent cluster is missing');
  const { rcode, hasCname } = view.responses.A;
  const isDenied = rcode === 'NXDOMAIN' || (rcode === 'NOERROR' && view.answered.length === 0 && !hasCname);
  results.check('existing-name-is-not-denied', isDenied && 'it denies the name, although it lacks the reports of its cluster');
}
