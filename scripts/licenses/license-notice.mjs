/**
 * Finds the license texts that must be distributed with an npm package. A missing text fails the build. The first row that matches applies:
 *
 *     the package                                   text
 *     has license files                             these files
 *     has the whole license in its README           that section
 *     is the binary of koffi for one platform       the license of koffi
 *     has a file NAME.txt beside this script        that file
 *
 * Each folder in `deps`, `vendor` or `third_party` is a library that is compiled into the package, and needs a license file of its own.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const here = dirname(fileURLToPath(import.meta.url));
const licenseFile = /^(?:licen[cs]e|copying)/i;
const noticeFile = /^(?:notice|copyright)/i;
const koffiBinary = /^@koromix\/koffi-/;
/** A binary does not show what it contains. The libraries of these packages are known to be in the folders above. */
const knownBinaries = [/^classic-level$/, koffiBinary];

export const isLegalFile = (name) => licenseFile.test(name) || noticeFile.test(name);

function textsIn(folder, pattern, recursive = false) {
  const paths = readdirSync(folder, { recursive }).filter((path) => pattern.test(basename(path)));
  return paths.sort().flatMap((path) => readFileSync(join(folder, path), 'utf8').trim() || []);
}

/** Many such sections have only the name of a license, or a link. A whole text disclaims warranties. */
function readmeSections(folder) {
  const sections = textsIn(folder, /^readme/i).flatMap((text) => text.split(/^#+ /m));
  return sections.flatMap((section) => /^licen[cs]e\s+(.*warrant.*)/is.exec(section)?.[1].trim() ?? []);
}

function ownTexts(folder, name) {
  const found = [textsIn(folder, licenseFile), readmeSections(folder)].find((texts) => texts.length > 0);
  if (found !== undefined) return found;
  if (koffiBinary.test(name)) return ownTexts(join(folder, '../../koffi'), 'koffi');
  const supplied = join(here, `${name}.txt`);
  if (existsSync(supplied)) return [readFileSync(supplied, 'utf8').trim()];
  throw new Error(`${name} has no license text. Add the text of its authors as scripts/licenses/${name}.txt.`);
}

function compiledInTexts(folder, name) {
  const parents = ['deps', 'vendor', 'third_party'].map((parent) => join(folder, parent)).filter((parent) => existsSync(parent));
  const libraries = parents.flatMap((parent) =>
    readdirSync(parent, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [join(parent, entry.name)] : [])),
  );
  return libraries.sort().flatMap((library) => {
    const texts = textsIn(library, licenseFile, true);
    if (texts.length === 0)
      throw new Error(`${library} is part of ${name}, and has no license text. Use a version of ${name} that has it.`);
    return [`${basename(library)}, compiled into ${name}`, ...texts, ...textsIn(library, noticeFile, true)];
  });
}

function requireKnownBinaries(folder, name) {
  const binary = readdirSync(folder, { recursive: true }).find((path) => /^(?!node_modules).*\.(?:node|wasm|so)$/.test(path));
  if (binary === undefined || knownBinaries.some((known) => known.test(name))) return;
  const remedy = 'Check that scripts/licenses/license-notice.mjs finds the license of each library in it, and extend knownBinaries there.';
  throw new Error(`${name} contains the binary ${binary}. ${remedy}`);
}

/** Returns the name of the package in this folder, followed by its texts and by the texts of the libraries in it. */
export function licenseNotice(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));
  requireKnownBinaries(folder, name);
  const texts = [...ownTexts(folder, name), ...textsIn(folder, noticeFile), ...compiledInTexts(folder, name)];
  return [`${name} ${version} (${license})`, ...texts].join('\n\n');
}
