import type { DRTrigger } from '../../../api/plan/schema/trigger.js';
import type { Informer } from '../../../kube/informer.js';
import type { PlanAuthorizer } from '../review/authorizer.js';
import type { DrDeps } from '../types.js';

/** Dependencies of the trigger controller and the alarm endpoint. The time comes from `kube.now`. */
export interface TriggerDeps extends Pick<
  DrDeps,
  'caches' | 'events' | 'isAdmitted' | 'kube' | 'log' | 'sealer' | 'settings' | 'snapshots' | 'writer'
> {
  triggers: Informer<DRTrigger>;
  authority: PlanAuthorizer;
  /** Whether this bridge serves the alarm endpoint. */
  servesAlarms: boolean;
}
