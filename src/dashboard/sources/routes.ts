/**
 * The operations of the API by method and path, such as `GET /peers`, so that the compiler checks each call. Only their types are
 * imported: a page talks to the node that served it, and needs no schemas, which would delay its start.
 */
import type * as leases from '../../api/operations/leases.ts';
import type { Operation, RequestOf, ResponseOf } from '../../api/operations/operation.ts';

type OperationsIn<Module> = Extract<Module[keyof Module], Operation>;
type Described = OperationsIn<typeof leases>;
type Operations = { [O in Described as `${O['method']} ${O['path']}`]: O };

export type Route = keyof Operations;
export type RequestTo<R extends Route> = RequestOf<Operations[R]>;
export type ResponseTo<R extends Route> = ResponseOf<Operations[R]>;
