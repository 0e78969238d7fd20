/**
 * Lets a query reach the other resolvers of a list when one reports a failure. c-ares moves on after silence or a refused connection, but
 * Node sets `ARES_FLAG_NOCHECKRESP`, so the first SERVFAIL or REFUSED would end the query.
 */
import type { Resolver as NodeResolver } from 'node:dns/promises';
import { errorCode } from '../error-code.ts';

type Query = 'resolve4' | 'resolve6' | 'resolveCname' | 'resolveNs';
export type Resolver = Pick<NodeResolver, Query | 'cancel' | 'getServers' | 'setServers'>;

const isFailure = (error: unknown): boolean =>
  ['ESERVFAIL', 'EREFUSED', 'ENOTIMP', 'EFORMERR', 'EBADRESP'].includes(errorCode(error) ?? '');

/** The name does not exist, or has no such records. */
export const isDenial = (error: unknown): boolean => ['ENOTFOUND', 'ENODATA'].includes(errorCode(error) ?? '');

export function resolverWithFallback(create: () => Resolver): Resolver {
  const ofAll = create();
  const active = new Set([ofAll]);

  /** The error does not say which resolver has failed, so each is asked. Records win over a denial, and a denial over the failure. */
  async function askEach<T>(ask: (resolver: Resolver) => Promise<T>, failure: unknown): Promise<T> {
    const servers = isFailure(failure) ? ofAll.getServers() : [];
    if (servers.length < 2) throw failure;
    const singles = servers.map((server) => ({ server, resolver: create() }));
    try {
      return await Promise.any(
        singles.map(async ({ server, resolver }) => {
          active.add(resolver);
          resolver.setServers([server]);
          return ask(resolver);
        }),
      );
    } catch (error) {
      throw (error as AggregateError).errors.find(isDenial) ?? failure;
    } finally {
      for (const { resolver } of singles) {
        active.delete(resolver);
        resolver.cancel();
      }
    }
  }

  function query<Name extends Query>(name: Name): Resolver[Name] {
    return ((...parameters: readonly unknown[]) => {
      const ask = (resolver: Resolver): Promise<unknown> => Reflect.apply(resolver[name], resolver, parameters);
      return ask(ofAll).catch((failure) => askEach(ask, failure));
    }) as Resolver[Name];
  }

  return {
    resolve4: query('resolve4'),
    resolve6: query('resolve6'),
    resolveCname: query('resolveCname'),
    resolveNs: query('resolveNs'),
    getServers: () => ofAll.getServers(),
    setServers: (servers) => ofAll.setServers(servers),
    cancel() {
      for (const resolver of active) resolver.cancel();
    },
  };
}
