/**
 * Settings of a service that have the names and forms of Compose, and pass to the engine as they are. None has a default here: a service
 * without them keeps its stored description, so its container is not replaced. Pure.
 */
import { z } from 'zod';

export const text = z.union([z.string(), z.number(), z.boolean()], 'expected a text').transform(String);
export const words = z.array(z.string()).min(1, 'expected a program and its arguments');

const capabilities = z.array(
  z
    .string()
    .regex(/^[a-z_]+$/i, 'expected a capability such as NET_ADMIN')
    .transform((name) => name.toUpperCase().replace(/^CAP_/, '')),
);

const devicePattern = /^(\/[^:]+)(?::(\/[^:]+))?(?::([rwm]{1,3}))?$/;
const sizePattern = /^(\d+(?:\.\d+)?)([kmgt]?)(?:i?b)?$/i;
/** The engine rejects less. */
const memoryMin = 6 * 2 ** 20;

/** All units are binary, as in Compose. */
function bytesOf(size: string): number {
  const [, amount, unit = ''] = sizePattern.exec(size) ?? [];
  return Math.round(Number(amount) * 1_024 ** ['', 'k', 'm', 'g', 't'].indexOf(unit.toLowerCase()));
}

const limit = z.int().min(-1);

export const composeSettings = z.object({
  entrypoint: words.optional(),
  user: text.pipe(z.string().regex(/^[^:\s]+(?::[^:\s]+)?$/, 'expected a user such as node or 1000:1000')).optional(),
  cap_add: capabilities.optional(),
  cap_drop: capabilities.optional(),
  devices: z.array(z.string().regex(devicePattern, 'expected a device such as /dev/net/tun or /dev/sdb:/dev/data:r')).optional(),
  sysctls: z.record(z.string().regex(/^[\w./-]+$/, 'expected a name such as net.ipv4.ip_forward'), text).optional(),
  read_only: z.boolean().optional(),
  tmpfs: z.array(z.string().regex(/^\/[^:]+(?::.+)?$/, 'expected an absolute path, such as /tmp or /tmp:size=64m')).optional(),
  mem_limit: text.refine((size) => bytesOf(size) >= memoryMin, 'expected a size of at least 6m, such as 512m').optional(),
  cpus: z.number().min(0.01).optional(),
  pids_limit: z.int().min(1).optional(),
  ulimits: z
    .record(
      z.string().regex(/^[a-z]+$/, 'expected a limit such as nofile'),
      z.union([limit, z.strictObject({ soft: limit, hard: limit })], 'expected a number, or { soft, hard }'),
    )
    .optional(),
});

type ComposeSettings = z.output<typeof composeSettings>;

/** Lines of the description of a container. */
export function describeComposeSettings(settings: ComposeSettings): readonly (readonly [string, string])[] {
  const textOf = (value: unknown) => (typeof value === 'string' ? value : JSON.stringify(value));
  return composeSettings.keyof().options.flatMap((name): readonly (readonly [string, string])[] => {
    const value = settings[name];
    if (value === undefined) return [];
    if (typeof value !== 'object' || Array.isArray(value)) return [[name, textOf(value)]];
    return Object.entries(value).map(([key, entry]) => [`${name} ${key}`, textOf(entry)]);
  });
}

/** Their part of `HostConfig`. Undefined values are not sent. */
export function composeHostConfig(settings: ComposeSettings): object {
  const { devices, tmpfs, mem_limit: memory, cpus, ulimits } = settings;
  return {
    CapAdd: settings.cap_add,
    CapDrop: settings.cap_drop,
    Devices: devices?.map((device) => {
      const [, source, target = source, permissions = 'rwm'] = devicePattern.exec(device) ?? [];
      return { PathOnHost: source, PathInContainer: target, CgroupPermissions: permissions };
    }),
    Sysctls: settings.sysctls,
    ReadonlyRootfs: settings.read_only,
    Tmpfs: tmpfs && Object.fromEntries(tmpfs.map((mount) => [mount.replace(/:.*/, ''), mount.replace(/^[^:]+:?/, '')])),
    Memory: memory && bytesOf(memory),
    NanoCpus: cpus && Math.round(cpus * 1e9),
    PidsLimit: settings.pids_limit,
    Ulimits:
      ulimits &&
      Object.entries(ulimits).map(([name, value]) => {
        const { soft, hard } = typeof value === 'number' ? { soft: value, hard: value } : value;
        return { Name: name, Soft: soft, Hard: hard };
      }),
  };
}
