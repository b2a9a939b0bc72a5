import { createHash } from 'node:crypto';
import type { ActionInput, UndoStageInput, UndoStep } from '../../../api/plan/snapshot/run.js';
import type { Sealer } from '../../../api/core/seal.js';
import { resolveStepViews } from '../../../api/plan/undo/shared-views.js';
import { buildClusterUndoRecord } from '../../../api/plan/undo/trace.js';
import type { NestedCheck, RunIdentity, RunInput } from '../../../workflows/plan/contract.js';
import { digestText } from '../../../workflows/plan/seals/run-digest.js';
import {
  runSealPurpose,
  sealedBody,
  sealedOverride,
  sealedRun,
  sealedStep,
} from '../../../workflows/plan/seals/sealed.js';
import { sealCarriedStages } from '../continuation/seals.js';

/**
 * Adds the bridge's seals to a run's input (docs/operate/security.md#seals): one for the run's identity and its whole
 * input, one for each inlined action body, and one for each step of a revert.
 *
 * @param workflowId the run's workflow ID. The seal is not valid in any other workflow.
 */
export function sealRunInput(input: RunInput, workflowId: string, sealer: Pick<Sealer, 'seal'>): RunInput {
  const { uid } = input.run;
  const sealRun = (run: RunIdentity): RunIdentity => ({
    ...run,
    seal: sealer.seal(runSealPurpose(run), sealedRun(run)),
  });
  const sealCheck = (check: NestedCheck): NestedCheck => ({
    ...check,
    run: check.run && sealRun({ ...check.run, workflowId }),
    nestedChecks: check.nestedChecks?.map(sealCheck),
  });
  const sealed: RunInput = {
    ...input,
    ...(input.nestedChecks && { nestedChecks: input.nestedChecks.map(sealCheck) }),
    ...(input.run.chain !== undefined && { vouchers: sealCarriedStages(input.stages, uid, sealer) }),
    stages: input.stages.map((stage) => ({
      ...stage,
      ...(stage.carried !== undefined && {
        carried: withSealedOverrides({ index: stage.index, status: stage.carried }, uid, sealer),
      }),
      workflows: stage.workflows.map((workflow, w) => ({
        ...workflow,
        actions: workflow.actions.map((action, a) => {
          const at = { stage: stage.index, workflow: w, action: a };
          return withBodySeal(action, { uid, at, direction: 'forward' }, sealer);
        }),
      })),
    })),
    undo: input.undo.map((stage) => ({
      ...stage,
      status: withSealedOverrides(stage, uid, sealer),
      steps: stage.steps.map((step) => sealStep(stage, step, uid, sealer)),
    })),
  };
  const run: RunIdentity = {
    ...input.run,
    workflowId,
    inputDigest: createHash('sha256').update(digestText(sealed)).digest('hex'),
    ...(input.run.operation === 'Execute' &&
      (input.onFailure === 'Rollback' || input.drill !== undefined) && { rollsBack: true }),
  };
  return { ...sealed, run: sealRun(run) };
}

/** Size in bytes of a seal, including its field name. */
const SEAL_BYTES = 80;

/**
 * Returns an upper bound in bytes for the seals of an input, so that an input that passes the size check still fits
 * once sealed.
 */
export function estimateSealBytes({ stages, undo }: Pick<RunInput, 'stages' | 'undo'>): number {
  const actions = stages.flatMap((stage) => stage.workflows.flatMap((workflow) => workflow.actions));
  const steps = undo.flatMap((stage) => stage.steps);
  const bodies = [...actions, ...steps.map((step) => step.input)].filter(({ body }) => body !== undefined);
  const parts = steps.flatMap(({ forward }) => (forward.clusterStatuses ?? []).map(({ cluster }) => cluster));
  const names = parts.reduce((sum, cluster) => sum + Buffer.byteLength(cluster), 0);
  const carried = stages.some((stage) => stage.carried)
    ? JSON.stringify(sealCarriedStages(stages, '', { seal: () => 'x'.repeat(SEAL_BYTES) })).length
    : 0;
  return (bodies.length + steps.length + parts.length) * SEAL_BYTES + names + carried;
}

/** The parameters that retries changed were sealed for the run that this one undoes or continues. */
function withSealedOverrides(
  { index: stage, status }: Pick<UndoStageInput, 'index' | 'status'>,
  uid: string,
  sealer: Pick<Sealer, 'seal'>,
): UndoStageInput['status'] {
  const workflowExecutions = status.workflowExecutions?.map((use, workflow) => {
    const paramOverrides = use.paramOverrides?.map(({ params }) => ({
      params,
      seal: sealer.seal('override', sealedOverride(uid, { stage, workflow }, { params })),
    }));
    return paramOverrides === undefined ? use : { ...use, paramOverrides };
  });
  return workflowExecutions === undefined ? status : { ...status, workflowExecutions };
}

function withBodySeal(
  action: ActionInput,
  position: { uid: string; at: UndoStep['at']; direction: 'forward' | 'undo' },
  sealer: Pick<Sealer, 'seal'>,
): ActionInput {
  const { body } = action;
  if (body === undefined) return action;
  return { ...action, bodySeal: sealer.seal('body', sealedBody({ ...position, body })) };
}

function sealStep(
  stage: Pick<UndoStageInput, 'views'>,
  step: UndoStep,
  uid: string,
  sealer: Pick<Sealer, 'seal'>,
): UndoStep {
  const { at, forward } = step;
  const outputs = resolveStepViews(stage, step);
  const direction = step.hook === true ? 'forward' : 'undo';
  const seal = (part: Partial<Parameters<typeof sealedStep>[0]>): string =>
    sealer.seal('undo', sealedStep({ uid, at, direction, outputs, passed: step.input.passed, ...part }));
  const records = direction === 'undo' ? (forward.clusterStatuses ?? []) : [];
  return {
    ...step,
    input: withBodySeal(step.input, { uid, at, direction }, sealer),
    // A hook always runs, regardless of what an earlier run recorded for it.
    seal: seal(direction === 'undo' ? { forward } : {}),
    ...(records.length > 0 && {
      partSeals: Object.fromEntries(
        records.map((record) => [
          record.cluster,
          seal({
            at: { ...at, cluster: record.cluster },
            forward: buildClusterUndoRecord(forward, record),
            clusterId: record.clusterID,
          }),
        ]),
      ),
    }),
  };
}
