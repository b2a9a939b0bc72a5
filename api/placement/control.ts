/** Accessors for a DRPlacementControl. Pure. */
import { RAMEN_ANNOTATIONS, PLACEMENT_ANNOTATIONS } from './names.js';
import type { DRPlacementControl, RamenCondition } from './types.js';

/** Finds a condition on any Ramen object. */
export const findRamenCondition = (
  object: { status?: { conditions?: RamenCondition[] } } | undefined,
  type: string,
): RamenCondition | undefined => object?.status?.conditions?.find((condition) => condition.type === type);

/** The cluster where the application was last placed, not counting test failovers. */
export const primaryClusterOf = ({ metadata }: DRPlacementControl): string | undefined =>
  metadata.annotations?.[RAMEN_ANNOTATIONS.lastCluster];

/** The recorded namespace of the VolumeReplicationGroup (P1.6). */
export const vrgNamespaceOf = ({ metadata }: DRPlacementControl): string =>
  metadata.annotations?.[RAMEN_ANNOTATIONS.appNamespace] ?? metadata.namespace ?? '';

/** Whether the latest spec has been applied and no operation is in progress. */
export const isDrpcIdle = (control: DRPlacementControl): boolean =>
  control.status?.observedGeneration === control.metadata.generation &&
  control.status?.progression === 'Completed' &&
  findRamenCondition(control, 'Progressing')?.reason === 'Idle' &&
  findRamenCondition(control, 'Available')?.status === 'True';

/** While paused, an edit of the spec would count as the user's decision (P13.4). */
export const isDrpcPaused = (control: DRPlacementControl): boolean =>
  findRamenCondition(control, 'Progressing')?.reason === 'Paused';

export const declaresNoData = ({ metadata }: DRPlacementControl): boolean =>
  metadata.annotations?.[PLACEMENT_ANNOTATIONS.noData] === 'true';
