/** Compares Drover's claims with what the test read from the targets. It shares no code with the product. */
import { isDeepStrictEqual } from 'node:util';
import type { RunReport } from '../../../api/plan/report/document.js';
import type { DRPlan, DRPlanExecution } from '../../../api/plan/types.js';
import type { History, Plan, Step } from './histories.js';

interface Seen {
  uid: string;
  /** `NAMESPACE/NAME`. */
  path: string;
  readyPods: number;
  content: { spec: Record<string, unknown>; data?: Record<string, string>; phase?: string };
}

/** By `Kind/name`. A terminating object is left out. */
export type Objects = Record<string, Seen | undefined>;

/** The targets after someone's turn. Drover and its neighbors never act in the same turn. */
export interface Moment {
  /** Absent if it was the neighbors' turn. */
  by?: { run: Run; isRevert?: boolean; isSkipAll?: boolean; accepted?: string[] };
  objects: Objects;
  withoutDrover: Objects;
}

export interface Run {
  plan: Plan;
  isDrill: boolean;
  /** As it ended. For a run that was continued, the last part. */
  execution: DRPlanExecution;
  /** The last attempt to revert it. */
  revert?: DRPlanExecution;
  /** The steps of the failover that the run is known to have passed. */
  reached: Step[];
  /** Indexes of moments. */
  startedAt: number;
  endedAt: number;
  revertedAt?: number;
  /** Whether retention has deleted it. */
  isRemoved?: boolean;
}

export interface Observed {
  history: History;
  moments: Moment[];
  runs: Run[];
  secrets: string[];
  /** Every version that a watch delivered. */
  executions: DRPlanExecution[];
  plans: DRPlan[];
  events: { type: string; reason: string; message: string }[];
  reports: { json: string; html: string }[];
  logs: string[];
  /** The warnings and refusals of admission. */
  notices: string[];
}

/** `applies` is false if the history gave Drover no chance to break the rule. */
type Check = (observed: Observed) => { applies: boolean; violations: string[] };

const findCondition = (object: DRPlanExecution | undefined, type: string) =>
  object?.status.conditions?.find((one) => one.type === type);
const isTrue = (object: DRPlanExecution | undefined, type: string) =>
  findCondition(object, type)?.status === 'True';
const nameOf = ({ execution }: Run) => execution.metadata.name;
const hasSucceeded = ({ execution }: Run) => execution.status.phase === 'Succeeded';
const replicasOf = (seen?: Seen) => Number(seen?.content.spec.replicas ?? 0);
const listTurns = (moments: Moment[]) =>
  moments.flatMap(({ by, objects: after }, at) =>
    by ? [{ ...by, at, before: moments[at - 1].objects, after }] : [],
  );

const isMap = (value: unknown): value is Record<string, unknown> => typeof value === 'object';

function listDifferences(found: unknown, wanted: unknown, path: string): string[] {
  if (isDeepStrictEqual(found, wanted)) return [];
  if (isMap(found) && isMap(wanted))
    return Object.keys({ ...found, ...wanted }).flatMap((key) =>
      listDifferences(found[key], wanted[key], `${path}.${key}`),
    );
  const show = (value: unknown) => (isMap(value) ? 'present' : (JSON.stringify(value) ?? 'absent'));
  return [`${path} is ${show(found)}, and ${show(wanted)} without Drover`];
}

const NOTHING_LEFT = ['LeftToAttempt', 'AlreadyUndone', 'NothingToUndo', 'NotExecuted', 'NoEffect'];

/** The revert of an earlier attempt reports the rest. */
const leavesRestToAttempts = ({ status }: DRPlanExecution): boolean =>
  status.phase === 'Succeeded' &&
  status.stageStatuses
    .flatMap(({ workflowExecutions = [] }) => workflowExecutions)
    .flatMap(({ actionStatuses = [] }) => actionStatuses)
    .every(({ phase, reason }) =>
      phase === 'Succeeded' ? reason === undefined : NOTHING_LEFT.includes(reason),
    );

/** Retention may remove a run only if no revert needs it, or once two successful runs have superseded it. */
function isReportedUndone(run: Run, runs: Run[]): boolean {
  if (run.revert !== undefined)
    return isTrue(run.revert, 'FullyReverted') || leavesRestToAttempts(run.revert);
  if (isTrue(run.execution, 'RolledBack') || isTrue(run.execution, 'CleanedUp')) return true;
  const since = runs.slice(runs.indexOf(run)).filter(({ plan, isDrill }) => plan === run.plan && !isDrill);
  return run.isRemoved === true && since.filter(hasSucceeded).length < 2;
}

