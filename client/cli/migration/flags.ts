import { describeProblems, errorsOf, warningsOf } from '../../../api/core/problem.js';
import type { Warning } from '../../../api/core/warning.js';
import type { MigrationSpec } from '../../../api/migration/schema.js';
import { validateMigration } from '../../../api/migration/validate.js';
import { usageError } from '../core/cli-error.js';
import type { OutputFormat } from '../core/output-format.js';

/** Options shared by several commands. */
export interface MigrationFlags {
  output?: OutputFormat;
  reason?: string;
  watch?: boolean;
  yes?: boolean;
}

/** Options that describe a migration. */
export interface MigrationSpecFlags extends MigrationFlags {
  accept?: string[];
  from: string;
  to: string;
  name?: string;
  placement?: string;
  stageTimeout?: string;
}

/**
 * Builds a spec from command-line arguments.
 *
 * @throws CliError if the admission webhook would reject the spec
 */
export function buildMigrationSpec(
  clusters: string[],
  { from, to, placement, stageTimeout, accept: given = [] }: MigrationSpecFlags,
): { spec: MigrationSpec; accept: string[]; warnings: Warning[] } {
  const hasClusters = clusters.length > 0;
  if (hasClusters === (placement !== undefined))
    throw usageError('specify either cluster names or --placement');
  const spec = {
    from,
    to,
    ...(hasClusters
      ? { includedManagedClusters: clusters }
      : { includedManagedClustersPlacementRef: placement }),
    ...(stageTimeout !== undefined && { supportedConfigs: { stageTimeout } }),
  };
  // A refusal prints the entries as one list.
  const accept = given.flatMap((list) => list.split(','));
  const problems = validateMigration(spec, accept);
  if (errorsOf(problems).length > 0) throw usageError(describeProblems(errorsOf(problems)));
  return { spec, accept, warnings: warningsOf(problems) };
}
