/** Checks whether a tree is ready for release: its version numbers, changelog and compatibility recording. */

/** The facts that the release checks use. */
export interface TreeState {
  version: string;
  /** The tag to release, such as `v1.2.3`. Absent if there is none yet. */
  tag?: string;
  /** The version that each other file declares, by location. */
  stated: Readonly<Record<string, string | undefined>>;
  changelog: string;
  /** Releases that are recorded in `test/compat/releases`. */
  histories: readonly string[];
  /** Files that are not committed. */
  uncommitted: readonly string[];
}

/** https://semver.org, without build metadata, because image tags cannot contain a plus sign. */
const SEMANTIC_VERSION =
  /^(0|[1-9]\d*)\.(0|[1-9]\d*)\.(0|[1-9]\d*)(-(?:0|[1-9]\d*|\d*[a-z-][0-9a-z-]*)(?:\.(?:0|[1-9]\d*|\d*[a-z-][0-9a-z-]*))*)?$/i;

/** Heading of a release in the changelog: `## 1.2.3 (2026-01-31)`. */
const HEADING = /^## (\S+) \((.+)\)$/gm;

/** Returns the problems that block a release, one sentence each. */
export function findReleaseProblems(state: TreeState): string[] {
  const { version, tag, stated, histories, uncommitted } = state;
  const problems: string[] = [];
  if (!SEMANTIC_VERSION.test(version))
    problems.push(`package.json: version ${version} is not a semantic version, such as 1.2.3 or 1.2.3-rc.1`);
  for (const [location, declared] of Object.entries(stated))
    if (declared !== version)
      problems.push(`${location}: ${declared ?? 'nothing'}, but package.json has ${version}`);
  if (tag !== undefined && tag !== `v${version}`)
    problems.push(`tag ${tag}: package.json has ${version}, so the tag must be v${version}`);
  problems.push(...findChangelogProblems(state));
  const [release = ''] = version.split('-');
  if (!histories.includes(release))
    problems.push(
      `test/compat/releases/${release}: not recorded; run "npm run compat:record" (docs/operate/compatibility.md)`,
    );
  if (uncommitted.length > 0) problems.push(`not committed: ${uncommitted.join(', ')}`);
  return problems;
}

function findChangelogProblems({ version, changelog }: TreeState): string[] {
  const [newest] = changelog.matchAll(HEADING);
  const [, name, date = ''] = newest ?? [];
  // Release candidates share the section of their release.
  if (name !== version && name !== version.split('-')[0])
    return [`CHANGELOG.md: the newest section is for ${name ?? 'no release'}, not for ${version}`];
  if (!version.includes('-') && !/^\d{4}-\d{2}-\d{2}$/.test(date))
    return [`CHANGELOG.md: release ${version} has "${date}" instead of a date`];
  return [];
}

/** Returns a release's changelog section, without the heading. */
export function extractReleaseNotes(changelog: string, version: string): string {
  const [release = ''] = version.split('-');
  const parts = changelog.split(/^## /m).slice(1);
  const part = parts.find((text) => [version, release].includes(text.split(' ', 1)[0] ?? ''));
  return part?.slice(part.indexOf('\n') + 1).trim() ?? '';
}