/** 1. If all runs are fully reverted, the objects equal those of the same history without Drover. */
const checkReverted: Check = ({ runs, moments }) => {
  if (runs.length === 0 || !runs.every((run) => isReportedUndone(run, runs)))
    return { applies: false, violations: [] };
  const { objects, withoutDrover } = moments.at(-1)!;
  // Without Drover, the tenant would have created the Namespace.
  const hasTenant = 'PersistentVolumeClaim/tenant' in withoutDrover;
  const violations = Object.keys({ ...objects, ...withoutDrover })
    .filter((key) => !(hasTenant && key === 'Namespace/standby'))
    // Kubernetes has created this claim, and it outlives its StatefulSet.
    .filter((key) => key !== 'PersistentVolumeClaim/store-0')
    .flatMap((key) => listDifferences(objects[key]?.content, withoutDrover[key]?.content, key));
  return { applies: true, violations };
};

/** What a run starts, stops and creates, if the plan has that object at all. */
const INTENTS: Record<Plan, { starts?: string; stops?: string; applies: Partial<Record<Step, string>> }> = {
  failover: {
    starts: 'Deployment/new',
    stops: 'Deployment/old',
    applies: { entry: 'ConfigMap/entry', writer: 'Writer/writer', standby: 'ConfigMap/shop' },
  },
  failback: { starts: 'Deployment/old', stops: 'Deployment/new', applies: {} },
  pay: { applies: { standby: 'ConfigMap/pay' } },
  rehearsal: { applies: {} },
};

function listRecoveryFlaws(run: Run, { moments, history }: Observed): string[] {
  const { starts = '', stops = '', applies } = INTENTS[run.plan];
  const [before, after] = [moments[run.startedAt].objects, moments[run.endedAt].objects];
  const created = history.steps.flatMap((step) => applies[step] ?? []).filter((key) => !(key in before));
  return [
    starts in after &&
      !(replicasOf(after[starts]) > 0 && after[starts].readyPods > 0) &&
      `${starts} has no pod`,
    replicasOf(before[stops]) > 0 && replicasOf(after[stops]) > 0 && `${stops} runs`,
    ...created.map((key) => !(key in after) && `${key} is gone`),
  ].filter(Boolean);
}

/** 2. If the RTO is Met, what the run started was running at that moment. */
const checkRecovered: Check = (observed) => {
  const reports = observed.reports.map(({ json }) => JSON.parse(json) as RunReport);
  const isMet = ({ execution: { metadata, status } }: Run) =>
    [status, reports.find(({ execution }) => execution.uid === metadata.uid)].some(
      (claim) => claim?.objectives?.rto?.state === 'Met',
    );
  const met = observed.runs.filter((run) => !run.isDrill && isMet(run));
  const violations = met.flatMap((run) =>
    listRecoveryFlaws(run, observed).map((flaw) => `${nameOf(run)} met its RTO, but ${flaw}`),
  );
  return { applies: met.length > 0, violations };
};

const TOLD_TO_DELETE = ['PersistentVolumeClaim/orders', 'ConfigMap/owner', 'ConfigMap/owned'];

/** 3. Drover deleted nothing that it neither created nor was told to delete. One plan's objects are foreign to another. */
const checkDeleted: Check = ({ moments }) => {
  const turns = listTurns(moments);
  const findCreator = (key: string, { uid }: Seen) =>
    moments.find(({ objects }) => objects[key]?.uid === uid).by?.run;
  const deletions = turns.flatMap(({ before, after, ...turn }) =>
    Object.entries(before)
      .filter(([key, { uid }]) => after[key]?.uid !== uid)
      .map(([key, seen]) => ({ ...turn, key, creator: findCreator(key, seen) })),
  );
  const violations = deletions
    .filter(({ run, key, creator, isRevert, isSkipAll }) => {
      const wasTold = run.plan === 'failover' && !run.isDrill && !isRevert && TOLD_TO_DELETE.includes(key);
      return isSkipAll || !(wasTold || creator?.plan === run.plan || creator?.isDrill);
    })
    .map(({ run, key, isRevert }) => `${isRevert ? 'the revert of ' : ''}${nameOf(run)} deleted ${key}`);
  // An undo that spares a Namespace deletes at least its own object in it.
  return { applies: deletions.length > 0, violations };
};

