/**
 * Installs the package with the real npm, from a tarball and from a git URL, locally and globally, and runs the steps of the README with
 * each result. npm reaches the registry; nodes run in a network namespace with only a loopback interface. npm works in copies of the clone,
 * because `npm pack` changes package.json, which other tests read meanwhile.
 */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, normalize, relative } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { ownNetwork } from '../../scripts/own-network.mjs';
import { minimumNode } from '../../src/platform/version.ts';
import { collectOutput } from '../e2e/overwatch-process.ts';
import { until } from '../support/until.ts';

const root = fileURLToPath(new URL('../../', import.meta.url));
const folder = mkdtempSync(join(tmpdir(), 'opengslb-package-'));
after(() => rm(folder, { recursive: true, force: true }));
const { within } = ownNetwork();

interface Manifest {
  readonly version: string;
  readonly scripts: Readonly<Record<string, string>>;
  readonly dependencies: Readonly<Record<string, string>>;
  readonly bundleDependencies: readonly string[];
}

const manifestText = readFileSync(join(root, 'package.json'), 'utf8');
const manifest = JSON.parse(manifestText) as Manifest;
const tarball = join(folder, `opengslb-${manifest.version}.tgz`);

/** Variables that npm set for this process do not apply to the tested npm, except those that locate packages. */
const environment = {
  ...Object.fromEntries(
    Object.entries(process.env).filter(
      ([name]) => !/^(npm_(?!config_(cache|registry|userconfig|globalconfig)$)|INIT_CWD$|NODE_TEST_CONTEXT$|NODE_ENV$)/i.test(name),
    ),
  ),
  npm_config_prefer_offline: 'true',
  npm_config_audit: 'false',
};

function start(cwd: string, [file = '', ...args]: readonly string[], path = process.env.PATH): ChildProcess {
  return spawn(file, args, { cwd, env: { ...environment, PATH: path }, stdio: ['ignore', 'pipe', 'pipe'], timeout: 600_000 });
}

/** Returns standard output and standard error. */
async function run(cwd: string, command: readonly string[], path?: string): Promise<string> {
  const { code, stdout, stderr } = await collectOutput(start(cwd, command, path));
  assert.equal(code, 0, `${command.join(' ')}: ${stdout}${stderr}`);
  return stdout + stderr;
}

function listen(child: ChildProcess, stream: 'stdout' | 'stderr'): () => string {
  let text = '';
  child[stream]?.setEncoding('utf8').on('data', (piece: string) => {
    text += piece;
  });
  return () => text;
}

/** Copies the working tree, so that changes are tested before they are committed. */
async function copyWorkingTree(target: string): Promise<void> {
  const paths = await run(root, ['git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard']);
  for (const path of paths.split('\0')) if (path !== '' && existsSync(join(root, path))) await cp(join(root, path), join(target, path));
}

/** With the installation and the build, so that `npm pack` repeats neither. Other tests write to the cache meanwhile. */
async function copyBuiltClone(target: string): Promise<void> {
  await copyWorkingTree(target);
  await run(root, ['bash', '-euo', 'pipefail', '-c', 'tar -c --exclude node_modules/.cache dist node_modules | tar -xC "$0"', target]);
}

/** Installs packages with commands, and returns a search path that begins with them. */
async function pathWith(name: string, ...packages: readonly string[]): Promise<string> {
  await run(folder, ['npm', 'install', '--prefix', join(folder, name), '--ignore-scripts', ...packages]);
  return `${join(folder, name, 'node_modules', '.bin')}:${process.env.PATH}`;
}
const nodePackage = (version: string) => `node-linux-${process.arch}@${version}`;

