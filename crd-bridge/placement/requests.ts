/**
 * Delivers the `resolve` and `abandon` annotations to the workflow (P1.8). A request is removed from the object once
 * the workflow has it. After a crash between the two steps it is sent again, and the workflow deduplicates it by ID.
 */
import { parseEpochAnnotation } from '../../api/core/epoch-annotation.js';
import { GROUP } from '../../api/core/group.js';
import { FAILURE_EVENT } from '../../api/core/warning.js';
import { PLACEMENT_ANNOTATIONS } from '../../api/placement/names.js';
import { parsePlacementRequest } from '../../api/placement/requests.js';
import type { DRPlacementControl } from '../../api/placement/types.js';
import { PLACEMENT_SIGNALS, sealedResolve } from '../../workflows/placement/contract.js';
import { refOf } from '../core/object-ref.js';
import {
  readRequests,
  requestAnnotation,
  type RequestRecord,
  type RequestRules,
} from '../core/admission/requests.js';
import { isInOtherTemporal } from '../core/temporal-identity.js';
import type { PlacementControllerDeps } from './deps.js';

/** The manual requests that a DRPlacementControl accepts. */
export const DRPC_REQUEST_RULES: RequestRules = { group: GROUP, verbs: ['resolve', 'abandon'] };
const REQUEST_ANNOTATIONS: readonly string[] = [
  PLACEMENT_ANNOTATIONS.requests,
  PLACEMENT_ANNOTATIONS.resolve,
  PLACEMENT_ANNOTATIONS.abandon,
];
/** Time to allow for a workflow that has ended to be replaced by its successor. */
const REQUEUE_MS = 2000;

export interface DrpcRequestHandler {
  /**
   * Verifies an object's requests, reconciles the object and delivers the requests. Returns the requeue delay in
   * milliseconds.
   */
  around(
    control: DRPlacementControl,
    reconcile: () => Promise<number | undefined>,
  ): Promise<number | undefined>;
  /** Whether one of the requests is `adopt` (P13.2). Only valid during that reconcile. */
  requestsAdoption(control: DRPlacementControl): boolean;
}

export function createDrpcRequestHandler(deps: PlacementControllerDeps): DrpcRequestHandler {
  const { caches, config, sealer, writer } = deps;
  const adopting = new Set<string | undefined>();
  return {
    requestsAdoption: ({ metadata }) => adopting.has(metadata.uid),
    async around(control, reconcile) {
      const { uid, namespace = '', annotations = {} } = control.metadata;
      if (!REQUEST_ANNOTATIONS.some((key) => key in annotations)) return reconcile();
      const allowUnverified = config['webhook-port'] === undefined || !deps.isAdmitted(namespace);
      const { requests, unverified } = await readRequests(control.metadata, {
        rules: DRPC_REQUEST_RULES,
        sealer,
        allowUnverified,
      });
      for (const { verb } of unverified)
        recordRejection(
          deps,
          control,
          `annotation ${requestAnnotation(DRPC_REQUEST_RULES, verb)} was set while the admission webhook was unavailable, so its author is unknown; set it again`,
        );
      if (requests.some((request) => parsePlacementRequest(request).verb === 'adopt')) adopting.add(uid);
      const requeueMs = await reconcile().finally(() => adopting.delete(uid));
      for (const request of requests) if (!(await deliver(deps, control, request))) return REQUEUE_MS;
      await writer.metadata(caches.controls, refOf(control), ({ metadata }) => ({
        annotations: Object.fromEntries(
          Object.entries(metadata.annotations ?? {}).filter(
            ([key, value]) => !REQUEST_ANNOTATIONS.includes(key) || value !== annotations[key],
          ),
        ),
      }));
      return requeueMs;
    },
  };
}

/** @returns false if no workflow is running that could accept the request */
async function deliver(
  deps: PlacementControllerDeps,
  control: DRPlacementControl,
  record: RequestRecord,
): Promise<boolean> {
  const request = parsePlacementRequest(record);
  if (request.verb === 'malformed') recordRejection(deps, control, request.message);
  if (request.verb === 'malformed' || request.verb === 'adopt') return true;
  const { uid = '', resourceVersion = '', generation = 0 } = control.metadata;
  if (request.verb === 'acceptLoss' && request.generation > generation) {
    recordRejection(deps, control, `${record.text} names a future generation; the spec is at ${generation}`);
    return true;
  }
  const epoch = parseEpochAnnotation(control.metadata);
  if (epoch === undefined || isInOtherTemporal(epoch, deps.temporal)) return false;
  // Without the admission webhook, the same text always has the same ID and no timestamp.
  const stamp =
    record.at === ''
      ? { id: `${record.id}/${resourceVersion}`, at: new Date().toISOString() }
      : { id: record.id, at: record.at };
  const payload = { ...request, ...stamp, requestedBy: record.user };
  const seal = deps.sealer.seal('resolve', sealedResolve({ workflowId: epoch.workflowId, uid }, payload));
  return (
    (await deps.workflows.signal(epoch.workflowId, PLACEMENT_SIGNALS.resolve, { ...payload, seal })) ===
    'accepted'
  );
}

function recordRejection(
  { events }: PlacementControllerDeps,
  control: DRPlacementControl,
  message: string,
): void {
  events.record(control, {
    type: FAILURE_EVENT,
    reason: 'DRPCResolveRefused',
    action: 'Resolve',
    message,
    key: control.metadata.resourceVersion,
  });
}
