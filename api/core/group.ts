/** API group of Drover's kinds. */
export const GROUP = 'dr.bkbcs.tencent.com';
/** The only served version. */
export const VERSION = 'v1alpha1';
export const API_VERSION = `${GROUP}/${VERSION}`;
/**
 * Field manager for all writes that do not belong to an action: status, CLI writes and restores by an undo. Releases
 * without per-action field managers also used it for server-side apply. Nothing applies with it now, so it never
 * removes a field.
 */
export const FIELD_MANAGER = 'drover';
/** Tells admission that a plan, a workflow or a trigger was stored before (S17.1). */
export const RESTORE_FIELD_MANAGER = 'drover-restore';

/** Resource (plural) names by kind. */
export const PLURALS = {
  DRWorkflow: 'drworkflows',
  DRPlan: 'drplans',
  DRPlanExecution: 'drplanexecutions',
} as const;

/** Resource name of DRPolicy, the only cluster-scoped kind. */
export const POLICY_PLURAL = 'drpolicies';

/** The namespaced kinds of the group. */
export type Kind = keyof typeof PLURALS;

/** A restore would create a failed or running Job without its status, and so run it again. */
export const EXCLUDED_FROM_BACKUP = { 'velero.io/exclude-from-backup': 'true' } as const;

/** Labels that Drover sets. */
export const LABELS = {
  /** On executions: the plan (S1.16). */
  plan: `${GROUP}/plan`,
  /** On the plans and workflows that a DRApplication owns: its name (O13.2). */
  application: `${GROUP}/application`,
  /** On plans that use a single workflow: that workflow (S1.16). */
  workflow: `${GROUP}/workflow`,
  /** On objects that an action created: the execution's UID (S3.7). */
  execution: `${GROUP}/execution`,
  /** On objects that an action created: its `<stage>.<workflow>.<action>` position. */
  action: `${GROUP}/action`,
  /** On per-cluster Subscriptions: the name that the action gives to the whole set. */
  subscription: `${GROUP}/subscription`,
  /** On snapshot revisions: the content digest, shortened to a label value. */
  snapshot: `${GROUP}/snapshot`,
  /** On the revisions that record runs adopted from a release without seals. */
  adopted: `${GROUP}/adopted`,
  /** On namespaces: `disabled` exempts the namespace's objects from the admission webhooks. */
  admission: `${GROUP}/admission`,
  /** On namespaces and ManagedClusters: `allowed` lets fenced drills write to them (O4.4). */
  drillTarget: `${GROUP}/drill-target`,
  /** On hook Jobs: identifies the hook and its plan, so that a later run can find Jobs left by an earlier one. */
  hook: `${GROUP}/hook`,
} as const;

/** Annotations that Drover reads or sets. */
export const ANNOTATIONS = {
  /** On an entity whose status has no field for it: the workflow that manages the entity, as JSON. */
  workflow: `${GROUP}/workflow`,
  /** On an execution: `"true"` cancels it, and `"terminate"` terminates a run that is stuck (S5.30). */
  cancel: `${GROUP}/cancel`,
  /** Deprecated plan trigger. It starts nothing and causes a Warning Event. */
  trigger: `${GROUP}/trigger`,
  /**
   * The UID of the execution that it was set on, or {@link COPY_STAMP}. It distinguishes a restored copy from the
   * original. It is set when an execution ends, or when it starts if there is no admission webhook.
   */
  stamp: `${GROUP}/execution-uid`,
  /** Lets an execution be deleted without waiting for Temporal, and without keeping a copy for its revert. */
  forceDelete: `${GROUP}/force-delete`,
  /** On objects that an action created: the full idempotency key. */
  key: `${GROUP}/key`,
  /** On per-cluster Subscriptions: the ManagedCluster's `namespace/name` and its clusterId. */
  cluster: `${GROUP}/cluster`,
  clusterId: `${GROUP}/cluster-id`,
  /**
   * Set on executions by admission: a seal that proves that admission checked the request, and covers who requested
   * what.
   */
  admission: `${GROUP}/admission`,
  /** Set on executions by admission: the user who created the execution. */
  requestedBy: `${GROUP}/requested-by`,
  /** Set on executions by admission: the requester's full user info as JSON, for later access reviews. */
  requester: `${GROUP}/requester`,
  /** Set on executions by admission: the user who set the cancel annotation. */
  cancelRequestedBy: `${GROUP}/cancel-requested-by`,
  /** On executions, set together with `cancel`: why the run is cancelled. */
  cancelReason: `${GROUP}/cancel-reason`,
  /** Set on executions by admission: the force and the reason that `cancel-requested-by` has asked for. */
  cancelStamp: `${GROUP}/cancel-stamp`,
  /** On objects whose CRD has no `status.waits`: what they wait for, as JSON. */
  waits: `${GROUP}/waits`,
  /** On a claim with a data source that an undo has kept: the undone execution's UID. */
  keptByUndo: `${GROUP}/kept-by-undo`,
  /** On an object that a fenced drill created: the drill's UID. */
  createdByDrill: `${GROUP}/created-by-drill`,
  /** The UID of a fenced drill. It equals the execution label until a real run writes the object. */
  writtenByDrill: `${GROUP}/written-by-drill`,
  /** Set on executions by admission: the identities that the requester may have the execution act as. */
  authorizedAs: `${GROUP}/authorized-as`,
  /** On executions: an answer to an approval. Admission removes it and records it in `approvals`. */
  approve: `${GROUP}/approve`,
  reject: `${GROUP}/reject`,
  /** Set on executions by admission: the answers to approvals and who gave them, as JSON. */
  approvals: `${GROUP}/approvals`,
  /** On Secrets: a comma-separated list of hosts that the values may be sent to. If absent, any host is allowed. */
  allowedHosts: `${GROUP}/allowed-hosts`,
  /** Set on executions by the bridge: the UID of the revert for which the finalizer was restored. */
  heldFor: `${GROUP}/held-for`,
  /** Set by the bridge on the copy of a deleted execution: the executions that it stands for, as JSON (S5.68). */
  keptFor: `${GROUP}/kept-for`,
  /** Set on executions by the bridge: the parent execution's action that started this one, as JSON. */
  nestedIn: `${GROUP}/nested-in`,
  /**
   * On executions: the W3C `traceparent` of the trace that the run continues. The creator may set it. If tracing is
   * enabled, admission replaces it with its own span.
   */
  traceparent: `${GROUP}/traceparent`,
  /** Set on plans by a takeover: the ID of the cluster that their actions without a target were written for (S10.15). */
  writtenFor: `${GROUP}/written-for`,
  /** Set by the bridge: when a run last started from a snapshot, or a deletion last needed a copy (RFC 3339). */
  used: `${GROUP}/used`,
} as const;

/** The UID stamp that admission sets on a new object that carries metadata only an earlier execution can have. */
export const COPY_STAMP = 'copy';

/** Type of the Secrets that store the state of objects before and after an action. */
export const PRIOR_STATE_TYPE = `${GROUP}/prior-state`;

export const FINALIZERS = {
  /** Keeps an execution until its run has ended, and while a revert needs it (S5.39). */
  execution: `${GROUP}/execution-cleanup`,
  /** The finalizer of bcs-drplan-controller. Drover always removes it. */
  legacyExecution: `${GROUP}/execution-finalizer`,
} as const;

/** Holds the reason of a request that has no field for one (O12.5). */
export const CHANGE_CAUSE = 'kubernetes.io/change-cause';