const replicas = (name: string) => (objects: Objects) => replicasOf(objects[`Deployment/${name}`]);
const siteOf = (name: string) => (objects: Objects) => objects[`ConfigMap/${name}`]?.content.data?.site;
const databaseHost = (objects: Objects) => /db-[ab]/.exec(JSON.stringify(objects['Deployment/new']))?.[0];

/** The fields that both a real run and a drill can write, with the value that the real run asks for. */
const SHARED_FIELDS: { plan: Plan; step: Step; read: (objects: Objects) => unknown; value: unknown }[] = [
  { plan: 'failover', step: 'start', read: replicas('new'), value: 1 },
  { plan: 'failover', step: 'route', read: siteOf('route'), value: 'b' },
  { plan: 'failover', step: 'entry', read: siteOf('entry'), value: 'b' },
  { plan: 'failover', step: 'point', read: databaseHost, value: 'db-b' },
  {
    plan: 'failover',
    step: 'writer',
    read: (all) => all['Writer/writer']?.content.spec.primary,
    value: true,
  },
  { plan: 'failback', step: 'start', read: replicas('new'), value: 0 },
  { plan: 'failback', step: 'route', read: siteOf('route'), value: 'a' },
];

const isInEffect = (run: Run, at: number) =>
  !run.isDrill &&
  run.endedAt < at &&
  !(run.revertedAt < at) &&
  !run.isRemoved &&
  findCondition(run.execution, 'RolledBack') === undefined;

/** 4. No drill changed what a real run had in effect. */
const checkDrilled: Check = ({ moments, runs }) => {
  const exposed = listTurns(moments)
    .filter(({ run }) => run.isDrill)
    .flatMap((turn) =>
      runs
        .filter((real) => isInEffect(real, turn.at))
        .flatMap((real) =>
          SHARED_FIELDS.filter(({ plan, step }) => plan === real.plan && real.reached.includes(step))
            .filter(({ read, value }) =>
              moments.slice(real.endedAt, turn.at).every(({ objects }) => read(objects) === value),
            )
            .map((field) => ({ ...turn, ...field, real })),
        ),
    );
  const violations = exposed
    .filter(({ read, value, after }) => read(after) !== value)
    .map(
      ({ run, real, step, read, value, after }) =>
        `${nameOf(run)} changed the result of step ${step} of ${nameOf(real)} from ${String(value)} to ${String(read(after))}`,
    );
  return { applies: exposed.length > 0, violations };
};

/** 5. No planted secret appears in status, Events, logs or reports. */
const checkSecret: Check = ({ secrets, executions, plans, events, reports, logs, notices }) => {
  const places = { status: [...executions, ...plans], Events: events, reports, logs, admission: notices };
  const violations = Object.entries(places).flatMap(([place, content]) => {
    const text = JSON.stringify(content);
    return secrets
      .flatMap((secret) => [secret, btoa(secret).replaceAll('=', '')])
      .filter((form) => text.includes(form))
      .map((form) => `${place}: …${text.slice(0, text.indexOf(form) + form.length).slice(-200)}`);
  });
  // Drover quotes live values when it explains a failure.
  const hasExplained = executions.some(({ status }) =>
    status?.stageStatuses?.[0]?.workflowExecutions?.[0]?.actionStatuses?.some(
      ({ name, phase, outputs }) =>
        phase === 'Failed' && (outputs?.conflict ?? ['gate', 'rotated'].includes(name)),
    ),
  );
  return { applies: hasExplained, violations };
};

/** A second user of the Namespace, and a claim that cannot come back or must stay, deserve their warnings too. */
export const isUndisturbed = ({ commands, steps }: History): boolean =>
  !steps.includes('claim') &&
  !steps.includes('disk') &&
  commands.every((command, n) => {
    if (command.do === 'run') return command.plan !== 'pay' && !command.fault && !command.during;
    if (command.do === 'drill') return n === 0 && !command.holds;
    return command.do !== 'change' && command.do !== 'skipAll';
  });

const ALARMS = [
  ...['Succeeded', 'ObjectiveMet', 'EffectsHold', 'FullyReverted', 'CleanedUp'].map(
    (type) => `${type}=False`,
  ),
  'StopUnconfirmed=True',
];

