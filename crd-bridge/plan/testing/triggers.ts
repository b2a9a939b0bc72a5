/** A trigger on the in-memory API server, with a clock, permissions and write failures that the test controls. */
import { randomUUID } from 'node:crypto';
import { API_VERSION } from '../../../api/core/group.js';
import type { DRTrigger, DRTriggerSpec } from '../../../api/plan/schema/trigger.js';
import type { DRPlanExecution } from '../../../api/plan/types.js';
import type { KubeClient } from '../../../kube/client.js';
import { KubeError } from '../../../kube/error.js';
import { createInformer } from '../../../kube/informer.js';
import type { KubeObject } from '../../../kube/object.js';
import type { EventNote } from '../../core/status/events.js';
import { createPlanAuthorizer } from '../review/authorizer.js';
import type { TriggerDeps } from '../triggers/deps.js';
import { stampEditor } from '../triggers/editor.js';
import { reconcileTrigger } from '../triggers/reconcile.js';
import { createInMemoryReplica } from './replicas.js';
import { createPlanTestWorld, NAMESPACE, seedPlanAndExecution } from './world.js';
import type { PlanTestWorld } from './world.js';

export interface TriggerTestWorld {
  world: PlanTestWorld;
  /** Sets the API server's clock. */
  setTime(time: string): void;
  /** The RBAC verbs that every user lacks. */
  denied: Set<string>;
  events: EventNote[];
  /** Names of the executions that have been created, in order. */
  created: string[];
  /** Makes the next creation of an execution fail as if the API server were unreachable. */
  failNextCreate(): void;
  /** Stores the trigger `t` with a spec that alice wrote. */
  edit(change: Partial<DRTriggerSpec>): void;
  trigger(): DRTrigger;
  execution(name: string): DRPlanExecution;
  /** Creates a replica that has just started. */
  startReplica(): TriggerDeps;
  /** Reconciles the trigger on a replica that has just started. */
  reconcile(): Promise<number | undefined>;
}

export const unreachableError = (): KubeError =>
  new KubeError('connection refused', { code: 0, reason: 'Unreachable' });

/** Creates a world with the fenced plan `p` and the trigger `t`. */
export function createTriggerTestWorld(spec: DRTriggerSpec, startTime: string): TriggerTestWorld {
  const state = { now: Date.parse(startTime), denied: new Set<string>(), created: [], isFailing: false };
  const base = createPlanTestWorld();
  const world = { ...base, kube: extendApiServer(base, state) };
  seedPlanAndExecution(world);
  const plan = world.plan();
  world.put({ ...plan, spec: { ...plan.spec, serviceAccountName: 'runner', drill: { fence: {} } } });
  const events: EventNote[] = [];
  const trigger = (): DRTrigger => world.read('DRTrigger', 't');
  const startReplica = (): TriggerDeps => ({
    ...createInMemoryReplica(world).deps,
    events: { record: (_, note) => void events.push(note), flush: () => Promise.resolve() },
    triggers: createInformer<DRTrigger>({ kube: world.kube, apiVersion: API_VERSION, kind: 'DRTrigger' }),
    authority: createPlanAuthorizer(world.kube, 'Enforce'),
    servesAlarms: true,
  });
  const edit = (change: Partial<DRTriggerSpec>): void => {
    const before = trigger() as DRTrigger | undefined;
    const generation = (before?.metadata.generation ?? 0) + 1;
    const metadata = { name: 't', namespace: NAMESPACE, uid: 'trigger-uid', generation };
    const edited = { ...before, kind: 'DRTrigger', metadata, spec: { ...spec, ...before?.spec, ...change } };
    const annotations = stampEditor(startReplica().sealer, edited, { user: 'alice' });
    world.put({ ...edited, metadata: { ...metadata, annotations } });
  };
  edit({});
  return {
    world,
    setTime: (time) => void (state.now = Date.parse(time)),
    denied: state.denied,
    events,
    created: state.created,
    failNextCreate: () => void (state.isFailing = true),
    edit,
    trigger,
    execution: (name) => world.read('DRPlanExecution', name),
    startReplica,
    reconcile: () => reconcileTrigger(startReplica(), trigger()),
  };
}

/** Adds a settable clock, SubjectAccessReviews, and creations that can conflict or fail. */
function extendApiServer(
  world: PlanTestWorld,
  state: { now: number; denied: Set<string>; created: string[]; isFailing: boolean },
): KubeClient {
  const create = async (object: KubeObject): Promise<unknown> => {
    const { kind = '', metadata } = object;
    if (kind !== 'DRPlanExecution') return world.kube.create(object);
    if (state.isFailing) {
      state.isFailing = false;
      throw unreachableError();
    }
    if (world.read(kind, metadata.name) !== undefined)
      throw new KubeError(`${metadata.name} already exists`, { code: 409, reason: 'AlreadyExists' });
    state.created.push(metadata.name);
    const assigned = {
      uid: randomUUID(),
      generation: 1,
      creationTimestamp: new Date(state.now).toISOString(),
    };
    return world.put({ ...object, metadata: { ...metadata, ...assigned } });
  };
  const raw = ({ body }: { body: { spec: { resourceAttributes: { verb: string } } } }): Promise<unknown> =>
    Promise.resolve({ status: { allowed: !state.denied.has(body.spec.resourceAttributes.verb) } });
  return { ...world.kube, now: () => state.now, create, raw } as KubeClient;
}
