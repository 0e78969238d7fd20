/**
 * Checks that a gateway container sends its traffic through Cloudflare WARP: a request from inside the container to Cloudflare's trace page
 * returns how the request arrived, in lines such as `warp=on`, `ip=104.28.0.1` and `colo=FRA`. Only for backends of an agent: any other
 * source of settings could run requests in the containers of this host.
 *
 *     container               trace page             result
 *     missing or stopped      -                      failure
 *     running                 no answer              failure, with the error of curl or wget
 *     running                 warp=on, warp=plus     success
 *     running                 warp=off               failure, with the address of the egress
 *     running                 any other              failure
 */

import { truncateWithEllipsis } from '../../../platform/truncate-text.ts';
import { createEngineClient } from '../../discovery/docker/engine-client.ts';
import { executeInContainer } from '../../discovery/docker/execute.ts';
import { attempt } from '../attempt.ts';
import type { Check } from '../check.ts';

/** Images have one of the two. The engine cannot end a command, so it has a limit of its own. */
const script = `if command -v curl >/dev/null 2>&1; then exec curl -sSf -m "$1" "$2"; else exec timeout "$1" wget -q -O - "$2"; fi`;

export const checkWarp: Check = (target, signal) =>
  attempt(target, signal, (attempt) => {
    const { warp, timeoutMs } = target;
    if (warp === undefined) return attempt.end('the settings of the gateway are missing');
    const ended = new AbortController();
    attempt.atEnd(() => ended.abort());
    attempt.enter('firstByte');
    const command = ['sh', '-c', script, 'sh', String(Math.ceil(timeoutMs / 1_000)), warp.traceUrl];
    // The timeout of the attempt ends first, and has a better sentence.
    const execution = { container: warp.container, command, timeoutMs: timeoutMs + 1_000, signal: ended.signal };
    executeInContainer(createEngineClient(attempt.host, warp.socket), execution).then(
      ({ exitCode, stdout, stderr }) => attempt.end(exitCode === 0 ? problemOf(stdout) : requestProblem(exitCode, stderr || stdout)),
      (error: Error) => attempt.end(error.message),
    );
  });

function requestProblem(exitCode: number | null, output: string): string {
  const reason = output.trim().split('\n').at(-1) ?? '';
  return `request in the container failed: ${reason === '' ? `exit code ${exitCode}` : reason}`;
}

/** Null: the request arrived through WARP. */
function problemOf(trace: string): string | null {
  const fields = new Map(trace.split('\n').map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1).trim()]));
  const warp = fields.get('warp');
  if (warp === 'on' || warp === 'plus') return null;
  if (warp === undefined) return 'the answer is not a trace page of Cloudflare';
  const [ip, colo] = ['ip', 'colo'].map((name) => truncateWithEllipsis(fields.get(name) ?? 'unknown', 45));
  return `egress without WARP: address ${ip}, data center ${colo}`;
}
