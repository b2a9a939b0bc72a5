import type { SystemUnderTest } from './plant.js';
import type { EffectEndpoint } from './endpoint.js';
import type { ObjectTracker } from './objects.js';
import type { ExternalTargets } from './outside.js';
import type { PlanFaultInjector } from './striker.js';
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
