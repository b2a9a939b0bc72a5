import { readFile } from 'node:fs/promises';
import { clusterId } from '../../../../api/core/cluster-id.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { defaultBuildName } from '../../../../runtime/build-name.js';
import { bundlePath } from '../../../../runtime/bundle-path.js';
import { ignoreEnoent } from '../../../../runtime/missing-file.js';
import { packageVersion } from '../../../../runtime/package-version.js';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { readCrdGaps } from '../../core/crd-gaps.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { listObjects } from '../resources.js';
import { openClusterTemporal } from '../../core/temporal.js';
import { assessUpgrade } from '../upgrade/assess.js';
import type { UpgradeState } from '../upgrade/assess.js';
import { upgradeLines } from '../upgrade/lines.js';
import { findLiveRuns } from '../upgrade/live-runs.js';
import { listDeployedComponents, componentsFromPollers } from '../upgrade/components.js';
import { findAffectedMigrations } from '../upgrade/migration-rules.js';
import { findAffectedObjects } from '../upgrade/new-rules.js';
import { findAffectedPlacements } from '../upgrade/placement-rules.js';
import { findAffectedFlowObjects } from '../upgrade/task-flow-rules.js';

/** Options of `drover upgrade`. */
export interface UpgradeOptions {
  check?: boolean;
  keep?: string[];
  output?: OutputFormat;
}

/** Reports whether it is safe to upgrade to this CLI's release now. */
export async function runUpgradeCommand(context: CommandContext, options: UpgradeOptions): Promise<number> {
  if (options.check !== true)
    throw usageError(
      'this command only checks; it does not perform the upgrade',
      'to check whether it is safe to upgrade now, pass --check',
      'to upgrade, use helm upgrade, or kubectl apply with the new release',
    );
  const { terminal } = context;
  const cluster = await context.openCluster();
  const { kube } = cluster;
  const executions = await listObjects(kube, 'DRPlanExecution', undefined);
  const plans = await listObjects(kube, 'DRPlan', undefined);
  const workflows = await listObjects(kube, 'DRWorkflow', undefined);
  const recorded = executions.findLast(({ status }) => status?.temporal !== undefined)?.status?.temporal;
  const temporal = await openClusterTemporal(context, cluster, {
    recordedNamespace: recorded?.namespace,
    whose: 'this installation',
  });
  try {
    const id = clusterId(await readClusterUid(kube));
    const [pollers, deployments, definitions, runs, build] = await Promise.all([
      temporal.runs.pollers(id),
      listDeployedComponents(kube),
      readCrdGaps(kube),
      findLiveRuns(executions, temporal.runs),
      readOwnBuildId(context),
    ]);
    const upgradeState: UpgradeState = {
      target: { version: packageVersion(), ...(build !== undefined && { build }) },
      kept: options.keep ?? [],
      programs: [...componentsFromPollers(pollers), ...(deployments ?? [])],
      definitions,
      runs,
      affected: [
        ...findAffectedObjects({ plans, workflows, executions }),
        ...(await findAffectedPlacements(kube)),
        ...(await findAffectedMigrations(kube)),
        ...(await findAffectedFlowObjects(kube)),
      ],
    };
    const assessment = assessUpgrade(upgradeState);
    if (options.output !== undefined)
      await printValue(terminal, { ...upgradeState, ...assessment }, options.output);
    else
      for (const line of upgradeLines(upgradeState, assessment, {
        style: terminal.outStyle,
        now: context.now(),
      }))
        terminal.out(line);
    return assessment.isSafe ? EXIT.ok : EXIT.invalid;
  } finally {
    await temporal.close();
  }
}

/**
 * Returns the worker build ID of this release, or undefined if the workflow bundle is missing, as in a CLI-only
 * package.
 */
async function readOwnBuildId({ options, environment }: CommandContext): Promise<string | undefined> {
  const encrypted = Boolean(options.encryptionKeys ?? environment.env['DROVER_ENCRYPTION_KEYS']);
  const bundle = await readFile(bundlePath({ encrypted }), 'utf8').catch(ignoreEnoent);
  return bundle === undefined ? undefined : defaultBuildName(packageVersion(), bundle);
}
