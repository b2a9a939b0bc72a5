import { readFile } from 'node:fs/promises';
import { clusterId } from '../../../../api/core/cluster-id.js';
import { readClusterUid } from '../../../../kube/cluster-id.js';
import { ownNamespace } from '../../../../kube/own-namespace.js';
import { compareVersions, parseVersion } from '../../../../local/binaries/program-version.js';
import { defaultBuildName } from '../../../../runtime/build-name.js';
import { bundlePath } from '../../../../runtime/bundle-path.js';
import { packageVersion } from '../../../../runtime/package-version.js';
import { usageError } from '../../core/cli-error.js';
import type { CommandContext } from '../../core/context.js';
import { readCrdGaps } from '../../core/crd-gaps.js';
import { EXIT } from '../../core/exit-codes.js';
import { printValue } from '../../core/output.js';
import type { OutputFormat } from '../../core/output-format.js';
import { listObjects } from '../resources.js';
import { openClusterTemporal } from '../../core/temporal.js';
import { assessUpgrade, compareReleases } from '../upgrade/assess.js';
import type { UpgradeState } from '../upgrade/assess.js';
import { upgradeLines } from '../upgrade/lines.js';
import { findLiveRuns } from '../upgrade/live-runs.js';
import { listDeployedComponents, componentsFromPollers } from '../upgrade/components.js';
import { listEvidenceInUse } from '../upgrade/evidence.js';
import { JOURNAL_CHANGE, listJournalsInUse } from '../upgrade/journal.js';
import { listOperationsInUse } from '../upgrade/operations.js';
import { listPlacementFeaturesInUse, listPlacementWorkflowOwners } from '../upgrade/placements.js';
import { listWorkspaceFeaturesInUse, listWorkspacesWithKeptVariables } from '../upgrade/workspaces.js';

/** Options of `drover upgrade`. */
export interface UpgradeOptions {
  check?: boolean;
  to?: string;
  keep?: string[];
  output?: OutputFormat;
}

/** Reports whether it is safe to upgrade to this CLI's release now, or to downgrade to an older one. */
export async function runUpgradeCommand(context: CommandContext, options: UpgradeOptions): Promise<number> {
  if (options.check !== true)
    throw usageError(
      'this command only checks; it does not perform the upgrade',
      'to check whether it is safe to upgrade now, pass --check',
      'to upgrade, use helm upgrade, or kubectl apply with the new release',
    );
  const { terminal } = context;
  const target = resolveTargetVersion(options.to);
  const cluster = await context.openCluster();
  const { kube } = cluster;
  const executions = await listObjects(kube, 'DRPlanExecution', undefined);
  const plans = await listObjects(kube, 'DRPlan', undefined);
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
      target === packageVersion() ? readOwnBuildId(context) : undefined,
    ]);
    const namespaces = deployments?.length
      ? deployments.flatMap(({ namespace }) => namespace ?? [])
      : [await ownNamespace(context.environment.env['DROVER_NAMESPACE'] || undefined)];
    const upgradeState: UpgradeState = {
      target: { version: target, ...(build !== undefined && { build }) },
      kept: options.keep ?? [],
      programs: [...componentsFromPollers(pollers), ...(deployments ?? [])],
      definitions,
      runs,
      operations: listOperationsInUse(plans, executions),
      evidence: listEvidenceInUse(
        [...plans, ...(await listObjects(kube, 'DRWorkflow', undefined))],
        executions,
      ),
      ...(target !== packageVersion() && {
        placements: await listPlacementFeaturesInUse(kube),
        placementWorkflows: await listPlacementWorkflowOwners(kube),
        workspaces: await listWorkspaceFeaturesInUse(kube),
        keptVariables: await listWorkspacesWithKeptVariables(kube),
        journals:
          compareReleases(target, JOURNAL_CHANGE.since) < 0 ? await listJournalsInUse(kube, namespaces) : [],
      }),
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

/** Resolves the target release: this CLI's version, or an older one, whose breaking changes it knows. */
function resolveTargetVersion(to: string | undefined): string {
  const own = packageVersion();
  if (to === undefined) return own;
  const [wanted, known] = [parseVersion(to), parseVersion(own)];
  if (wanted === undefined || !/^v?\d+\.\d+\.\d+$/.test(to))
    throw usageError(`"${to}" is not a valid version`, 'use MAJOR.MINOR.PATCH, such as --to 0.1.0');
  if (known !== undefined && compareVersions(wanted, known) > 0)
    throw usageError(
      `this CLI is version ${own} and does not know the changes in ${to}`,
      `run the check with the ${to} CLI`,
    );
  return to.replace(/^v/, '');
}

/**
 * Returns the worker build ID of this release, or undefined if the workflow bundle is missing, as in a CLI-only
 * package.
 */
async function readOwnBuildId({ options, environment }: CommandContext): Promise<string | undefined> {
  const encrypted = Boolean(options.encryptionKeys ?? environment.env['DROVER_ENCRYPTION_KEYS']);
  try {
    return defaultBuildName(packageVersion(), await readFile(bundlePath({ encrypted }), 'utf8'));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
}
