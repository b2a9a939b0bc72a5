/** What the console's server and its pages exchange (O10.6). */
import type { ObjectAddress } from '../../api/core/console-path.js';
import type { PatchOperation } from '../../api/core/documents/json-diff.js';
import type { ViewClock, ViewFact, ViewInputs, ViewModel, ViewOperation } from '../../api/core/view/model.js';
import type { Departure } from '../../api/placement/departure.js';
import type { GroupRequest } from '../../api/plan/application/group-operations.js';
import type { MoveStage } from '../../api/plan/application/progress.js';
import type { ApplicationSummary } from '../../api/plan/application/sites.js';

/** A write must have this header, which a form on another site cannot set (O10.11). */
export const WRITE_HEADER = 'x-drover';

/** The user whom the page shows, URL-encoded. Another tab may have signed in as someone else since (O10.2). */
export const USER_HEADER = 'x-drover-user';

export const SIGN_IN_METHODS = ['oidc', 'token', 'link'] as const;
export type SignInMethod = (typeof SIGN_IN_METHODS)[number];

/** The body of every error response. */
export interface Problem {
  reason: string;
  message: string;
  /** The messages that concern single inputs, by the key that `toFieldKey` gives. */
  fields?: Record<string, string> | undefined;
}

export interface ConsoleKind {
  group: string;
  version: string;
  kind: string;
  plural: string;
  isNamespaced: boolean;
  isTaskFlow: boolean;
  /** Its objects are requests to a task flow. */
  isRescue: boolean;
}

export interface SessionInfo {
  user: string;
  groups: string[];
  method: SignInMethod;
  /** The latest time at which the session ends. */
  expires: string;
  /** The name or address of the cluster. */
  cluster: string;
  /** The namespace of the user's context, for a user who may not list across namespaces. */
  defaultNamespace?: string | undefined;
  kinds: ConsoleKind[];
}

/** The result of a SelfSubjectRulesReview. */
export interface AccessRules {
  rules: { verbs: string[]; apiGroups?: string[]; resources?: string[]; resourceNames?: string[] }[];
  /** The cluster has an authorizer that cannot list its rules. */
  isIncomplete: boolean;
}

/** Where a user may list runs of any system. */
export interface NamespaceAccess {
  hasAll: boolean;
  /** Those that the console could find. The user may have access to others. */
  namespaces: string[];
}

export interface ListRow {
  name: string;
  namespace?: string | undefined;
  created?: string | undefined;
  /** By the name of the printer column. Empty cells are absent. */
  cells: Record<string, string>;
}

export interface ListState {
  columns: { name: string; isWide: boolean }[];
  /** By UID. */
  rows: Record<string, ListRow>;
}

export interface MoveRow {
  /** Where the application was last placed. */
  cluster?: string | undefined;
  departure?: Departure | undefined;
}

export interface MovesState {
  /** By UID. */
  rows: Record<string, MoveRow>;
}

/** What the printer columns cannot show of an execution that has not succeeded. */
export interface RunSummary {
  waits: { kind: string; message: string }[];
  unreachable: { target: string; since: string }[];
  clock?: ViewClock | undefined;
  progress: string;
  /** The first cause of a failure. */
  cause?: string | undefined;
  /** It has changed something that is not undone. For a revert, it has left something to undo. */
  hasEffects: boolean;
  /** Another execution has reverted or continued it. */
  isHandled: boolean;
  ended?: string | undefined;
}

export interface RunsState {
  /** By UID. */
  rows: Record<string, RunSummary>;
}

export interface ApplicationsState {
  /** By UID. */
  rows: Record<string, ApplicationSummary>;
}

/** The move of one application away from a site. */
export interface GroupRow {
  name: string;
  namespace: string;
  stage: MoveStage;
  /** The name of its execution. */
  run?: string | undefined;
  /** The old site still has to be stopped. */
  owes?: boolean | undefined;
  /** The stages in which it waits for an approval. That of a proposal is empty. */
  approvals?: string[] | undefined;
  /** The stage that is running. */
  step?: string | undefined;
  message?: string | undefined;
}

export interface GroupState {
  /** By UID. */
  rows: Record<string, GroupRow>;
}

/** Empty without continuous backup. */
export interface SiteState {
  isStandby?: boolean | undefined;
  /** Why the backup or the standby is not healthy. */
  problem?: string | undefined;
}

export interface OfferedOperation extends Omit<ViewOperation, 'addInputs' | 'preview'> {
  hasPreview: boolean;
}

