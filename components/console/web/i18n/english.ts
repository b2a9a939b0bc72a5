import { countOf } from '../../../../api/core/text.js';
import type { Tone } from '../../../../api/core/view/model.js';
import type { GroupRow, GroupSelection, JobLogGap, Problem } from '../../protocol.js';

/** Reads only own entries, because the key can be a user's text, such as "constructor". */
export const lookUp = (entries: Readonly<Record<string, string>>, key: string): string | undefined =>
  Object.hasOwn(entries, key) ? entries[key] : undefined;

const KINDS: Readonly<Record<string, string>> = {
  DRPlan: 'Plans',
  DRPlanExecution: 'Plan runs',
  DRApplication: 'Applications',
  DRTrigger: 'Triggers',
  DRReport: 'Reports',
  TerraformRun: 'Terraform runs',
  Workspace: 'Workspaces',
  DRPlacementControl: 'Placements',
  ManagedClusterMigration: 'Migrations',
};

const TERMS: Readonly<Record<string, string>> = {
  True: 'Yes',
  False: 'No',
  OnTrack: 'On track',
  AtRisk: 'At risk',
  NotMeasured: 'Not measured',
  reason: 'Reason',
  comment: 'Comment',
  params: 'Parameters',
  acknowledgements: 'Acknowledge each of these',
  accept: 'Risks to accept',
  approvers: 'Approvers, separated by commas',
  quorum: 'Approvals needed (default 1)',
  approvalMessage: 'Message to the approvers',
  approvalTimeout: 'Time to approve (default 30m)',
  approverGroups: 'Approver groups, separated by commas',
  runMode: 'Run mode',
  target: 'Cluster',
  targetStatus: 'Status to reset to',
  mode: 'Mode',
  values: 'Values',
  options: 'Options',
  trigger: 'Trigger',
  repeatActions: 'Actions to repeat, separated by commas',
  skipActions: 'Actions to skip, separated by commas',
  keptActions: 'Actions not to undo, separated by commas',
  overwriteActions: 'Actions whose undo overwrites later changes, separated by commas',
  kept: 'Kept',
  runs: 'Runs',
  unknown: 'Effect unknown',
  repeats: 'Repeats',
  skips: 'Skips',
  'Run-Mode': 'Run mode',
  'Recovery-Ready': 'Ready for a recovery',
};

const PHASES: Readonly<Record<string, string>> = {
  apply_pending: 'Waiting for approval',
  apply_unknown: 'Result of the apply unknown',
  planned_and_finished: 'Planned, nothing applied',
  needs_reconcile: 'Needs a reconcile',
  WaitForUser: 'Waiting for a user',
};

/** After an acronym, a single lowercase letter is a plural, as in `PVCs`, and not a word. */
const WORD_START = /(?<=[a-z])[A-Z](?=[a-z])|(?<=[A-Z]{2})[A-Z](?=[a-z]{2})/g;

/** Turns a name such as `FailingOver`, `RTOMissed` or `saving_state` into words. */
function toWords(name: string): string {
  if (!/^\w+$/.test(name)) return name;
  const words = name
    .replaceAll('_', ' ')
    .replaceAll(WORD_START, (letter) => ` ${letter.toLowerCase()}`)
    .replaceAll(/(?<=[a-z])(?=[A-Z]{2})/g, ' ');
  return words.charAt(0).toUpperCase() + words.slice(1);
}

const KIND_NAMES: Readonly<Record<string, string>> = {
  DRPlan: 'Plan',
  DRPlanExecution: 'Run',
  DRApplication: 'Application',
  DRTrigger: 'Trigger',
  TerraformRun: 'Terraform run',
  DRPlacementControl: 'Placement',
  ManagedClusterMigration: 'Migration',
};

/** The columns whose names would mislead beside the other numbers and states of a page. */
const COLUMNS: Readonly<Record<string, string>> = {
  'DRPlanExecution Progress': 'Actions ended',
  'DRPlan Last': 'Last success',
  'DRPlan Reason': 'Validation',
};