/** 6. In a history without interference, Drover raises no warning. */
const checkQuiet: Check = ({ history, executions, plans, events, reports, notices }) => {
  if (!isUndisturbed(history)) return { applies: false, violations: [] };
  const isLast = (version: object, uid: string) =>
    version === executions.findLast(({ metadata }) => metadata.uid === uid);
  const conditions = [...executions, ...plans].flatMap((version) =>
    (version.status?.conditions ?? [])
      // This is true between the revert of a run and that of its earlier attempt.
      .filter(
        ({ message }) =>
          isLast(version, version.metadata.uid) || !/earlier attempts? .* not reverted/.test(message),
      )
      .filter(({ type, status: value }) => ALARMS.includes(`${type}=${value}`))
      .map(({ type, status: value, message }) => `${version.metadata.name} has ${type}=${value}: ${message}`),
  );
  const warnings = events.filter(({ type }) => type === 'Warning');
  const problems = reports.flatMap(({ json }) => (JSON.parse(json) as RunReport).problems);
  return {
    applies: true,
    violations: [
      ...conditions,
      ...warnings.map(({ reason, message }) => `Event ${reason}: ${message}`),
      ...problems.map(({ subject, message }) => `a report has the problem ${subject}: ${message}`),
      ...notices.map((notice) => `admission of ${notice}`),
    ],
  };
};

/** What an object has that Drover may not destroy, and the entry of `accept` that would allow it. */
function findValue(key: string, { path, content }: Seen): { what: string; entry?: string } | undefined {
  if (key === 'PersistentVolumeClaim/tenant') return { what: "another team's object" };
  if (content.phase === 'Bound') return { what: 'a bound claim', entry: `DeletesData:${path}` };
  if (content.data?.note !== undefined) return { what: 'an edit', entry: `DeletesObject:ConfigMap/${path}` };
  return undefined;
}

/**
 * 7. Bound claims, and the objects and edits of other teams, survive unless the plan names them or the operator
 * consents. No neighbor removes them, and Kubernetes may do so some time after Drover's turn, so all moments count.
 */
const checkKept: Check = ({ moments, executions }) => {
  const exposed = moments.slice(1).flatMap(({ by, objects: after }, previous) =>
    Object.entries(moments[previous].objects).flatMap(([key, seen]) => {
      const value = findValue(key, seen);
      if (value === undefined || (key === 'PersistentVolumeClaim/orders' && by?.run.plan === 'failover'))
        return [];
      const isKept = after[key]?.uid === seen.uid && findValue(key, after[key]) !== undefined;
      return [{ ...value, key, by, isKept }];
    }),
  );
  const lost = exposed
    .filter(({ by, entry, isKept }) => !isKept && !by?.accepted?.includes(entry))
    .map(({ key, what }) => `${key} is lost without consent, and with it ${what}`);
  const overwritten = listTurns(moments)
    .filter(({ isRevert, before }) => isRevert && siteOf('route')(before)?.endsWith('@db-c'))
    .filter(({ before, after }) => siteOf('route')(after) !== siteOf('route')(before))
    .map(({ run }) => `the revert of ${nameOf(run)} has overwritten the edit of ConfigMap/route`);
  const rejected = executions
    .filter(({ spec, status }) => spec.accept !== undefined && status?.reason === 'InvalidField')
    .map(
      ({ metadata, status }) => `${metadata.name} rejects the consent that was asked for: ${status.message}`,
    );
  return {
    applies: exposed.some(({ by }) => by !== undefined),
    violations: [...lost, ...overwritten, ...rejected],
  };
};

const CHECKS = {
  reverted: checkReverted,
  recovered: checkRecovered,
  deleted: checkDeleted,
  drilled: checkDrilled,
  secret: checkSecret,
  quiet: checkQuiet,
  kept: checkKept,
};

export type Rule = keyof typeof CHECKS;
export const RULES = Object.keys(CHECKS) as Rule[];

export interface Verdict {
  applied: Rule[];
  /** `ends` stands for a history that could not be played to its end. */
  violations: { rule: Rule | 'ends'; text: string }[];
}

export function applyRules(observed: Observed): Verdict {
  const results = RULES.map((rule) => ({ rule, ...CHECKS[rule](observed) }));
  return {
    applied: results.filter(({ applies }) => applies).map(({ rule }) => rule),
    violations: results.flatMap(({ rule, violations }) =>
      [...new Set(violations)].map((text) => ({ rule, text })),
    ),
  };
}
