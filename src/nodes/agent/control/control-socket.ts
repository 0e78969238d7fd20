/**
 * The Unix socket for commands to the agent on this host: its path, the server in the agent and the client of the command line.
 * Only the agent's user and root can open it; there is no other authentication. A socket left by a killed agent is replaced; a
 * socket in use stops the second start. On Windows it is a named pipe with the same path.
 */

import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { releaseRejection } from '../../../base/oldest-release.ts';
import { CodedError, ProgramError } from '../../../base/program-error.ts';
import { configuration } from '../../../events/settings/configuration.ts';
import type { Environment } from '../../../inputs/configuration/environment.ts';
import { ConfigurationError, type Problem } from '../../../inputs/configuration/problem.ts';
import { readSources } from '../../../inputs/configuration/read-sources.ts';
import { typedValue } from '../../../inputs/configuration/typed-values.ts';
import type { Host } from '../../../platform/host/host.ts';
import type { Network } from '../../../platform/host/network.ts';
import type { System } from '../../../platform/host/system.ts';
import type { Time } from '../../../platform/host/time.ts';
import { hostPath, withHostPaths } from '../../../platform/host-path.ts';
import { parseJson } from '../../../platform/parse-json.ts';
import { readLines } from '../../../platform/read-limited.ts';
import {
  type AgentStatus,
  type ControlReply,
  type ControlRequest,
  controlLimits,
  controlReply,
  controlRequest,
  rejectControl,
} from './control-messages.ts';

/** Default of `agent.state_dir` in the schema, which the command line does not load. */
export const defaultStateFolder = (env: NodeJS.ProcessEnv): string => hostPath('/var/lib/opengslb/agent', env);

export interface ControlPathSettings {
  readonly control_socket?: string | undefined;
  readonly state_dir: string;
}

export function controlPath({ control_socket: socket, state_dir: folder }: ControlPathSettings): string {
  return socket ?? join(folder, 'agent.sock');
}

/**
 * Finds the path of the socket in a configuration file without validating the file, because `opengslb drain` must work without the
 * agent's secrets in the environment. Throws a `ConfigurationError` if the file, or one of the two settings, cannot be read.
 */
export function controlPathIn(host: Host, path: string, environment: Environment): string {
  const agent = agentSectionIn(host, path, environment, ['agent.control_socket', 'agent.state_dir']);
  const setting = (name: string): string | undefined => {
    const value = agent[name];
    return typeof value === 'string' && value !== '' ? value : undefined;
  };
  return controlPath(
    withHostPaths({ control_socket: setting('control_socket'), state_dir: setting('state_dir') ?? defaultStateFolder(host.env) }, host.env),
  );
}

/** The section `agent`, not validated. Throws a `ConfigurationError` if the file, or one of the `needed` settings, cannot be read. */
export function agentSectionIn(
  host: Host,
  path: string,
  environment: Environment,
  needed: readonly string[],
): Readonly<Record<string, unknown>> {
  const problems: Problem[] = [];
  const { tree } = readSources(host, { path, environment, report: (problem) => problems.push(problem), warn: () => {} });
  const typing = { environment, folder: '.', report: () => {}, warn: () => {} };
  const agent: unknown = Reflect.get(tree === undefined ? {} : typedValue(host, tree, configuration, typing), 'agent');
  const relevant = problems.filter((problem) => needed.includes(problem.path));
  if (tree === undefined || relevant.length > 0) throw new ConfigurationError(tree === undefined ? problems : relevant);
  return Object(agent);
}

const isWindows = process.platform === 'win32';

/** The name under which the system knows the socket. By default, only administrators and the user of the agent can write to a pipe. */
function addressOf(system: System, path: string): string {
  return isWindows ? join('\\\\.\\pipe', system.resolve(path)) : path;
}

type ControlSocketErrorCode = 'control-socket-in-use' | 'control-socket-unusable';
class ControlSocketError extends CodedError<ControlSocketErrorCode> {}

