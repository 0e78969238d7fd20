/**
 * The certificate authorities that a client trusts if it names none: those of Node, and those of the operating system, where curl and
 * programs in Go find them. Node would read the latter only once, and no update of them.
 */
import type { Stats } from 'node:fs';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { isSame } from '../../../base/plain-data.ts';
import { NotTextError, pemText } from '../../../base/saved-text.ts';
import { tryOr } from '../../../base/try-or.ts';
import { minuteMs } from '../../../base/values/duration.ts';
import { readOrRecall } from '../../../platform/host/background-files.ts';
import { type Files, machineFiles } from '../../../platform/host/files.ts';
import type { Host } from '../../../platform/host/host.ts';
import { certificatesIn } from '../../../platform/host/trust-anchors.ts';
import type { Logger, Warn } from '../../../platform/logger.ts';
import { systemCaPath } from '../../../platform/tls-files.ts';

/** PEM, each certificate once and by itself: OpenSSL would ignore all that follow a damaged one. A file that is of no use is reported. */
export function readDefaultAuthorities(environment: NodeJS.ProcessEnv, warn: Warn, files: Files = machineFiles): readonly string[] {
  const { SSL_CERT_FILE: chosen, SSL_CERT_DIR: folders = '', NODE_EXTRA_CA_CERTS: extra } = environment;

  const textOfFile = (path: string): string => pemText(files.readFileSync(path), path);

  function textOfFolder(folder: string): string {
    const paths = files.readdirSync(folder).map((name) => join(folder, name));
    return paths
      .filter((path) => files.statSync(path, { throwIfNoEntry: false })?.isFile())
      .map(textOfFile)
      .join('\n');
  }

  function read(path: string | undefined, textOf: (path: string) => string): readonly string[] {
    if (!path) return [];
    try {
      const certificates = certificatesIn(readOrRecall(files, path, () => textOf(path)));
      if (certificates.length === 0) throw new Error('it contains no PEM certificate');
      return certificates;
    } catch (error) {
      const remedy = `${error instanceof NotTextError ? error.remedy : 'correct the path or its permissions'}, and reload the node`;
      warn({ path, reason: (error as Error).message, remedy }, 'cannot read certificate authorities');
      return [];
    }
  }

  const bundle = systemCaPath({ env: environment, files });
  const all = [
    ...rootCertificates,
    ...read(extra, textOfFile),
    ...read(chosen || readOrRecall(files, 'default bundle', () => (files.existsSync(bundle) ? bundle : '')), textOfFile),
    ...folders.split(delimiter).flatMap((folder) => read(folder, textOfFolder)),
  ];
  return [...new Map(all.map((pem) => [pem.replace(/\s/g, ''), pem])).values()];
}

const versionOf = (stats: Stats | undefined): string => (stats === undefined ? 'none' : `${stats.ino} ${stats.size} ${stats.mtimeMs}`);

/** A larger folder is that of the system, whose tools replace its files or the bundle beside them. */
const watchedFilesMax = 16;

/** The files and folders whose versions show a change of the authorities. */
function watchedPaths(host: Host): readonly string[] {
  const { SSL_CERT_DIR: list = '', NODE_EXTRA_CA_CERTS: extra = '' } = host.env;
  const folders = list.split(delimiter).filter(Boolean);
  const inFolders = folders.flatMap((folder) => {
    const names = tryOr(() => host.files.readdirSync(folder), []);
    return names.length > watchedFilesMax ? [] : names.map((name) => join(folder, name));
  });
  return [...new Set([systemCaPath(host), extra, ...folders, ...inFolders])].filter(Boolean);
}

/**
 * Returns the host with `defaultAuthorities`. All clients of a node share one list, so that the scheduled checks never reject a server that
 * their trial has accepted. Updates of the system reload no node, so a use of the list also looks for changed files, in the background and at
 * most once a minute. Only a change or a reload reads the files again: a folder of the system has hundreds, and the node stands still meanwhile.
 */
export function withSystemAuthorities<Given extends Host>(host: Given, logger: Pick<Logger, 'warn'>): Given {
  const { env, files, time } = host;
  let authorities: readonly string[] | undefined;
  let versions: readonly (readonly [path: string, version: string])[] = [];
  let [verifiedAt, comparedAt] = [-Infinity, time.wall()];
  const ageOf = (at: number) => Math.abs(time.wall() - at);
  const presentVersion = (path: string) => versionOf(tryOr(() => files.statSync(path), undefined));

  function read(): void {
    verifiedAt = time.wall();
    try {
      const before = watchedPaths(host).map((path) => [path, presentVersion(path)] as const);
      const all = readDefaultAuthorities(env, (details, message) => logger.warn(details, message), files);
      versions = before;
      // Node parses the built-in authorities only once for all threads, so they need no list.
      if (!isSame(authorities, all)) authorities = all.length > new Set(rootCertificates).size ? all : undefined;
    } catch (error) {
      logger.warn({ reason: (error as Error).message }, 'cannot read certificate authorities');
    }
  }

  function verify(): void {
    verifiedAt = time.wall();
    if (versions.length === 0 || versions.some(([path, version]) => presentVersion(path) !== version)) read();
  }

  function compareInBackground(): void {
    comparedAt = time.wall();
    const compared = versions;
    for (const [path, version] of compared) {
      const compare = (stats: Stats) => void (versionOf(stats) === version || compared !== versions || read());
      files.promises.stat(path).then(compare, () => {});
    }
  }

  function defaultAuthorities(ageMsMax = Number.MAX_VALUE): readonly string[] | undefined {
    if (ageMsMax === 0) read();
    else if (ageOf(verifiedAt) >= ageMsMax) verify();
    else if (ageOf(comparedAt) >= minuteMs) compareInBackground();
    return authorities;
  }
  read();
  return { ...host, defaultAuthorities };
}
