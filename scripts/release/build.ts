/** Builds all artifacts of a release in one directory. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { generateSbom } from '../layout/materials.js';
import { buildSite } from '../site/build.js';
import { createTarball } from './archive.js';
import { packChart } from './chart.js';
import { packCli, RELEASE_TARGETS } from './command-line.js';
import type { ReleaseTarget } from './command-line.js';
import { krewManifest, type KrewArchive } from './krew.js';
import type { SigningKey } from './minisign.js';
import { extractReleaseNotes } from './state.js';

const run = promisify(execFile);

/** The inputs of a release. */
export interface ReleaseInputs {
  root: string;
  version: string;
  /** The commit, and its time in seconds since the epoch. */
  commit: string;
  time: number;
  /** The download URL of the files, without a trailing slash. */
  url: string;
  homepage: string;
  /** Repository that the image is pushed to, without a tag. */
  image: string;
  key: SigningKey;
  /** Default: all. */
  targets?: readonly ReleaseTarget[];
  /** Called before each step. */
  readonly onStep: (step: string) => void;
}

/** Lists every other file with its digest, as `sha256sum --check` reads it. */
const CHECKSUMS = 'SHA256SUMS';

/**
 * Builds a release. The directory is emptied first.
 *
 * @returns the names and sizes of the files
 * @throws Error if a step fails; the directory is then incomplete and has no checksums
 */
export async function buildRelease(
  folder: string,
  inputs: ReleaseInputs,
): Promise<{ name: string; bytes: number }[]> {
  const { root, version, onStep } = inputs;
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  onStep('source archive for the image build');
  await writeSource(folder, inputs);
  onStep('chart');
  await packChart(folder, inputs);
  onStep('CRDs');
  await writeFile(join(folder, `drover-crds-${version}.yaml`), await concatenateCrds(root));
  onStep('manual');
  await packManual(folder, inputs);
  const archives: KrewArchive[] = [];
  for (const target of inputs.targets ?? RELEASE_TARGETS) {
    onStep(`CLI for ${target.name}`);
    const file = await packCli({ ...inputs, target, folder });
    archives.push({ target, file, sha256: await digestOf(join(folder, file)) });
  }
  onStep('krew manifest, bill of materials, notes');
  await writeFile(join(folder, 'dr.yaml'), krewManifest({ ...inputs, archives }));
  await writeFile(join(folder, 'drover.cdx.json'), await generateSbom(root, 'all'));
  const changelog = await readFile(join(root, 'CHANGELOG.md'), 'utf8');
  await writeFile(join(folder, 'NOTES.md'), `${extractReleaseNotes(changelog, version)}\n`);
  onStep('checksums and signature');
  await writeSignedChecksums(folder, inputs);
  const files = (await readdir(folder)).sort();
  return Promise.all(
    files.map(async (name) => ({ name, bytes: (await readFile(join(folder, name))).length })),
  );
}

async function writeSource(folder: string, { root, version, commit }: ReleaseInputs): Promise<void> {
  const name = `drover-${version}`;
  await run(
    'git',
    [
      'archive',
      '--format',
      'tar.gz',
      '--prefix',
      `${name}/`,
      '--output',
      join(folder, `${name}-source.tar.gz`),
      commit,
    ],
    { cwd: root },
  );
}

/** Packs the manual as a static site that can be opened from disk. */
async function packManual(folder: string, { version, time }: ReleaseInputs): Promise<void> {
  const parent = await mkdtemp(join(tmpdir(), 'drover-manual-'));
  const name = `drover-${version}-manual`;
  try {
    await buildSite(join(parent, name));
    await createTarball({ parent, folder: name, to: join(folder, `${name}.tar.gz`), time });
  } finally {
    await rm(parent, { recursive: true, force: true });
  }
}

/** Returns all CRDs as one file, for `kubectl apply -f`. */
async function concatenateCrds(root: string): Promise<string> {
  const from = join(root, 'deploy', 'crds');
  const names = (await readdir(from)).filter((name) => name.endsWith('.yaml')).sort();
  const texts = await Promise.all(names.map((name) => readFile(join(from, name), 'utf8')));
  return texts.join('---\n');
}

async function writeSignedChecksums(folder: string, { version, commit, key }: ReleaseInputs): Promise<void> {
  const names = (await readdir(folder)).sort();
  const lines = await Promise.all(
    names.map(async (name) => `${await digestOf(join(folder, name))}  ${name}\n`),
  );
  const checksums = lines.join('');
  await writeFile(join(folder, CHECKSUMS), checksums);
  const signature = key.sign(Buffer.from(checksums), `drover ${version}, commit ${commit}`);
  await writeFile(join(folder, `${CHECKSUMS}.minisig`), signature);
  await writeFile(join(folder, 'drover.pub'), key.publicFile);
}

const digestOf = async (file: string): Promise<string> =>
  createHash('sha256')
    .update(await readFile(file))
    .digest('hex');
