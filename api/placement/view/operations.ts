/** The manual requests on a DRPlacementControl (P11.3, P12.3, P13.2). */
import type { ViewInputs, ViewOperation } from '../../core/view/model.js';
import { readTextInput, toAnnotationWrites, toPermission } from '../../core/view/parts.js';
import { findRamenCondition } from '../control.js';
import { describeAbandonedCopy } from '../evacuation.js';
import { PLACEMENT_KIND_NAMES } from '../kind-names.js';
import { PLACEMENT_ANNOTATIONS } from '../names.js';
import { recordedPlanOf } from '../recorded-plan.js';
import { formatAbandonWithLoss, listStepRequests } from '../requests.js';
import { outlineOf } from '../steps.js';
import type { DRPlacementControl } from '../types.js';
import { readPlacementWaits } from '../waits.js';
import { findPlanPosition, oldClusterOf } from './steps.js';

interface PlacementRequest extends Pick<
  ViewOperation,
  'id' | 'label' | 'description' | 'step' | 'isDangerous'
> {
  /** The name of the annotation, and the RBAC verb. */
  verb: 'resolve' | 'abandon';
  value: string | ((inputs: ViewInputs) => string);
  inputs?: ViewOperation['inputs'];
}

export const listPlacementOperations = (control: DRPlacementControl): ViewOperation[] =>
  [...listResolutions(control), ...listAbandonments(control)].map(
    ({ verb, value, inputs = [], ...shown }) => ({
      ...shown,
      permissions: ['patch', verb].map((one) =>
        toPermission(PLACEMENT_KIND_NAMES.DRPlacementControl, control.metadata.name, one),
      ),
      inputs,
      ...toAnnotationWrites(PLACEMENT_ANNOTATIONS[verb], value),
    }),
  );

const ADOPT: PlacementRequest = {
  id: 'adopt',
  label: 'Adopt',
  description: 'A new workflow takes over, and the one in the other Temporal service can no longer write.',
  isDangerous: true,
  verb: 'resolve',
  value: 'adopt',
};

/** The effect of a skip that is possible only for this Stuck reason. */
const ADVISED_SKIPS: Partial<Record<string, string>> = {
  NoClaimsProtected: 'The plan continues and deletes the volumes that are not protected.',
  TargetNotSecondary:
    'The failover starts. Claims that never reached the target are empty or incomplete there.',
  ClaimsMissing: 'The application starts with the missing claims empty, and their data is lost.',
  ClaimsNotStored: 'The move continues, and the data of the claims that the message names is lost.',
  SourceStillPrimary: 'The incomplete data stays, and overwrites the only whole copy on the old primary.',
  SnapshotMissing: 'The plan continues. Claims without a snapshot are empty or incomplete on the target.',
};

function listResolutions(control: DRPlacementControl): PlacementRequest[] {
  const progressing = findRamenCondition(control, 'Progressing');
  if (progressing?.reason === 'TemporalMismatch') return [ADOPT];
  const condition = findRamenCondition(control, 'Stuck');
  const stuck = condition?.status === 'True' ? condition : undefined;
  const offered = readPlacementWaits(control).flatMap(({ requests = [] }) => requests);
  if (progressing?.reason === 'Paused') {
    const value = offered.find((request) => request.endsWith('/pause/retry'));
    const description =
      'Adoption is tried again. If the spec requests a Failover, it starts now, and writes since the last sync are lost.';
    return value === undefined ? [] : [{ ...retry(value), description, isDangerous: true }];
  }
  if (stuck === undefined) return [];
  const { plan, step } = findPlanPosition(control) ?? {};
  const [again, usualSkip] = plan && step ? listStepRequests(plan, step) : [];
  const requests = again === undefined ? [] : [retry(again)];
  const effect = offered.some((request) => request.endsWith('/V1/skip'))
    ? 'The test copy is discarded, although it may have data that the primary cluster has lost.'
    : ADVISED_SKIPS[stuck.reason];
  const advisedSkip = offered.find((request) => request.endsWith('/skip') && request !== usualSkip);
  if (effect !== undefined && advisedSkip !== undefined) requests.push(skip(advisedSkip, effect));
  else if (usualSkip !== undefined)
    requests.push(skip(usualSkip, `The plan continues without what ${step} is waiting for.`));
  return requests.map((request) => ({ ...request, step }));
}

const retry = (value: string): PlacementRequest => ({
  id: 'retry',
  label: 'Retry',
  description: 'The step repeats its writes and waits again.',
  isDangerous: false,
  verb: 'resolve',
  value,
});

const skip = (value: string, description: string): PlacementRequest => ({
  id: 'skip',
  label: 'Skip',
  description,
  isDangerous: true,
  verb: 'resolve',
  value,
});

function describeAbandonment(control: DRPlacementControl, cluster: string): string {
  const loss = describeAbandonedCopy(control, cluster);
  return loss === undefined
    ? `If ${cluster} returns, the application may run there until it is cleaned up. After a failover, its volumes there are then deleted.`
    : `${loss}.`;
}

function listAbandonments(control: DRPlacementControl): PlacementRequest[] {
  const plan = recordedPlanOf(control);
  if (plan === undefined) return [];
  const abandon = { id: 'abandon', isDangerous: true, verb: 'abandon' } as const;
  if (control.metadata.deletionTimestamp !== undefined) {
    const choices = plan.clusters.map((cluster) => ({
      value: describeAbandonedCopy(control, cluster) === undefined ? cluster : formatAbandonWithLoss(cluster),
      description: describeAbandonment(control, cluster),
    }));
    if (plan.done === undefined)
      choices.push({
        value: 'plan',
        description:
          'The plan ends in its current state. The application may run on neither cluster, or on both.',
      });
    return [
      {
        ...abandon,
        label: 'Abandon',
        description:
          'The deletion stops waiting for a cluster that is permanently lost, or for the running plan.',
        inputs: [{ name: 'target', type: 'choice', isRequired: true, choices }],
        value: (inputs) => readTextInput(inputs, 'target') ?? '',
      },
    ];
  }
  const step = findPlanPosition(control)?.step;
  const isStuck = findRamenCondition(control, 'Stuck')?.status === 'True';
  const isBlocked = isStuck || findRamenCondition(control, 'Progressing')?.reason === 'WaitingForOldHome';
  if (!outlineOf(step).cleansOldPrimary || !isBlocked) return [];
  const old = oldClusterOf(plan);
  const description = `Only for a cluster that is permanently lost: the plan ends without waiting for ${old}. ${describeAbandonment(control, old)}`;
  return [{ ...abandon, label: 'Abandon', description, step: isStuck ? step : undefined, value: old }];
}