const EFFECTS: Readonly<Record<string, string>> = {
  Done: 'It took effect',
  None: 'It changed nothing',
  Unknown: 'It may have taken effect',
  Undone: 'It was undone',
};

/** An OIDC sign-in reports only its reason, so that a crafted address cannot put words on the page. */
const OIDC_PROBLEMS: Readonly<Record<string, string>> = {
  IssuerUnavailable:
    'The identity provider does not respond. Try again, or run "drover console" with your kubeconfig.',
  IssuerRefused: "The identity provider did not sign you in. Try again; the console's log has the cause.",
  SignInExpired: 'The sign-in took too long, or was started in another browser. Try again.',
  TokenRejected:
    "The API server does not accept your identity provider's token. An administrator must configure it to trust the issuer and the client ID.",
  TokenTooLarge:
    'Your token is larger than the 15 KiB that a session holds. Ask for fewer groups in it, or run "drover console".',
  TokenExpired: 'The token has expired already. Check the clocks of the console and the identity provider.',
  RefreshPaused:
    'Your token has expired, and the identity provider does not renew it. Your session resumes when it does. Until then, sign in another way or run "drover console".',
  ClusterUnavailable: 'The API server is unavailable. Try again when it is back.',
};

export const ENGLISH = {
  /** The title of a kind's list. */
  kindTitle: (kind: string): string => lookUp(KINDS, kind) ?? kind,
  /** Translates a label or a phase that the server sent. An unknown one is shown as it is. */
  term: (text: string): string => lookUp(TERMS, text) ?? text,
  /** Translates the explanation of an operation or a choice. */
  explain: (text: string): string => text,
  phase: (text: string): string => lookUp(PHASES, text) ?? toWords(text),
  kindName: (kind: string): string => lookUp(KIND_NAMES, kind) ?? kind,
  column: (kind: string, name: string): string =>
    lookUp(COLUMNS, `${kind} ${name}`) ?? lookUp(TERMS, name) ?? toWords(name),
  terraformStage: ({ name }: { id: string; name: string }): string => name,
  effects: (effect: string): string => lookUp(EFFECTS, effect) ?? effect,
  problem: ({ reason, message }: Problem): string =>
    message ||
    (lookUp(OIDC_PROBLEMS, reason) ?? "The sign-in failed. Try again; the console's log has the cause."),
  tones: {
    idle: 'Not started',
    running: 'Running',
    waiting: 'Waiting',
    success: 'Succeeded',
    warning: 'Needs attention',
    failure: 'Failed',
  } satisfies Record<Tone, string>,

  overview: 'Overview',
  approvals: 'Approvals',
  account: 'Account',
  navigation: 'Pages',
  skipToContent: 'Skip to content',
  sections: {
    recovery: 'Disaster recovery',
    terraform: 'Terraform',
    clusters: 'Clusters',
    operators: 'Operators',
  },
  cluster: 'Cluster',
  namespace: 'Namespace',
  allNamespaces: 'All namespaces',
  otherLanguage: '中文',

  signIn: 'Sign in',
  signInIntro: 'The console acts with your own Kubernetes identity.',
  signInWithOidc: 'Sign in with single sign-on',
  token: 'Bearer token',
  tokenHint: 'For example, the output of kubectl create token NAME.',
  linkHint: 'For a link that signs you in with your kubeconfig, run:',
  signOut: 'Sign out',

  loading: 'Loading…',
  retrying: 'The page keeps trying.',
  stale: (age: string): string => `Not live for ${age}. Buttons are disabled until the connection is back.`,
  whichNamespace: 'Where are your plans?',
  chooseNamespace: 'You may not list across namespaces. Enter the namespace that you work in.',
  open: 'Open',
  showNamespace: (name: string): string => `Show namespace ${name}`,
  noSuchPage: 'This page does not exist',
  notInstalled: (resource: string): string =>
    `The console does not show ${resource}, or its CRD is not installed.`,
  gone: (name: string): string => `${name} does not exist`,
  goneHint: 'It was deleted, or the address is wrong. It appears here if it is created.',
  crashed: 'The page cannot show this data. Read it with drover describe or kubectl.',

  failures: 'Failed or half reverted',
  noFailures: 'No failure is open.',
  silent: (target: string, span: string): string => `The ${target} has not answered for ${span}.`,
  standby: 'This installation is a standby, and starts no run.',
  standbyHint: 'Use the active site. If that is lost, run:',
  backupProblem: 'The continuous backup has a problem:',
  siteUnknown: 'It is unknown whether this installation is a standby:',
  waitingForPeople: 'Waiting for a person',
  inProgress: 'In progress',
  movesFrom: (cluster: string): string => `Applications leaving ${cluster}`,
  stayOn: (count: number, cluster: string): string =>
    `${count} ${count === 1 ? 'stays' : 'stay'} on ${cluster}`,
  moveStages: { queued: 'queued', restoring: 'restoring', available: 'available', stuck: 'stuck' },
  notInEffect: 'Recoveries that are not fully in effect',
  notReady: 'Plans that are not ready',
  nextDrills: 'Next scheduled drills',
  nothingWaits: 'Nothing is waiting for a decision.',
  nothingRuns: 'Nothing is running.',
  allReady: 'No plan is invalid or has failed a readiness check.',
  noDrills: 'No drill is scheduled. A DRTrigger schedules one.',
  incomplete: (kinds: string): string => `This may be incomplete, because these could not be read: ${kinds}.`,
  notKnown: 'Unknown, because the list could not be read.',
  noneAmongRead: 'None in the lists that could be read.',
  notPermitted: (kinds: string): string => `Not shown, because you may not list them: ${kinds}.`,
  proposals: 'Proposed runs',
  approvalActions: 'Approval actions',
  terraformPlans: 'Terraform plans',
  noProposals: 'No proposed run is waiting.',
  noApprovalActions: 'No action is waiting for approval.',
  noTerraformPlans: 'No Terraform plan is waiting for approval.',
  more: (count: number): string => `and ${count} more`,

  otherPlansReady: 'No plan outside an application is invalid or has failed a readiness check.',
  since: 'Since',
  checked: 'Checked',
  noSurvey: 'No application has read it since its last move.',
  activeHere: (count: number): string => `The active site of ${countOf(count, 'application')}`,
  alsoRunning: (count: number): string => `${count} more also run here`,
  dataAge: 'Data age when checked',
  noData: 'No data to move',
  checkSite: (site: string): string => `Check ${site}`,
  checkNow: 'Check now',
  moveTo: (site: string): string => `Move to ${site}`,
  moveAllFrom: (site: string): string => `Move all from ${site}`,
  movesAwayFrom: (site: string): string => `Moves from ${site}`,
  moveRest: 'Move the rest',
  cancelAll: 'Cancel all',
  approveAll: 'Approve all',
  noSuchSite: (site: string): string => `No application here has the site ${site}.`,
  movedOf: (moved: number, all: number, site: string): string =>
    `${moved} of ${countOf(all, 'application')} ${moved === 1 ? 'is' : 'are'} away from ${site}.`,
  stopsOwed: (count: number, site: string): string =>
    `${count} could not be stopped there yet, which Drover tries again when ${site} answers.`,
  notStoppedUntilFinished: (site: string): string =>
    `Drover stops these at ${site} only after their moves have finished. Until then, they can run at both sites whenever ${site} is up.`,
  stopOwed: 'The stop of the old site is owed.',
  awaitApproval: (count: number, stage: string): string =>
    `${countOf(count, 'move')} ${count === 1 ? 'waits' : 'wait'} for approval ${stage === '' ? 'to start' : `in stage "${stage}"`}.`,
  groupStages: {
    failed: 'failed',
    cancelled: 'cancelled',
    waiting: 'waiting',
    running: 'running',
    'not started': 'not moved',
    moved: 'moved',
  } satisfies Record<GroupRow['stage'], string>,
  groupTitles: {
    move: (site, application): string => `Move ${application ?? 'all applications'} from ${site}`,
    approve: (site): string => `Approve the moves from ${site}`,
    cancel: (site): string => `Cancel the moves from ${site}`,
    check: (site, application): string => `Check ${application ?? site}`,
  } as Record<GroupSelection['action'], (site: string, application: string | undefined) => string>,
  groupButtons: {
    move: (count): string => `Move ${countOf(count, 'application')}`,
    approve: (count): string => `Approve ${countOf(count, 'move')}`,
    cancel: (count): string => `Cancel ${countOf(count, 'move')}`,
    check: (): string => 'Check now',
  } as Record<GroupSelection['action'], (count: number) => string>,
  siteIsSilent: (site: string): string =>
    `${site} did not answer at its last check, so only an emergency move can leave it.`,
  emptyGroup: 'This applies to no application now.',
  included: (count: number): string => `Included: ${count}`,
  leftOut: (count: number): string => `Left out: ${count}`,
  atRisk: 'What may be lost or left behind',
  sendingRequests: (count: number): string =>
    `Sending ${countOf(count, 'request')}. They go on if you close this page.`,
  sentRequests: (sent: number, all: number): string =>
    `${sent} of ${countOf(all, 'request')} ${sent === 1 || all === 1 ? 'was' : 'were'} accepted.`,
  changedMeanwhile: (count: number): string =>
    `${count} changed after the dialog had opened, so nothing was sent for them.`,

  name: 'Name',
  created: 'Created',
  filter: 'Filter',
  rowCount: (shown: number, all: number): string => (shown === all ? `${all}` : `${shown} of ${all}`),
  emptyList: 'Nothing here yet',
  emptyListHint: (kind: string): string => `Each ${kind} appears here as soon as it is created.`,
  noMatch: 'Nothing matches the filter',
  ago: (age: string): string => `${age} ago`,
  fromNow: (span: string): string => `in ${span}`,

  user: 'User',
  groups: 'Groups',
  signedInWith: 'Signed in with',
  methods: { oidc: 'Single sign-on', token: 'A token', link: 'The local kubeconfig' },
  sessionEnds: 'Session ends by',
  permissionsIn: (namespace: string): string => `Permissions in ${namespace}`,
  resource: 'Resource',
  verbs: 'Verbs',
  noVerbs: 'none',
  onlyFor: (names: string): string => `only ${names}`,
  incompleteRules:
    'The cluster cannot list all permissions, so every button is enabled and the API server decides.',

  deleting: 'Being deleted',
  decisionNeeded: 'Decision needed',
  waitingFor: (span: string): string => `Waiting for ${span}`,
  until: 'Until',
  details: 'Details',
  temporal: 'Temporal history',
  recoveryTime: 'Recovery time',
  timeLeft: (span: string): string => `${span} left`,
  timeOver: (span: string): string => `${span} over`,
  elapsedOf: (elapsed: string, target: string): string => `${elapsed} of the RTO of ${target}`,
  ofTarget: (target: string): string => `RTO ${target}`,
  clockNotStarted: 'The clock has not started.',
  notRecovered: 'Not recovered',
  recoveryTimes: 'Recovery times of drills',
  showAll: 'Show all',
  showLess: 'Show less',

  tabs: 'Parts of this page',
  progress: 'Progress',
  stages: 'Stages',
  runbook: 'Runbook',
  print: 'Print the runbook',
  stageNumber: (number: number): string => `Stage ${number}`,
  showStep: 'Show the step',
  earlierAttempts: 'Earlier attempts',
  sameMessage: 'As in the next attempt',
  logOf: (name: string): string => `Log of ${name}`,
  emptyLog: 'The container has not written anything.',
  logGaps: {
    NoPod: 'No pod of this Job exists at the moment.',
    PodGone:
      "The Job's pod is gone, and its log with it. After a failure, the step's message has the last lines.",
    OtherCluster: 'This Job runs in another cluster, which the console cannot read. Use kubectl there.',
    NotStarted: 'No container of the pod has started.',
    Unreadable: 'The log cannot be read:',
    StartOmitted: 'Only the last 1,000 lines are shown.',
    EndOmitted: 'The end of the log is missing, because its last lines exceed 32 MiB.',
    LinesCut: 'Lines are cut after 2,000 characters.',
  } satisfies Record<JobLogGap, string>,
  timeline: 'Timeline',
  criticalPath: 'Critical path',
  expand: (name: string): string => `Steps of ${name}`,
  retries: (count: number): string => (count === 1 ? '1 retry' : `${count} retries`),
  type: 'Type',
  position: 'Position',
  started: 'Started',
  ended: 'Ended',
  effect: 'Effect',
  events: 'Events',
  noEvents: 'There are no Events. Kubernetes keeps them for about an hour.',
  audit: 'Audit trail',
  noAudit: 'No one has approved or steered anything.',
  time: 'Time',
  request: 'Request',
  result: 'Result',
  message: 'Message',
  unverified: 'not verified',
  noRows: 'There is nothing to show.',
  report: 'Report',
  openReport: 'Open the report',
  noReport: 'There is no signed report. A run leaves one when it ends, if its plan has spec.report.',
  verifyReport: 'To verify it, download the four files into one directory and run:',
  planText: 'Plan',
  planDigest: 'Digest',
  noPlanText: 'This run has no plan text yet.',
  log: 'Log',
  noLog: 'The engine has not written anything yet.',
  readAs: (identity: string): string => `Read as ${identity}.`,

  missing: (verbs: string, resource: string): string => `You need the verb ${verbs} on ${resource}.`,
  or: ' or ',
  close: 'Close',
  optional: 'optional',
  required: 'required',
  notSet: 'Not set',
  defaultIs: (value: string): string => `Default: ${value}`,
  secretInSpec: 'Users who may read the execution can read this value.',
  mustBe: (expected: string): string => `It must be ${expected}.`,
  act: (label: string, subject: string | undefined): string =>
    subject === undefined ? label : `${label}: ${subject}`,
  moreOptions: 'More options',
  checking: 'Checking…',
  previewValues: 'Preview with these values',
  runAgain: 'Run again',
  cannotRepeat: 'The plan cannot be started in the same way now. Its state below shows why.',
  startWithout: (names: string): string => `Start without the earlier values of ${names}`,
  notCopied: (names: string): string =>
    `These values are secret or looked up, so they were not copied: ${names}.`,
  draftRestored: 'This form has the values that you typed before.',
  readingTargets: 'Reading the targets…',
  changedSince: (object: string): string => `${object} has been changed since the run:`,
  typeToConfirm: (text: string): string => `Type ${text} to confirm`,
  addParameter: 'Add a parameter',
  parameterName: 'Parameter',
  parameterValue: 'Value',
  sending: 'Sending…',
  warningsChanged: 'Nothing was sent, because there are new warnings. Read them, and confirm again.',
  continueAnyway: 'Continue anyway',
  noLongerOffered:
    'This has changed since you opened the dialog. Nothing was sent. Close this dialog and review the page. What you typed is kept for your next try.',
  outcomeUnknown:
    'The connection was lost, so it is not known whether the request took effect. Check the page before you try again.',
  accepted: (label: string): string =>
    `${label}: the API server accepted the request. Its result appears on this page or in Events.`,
};

export type Dictionary = typeof ENGLISH;
