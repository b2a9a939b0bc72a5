/** The rescues that apply to an object in its current state (F6.4), with the permissions that admission checks (F6.8). */
import type { KindName } from '../core/kind-descriptor.js';
import type { ViewOperation, ViewWait } from '../core/view/model.js';
import {
  findViewedCondition,
  readTextInput,
  requiredText,
  toPermission,
  toWrites,
} from '../core/view/parts.js';
import { getFlowAnnotation } from './annotations.js';
import type { FlowObject } from './kind.js';
import type { RESCUE_TYPES } from './rescue.js';

/** What API discovery reports about a kind. */
export interface DiscoveredFlowKind extends Pick<KindName, 'group' | 'version' | 'kind' | 'plural'> {
  /** Only the CRD has this. If it is absent, a kind whose name ends with `Rescue` is the rescue kind. */
  role?: 'flows' | 'rescue' | undefined;
}

export const isRescueKind = ({ kind, role }: Pick<DiscoveredFlowKind, 'kind' | 'role'>): boolean =>
  role === undefined ? kind.endsWith('Rescue') : role === 'rescue';

type RescueType = (typeof RESCUE_TYPES)[number];

/** `id` is the name of the CLI command. */
const RESCUES: Record<RescueType, Pick<ViewOperation, 'id' | 'label' | 'description' | 'isDangerous'>> = {
  retry: { id: 'retry', label: 'Retry', description: 'The current task starts again.', isDangerous: false },
  skip: {
    id: 'skip',
    label: 'Skip',
    description:
      'The flow continues with its next task. The operator rejects this for a task that is not skippable.',
    isDangerous: true,
  },
  reset: {
    id: 'reset',
    label: 'Reset',
    description:
      'Any running flow ends without undoing its tasks, and the object moves to the status that you name.',
    isDangerous: true,
  },
  cancel: {
    id: 'cancel',
    label: 'Cancel',
    description:
      'The current task is interrupted. Unless the flow handles that itself, it waits for a retry, skip or reset.',
    isDangerous: true,
  },
  delete: {
    id: 'abandon',
    label: 'Abandon',
    description:
      'The object is deleted without its cleanup. What it owns is deleted too, unless its operator keeps that.',
    isDangerous: true,
  },
  'ignore-deletion': {
    id: 'protect',
    label: 'Protect',
    description: 'The object cannot be deleted until its annotation ignore-deletion is set to false.',
    isDangerous: false,
  },
};

/** Holds that have no task to skip. */
const WITHOUT_TASK = new Set(['SelectLoop', 'StatusUnknown']);
const ANSWERS: readonly RescueType[] = ['retry', 'skip', 'reset'];

function listRescueTypes(object: FlowObject, group: string, hold: ViewWait | undefined): RescueType[] {
  const { metadata, status } = object;
  const isDeleting = metadata.deletionTimestamp !== undefined;
  const isOpen = findViewedCondition(status, 'Finished')?.status !== 'True';
  const hasFlow = status?.operationContext !== undefined;
  const applies: Record<RescueType, boolean> = {
    retry: isOpen && (hasFlow || hold !== undefined),
    skip: isOpen && (hold === undefined ? hasFlow : !WITHOUT_TASK.has(hold.kind)),
    reset: isOpen && !isDeleting && (status?.status ?? '') !== '',
    cancel: isOpen && hasFlow && hold === undefined,
    delete: isDeleting,
    'ignore-deletion': !isDeleting && getFlowAnnotation({ group }, object, 'ignore-deletion') !== 'true',
  };
  return (Object.keys(RESCUES) as RescueType[]).filter((type) => applies[type]);
}

/** @param hold the wait for a rescue, if the flow is held */
export function listRescueOperations(
  object: FlowObject,
  kinds: { own: DiscoveredFlowKind; rescue: DiscoveredFlowKind },
  hold: ViewWait | undefined,
): ViewOperation[] {
  const { own, rescue } = kinds;
  const { name } = object.metadata;
  return listRescueTypes(object, own.group, hold).map((type) => ({
    ...RESCUES[type],
    ...(type === 'reset' &&
      hold?.kind === 'NoPrimary' && {
        description: `${RESCUES.reset.description} Reset only if the standby is definitely down, or there may be two primaries.`,
      }),
    step: ANSWERS.includes(type) ? hold?.step : undefined,
    permissions: [
      toPermission(rescue, undefined, 'create'),
      toPermission(own, name, 'update'),
      ...(type === 'delete' ? [toPermission(own, name, 'delete')] : []),
    ],
    inputs: type === 'reset' ? [requiredText('targetStatus')] : [],
    ...toWrites((inputs) => ({
      kind: 'object',
      namePrefix: `${RESCUES[type].id}-`,
      object: {
        apiVersion: `${rescue.group}/${rescue.version}`,
        kind: rescue.kind,
        spec: {
          type,
          targetKind: own.kind,
          targetResName: name,
          ...(type === 'reset' && { targetStatus: readTextInput(inputs, 'targetStatus') ?? '' }),
        },
      },
    })),
  }));
}
