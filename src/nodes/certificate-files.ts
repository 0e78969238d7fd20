/**
 * The dates of the certificates that the configuration names. A file is read when its user reads it, so a renewal that the node has not
 * loaded yet ends no problem. The identities of nodes and the certificate below the authority of `init` renew themselves, and are not listed.
 *
 *     the file has                     the certificate that counts
 *     a certificate with its issuers   the first to expire
 *     authorities                      the next to expire without a successor of its name; if all have expired, the last
 */
import { memoize } from '../base/memoize.ts';
import { configuredConnections } from '../commands/settings/connections.ts';
import type { Configuration } from '../events/settings/configuration.ts';
import { pathText } from '../inputs/configuration/problem.ts';
import { followText } from '../platform/host/background-files.ts';
import { authoritiesIn } from '../platform/host/trust-anchors.ts';
import { readPostgresParameters } from '../platform/postgres/postgres-parameters.ts';
import type { CertificateFacts } from '../projections/problems/facts.ts';
import type { Node } from './node.ts';

type Dates = Pick<CertificateFacts, 'name' | 'from' | 'until'>;

interface CertificateFile extends Pick<CertificateFacts, 'setting' | 'path' | 'readAt'> {
  readonly hasAuthorities: boolean;
}

/** Each use of the list reads the files again too. */
const pollMs = 10_000;

/** Returns the source of the fact `certificates`. */
export function followCertificates(
  node: Pick<Node, 'host' | 'engine' | 'world' | 'onReload'> & Partial<Pick<Node, 'configuration' | 'onStart' | 'onStop'>>,
): () => readonly CertificateFacts[] {
  const { host, engine, world } = node;
  const ofStart = postgresFiles(node.configuration?.postgres?.url, host.env).map((file) => ({
    file,
    all: datesIn(followText(host.files, file.path)()),
  }));
  const loaded = new Map<string, { readonly text: string; readonly all: readonly Dates[] }>();
  const texts = new Map<string, () => string>();
  function load(file: CertificateFile): { readonly file: CertificateFile; readonly all: readonly Dates[] } {
    const key = `${file.readAt} ${file.path}`;
    const known = loaded.get(key);
    const follow = () => followText(host.files, file.path);
    const text = file.readAt === 'use' ? texts.getOrInsertComputed(key, follow)() : (known?.text ?? follow()());
    const read = text === known?.text ? [] : datesIn(text);
    // The user of a file that cannot be read keeps the previous content too.
    const all = read.length > 0 ? read : (known?.all ?? []);
    loaded.set(key, { text, all });
    return { file, all };
  }
  function list(): readonly CertificateFacts[] {
    const active = engine.state.configuration?.configuration;
    const now = world.clock.systemNow();
    return [...(active === undefined ? [] : filesOf(active)).map(load), ...ofStart].flatMap(
      ({ file: { hasAuthorities, ...file }, all }) => {
        const dates = hasAuthorities ? decisiveAuthority(all, now) : all[0];
        return dates === undefined ? [] : { ...file, ...dates, leftMs: dates.until - now };
      },
    );
  }
  node.onReload((isApplied) => {
    if (!isApplied) return;
    loaded.clear();
    texts.clear();
    list();
  });
  node.onStart?.(() => {
    const timer = host.time.setInterval(() => texts.forEach((readAgain) => void readAgain()), pollMs).unref();
    node.onStop?.(() => host.time.clear(timer));
  });
  list();
  return list;
}

/** `all`: the first to expire first. */
function decisiveAuthority(all: readonly Dates[], now: number): Dates | undefined {
  const newest = new Map(all.map((dates) => [dates.name, dates]));
  return all.find((dates) => dates.until > now && newest.get(dates.name) === dates) ?? all.at(-1);
}

/** The first to expire first. The user of the file reports that it cannot be read. */
function datesIn(pem: string): readonly Dates[] {
  return authoritiesIn(pem)
    .map(({ certificate: { subject = 'a certificate', validFrom, validTo } }) => ({
      name: subject.replaceAll('\n', ', '),
      from: Date.parse(validFrom),
      until: Date.parse(validTo),
    }))
    .sort((a, b) => a.until - b.until);
}

interface Paths {
  readonly ca_path?: string | undefined;
  readonly client_cert_path?: string | undefined;
}

function filesIn(section: string, paths: Paths, readAt: CertificateFile['readAt']): readonly CertificateFile[] {
  return (['ca_path', 'client_cert_path'] as const).flatMap((name) => {
    const path = paths[name];
    return path === undefined ? [] : { setting: `${section}.${name}`, path, readAt, hasAuthorities: name === 'ca_path' };
  });
}

/** Each file once. One configuration may be for several modes, so only the files that this node uses are listed. */
const filesOf = memoize((configuration: Configuration): readonly CertificateFile[] => {
  const { mode, api, etcd, overwatch } = configuration;
  const sections = mode === 'monitor' ? ['monitor', 'webhooks'] : ['regions', 'webhooks'];
  const vantagePoints = (mode === 'overwatch' && overwatch.validation.vantage_points) || [];
  const all = [
    ...(api.enabled && api.tls
      ? [{ setting: 'api.tls.cert_path', path: api.tls.cert_path, readAt: 'use', hasAuthorities: false } as const]
      : []),
    ...filesIn('etcd', etcd ?? {}, 'use'),
    ...vantagePoints.flatMap((each, index) => filesIn(`overwatch.validation.vantage_points[${index}]`, each, 'use')),
    ...[...configuredConnections(configuration)]
      .filter(({ path }) => sections.includes(String(path[0])))
      .flatMap(({ path, own }) => filesIn(pathText(path), own, 'reload')),
  ];
  const first = new Map(all.toReversed().map((file) => [`${file.readAt} ${file.path}`, file]));
  return [...first.values()].reverse();
});

function postgresFiles(url: string | undefined, environment: NodeJS.ProcessEnv): readonly CertificateFile[] {
  try {
    const { sslrootcert, sslcert, sslmode } = url === undefined ? {} : readPostgresParameters(url, environment);
    return Object.entries(sslmode === 'disable' ? {} : { sslrootcert, sslcert }).flatMap(([name, path]) =>
      path === undefined ? [] : { setting: `${name} in postgres.url`, path, readAt: 'start', hasAuthorities: name === 'sslrootcert' },
    );
  } catch {
    // The feature that opens the database reports an invalid URL.
    return [];
  }
}
