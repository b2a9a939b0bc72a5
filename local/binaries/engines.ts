import { delimiter, dirname } from 'node:path';
import { fileDigest, findEngines, type InstalledEngine } from '../../runtime/terraform/engines.js';
import { findPrograms } from './binaries.js';
import { cachedCopies } from './lookup.js';
import type { DoctorFinding } from '../finding.js';
import type { LocalProgress } from '../progress.js';

/** Appends the cached copies of OpenTofu to `DROVER_ENGINES` in the given environment. */
export async function withCachedEngines(env: NodeJS.ProcessEnv): Promise<NodeJS.ProcessEnv> {
  const cached = (await cachedCopies('tofu', env)).map(({ path }) => dirname(path));
  if (cached.length === 0) return env;
  const paths = [env.DROVER_ENGINES ?? '', ...cached].filter((entry) => entry !== '');
  return { ...env, DROVER_ENGINES: paths.join(delimiter) };
}

/**
 * Installs OpenTofu into the cache if this machine has neither Terraform nor OpenTofu.
 *
 * @returns an environment in which `findEngines` finds at least one engine
 */
export async function ensureEngine(options: {
  progress: LocalProgress;
  env?: NodeJS.ProcessEnv;
}): Promise<NodeJS.ProcessEnv> {
  const { progress, env = process.env } = options;
  const { engines } = await findEngines(await withCachedEngines(env));
  if (engines.length === 0) await findPrograms({ names: ['tofu'], progress, env });
  return withCachedEngines(env);
}

/** Returns the `doctor` findings for engines: the version and digest of each, or what to do if there is none. */
export async function engineFindings(env: NodeJS.ProcessEnv): Promise<DoctorFinding[]> {
  const { engines, passedOver } = await findEngines(await withCachedEngines(env));
  const found = await Promise.all(engines.map(describeEngine));
  return [
    ...found.map((message): DoctorFinding => ({ subject: 'engine', level: 'ok', message })),
    ...passedOver.map(({ path, reason }): DoctorFinding => ({
      subject: 'engine',
      level: 'warning',
      message: `${path} is not used: ${reason}`,
      advice:
        'fix DROVER_ENGINES: it must list binaries, or directories with binaries named terraform… or tofu…',
    })),
    ...(engines.length > 0
      ? []
      : [
          {
            subject: 'engine',
            level: 'warning',
            message: 'no terraform or tofu found in DROVER_ENGINES or on the PATH',
            advice:
              'only Terraform runs need one: install one, or build OpenTofu with "drover engines build"',
          } satisfies DoctorFinding,
        ]),
  ];
}

/** Describes an engine, such as `terraform 1.11.4, /usr/local/bin/terraform, sha256 0123456789ab`. */
export async function describeEngine({ name, version, path }: InstalledEngine): Promise<string> {
  const digest = await fileDigest(path).catch(() => undefined);
  return `${name} ${version}, ${path}, ${digest === undefined ? 'unreadable' : `sha256 ${digest.slice(0, 12)}`}`;
}