export interface ObjectState extends Omit<ViewModel, 'operations'> {
  operations: OfferedOperation[];
  uid: string;
  created?: string | undefined;
  isDeleting: boolean;
  temporalUrl?: string | undefined;
}

export interface EventRow {
  /** The UID of the object that the Event is about. */
  regarding?: string | undefined;
  type: string;
  reason: string;
  message: string;
  count: number;
  time?: string | undefined;
}

export interface EventsState {
  /** By UID. */
  rows: Record<string, EventRow>;
}

export interface PlanTextState {
  /** Absent until the run has a plan. */
  plan?: { digest: string; text: string } | undefined;
  /** Whose token the state server received, if not the user's. */
  identity?: string | undefined;
}

export interface LogLine {
  operation: string;
  level: 'info' | 'warning' | 'error';
  text: string;
}

export interface LogState {
  lines: LogLine[];
  identity?: string | undefined;
}

/** The end of the log of a Job's newest pod. */
export interface JobLogState {
  source?: { namespace: string; pod: string; container: string } | undefined;
  lines: string[];
  /** Why the lines are not the whole, current log. */
  gaps: JobLogGap[];
  /** The cause of the gap `Unreadable`. */
  cause?: string | undefined;
}

export type JobLogGap =
  | 'NoPod'
  | 'PodGone'
  | 'OtherCluster'
  | 'NotStarted'
  | 'Unreadable'
  | 'StartOmitted'
  | 'EndOmitted'
  | 'LinesCut';

/** The state of each type of topic. */
export interface TopicStates {
  list: ListState;
  /** Without the objects that belong to an application. */
  unowned: ListState;
  applications: ApplicationsState;
  group: GroupState;
  moves: MovesState;
  runs: RunsState;
  site: SiteState;
  object: ObjectState;
  events: EventsState;
  plan: PlanTextState;
  log: LogState;
  'job-log': JobLogState;
}

export type TopicType = keyof TopicStates;

/** The name is empty for a topic about all objects of a kind, and for `group` it is that of a site. */
export interface Topic<T extends TopicType = TopicType> extends ObjectAddress {
  type: T;
  /** For `job-log`, the position of the action. */
  step?: string | undefined;
}

export const formatTopic = ({ type, group, plural, namespace = '', name, step }: Topic): string =>
  [type, group, plural, namespace, name, ...(step === undefined ? [] : [step])].join('/');

export type TopicMessage<State = unknown> =
  | { type: 'snapshot'; state: State }
  | { type: 'patch'; operations: PatchOperation[] }
  | { type: 'gone' }
  /** The source is unavailable. A snapshot follows when it is back. */
  | { type: 'stale'; message: string }
  /** The topic has ended, for example because the user lacks a permission. */
  | { type: 'refused'; problem: Problem };

export type StreamMessage =
  | (TopicMessage & { topic: string })
  /** `now` is the API server's time in Unix milliseconds. */
  | { type: 'ping'; now: number };

export const PING_MS = 5000;

export interface OperationRequest {
  object: ObjectAddress & { uid: string };
  /** The operation as the user saw it. */
  operation: Pick<OfferedOperation, 'id' | 'step' | 'write' | 'version'>;
  inputs: ViewInputs;
  /** Chosen when the dialog opens, so that a repeated request cannot create a second object. */
  nameSuffix: string;
  /** The message of an earlier `WarningNotAccepted` reply, if the user wants to continue despite it. */
  acceptedWarning?: string | undefined;
  /** Creates the operation's preview in its place. */
  isPreview?: boolean | undefined;
}

/** What admission would report for an operation. */
export interface CheckResult {
  warnings: string[];
  /** What a continuation keeps and runs. */
  outline: ViewFact[];
  /** The `acceptedWarning` of a user who has seen all of this. */
  acceptance?: string | undefined;
}

export interface OperationResult {
  created?: ObjectAddress | undefined;
}

/** Without a namespace, the applications of all. */
export type GroupSelection = GroupRequest & {
  namespace?: string | undefined;
  application?: string | undefined;
};

/** What a request for a group would do to one application. */
export interface GroupEntry {
  name: string;
  namespace: string;
  text: string;
  risks?: string[] | undefined;
  /** Absent if the application is left out. */
  key?: string | undefined;
}

/** Only the entries that still have one of these keys are sent. */
export type GroupOrder = GroupSelection & { keys: string[]; nameSuffix: string; reason?: string | undefined };

export interface GroupResult {
  outcomes: {
    name: string;
    namespace: string;
    created?: ObjectAddress;
    warnings?: string[];
    refusal?: string;
  }[];
  /** How many were not sent, because they have changed since the user saw them. */
  changed: number;
}
