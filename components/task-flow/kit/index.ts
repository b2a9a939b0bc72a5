/**
 * The task-flow kit, `drover/operator`, for Kubernetes operators whose work survives restarts. See
 * docs/operator-kit/guide.md.
 */
export { z } from 'zod';

export { defineKind, resourceType } from '../../../api/task-flow/kind.js';
export { builders } from '../../../api/task-flow/flow.js';
export { defineResource } from '../../../api/task-flow/define-resource.js';
export { defineRescue } from '../../../api/task-flow/rescue.js';
export { defineOperator } from '../../../api/task-flow/operator.js';
export { runOperator } from './run-operator.js';
export { checkEdits } from './check-edits.js';
export type { EditCheckOptions, EditOutcome } from './edit-trials.js';

export { failed, goTo, pending, TaskError, transient, unreachable } from '../../../api/task-flow/outcomes.js';
export { describePodStatus } from '../../../api/core/pod-status.js';
export {
  describeDeletionConsent,
  getLockHolder,
  getSupersedingRun,
  isAbandoned,
  isRequestTooOld,
} from '../../../api/task-flow/annotations.js';
export { isTerminating, refOf } from '../../../api/task-flow/context.js';
export {
  ConfigMap,
  isPodReady,
  Job,
  PersistentVolumeClaim,
  Pod,
  Secret,
  Service,
} from '../../../api/task-flow/built-in.js';

export type { Attempt, ReadContext, Manifest, Peer, Ref, Step } from '../../../api/task-flow/context.js';
export type {
  AdmissionContext,
  Definition,
  DeletionContext,
  Violation,
} from '../../../api/task-flow/definition.js';
export type { EditRule, EditRules } from '../../../api/task-flow/edit-rules.js';
export type { Flow, Task, Wait } from '../../../api/task-flow/flow.js';
export type {
  Kind,
  ObjectOf,
  Resource,
  ResourceType,
  ShownOf,
  SpecOf,
  StatusOf,
} from '../../../api/task-flow/kind.js';
export type { Operator } from '../../../api/task-flow/operator.js';
export type { GoTo, Pending } from '../../../api/task-flow/outcomes.js';
