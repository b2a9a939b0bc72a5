/** What a DRPlacementControl says of itself. Pure. */
import { RAMEN_ANNOTATIONS } from './names.js';
import type { DRPlacementControl, RamenCondition } from './types.js';

/** A condition of any of Ramen's objects. */
export const conditionOf = (
  object: { status?: { conditions?: RamenCondition[] } } | undefined,
  type: string,
): RamenCondition | undefined => object?.status?.conditions?.find((condition) => condition.type === type);

/** The cluster on which the application was last placed, tests aside. */
export const homeOf = ({ metadata }: DRPlacementControl): string | undefined =>
  metadata.annotations?.[RAMEN_ANNOTATIONS.lastCluster];

/** The namespace of its VolumeReplicationGroup, as it is recorded (P1.6). */
export const vrgNamespaceOf = ({ metadata }: DRPlacementControl): string =>
  metadata.annotations?.[RAMEN_ANNOTATIONS.appNamespace] ?? metadata.namespace ?? '';

/** Whether its newest spec is carried out, and nothing is under way. */
export const isAtRest = (control: DRPlacementControl): boolean =>
  control.status?.observedGeneration === control.metadata.generation &&
  control.status?.progression === 'Completed' &&
  conditionOf(control, 'Progressing')?.reason === 'Idle' &&
  conditionOf(control, 'Available')?.status === 'True';

/** In the message of Progressing, before the reason why a spec was refused while a plan runs: Available is that plan's (P2). */
export const REFUSED_MEANWHILE = '; the newest spec is refused: ';
