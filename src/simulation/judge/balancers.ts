/**
 * The load balancers of clusters as servers of a name (`docs/reference/kubernetes.md`). An overwatch *knows* a cluster that no step has
 * touched, and in the end one whose agent it hears.
 *
 *     the overwatch    the Ingresses of the name                                       the address is a server
 *     knows it         have the address                                                yes
 *     knows it         have only addresses without a server, and this one has passed   yes
 *     knows it         are missing, or have others that pass, and it was not rebuilt   no
 *     otherwise                                                                        perhaps
 */
import type { Step } from '../scenario.ts';
import type { ReadingContext } from './ledger.ts';
import { type Fate, type Sight, sightOf } from './sights.ts';
import type { ListedServer } from './subjects.ts';
import { hasHappened, type Truth } from './truth.ts';

export interface Balancer {
  readonly cluster: string;
  readonly server: ListedServer;
  /** Whether it is a server, in each possible case. */
  readonly listings: readonly boolean[];
  readonly isUntouched: boolean;
  /** The response of the ingress controller to the name. */
  readonly status: number;
  /** By the weight 0, or because pods are missing. */
  readonly mayBeOut: boolean;
  readonly isOut: boolean;
  /** Whether only the pods of a part of the name are missing. */
  readonly isPartlyReady: boolean;
}

interface Context extends ReadingContext {
  readonly overwatch: string;
  readonly service: string;
  isKept(address: string): boolean;
}

const port = 80;

const changesIdentity = (step: Step, cluster: string): boolean =>
  [step.secret_copied, step.wrong_token?.cluster, step.wrong_token?.of].includes(cluster);

const changesIngress = (step: Step, cluster: string, service: string): boolean =>
  [step.ingress_added, step.ingress_changed, step.ingress_deleted].some((each) => each?.cluster === cluster && each.name === service);

/** Whether the Ingresses of the name are those with which the cluster began, and no other cluster has had its identity. */
const isUntouched = (truth: Truth, cluster: string, service: string): boolean =>
  !hasHappened(
    truth,
    (step) => changesIngress(step, cluster, service) || changesIdentity(step, cluster) || step.cluster_rebuilt === cluster,
  );

export const hasOwnIdentity = (truth: Truth, cluster: string): boolean => !truth.faults().some((step) => changesIdentity(step, cluster));

/** Implements the table above, for each address that the cluster can have. */
export function balancersOf({ truth, reader, overwatch, service, isKept }: Context): readonly Balancer[] {
  return truth.clusters.flatMap(({ name: cluster, region, names, load_balancers: [first] }) => {
    if (!names.includes(service)) return [];
    const report = truth.clusterOf(cluster).reportOf(service);
    const present = report?.balancers.flatMap(({ address }) => address ?? []) ?? [];
    const steps = truth.steps().flatMap(({ step }) => (changesIngress(step, cluster, service) ? step : []));
    const past = steps.flatMap((step) => (step.ingress_added ?? step.ingress_changed)?.address ?? []).filter((text) => /[.:]/.test(text));
    const untouched = isUntouched(truth, cluster, service);
    const isHeard = reader.outlook === 'eventual' && truth.areLinked(cluster, overwatch) && hasOwnIdentity(truth, cluster);
    const hasLackedPods = hasHappened(truth, ({ pods_down: pods }) => pods?.cluster === cluster && pods.name === service);
    const status = truth.clusterOf(cluster).statusOf(service);

    function listingsOf(address: string): readonly boolean[] {
      if (!untouched && !isHeard) return [true, false];
      if (present.includes(address)) return [true];
      const hasServer = (other: string): boolean => truth.hasServer({ address: other, port });
      const wasDeleted = steps.some((step) => step.ingress_deleted) || hasHappened(truth, (step) => step.cluster_rebuilt === cluster);
      if (report !== undefined && !wasDeleted && isKept(address) && !present.some(hasServer)) return [true];
      const serves = (other: string): boolean => sightOf(truth, overwatch, { address: other, port }) === 'passes';
      const isReady = report?.isReady === true && !report.balancers.some(({ isDrained }) => isDrained);
      const isGone = report === undefined || (isReady && present.length === report.balancers.length && present.every(serves));
      return isGone && !hasHappened(truth, (step) => step.cluster_rebuilt === cluster) ? [false] : [true, false];
    }

    return Array.from(new Set([first as string, ...past]), (address) => {
      const own = report?.balancers.filter((each) => each.address === address) ?? [];
      const mayBeDrained =
        own.length === 0
          ? steps.some((step) => (step.ingress_added ?? step.ingress_changed)?.weight === 0)
          : own.some(({ isDrained }) => isDrained);
      const isDrained = own.length > 0 && own.every((each) => each.isDrained);
      return {
        cluster,
        server: { address, port, region, weight: 1, health_check: { host: service } },
        listings: listingsOf(address),
        isUntouched: untouched,
        status,
        mayBeOut: isHeard ? mayBeDrained || report?.isReady === false : !untouched || hasLackedPods,
        isOut: isHeard && (isDrained || report?.isReady === false),
        isPartlyReady: isHeard && !mayBeDrained && report?.isReady === false && status === 200,
      };
    });
  });
}

/** The status 404 may pass a check, because the application may have nothing at `/`. So may the status of a redirect or a login. */
export function behindIngress({ status }: Balancer, fate: Fate, sight: Sight): { readonly fate: Fate; readonly sight: Sight } {
  const own = sight === 'responds' ? 'unsteady' : sight;
  if (status === 200) return { fate, sight: own };
  if (own !== 'passes') return { fate: 'fails', sight: own };
  return { fate: 'fails', sight: status === 404 ? 'unsteady' : 'fails' };
}
