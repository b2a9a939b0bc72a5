/** Derives the engine versions that a run accepts from its workspace and its configuration (T2.4). */
import type { Refusal } from '../../core/refusal.js';
import { compareVersions } from '../../core/version.js';
import { isConfigFile, type ConfigFile } from '../source/config-scan.js';
import { EXACT_VERSION, LATEST_RELEASE, requestExactVersion } from './engine.js';
import type { EngineName, VersionRequest } from './engine.js';
import { findRequiredVersions } from '../source/hcl-blocks.js';
import { parseVersionConstraint, type VersionTest } from './version-constraint.js';
import { findJsonBlocks } from '../json/blocks.js';

/** The files that tfenv, tofuenv and tenv read. */
export const VERSION_FILES: Record<EngineName, string> = {
  terraform: '.terraform-version',
  opentofu: '.opentofu-version',
};

/** From this version, OpenTofu takes `required_version` in a `.tf` file to be meant for Terraform, and ignores it. */
const OPENTOFU_IGNORES_TF = '1.12.0';

interface Constraint {
  file: string;
  text: string;
  accepts: VersionTest;
}

/** @param files those of the root module, and the nearest version file, whose name is its path */
export function deriveVersionRequest(
  engine: EngineName,
  files: { root: readonly ConfigFile[]; version: ConfigFile | undefined },
): VersionRequest | Refusal {
  const fromFile = files.version === undefined ? LATEST_RELEASE : parseVersionFile(files.version);
  if ('reason' in fromFile) return fromFile;
  const constraints = listConstraints(engine, files.root);
  // The engines compare a prerelease as if it were its release.
  const meets = (version: string, all: readonly Constraint[]): boolean =>
    fromFile.accepts(version) && all.every(({ accepts }) => accepts(version.replace(/-.*/, '')));
  const forOpenTofu = constraints.filter(({ file }) => isOpenTofuFile(file));
  return {
    ...fromFile,
    sources: [
      ...fromFile.sources,
      ...constraints.map(({ file, text }) => `required_version ${JSON.stringify(text)} in ${file}`),
    ],
    accepts: (version) => meets(version, constraints),
    tolerates: (version) =>
      engine === 'opentofu' &&
      compareVersions(version, OPENTOFU_IGNORES_TF) >= 0 &&
      meets(version, forOpenTofu),
  };
}

function parseVersionFile({ name, text: content }: ConfigFile): VersionRequest | Refusal {
  const lines = content.split('\n').map((line) => line.replace(/#.*/, '').trim());
  const text = lines.find((line) => line !== '') ?? 'latest';
  const sources = [`${JSON.stringify(text.slice(0, 100))} in ${name}`];
  const exact = text.replace(/^v/, '');
  if (EXACT_VERSION.test(exact)) return { ...requestExactVersion(exact), sources };
  if (/^latest(-stable|-allowed)?$/.test(text)) return { ...LATEST_RELEASE, sources };
  if (text === 'min-required') return { ...LATEST_RELEASE, sources, prefers: 'oldest' };
  const matches = text.startsWith('latest:') ? parsePattern(text.slice(7)) : parseVersionConstraint(text);
  if (matches !== undefined)
    return { sources, accepts: (version) => LATEST_RELEASE.accepts(version) && matches(version) };
  return {
    reason: 'InvalidConfiguration',
    message: `${sources[0]} is not a version; use a version such as 1.11.4, a constraint such as "~> 1.11.0", latest, latest:REGEX or min-required`,
  };
}

function parsePattern(source: string): VersionTest | undefined {
  try {
    const pattern = new RegExp(source);
    return (version) => pattern.test(version);
  } catch {
    return undefined;
  }
}

const isOpenTofuFile = (name: string): boolean => /\.tofu(\.json)?$/.test(name);
const isOverrideFile = (name: string): boolean => /(^|_)override\.(tf|tofu)(\.json)?$/.test(name);

/** A constraint that cannot be parsed is left out, because the engine reports it better. */
function listConstraints(engine: EngineName, files: readonly ConfigFile[]): Constraint[] {
  const names = new Set(files.map(({ name }) => name));
  const isRead = ({ name }: ConfigFile): boolean =>
    isOpenTofuFile(name)
      ? engine === 'opentofu'
      : engine === 'terraform' || !names.has(name.replace(/\.tf(?=(\.json)?$)/, '.tofu'));
  const all = files
    .filter((file) => isConfigFile(file.name) && isRead(file))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name: file, text: content }) =>
      (file.endsWith('.json') ? findJsonConstraints(content) : findRequiredVersions(content)).flatMap(
        (text) => {
          const accepts = parseVersionConstraint(text);
          return accepts === undefined ? [] : [{ file, text, accepts }];
        },
      ),
    );
  // The last override file with a constraint replaces all others.
  const override = all.findLast(({ file }) => isOverrideFile(file))?.file;
  return all.filter(({ file }) => override === undefined || file === override);
}

const findJsonConstraints = (text: string): string[] =>
  findJsonBlocks(text, 'terraform')
    .map((block) => block.required_version)
    .filter((value) => typeof value === 'string');
