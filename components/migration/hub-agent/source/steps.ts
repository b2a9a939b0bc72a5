import { holderOf } from '../../../../api/migration/hub-kinds.js';
import { Refused, specDigest } from '../../../../api/migration/voucher.js';
import type { Handlers, SourceSteps } from '../../../../workflows/migration/contract-steps.js';
import { eachCluster } from '../each-cluster.js';
import { wasFlipped } from '../fence.js';
import { readCluster, type TaskContext } from '../hub.js';
import { state, verified } from '../statements.js';
import { survey } from '../survey.js';
import { putBootstrap, readBootstrap, removeBootstrap } from './bootstrap.js';
import { checkSource } from './checks.js';
import {
  annotate,
  claim,
  flip,
  lookForRemoval,
  lookForReturn,
  pack,
  releaseClaim,
  remove,
  restore,
} from './cluster.js';

/** Maximum age of the target's proof that a deletion may rely on (M4.3). */
const MAX_PROOF_AGE_MS = 30_000;

/** The source's steps. They verify the statements in each task, and sign the results that the target relies on. */
export const SOURCE_STEPS: Handlers<Omit<SourceSteps, 'hello'>, TaskContext> = {
  async validateSource(context, { spec }) {
    if (specDigest(spec) !== context.run.specDigest)
      throw new Refused('the spec does not match the signed token');
    const { clusters, ...findings } = await checkSource(context, spec);
    return { ...findings, selected: state(context, 'selected', clusters) };
  },
  claimClusters(context, input) {
    const selected = new Set(verified(context, 'selected', input.selected));
    if (!input.clusters.every((name) => selected.has(name)))
      throw new Refused('the task names clusters that the spec does not select');
    const abandoned = verified(context, 'abandoned', input.abandoned);
    return eachCluster(context, input, (name) =>
      claim(context, name, (cluster) => holderOf(cluster) === abandoned[name]),
    );
  },
  async prepareSource(context, { credential }) {
    const { kubeconfig } = verified(context, 'credential', credential);
    await putBootstrap(
      { ...context, issuedAt: credential.value.at },
      await context.identity.decrypt(kubeconfig, context.run.uid),
    );
  },
  async annotateClusters(context, input) {
    await readBootstrap(context);
    return eachCluster(context, input, (name) => annotate(context, name));
  },
  async collect(context, { clusters }) {
    const moved = await pack(context, clusters);
    const encrypted = await context.encrypt(JSON.stringify(moved), {
      publicKey: context.run.keys.target,
      context: context.run.uid,
    });
    return {
      packed: moved.map(({ cluster }) => cluster.metadata.name),
      parcel: state(context, 'parcel', encrypted),
    };
  },
  async flipPrepared(context, input) {
    const kubeconfig = await readBootstrap(context);
    return eachCluster(context, input, (name) => flip(context, name, kubeconfig));
  },
  async restoreSource(context, input) {
    const flipped: string[] = [];
    const tally = await eachCluster(context, input, async (name): Promise<undefined> => {
      const cluster = await readCluster(context, name);
      await restore(context, name, cluster);
      if (cluster !== undefined && wasFlipped(cluster)) flipped.push(name);
    });
    return { ...tally, flipped, accepted: state(context, 'accepted', tally.done) };
  },
  async awaitBack(context, input) {
    const tally = await eachCluster(context, input, (name) => lookForReturn(context, name));
    return { ...tally, back: state(context, 'back', tally.done) };
  },
  removeSource(context, { proof }) {
    const clusters = verified(context, 'proven', proof);
    const proven = (): string[] => {
      const ageMs = Math.abs(context.kube.now() - proof.value.at);
      if (ageMs > MAX_PROOF_AGE_MS)
        throw new Error(
          `the target's proof is ${Math.round(ageMs / 1000)} s old; if this persists, compare the clocks of both API servers`,
        );
      return clusters;
    };
    return eachCluster(context, { clusters, waitMs: 0 }, async (name) =>
      remove(context, await readCluster(context, name), proven),
    );
  },
  awaitSourceGone: (context, input) => eachCluster(context, input, (name) => lookForRemoval(context, name)),
  removeBootstrap,
  releaseClaims: (context, input) => eachCluster(context, input, (name) => releaseClaim(context, name)),
  surveySource: (context, { clusters }) => survey(context, clusters),
};
