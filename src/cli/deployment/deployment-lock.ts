/**
 * Prevents two deployments of one name at the same time: each would remove the new containers of the other. The lock is a Unix socket with an
 * abstract name, which ends with its process. It applies to all processes in one network namespace, and only on Linux: other systems have no
 * such names.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { z } from 'zod';
import { ProgramError } from '../../base/program-error.ts';
import type { EngineClient } from '../../inputs/discovery/docker/engine-client.ts';
import { errorCode } from '../../platform/error-code.ts';

/** Locks the deployment until the end of this process. Rejects with a `ProgramError` if another one has the lock. */
export async function lockDeployment(engine: EngineClient, name: string): Promise<void> {
  if (process.platform !== 'linux') return;
  // One engine may have several sockets. Its host and data folder identify it; Podman sends a new `ID` with each answer.
  const info = z.object({ Name: z.string().nullish(), DockerRootDir: z.string().nullish() });
  const { Name: host, DockerRootDir: folder } = await engine.request({ path: '/info' }, info);
  const digest = createHash('sha256').update(`${host} ${folder} ${name}`).digest('hex');
  const server = createServer((socket) => socket.destroy());
  try {
    await once(server.listen(`\0opengslb-deploy-${digest}`), 'listening');
  } catch (error) {
    if (errorCode(error) !== 'EADDRINUSE') throw error;
    throw new ProgramError(`another process deploys ${name} at this moment`, 'wait until it has ended, and run the command again', error);
  }
  server.unref();
}