export interface ControlSocket {
  readonly path: string;
  /** Resolves when all connections are closed. */
  close(): Promise<void>;
}

export type ControlHandler = (request: ControlRequest) => ControlReply | Promise<ControlReply>;

/** Throws `ControlSocketError` if no socket can have this path. */
export function checkControlPath(system: System, path: string): void {
  const absolute = system.resolve(path);
  if (Buffer.byteLength(absolute) > controlLimits.pathBytesMax) throw unusable(absolute, 'the path is too long for a socket');
}

/** Throws `ControlSocketError`. */
export async function openControlSocket(host: Host, path: string, handler: ControlHandler): Promise<ControlSocket> {
  const absolute = host.system.resolve(path);
  checkControlPath(host.system, absolute);
  const open = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
    // A client that disconnects early needs no reply.
    socket.on('error', () => socket.destroy());
    void serve(host.time, socket, handler);
  });
  server.maxConnections = controlLimits.connectionsMax;
  await listen(host, host.network.adopt(server, 'control'), absolute);
  return {
    path: absolute,
    close: () =>
      new Promise((closed) => {
        // Removes the file as well.
        server.close(() => closed());
        for (const socket of open) socket.destroy();
      }),
  };
}

async function serve(time: Time, socket: Socket, handler: ControlHandler): Promise<void> {
  // The timeout includes the reply: clients that do not read it are disconnected.
  const timeout = time.setTimeout(() => socket.destroy(), controlLimits.requestMs);
  socket.once('close', () => time.clear(timeout));
  const line = await readLine(socket, controlLimits.requestBytesMax);
  // What follows the line is discarded, so that a client which still writes gets the reply.
  socket.resume();
  if (line === undefined) socket.destroy();
  else socket.end(`${JSON.stringify(await replyTo(line, handler))}\n`, () => socket.destroySoon());
}

async function replyTo(line: string, handler: ControlHandler): Promise<ControlReply> {
  const request = controlRequest.safeParse(parseJson(line));
  if (request.success) return handler(request.data);
  const reason = request.error.issues[0]?.message ?? 'no request';
  return rejectControl('malformed-request', `invalid request: ${reason}`, 'use the same release of opengslb as the agent');
}

