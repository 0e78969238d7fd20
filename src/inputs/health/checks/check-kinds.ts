/** The checks by type. `base/values/check-types.ts` lists the types. */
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

export const userAgent = `opengslb-check/${version}`;

/** Runs each target with the check of its type. */
export function createChecks(tlsContexts: Pick<TlsContexts, 'get'> = createTlsContexts()): Check {
  const options = { userAgent, tlsContexts };
  const http = createHttpCheck(options);
  const tcp = createTcpCheck(options);
  const grpc = createGrpcCheck(options);
  const ws = createWebSocketCheck(options);
  const byType: Readonly<Record<CheckTarget['type'], Check>> = {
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
  return (target, signal) => byType[target.type](target, signal);
}
