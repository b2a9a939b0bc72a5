/** The plan digest, to which an approval is bound (T6.3). */
import { createHash } from 'node:crypto';
import { canonicalJson } from '../../core/json.js';
import type { EngineIdentity } from '../engine/engine.js';

/** Every input that determines what applying the plan does. */
export interface PlanDigestParts {
  run: string;
  planFile: string;
  archive: string;
  /** A keyed digest, because the values could otherwise be guessed. */
  variables: string;
  /** Absent if the engine wrote no lock file. */
  lockFile?: string;
  /** The working directory after the plan, with its modules. Absent if the plan did not store it. */
  directory?: string;
  engine: EngineIdentity;
  lineage: string;
  serial: number;
  targets: readonly string[];
  replace: readonly string[];
  isDestroy: boolean;
}

/** Returns the digest of a plan in hex. */
export function planDigest(parts: PlanDigestParts): string {
  const { run, planFile, archive, variables, lockFile, engine, lineage, serial } = parts;
  const { targets, replace, isDestroy, directory } = parts;
  // Fields are listed explicitly, so that adding a field elsewhere does not change digests that users have recorded.
  const value = {
    run,
    planFile,
    archive,
    variables,
    lockFile: lockFile ?? null,
    ...(directory !== undefined && { directory }),
    engine: { name: engine.name, version: engine.version, digest: engine.digest },
    lineage,
    serial,
    targets,
    replace,
    isDestroy,
  };
  return createHash('sha256').update(canonicalJson(value)).digest('hex');
}
