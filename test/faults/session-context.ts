import type { SystemUnderTest } from './system-under-test.js';
import type { EffectEndpoint } from './endpoint.js';
import type { ObjectTracker } from './object-tracker.js';
import type { ExternalTargets } from './external-operations.js';
import type { PlanFaultInjector } from './fault-injector.js';
import type { Random } from './random.js';

/** The context that a session passes to its scenarios. */
export interface FaultSessionContext {
  system: SystemUnderTest;
  endpoint: EffectEndpoint;
  objects: ObjectTracker;
  externalTargets: ExternalTargets;
  injector: PlanFaultInjector;
  random: Random;
  log: (line: string) => void;
}