/** "Run it" of the README, then a definition of services, which needs the newest interface of Node that the program uses. */
const steps = `
  opengslb=$1 package=$2 web=$3
  trap 'kill $(jobs -p); wait' EXIT
  ADDRESS=127.0.0.1 PORT=8081 node "$web" >/dev/null &
  ADDRESS=127.0.0.2 PORT=8082 node "$web" >/dev/null &
  "$opengslb" overwatch --config "$package/config/minimal.yaml" >overwatch.log &
  for _ in $(seq 60); do
    sleep 1
    [ "$("$opengslb" explain app.example.com 2>&1 | grep -cE 'yes +healthy')" = 2 ] && break
  done
  echo "answer: $(dig @127.0.0.1 -p 5353 app.example.com +short)"
  "$opengslb" explain app.example.com
  node --input-type=module -e '
    const page = await fetch("http://127.0.0.1:8080/");
    const script = await fetch(new URL(/src="(.+?)"/.exec(await page.text())[1], page.url));
    console.log("dashboard:", script.status, script.headers.get("content-type"));'
  echo 'import { defineServices } from "opengslb/services"; throw new Error("imported a " + typeof defineServices);' >services.mjs
  "$opengslb" deploy services.mjs --dry-run || true`;

async function followReadme(home: string, opengslb: string, installed: string, path?: string): Promise<void> {
  const output = await run(
    home,
    [...within, 'bash', '-ec', steps, 'bash', opengslb, installed, join(root, 'scripts/docker-web.mjs')],
    path,
  );
  assert.match(output, /^answer: 127\.0\.0\.[12]$/m);
  for (const address of ['127.0.0.1', '127.0.0.2']) assert.match(output, new RegExp(`^${address} +\\S+ +yes +healthy`, 'm'));
  assert.match(output, /^dashboard: 200 text\/javascript/m);
  assert.match(output, /imported a function/);
  assert.doesNotMatch(output, /Warning/);
  // The warning of a node that cannot load koffi.
  assert.doesNotMatch(await readFile(join(home, 'overwatch.log'), 'utf8'), /batched datagrams unavailable/);
  assert(existsSync(join(home, 'opengslb-data', 'log', 'CURRENT')));
}

/** Each returns the output of npm. */
const scopes = {
  async locally(home: string, words: readonly string[], path?: string): Promise<string> {
    await mkdir(home);
    await writeFile(join(home, 'package.json'), '{}');
    const output = await run(home, ['npm', 'install', ...words], path);
    await followReadme(home, join(home, 'node_modules/.bin/opengslb'), join(home, 'node_modules/opengslb'), path);
    return output;
  },
  async globally(home: string, words: readonly string[], path?: string): Promise<string> {
    await mkdir(home);
    const output = await run(home, ['npm', 'install', '--global', '--prefix', home, ...words], path);
    await followReadme(home, join(home, 'bin/opengslb'), join(home, 'lib/node_modules/opengslb'), path);
    return output;
  },
};

