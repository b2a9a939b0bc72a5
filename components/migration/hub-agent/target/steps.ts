import { Refused } from '../../../../api/migration/voucher.js';
import type {
  Arrivals,
  Handlers,
  Objection,
  Selection,
  TargetSteps,
} from '../../../../workflows/migration/contract-steps.js';
import type { Warning } from '../../../../workflows/migration/contract.js';
import { eachCluster, inParallel } from '../each-cluster.js';
import { hasArrived, missingForDisconnected, missingForProven, missingForSecured } from '../evidence.js';
import { readKlusterletWork, type StepContext, type TaskContext } from '../hub.js';
import type { Moved } from '../moved-objects.js';
import { state, verified } from '../statements.js';
import { survey } from '../survey.js';
import { awaitRevoked, grantAccess, removeAccess, requireAccess } from './access.js';
import { accept, conflictOf, createCopy, refuse, releaseCopy, removeCopy, welcome } from './copy.js';
import { objectionToOpening } from './gate.js';

/** A probe that has waited longer than this reads again, so that its proof is fresh enough for the deletion. */
const MAX_PROBE_MS = 5000;

/** The target's steps. They verify the statements in each task, and sign the results that the source relies on. */
export const TARGET_STEPS: Handlers<Omit<TargetSteps, 'hello'>, TaskContext> = {
  validateTarget: (context, { selected }) => checkTarget(context, verified(context, 'selected', selected)),
  prepareTarget(context, { credential }) {
    const { namespace } = verified(context, 'credential', credential);
    return grantAccess({ ...context, issuedAt: credential.value.at }, namespace);
  },
  async applyParcel(context, input) {
    await requireAccess(context);
    const parcel = JSON.parse(
      await context.identity.decrypt(verified(context, 'parcel', input.parcel), context.run.uid),
    ) as Moved[];
    const warnings: Warning[] = [];
    const tally = await eachCluster(context, input, (name) => {
      const moved = parcel.find(({ cluster }) => cluster.metadata.name === name);
      if (moved === undefined) throw new Refused('it is not in the parcel');
      return createCopy(context, moved, (warning) => warnings.push(warning));
    });
    return { ...tally, warnings };
  },
  awaitProven: (context, input) =>
    awaitCopies(context, input, (copy, work) => {
      if (copy.metadata.deletionTimestamp !== undefined) throw new Refused('its copy is being deleted');
      if (copy.spec.hubAcceptsClient !== true) throw new Refused('its copy has hubAcceptsClient turned off');
      return missingForProven(copy, work);
    }),
  awaitSecured: (context, input) => awaitCopies(context, input, missingForSecured),
  async probe(context, input) {
    const at = context.kube.now();
    const tally = await awaitCopies(
      context,
      input,
      (copy, work) => missingForProven(copy, work) ?? missingForSecured(copy, work),
    );
    if (input.waitMs > 0 && context.kube.now() - at > MAX_PROBE_MS)
      return TARGET_STEPS.probe(context, { ...input, waitMs: 0 });
    return { ...tally, proof: state(context, 'proven', tally.done, at) };
  },
  async refuseCopies(context, input) {
    const accepted = input.accepted.flatMap((statement) => verified(context, 'accepted', statement));
    const arrived: string[] = [];
    const tally = await eachCluster(context, input, async (name): Promise<undefined> => {
      if (!accepted.includes(name))
        throw new Refused('the source has not confirmed that it accepts it again');
      if (await refuse(context, name, { wasFlipped: input.flipped?.includes(name) === true }))
        arrived.push(name);
    });
    return { ...tally, arrived };
  },
  awaitRevoked,
  acceptCopies: (context, input) => eachCluster(context, input, (name) => accept(context, name)),
  removeCopies(context, input) {
    const back = input.back.flatMap((statement) => verified(context, 'back', statement));
    return eachCluster(context, input, (name) => removeCopy(context, name, back, missingForDisconnected));
  },
  removeAccess,
  releaseCopies: (context, input) => eachCluster(context, input, (name) => releaseCopy(context, name)),
  async surveyTarget(context, { clusters }) {
    const { marked, present } = await survey(context, clusters);
    const arrived: string[] = [];
    await inParallel(context, marked, async (name) => {
      if (hasArrived(await readKlusterletWork(context, name))) arrived.push(name);
    });
    return { marked, present, arrived };
  },
};

/** Returns the reasons why the target cannot accept these clusters. */
export async function checkTarget(context: StepContext, clusters: readonly string[]): Promise<Objection[]> {
  const gate = await objectionToOpening(context);
  const objections: Objection[] = gate === undefined ? [] : [{ reason: 'HubClusterInvalid', message: gate }];
  await inParallel(context, clusters, async (cluster) => {
    const message = await conflictOf(context, cluster);
    if (message !== undefined) objections.push({ reason: 'ClusterConflict', cluster, message });
  });
  return objections;
}

async function awaitCopies(
  context: StepContext,
  selection: Selection,
  judge: typeof missingForProven,
): Promise<Arrivals> {
  const arrived = new Set<string>();
  const tally = await eachCluster(context, selection, async (name) => {
    const { copy, work } = await welcome(context, name);
    if (hasArrived(work)) arrived.add(name);
    return judge(copy, work);
  });
  return { ...tally, arrived: [...arrived] };
}
