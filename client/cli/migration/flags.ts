import { describeProblems, errorsOf } from '../../../api/core/problem.js';
import type { MigrationSpec } from '../../../api/migration/schema.js';
import { validateMigration } from '../../../api/migration/validate.js';
import { usageError } from '../core/cli-error.js';
import type { OutputFormat } from '../core/output-format.js';

/** Options that several commands have. */
export interface MigrationFlags {
  output?: OutputFormat;
  watch?: boolean;
  yes?: boolean;
}

/** Options that describe a migration. */
export interface SpecFlags extends MigrationFlags {
  from: string;
  to: string;
  name?: string;
  placement?: string;
  stageTimeout?: string;
}

/** The spec that a command line means. @throws CliError when admission would refuse it */
export function specOf(
  clusters: string[],
  { from, to, placement, stageTimeout }: SpecFlags,
): { spec: MigrationSpec; warnings: string[] } {
  const hasClusters = clusters.length > 0;
  if (hasClusters === (placement !== undefined)) throw usageError('name either clusters or a --placement');
  const spec = {
    from,
    to,
    ...(hasClusters
      ? { includedManagedClusters: clusters }
      : { includedManagedClustersPlacementRef: placement }),
    ...(stageTimeout !== undefined && { supportedConfigs: { stageTimeout } }),
  };
  const problems = validateMigration(spec);
  if (errorsOf(problems).length > 0) throw usageError(describeProblems(errorsOf(problems)));
  return { spec, warnings: problems.map((problem) => describeProblems([problem])) };
}
