import { ownerMigrationUid } from '../../../../api/migration/hub-kinds.js';
import { MigrationRejectedError, digestMigrationSpec } from '../../../../api/migration/signed-token.js';
import type { StepHandlers, SourceSteps } from '../../../../workflows/migration/contract-steps.js';
import { reconcileClusters } from '../each-cluster.js';
import { wasFlipped } from '../fence.js';
import { readManagedCluster, type HubTaskContext } from '../hub.js';
import { signHubStatement, verifyTaskStatement } from '../statements.js';
import { surveyMarkedClusters } from '../survey.js';
import { upsertBootstrapConfig, readBootstrapSecret, removeBootstrapConfig } from './bootstrap.js';
import { checkSourceHub } from './checks.js';
import {
  annotateSourceCluster,
  claimSourceCluster,
  flipCluster,
  pollClusterRemoval,
  pollClusterReturn,
  packMovedObjects,
  releaseClusterClaim,
  removeSourceCluster,
  restoreSourceCluster,
} from './cluster.js';

/** Maximum age of the target's proof that a deletion may rely on (M4.3). */
const MAX_PROOF_AGE_MS = 30_000;

/** The source's steps. They verify the statements in each task, and sign the results that the target relies on. */
export const SOURCE_STEPS: StepHandlers<Omit<SourceSteps, 'hello'>, HubTaskContext> = {
  async validateSource(context, { spec }) {
    if (digestMigrationSpec(spec) !== context.run.specDigest)
      throw new MigrationRejectedError('the spec does not match the signed token');
    const { clusters, ...findings } = await checkSourceHub(context, spec);
    return { ...findings, warnings: [], selected: signHubStatement(context, 'selected', clusters) };
  },
  claimClusters(context, input) {
    const selected = new Set(verifyTaskStatement(context, 'selected', input.selected));
    if (!input.clusters.every((name) => selected.has(name)))
      throw new MigrationRejectedError('the task names clusters that the spec does not select');
    const abandoned = verifyTaskStatement(context, 'abandoned', input.abandoned);
    return reconcileClusters(context, input, (name) =>
      claimSourceCluster(context, name, (cluster) => ownerMigrationUid(cluster) === abandoned[name]),
    );
  },
  async prepareSource(context, { credential }) {
    const { kubeconfig } = verifyTaskStatement(context, 'credential', credential);
    await upsertBootstrapConfig(
      { ...context, issuedAt: credential.value.at },
      await context.identity.decrypt(kubeconfig, context.run.uid),
    );
  },
  async annotateClusters(context, input) {
    await readBootstrapSecret(context);
    return reconcileClusters(context, input, (name) => annotateSourceCluster(context, name));
  },
  async collect(context, { clusters }) {
    const moved = await packMovedObjects(context, clusters);
    const encrypted = await context.encrypt(JSON.stringify(moved), {
      publicKey: context.run.keys.target,
      context: context.run.uid,
    });
    return {
      packed: moved.map(({ cluster }) => cluster.metadata.name),
      parcel: signHubStatement(context, 'parcel', encrypted),
    };
  },
  async flipPrepared(context, input) {
    const kubeconfig = await readBootstrapSecret(context);
    return reconcileClusters(context, input, (name) => flipCluster(context, name, kubeconfig));
  },
  async restoreSource(context, input) {
    const flipped: string[] = [];
    const tally = await reconcileClusters(context, input, async (name): Promise<undefined> => {
      const cluster = await readManagedCluster(context, name);
      await restoreSourceCluster(context, name, cluster);
      if (cluster !== undefined && wasFlipped(cluster)) flipped.push(name);
    });
    return { ...tally, flipped, accepted: signHubStatement(context, 'accepted', tally.done) };
  },
  async awaitBack(context, input) {
    const tally = await reconcileClusters(context, input, (name) => pollClusterReturn(context, name));
    return { ...tally, back: signHubStatement(context, 'back', tally.done) };
  },
  removeSource(context, { proof }) {
    const clusters = verifyTaskStatement(context, 'proven', proof);
    const proven = (): string[] => {
      const ageMs = Math.abs(context.kube.now() - proof.value.at);
      if (ageMs > MAX_PROOF_AGE_MS)
        throw new Error(
          `the target's proof is ${Math.round(ageMs / 1000)} s old; if this persists, compare the clocks of both API servers`,
        );
      return clusters;
    };
    return reconcileClusters(context, { clusters, waitMs: 0 }, async (name) =>
      removeSourceCluster(context, await readManagedCluster(context, name), proven),
    );
  },
  awaitSourceGone: (context, input) =>
    reconcileClusters(context, input, (name) => pollClusterRemoval(context, name)),
  removeBootstrap: removeBootstrapConfig,
  releaseClaims: (context, input) =>
    reconcileClusters(context, input, (name) => releaseClusterClaim(context, name)),
  surveySource: (context, { clusters }) => surveyMarkedClusters(context, clusters),
};
