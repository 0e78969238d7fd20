/** Law 8: "safe to stop" is true, and the command that a problem prints does no harm. */
import { hostOf } from '../../../base/values/host-port.ts';
import { type Address, isUsable } from '../addresses.ts';
import { clientKey, type SeenName, type View } from '../names.ts';
import type { RunningCommand } from '../requests.ts';
import type { Sources } from '../sources.ts';
import type { CommandLine } from '../subjects.ts';
import { isClear } from '../truth.ts';

export interface Advice {
  /** `isAdvised`: whether a problem has printed the command. */
  follow(overwatch: string, line: CommandLine, isAdvised: boolean): RunningCommand;
  /** `names`: of all overwatches that run. */
  check(names: readonly SeenName[]): void;
  /** A step begins or ends, so that later harm may have another cause. */
  interrupt(): void;
}

interface Claim {
  readonly overwatch: string;
  readonly target: string;
  readonly at: number;
  /** The output of its command. */
  readonly lines: readonly string[];
}

interface Followed {
  readonly command: string;
  /** The clients that received only addresses that have never failed. */
  readonly served: ReadonlySet<string>;
}

const isServed = ({ texts, answered }: View): boolean => texts.length > 0 && answered.every(({ fate }) => fate !== 'fails');

export function createAdvice({ truth, history, findings }: Sources): Advice {
  let claims: Claim[] = [];
  let followed: Followed | undefined;
  let latest: readonly SeenName[] = [];
  /** By nameserver and address: until when resolvers and clients may cache it. The overwatches together count as one nameserver without a name. */
  const cachedUntil = new Map<string, number>();
  const unasked = new Set<string>();
  const cache = (key: string, ttlSeconds = 0) =>
    cachedUntil.set(key, Math.max(cachedUntil.get(key) ?? 0, truth.now() + 1_000 * ttlSeconds + truth.clients.cache));

  /** A machine stops with all its addresses. */
  const hostOfTarget = (target: string) => truth.hosts.find(({ name }) => name === (truth.overwatchAt(target) ?? target))?.name;

  function addressesOf({ addresses }: SeenName, target: string): SeenName['addresses'] {
    const machine = hostOfTarget(target);
    const isOnMachine = ({ host }: Address): boolean => machine !== undefined && host === machine;
    return addresses.filter(
      (each) => isOnMachine(each) || [each.address, each.agent, each.balancer?.cluster, ...each.regions].includes(target),
    );
  }

  function checkClaim({ overwatch, target, at, lines }: Claim, names: readonly SeenName[]): void {
    // A claim may leave out a nameserver that cannot be asked, if it says so.
    const isLeftOut = (server: string): boolean => unasked.has(server) && lines.join().includes(server);
    const servers = truth.provider?.nameservers.map(({ name }) => name).filter((name) => !isLeftOut(name)) ?? [''];
    const results = findings.resultsOf(overwatch, null);
    if (hostOfTarget(target) === target) results.reach('a host is called safe to stop');
    for (const name of names) {
      for (const { address } of addressesOf(name, target)) {
        const isPublished = truth.published?.addressesOf(name.service).includes(address);
        const isCached = servers.some((server) => (cachedUntil.get(`${server} ${address}`) ?? 0) > at);
        const reason = `${target} was called safe to stop, but ${isPublished ? 'the published zone has' : 'clients can have'} ${address}`;
        results.check('safe-to-stop-is-true', (isPublished || isCached) && reason);
      }
    }
  }

  return {
    follow(overwatch, line, isAdvised) {
      // Any later command may end the drain.
      claims = [];
      const isSafe = ({ service }: SeenName, view: View): boolean =>
        isServed(view) && view.answered.every((each) => isUsable(each) && !history.hasFailed(service, each.address));
      const served = latest.flatMap((name) => name.views.filter((view) => isSafe(name, view)).map((view) => clientKey(name, view)));
      const command = [line.name, ...line.words].join(' ');
      followed = isAdvised ? { command, served: new Set(served) } : undefined;
      let hasRemedy = false;
      const lines: string[] = [];
      return {
        print(text) {
          hasRemedy ||= /what to do|opengslb /.test(text);
          const isLasting = line.options.service === undefined && line.options['expires-in'] === undefined;
          if (text.startsWith('safe to stop') && isLasting)
            claims.push({ overwatch, target: hostOf(line.words[0] ?? ''), at: truth.now(), lines });
          lines.push(text);
        },
        end(exitCode) {
          const isDeadEnd = exitCode === 2 || (exitCode === 1 && !hasRemedy && line.name !== 'status');
          const reason = `status advises "${command}", which exits with ${exitCode} and names no next step`;
          if (isAdvised) findings.resultsOf(overwatch, null).check('advice-does-no-harm', isDeadEnd && reason);
        },
      };
    },
    check(names) {
      latest = names;
      for (const { name, records, tripOf } of truth.provider?.nameservers ?? []) {
        if (!truth.overwatches.map(tripOf).every(isClear)) unasked.add(name);
        for (const { content, ttl } of records()) cache(`${name} ${content}`, ttl);
      }
      for (const { data, ttlSeconds } of names.flatMap(({ views }) => views).flatMap(({ responses }) => [responses.A, responses.AAAA]))
        for (const address of data) cache(` ${address}`, ttlSeconds);
      for (const claim of claims) checkClaim(claim, names);
      if (followed === undefined) return;
      for (const name of names) {
        const harmed = name.views.find((view) => followed?.served.has(clientKey(name, view)) && !isServed(view));
        const reason = `status advises "${followed.command}", after which clients receive ${harmed?.texts.join(', ') || 'no address'}`;
        findings.resultsOf(name.overwatch, name.service).check('advice-does-no-harm', harmed && reason);
      }
    },
    interrupt() {
      followed = undefined;
    },
  };
}
