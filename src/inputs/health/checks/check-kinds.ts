/** The checks by type. `base/values/check-types.ts` lists the types. */
import { checkTypes } from '../../../base/values/check-types.ts';
import { version } from '../../../platform/version.ts';
import type { Check, CheckTarget } from '../check.ts';
import { createTlsContexts, type TlsContexts } from '../connection/tls-contexts.ts';
import { createCommandCheck } from './command-check.ts';
import { checkDns } from './dns-check.ts';
import { createGrpcCheck } from './grpc-check.ts';
import { createHttpCheck } from './http-check.ts';
import { checkIcmp } from './icmp-check.ts';
import { checkMysql } from './mysql-check.ts';
import { createTcpCheck } from './tcp-check.ts';
import { checkWarp } from './warp-check.ts';
import { createWebSocketCheck } from './websocket-check.ts';

export type Checks = Readonly<Record<CheckTarget['type'], Check>>;

export const userAgent = `opengslb-check/${version}`;

/** The same function for all types. */
export function forAllTypes(check: Check): Checks {
  return Object.fromEntries(Object.keys(checkTypes).map((type) => [type, check])) as Checks;
}

export function createChecks(tlsContexts: Pick<TlsContexts, 'get'> = createTlsContexts()): Checks {
  const options = { userAgent, tlsContexts };
  const http = createHttpCheck(options);
  const tcp = createTcpCheck(options);
  const grpc = createGrpcCheck(options);
  const ws = createWebSocketCheck(options);
  return {
    http,
    https: http,
    tcp,
    tls: tcp,
    smtp: tcp,
    imap: tcp,
    pop3: tcp,
    postgres: tcp,
    icmp: checkIcmp,
    dns: checkDns,
    mysql: checkMysql,
    grpc,
    grpcs: grpc,
    ws,
    wss: ws,
    warp: checkWarp,
    command: createCommandCheck(),
  };
}
