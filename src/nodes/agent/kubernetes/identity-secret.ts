/**
 * The Secret in which a cluster keeps its identity, so that it outlives every pod. Each key is a file of the agent's state folder, except
 * that `admission.json` takes the place of the configuration. Each write names the version that it replaces.
 *
 * A replica that begins to write raises `boot` first. So a higher number than its own tells a writer that it has a successor.
 */
import { z } from 'zod';
import type { KubernetesClient } from '../../../inputs/discovery/kubernetes/api-client.ts';

/** Contents by name, in base64. */
export type SecretFiles = Readonly<Record<string, string>>;

const secretObject = z.looseObject({ data: z.record(z.string(), z.string()).default({}) });
export type StoredSecret = z.output<typeof secretObject>;

/** Both functions reject with a `KubernetesError`. */
export interface IdentitySecret {
  /** `NAMESPACE/NAME`. */
  readonly label: string;
  read(signal?: AbortSignal): Promise<StoredSecret>;
  /** Replaces all files. Fails with status 409 if the Secret has changed since it was read. */
  write(read: StoredSecret, files: SecretFiles, signal?: AbortSignal): Promise<void>;
}

const timeoutMs = 10_000;

export function openIdentitySecret(client: KubernetesClient, name: string): IdentitySecret {
  const request = { path: `/api/v1/namespaces/${client.namespace}/secrets/${encodeURIComponent(name)}`, timeoutMs };
  return {
    label: `${client.namespace}/${name}`,
    read: (signal) => client.request({ ...request, ...(signal && { signal }) }, secretObject),
    async write(read, data, signal) {
      await client.request({ ...request, ...(signal && { signal }), method: 'PUT', body: { ...read, data } }, secretObject);
    },
  };
}

export const fileText = (file: string | undefined): string => Buffer.from(file ?? '', 'base64').toString();

export const textAsFile = (text: string): string => Buffer.from(text).toString('base64');

/** 0: missing or damaged. */
export function bootOf({ boot }: SecretFiles): number {
  return /^\d{1,15}\n?$/.test(fileText(boot)) ? Number(fileText(boot)) : 0;
}

/** As on a host, the number is at least the seconds since 1970, so it also rises after the Secret was restored from a backup. */
export function withNextBoot(files: SecretFiles, now: number): SecretFiles {
  return { ...files, boot: textAsFile(`${Math.max(bootOf(files) + 1, Math.floor(now / 1_000))}\n`) };
}