describe('the tarball', () => {
  const clone = join(folder, 'clone');
  const home = join(folder, 'tarball-locally');
  const installed = join(home, 'node_modules', 'opengslb');
  const opengslb = join(home, 'node_modules', '.bin', 'opengslb');
  let output: string;
  let files: readonly string[];

  before(async () => {
    await copyBuiltClone(clone);
    await run(clone, ['npm', 'pack', '--pack-destination', folder]);
    output = await scopes.locally(home, ['--ignore-scripts', tarball]);
    const entries = await readdir(installed, { recursive: true, withFileTypes: true });
    files = entries
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => relative(installed, join(parentPath, name)))
      .filter((path) => !path.startsWith('node_modules/'));
  });

  test('installs locally without a warning', () => assert.doesNotMatch(output, /npm warn/i));

  test('installs globally without a warning, with the oldest supported Node', async () => {
    const path = await pathWith('oldest', nodePackage(minimumNode), 'npm@11');
    assert.equal(await run(folder, ['node', '--version'], path), `v${minimumNode}\n`);
    assert.doesNotMatch(await scopes.globally(join(folder, 'tarball-globally'), ['--ignore-scripts', tarball], path), /npm warn/i);
  });

  test('tells an older Node in one sentence which version it needs', async () => {
    const { code, stdout, stderr } = await collectOutput(
      start(home, [opengslb, 'version'], await pathWith('old', nodePackage('12.22.12'))),
    );
    assert.deepEqual([code, stdout], [1, '']);
    assert.match(stderr, new RegExp(`^opengslb: Node ${minimumNode} or newer is required, but \\S+ is Node 12.22.12.\n$`));
  });

  test('has no install scripts, and leaves the clone unchanged', async () => {
    const { scripts } = JSON.parse(await readFile(join(installed, 'package.json'), 'utf8')) as Manifest;
    const atInstall = ['preinstall', 'install', 'postinstall', 'prepare', 'preprepare', 'postprepare'];
    assert.deepEqual(
      atInstall.filter((name) => name in scripts),
      [],
    );
    assert.equal(await readFile(join(clone, 'package.json'), 'utf8'), manifestText);
  });

  test('contains the tested versions of all dependencies but koffi, whose binary depends on the platform', () => {
    const expected = Object.keys(manifest.dependencies).filter((name) => name !== 'koffi');
    assert.deepEqual(manifest.bundleDependencies, expected);
    for (const name of expected) assert(existsSync(join(installed, 'node_modules', name)), name);
    assert(!existsSync(join(installed, 'node_modules', '@koromix')));
  });

  test('contains the program, examples, documents and the recorded incident, and no development files', () => {
    const needed = [
      'README.md',
      'LICENSE',
      'SECURITY.md',
      'CHANGELOG.md',
      'config/minimal.yaml',
      'replay-fixtures/outage.ndjson',
      'docs/cli.md',
      'dist/manual/index.html',
      'dist/manual/pages.json',
      'dist/manual/search.js',
      'dist/cli/deployment/services.d.ts',
      'dist/bundles/licenses.txt',
    ];
    const services = ['opengslb-agent.service', 'opengslb-overwatch.service', 'opengslb-overwatch.service.d/notify-reload.conf'];
    const units = [...services, '10-share-host.conf'].map((name) => `config/systemd/${name}`);
    for (const path of [...needed, ...units]) assert(files.includes(path), path);
    assert.deepEqual(
      files
        .filter((path) =>
          /^src\/(?![\w/]+\/README\.md$)|^test\/(?!(bench|losses)\/README\.md$)|^scripts\/|(^|\/)\.|\.map$|\.ts$/.test(path),
        )
        .sort(),
      ['config/warp/.dockerignore', 'config/warp/services.ts', 'dist/cli/deployment/services.d.ts'],
    );
  });

  test('contains the target of each link in its documents', async () => {
    let links = 0;
    for (const path of files.filter((name) => name.endsWith('.md'))) {
      const text = await readFile(join(installed, path), 'utf8');
      for (const [, target = ''] of text.matchAll(/\]\((?!https?:|#)([^)#\s]+)/g)) {
        links += 1;
        assert(existsSync(join(installed, normalize(join(dirname(path), target)))), `${path} links to ${target}`);
      }
    }
    assert(links > 5);
  });

  test('runs with npx', async () => {
    assert((await run(home, ['npx', '--offline', 'opengslb', 'version'])).includes(manifest.version));
  });

  test('replays the recorded incident', async () => {
    const timeline = await run(home, [opengslb, 'replay', join(installed, 'replay-fixtures/outage.ndjson')]);
    assert.match(timeline, /answers match those recorded by the node/);
  });

  test('runs the demo', async () => {
    const child = start(home, [...within, opengslb, 'demo', '--keep']);
    const [output, errors] = [listen(child, 'stdout'), listen(child, 'stderr')];
    const ended = once(child, 'close') as Promise<[number | null]>;
    try {
      await until('the demo runs', () => {
        assert.equal(child.exitCode, null, errors());
        return /Ctrl-C/.exec(output()) === null ? undefined : true;
      });
    } finally {
      child.kill('SIGINT');
      await ended;
    }
    assert(!/opengslb:/.test(errors()), errors());
  });
});

describe('a git URL', { concurrency: 2 }, () => {
  const repository = join(folder, 'repository');

  before(async () => {
    await copyWorkingTree(repository);
    await run(repository, ['sh', '-ec', 'git init -q; git add .; git -c user.name=test -c user.email=test@example.com commit -qm test']);
  });

  for (const [scope, install] of Object.entries(scopes)) {
    test(`installs ${scope}`, async () => {
      const output = await install(join(folder, `git-${scope}`), [`git+${pathToFileURL(repository)}`]);
      // npm has no checksum for a commit, and lists the scripts that build it.
      assert.doesNotMatch(output, /npm warn (?!skipping integrity check|install-scripts)/i);
    });
  }
});

test('a built clone has an executable program for npx', async () => {
  const { mode } = await stat(join(root, 'dist', 'cli', 'main.js'));
  assert.equal(mode & 0o111, 0o111);
});