async function listen(host: Host, server: Server, path: string): Promise<void> {
  try {
    await listenOnce(host, server, path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw unusable(path, (error as Error).message, error);
    await removeStaleSocket(host, path);
    await listenOnce(host, server, path).catch((again: Error) => {
      throw unusable(path, again.message, again);
    });
  }
}

function listenOnce(host: Host, server: Server, path: string): Promise<void> {
  return new Promise<void>((listening, failed) => {
    server.once('error', failed);
    host.network.listenPrivately(server, addressOf(host.system, path), () => {
      server.off('error', failed);
      listening();
    });
  });
}

/** Removes the socket of a killed agent; throws if the path is in use. */
async function removeStaleSocket(host: Host, path: string): Promise<void> {
  // A pipe ends with its process.
  if (!isWindows && host.files.lstatSync(path, { throwIfNoEntry: false })?.isSocket() === false)
    throw unusable(path, 'it exists and is not a socket; move it away');
  if (isWindows || (await isListenedOn(host.network, path))) {
    const remedy = 'stop it, or set another agent.state_dir for this one';
    throw new ControlSocketError('control-socket-in-use', `another agent is running: it listens on ${path}`, remedy);
  }
  host.files.rmSync(path, { force: true });
}

function isListenedOn(network: Network, path: string): Promise<boolean> {
  return new Promise((resolved) => {
    const socket = network.connect({ path });
    const finish = (isInUse: boolean) => {
      socket.destroy();
      resolved(isInUse);
    };
    socket.once('connect', () => finish(true));
    // Only ECONNREFUSED proves that the socket is unused: a full queue or missing permission means that it is in use.
    socket.once('error', ({ code }: NodeJS.ErrnoException) => finish(code !== 'ECONNREFUSED' && code !== 'ENOENT'));
  });
}

function unusable(path: string, reason: string, cause?: unknown): ControlSocketError {
  const remedy = "set agent.control_socket to a path in a folder of the agent's user";
  return new ControlSocketError('control-socket-unusable', `the control socket ${path} cannot be used: ${reason}`, remedy, cause);
}

/** A request to the agent failed. */
export class AgentRequestError extends ProgramError {
  /** `refused`: the agent rejected the request. `unreachable`: no agent replied. */
  readonly kind: 'refused' | 'unreachable';
  /** Code of the rejection. */
  readonly code: string | undefined;
  constructor(kind: AgentRequestError['kind'], message: string, remedy: string, code?: string) {
    super(message, remedy);
    this.kind = kind;
    this.code = code;
  }
}

const replyTimeoutMs = 10_000;

type SuccessReply = Extract<ControlReply, { ok: true }>;

/** Returns the status after the request was executed. Rejects with an `AgentRequestError`. */
export async function requestAgentStatus(host: Host, path: string, request: ControlRequest): Promise<AgentStatus> {
  return (await requestAgent(host, path, request)).status;
}

/** Returns the gossip keys after the request was executed. Rejects with an `AgentRequestError`. */
export async function requestAgentKeys(host: Host, path: string, request: ControlRequest): Promise<NonNullable<SuccessReply['keys']>> {
  return (await requestAgent(host, path, request)).keys ?? [];
}

async function requestAgent(host: Host, path: string, request: ControlRequest): Promise<SuccessReply> {
  const line = await exchange(host, path, `${JSON.stringify(request)}\n`);
  const received = line === undefined ? undefined : parseJson(line);
  // The reply of an agent that is too old may not fit the schema.
  const { agent, version } = Object(Object(received).status);
  const rejection = typeof version === 'string' ? releaseRejection(`the agent ${agent}`, version) : undefined;
  if (rejection !== undefined) throw unreachable(rejection.error, rejection.remedy);
  const reply = controlReply.safeParse(received);
  if (!reply.success)
    throw unreachable(`invalid reply from ${path}`, 'use the same release of opengslb as the agent; restart the agent after an upgrade');
  if (reply.data.ok) return reply.data;
  throw new AgentRequestError('refused', reply.data.error, reply.data.remedy, reply.data.code);
}

async function exchange(host: Host, path: string, line: string): Promise<string | undefined> {
  const socket = host.network.connect({ path: addressOf(host.system, path) });
  socket.setTimeout(replyTimeoutMs, () => socket.destroy());
  try {
    await once(socket, 'connect');
    socket.on('error', () => socket.destroy());
    socket.write(line);
    return await readLine(socket, controlLimits.replyBytesMax);
  } catch (error) {
    throw connectError(path, error as NodeJS.ErrnoException);
  } finally {
    socket.destroy();
  }
}

function connectError(path: string, { code, message }: NodeJS.ErrnoException): AgentRequestError {
  switch (code) {
    case 'ENOENT':
      return unreachable(`no agent listens on ${path}`, 'start it, or name its socket with --socket, or its configuration with --config');
    case 'ECONNREFUSED':
      return unreachable(`no agent listens on ${path} any more`, 'start it');
    case 'EACCES':
    case 'EPERM':
      return unreachable(`permission denied for ${path}`, "run the command as the agent's user, or as root (on Windows: as administrator)");
    default:
      return unreachable(`cannot connect to ${path}: ${message}`, 'name the socket of the agent with --socket');
  }
}

function unreachable(message: string, remedy: string): AgentRequestError {
  return new AgentRequestError('unreachable', message, remedy);
}

/** Reads one line. Undefined: the socket ended before. `too-long`: the line exceeds the limit. */
async function readLine(socket: Socket, bytesMax: number): Promise<string | undefined> {
  try {
    for await (const line of readLines(socket.iterator({ destroyOnReturn: false }), bytesMax)) return line ?? 'too-long';
  } catch {
    // A broken connection is one that has ended.
  }
  return undefined;
}
