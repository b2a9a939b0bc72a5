/**
 * Builds a release in `dist/release/<version>`:
 *
 *     npm run release:dry                            everything, signed with a throwaway key
 *     npm run release:dry -- --to DIR --only linux-amd64
 *     npm run release -- --tag v1.2.3 --url https://…/download/v1.2.3 --homepage https://… --image ghcr.io/OWNER/drover
 *
 * The release preconditions are checked first. If one fails, a dry run reports it and continues, and a release exits
 * with 1. DROVER_RELEASE_KEY holds the signing key in PEM format.
 */
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { packageRoot } from '../runtime/package-root.js';
import { buildRelease } from './release/build.js';
import { validateRepository } from './release/chart.js';
import { RELEASE_TARGETS } from './release/command-line.js';
import { openSigningKey, throwawayKey } from './release/minisign.js';
import { findReleaseProblems } from './release/state.js';
import { readCommit, readTreeState } from './release/tree.js';

/** The placeholder URL in the krew manifest of a dry run. */
const PLACEHOLDER_URL = 'https://drover.invalid';
const USAGE_ERROR = 2;

const { values } = parseArgs({
  options: {
    dry: { type: 'boolean', default: false },
    tag: { type: 'string' },
    url: { type: 'string' },
    homepage: { type: 'string' },
    image: { type: 'string' },
    to: { type: 'string' },
    only: { type: 'string', multiple: true },
  },
});
const { dry, tag } = values;

function exitWithError(message: string, code: number): never {
  console.error(`error: ${message}`);
  process.exit(code);
}

const unknown = (values.only ?? []).find((name) => RELEASE_TARGETS.every((target) => target.name !== name));
if (unknown !== undefined)
  exitWithError(
    `--only ${unknown}: must be one of ${RELEASE_TARGETS.map(({ name }) => name).join(', ')}`,
    USAGE_ERROR,
  );
if (
  !dry &&
  (tag === undefined ||
    values.url === undefined ||
    values.homepage === undefined ||
    values.image === undefined)
)
  exitWithError(
    'a release needs --tag, --url, --homepage and --image; "npm run release:dry" needs none',
    USAGE_ERROR,
  );
const imageProblem = values.image === undefined ? undefined : validateRepository(values.image);
if (imageProblem !== undefined) exitWithError(`--image ${imageProblem}`, USAGE_ERROR);
const pem = process.env.DROVER_RELEASE_KEY;
if (!dry && !pem) exitWithError('a release needs the signing key in DROVER_RELEASE_KEY', USAGE_ERROR);

const root = packageRoot();
const to = values.to === undefined ? undefined : resolve(values.to);
// The manual's build uses paths relative to the working directory.
process.chdir(root);
const tree = await readTreeState(root, tag);
const problems = findReleaseProblems(tree);
for (const problem of problems) console.error(`${dry ? 'before a release' : 'error'}: ${problem}`);
if (!dry && problems.length > 0) process.exit(1);

const { version } = tree;
const folder = to ?? join(root, 'dist', 'release', version);
const files = await buildRelease(folder, {
  root,
  version,
  ...(await readCommit(root)),
  url: values.url ?? `${PLACEHOLDER_URL}/v${version}`,
  homepage: values.homepage ?? PLACEHOLDER_URL,
  image: values.image ?? 'drover',
  key: pem ? openSigningKey(pem) : throwawayKey(),
  targets: RELEASE_TARGETS.filter(({ name }) => values.only?.includes(name) ?? true),
  onStep: (step) => {
    console.error(`${step} …`);
  },
});
for (const { name, bytes } of files) console.log(`${(bytes / 2 ** 20).toFixed(2).padStart(8)} MiB  ${name}`);
console.log(folder);
