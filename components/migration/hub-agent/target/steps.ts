import { MigrationRejectedError } from '../../../../api/migration/signed-token.js';
import type {
  ArrivalTally,
  StepHandlers,
  ValidationObjection,
  ClusterSelection,
  TargetSteps,
} from '../../../../workflows/migration/contract-steps.js';
import type { MigrationWarning } from '../../../../workflows/migration/contract.js';
import { reconcileClusters, forEachClusterInParallel } from '../each-cluster.js';
import {
  hasKlusterletArrived,
  checkClusterDisconnected,
  checkClusterProven,
  checkClusterSecured,
} from '../evidence.js';
import { readKlusterletWork, type HubStepContext, type HubTaskContext } from '../hub.js';
import type { MovedObjects } from '../moved-objects.js';
import { signHubStatement, verifyTaskStatement } from '../statements.js';
import { surveyMarkedClusters } from '../survey.js';
import { awaitRevoked, grantRegistrationAccess, removeAccess, requireRegistrationAccess } from './access.js';
import {
  acceptClusterCopy,
  findCopyConflict,
  createClusterCopy,
  rejectUnlessArrived,
  releaseClusterCopy,
  removeClusterCopy,
  acceptIfArrived,
} from './copy.js';
import { findAutoApprovalBlocker } from './auto-approval.js';
import { findMissingDependencies } from './dependencies.js';

/** A probe that has waited longer than this reads again, so that its proof is fresh enough for the deletion. */
const MAX_PROBE_MS = 5000;

/** The target's steps. They verify the statements in each task, and sign the results that the source relies on. */
export const TARGET_STEPS: StepHandlers<Omit<TargetSteps, 'hello'>, HubTaskContext> = {
  validateTarget: (context, { selected }) =>
    checkTargetHub(context, verifyTaskStatement(context, 'selected', selected)),
  findMissing(context, { selected, dependencies }) {
    const names = new Set(verifyTaskStatement(context, 'selected', selected));
    if (!dependencies.every(({ clusters }) => clusters.every((name) => names.has(name))))
      throw new MigrationRejectedError('the task names clusters that the spec does not select');
    return findMissingDependencies(context, dependencies);
  },
  prepareTarget(context, { credential }) {
    const { namespace } = verifyTaskStatement(context, 'credential', credential);
    return grantRegistrationAccess({ ...context, issuedAt: credential.value.at }, namespace);
  },
  async applyParcel(context, input) {
    await requireRegistrationAccess(context);
    const parcel = JSON.parse(
      await context.identity.decrypt(verifyTaskStatement(context, 'parcel', input.parcel), context.run.uid),
    ) as MovedObjects[];
    const warnings: MigrationWarning[] = [];
    const tally = await reconcileClusters(context, input, (name) => {
      const moved = parcel.find(({ cluster }) => cluster.metadata.name === name);
      if (moved === undefined) throw new MigrationRejectedError('it is not in the parcel');
      return createClusterCopy(context, moved, (warning) => warnings.push(warning));
    });
    return { ...tally, warnings };
  },
  awaitProven: (context, input) =>
    awaitCopies(context, input, (copy, work) => {
      if (copy.metadata.deletionTimestamp !== undefined)
        throw new MigrationRejectedError('its copy is being deleted');
      if (copy.spec.hubAcceptsClient !== true)
        throw new MigrationRejectedError('its copy has hubAcceptsClient turned off');
      return checkClusterProven(copy, work);
    }),
  awaitSecured: (context, input) => awaitCopies(context, input, checkClusterSecured),
  async probe(context, input) {
    const at = context.kube.now();
    const tally = await awaitCopies(
      context,
      input,
      (copy, work) => checkClusterProven(copy, work) ?? checkClusterSecured(copy, work),
    );
    if (input.waitMs > 0 && context.kube.now() - at > MAX_PROBE_MS)
      return TARGET_STEPS.probe(context, { ...input, waitMs: 0 });
    return { ...tally, proof: signHubStatement(context, 'proven', tally.done, at) };
  },
  async refuseCopies(context, input) {
    const accepted = input.accepted.flatMap((statement) =>
      verifyTaskStatement(context, 'accepted', statement),
    );
    const arrived: string[] = [];
    const tally = await reconcileClusters(context, input, async (name): Promise<undefined> => {
      if (!accepted.includes(name))
        throw new MigrationRejectedError('the source has not confirmed that it accepts it again');
      if (await rejectUnlessArrived(context, name, { wasFlipped: input.flipped?.includes(name) === true }))
        arrived.push(name);
    });
    return { ...tally, arrived };
  },
  awaitRevoked,
  acceptCopies: (context, input) =>
    reconcileClusters(context, input, (name) => acceptClusterCopy(context, name)),
  removeCopies(context, input) {
    const back = input.back.flatMap((statement) => verifyTaskStatement(context, 'back', statement));
    return reconcileClusters(context, input, (name) =>
      removeClusterCopy(context, name, back, checkClusterDisconnected),
    );
  },
  removeAccess,
  releaseCopies: (context, input) =>
    reconcileClusters(context, input, (name) => releaseClusterCopy(context, name)),
  async surveyTarget(context, { clusters }) {
    const { marked, present } = await surveyMarkedClusters(context, clusters);
    const arrived: string[] = [];
    await forEachClusterInParallel(context, marked, async (name) => {
      if (hasKlusterletArrived(await readKlusterletWork(context, name))) arrived.push(name);
    });
    return { marked, present, arrived };
  },
};

/** Returns the reasons why the target cannot accept these clusters. */
export async function checkTargetHub(
  context: HubStepContext,
  clusters: readonly string[],
): Promise<ValidationObjection[]> {
  const gate = await findAutoApprovalBlocker(context);
  const objections: ValidationObjection[] =
    gate === undefined ? [] : [{ reason: 'HubClusterInvalid', message: gate }];
  await forEachClusterInParallel(context, clusters, async (cluster) => {
    const message = await findCopyConflict(context, cluster);
    if (message !== undefined) objections.push({ reason: 'ClusterConflict', cluster, message });
  });
  return objections;
}

async function awaitCopies(
  context: HubStepContext,
  selection: ClusterSelection,
  check: typeof checkClusterProven,
): Promise<ArrivalTally> {
  const arrived = new Set<string>();
  const tally = await reconcileClusters(context, selection, async (name) => {
    const { copy, work } = await acceptIfArrived(context, name);
    if (hasKlusterletArrived(work)) arrived.add(name);
    return check(copy, work);
  });
  return { ...tally, arrived: [...arrived] };
}
