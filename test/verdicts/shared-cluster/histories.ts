/** Generates histories: what operators ask of a few plans that share objects, and what other clients do meanwhile. */
import fc from 'fast-check';

/** The steps that the failover can have, in the order in which they run. plans.ts has their actions. */
export const STEPS = [
  'stop',
  'ledger',
  'claim',
  'owner',
  'standby',
  'disk',
  'store',
  'writer',
  'point',
  'rotate',
  'entry',
  'start',
  'up',
  'route',
] as const;
export type Step = (typeof STEPS)[number];

/** What other clients do (neighbors.ts), each with the step whose object it touches. */
const CHANGES = {
  gitOpsOfNew: 'start',
  gitOpsOfOld: 'stop',
  gitOpsOfRoute: 'route',
  autoscaler: 'start',
  release: 'point',
  edit: 'route',
  repair: 'stop',
  sidecarWebhook: 'point',
  capWebhook: 'start',
  slowFinalizer: 'entry',
  retiredVersion: 'writer',
  tenant: 'standby',
  note: 'standby',
} as const satisfies Record<string, Step>;
export type Change = keyof typeof CHANGES;

/** `failback` is the failover's opposite as a forward plan, and `pay` shares only the Namespace `standby` with it. */
export type Plan = 'failover' | 'failback' | 'pay' | 'rehearsal';

export interface RunCommand {
  do: 'run';
  plan: Exclude<Plan, 'rehearsal'>;
  /** Why this attempt fails. */
  fault?: 'refusal' | 'expiredToken' | 'wrongSecret' | 'podQuota';
  /** It happens while the run waits for the answer to its request `gate`. */
  during?: Change;
  /** Whether the operator skips a failed check, if the run pauses there. */
  skips?: boolean;
}

export type Command =
  | RunCommand
  /** A drill that holds is cleaned up by a later command, or at the end. */
  | { do: 'drill'; plan: 'failover' | 'rehearsal'; holds?: boolean }
  | { do: 'cleanUp' }
  /** `revert` undoes the newest run, `revertAll` all of them, and `skipAll` ends the newest without undoing it. */
  | { do: 'revert' | 'revertAll' | 'skipAll'; of: 'shop' | 'pay' }
  | { do: 'retention' }
  | { do: 'change'; what: Change };

/** After the commands, the operator reverts everything that is left. */
export interface History {
  /** The failover's steps besides `start` and `up`. */
  steps: Step[];
  /** The step before which the request `gate` is sent. By default it is the last action. */
  gateBefore?: Step;
  onFailure?: 'Pause' | 'Rollback';
  /** Whether the rehearsal stops its workload with a `rollback` of its own. */
  hasCustomRollback?: boolean;
  /** Whether the operator reverts again, and accepts the loss of the claims and edits that a revert has kept. */
  consents?: boolean;
  commands: Command[];
}

const record = <T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
  fc.record(model, { noNullPrototype: true });
const weighted = <T>(...choices: [number, fc.Arbitrary<T>][]) =>
  fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })));
const maybe = <T>(percent: number, value: fc.Arbitrary<T>) =>
  weighted<T | undefined>([100 - percent, fc.constant(undefined)], [percent, value]);
const { constant, constantFrom } = fc;

const change = constantFrom(...(Object.keys(CHANGES) as Change[]));
const changeCommand = record<Command>({ do: constant('change'), what: change });
const betweenAttempts = weighted<Command>(
  [1, constant({ do: 'change', what: 'repair' })],
  [1, changeCommand],
);
const drill = record<Command>({
  do: constant('drill'),
  plan: constantFrom('rehearsal', 'rehearsal', 'failover'),
  holds: maybe(50, constant(true)),
});
const attempt = (faultPercent: number) =>
  record<Command>({
    do: constant('run'),
    plan: constant('failover'),
    fault: maybe(faultPercent, constantFrom('refusal', 'refusal', 'expiredToken', 'wrongSecret', 'podQuota')),
    during: maybe(30, change),
    skips: maybe(50, constant(true)),
  });
const routine = constantFrom<Command>(
  { do: 'run', plan: 'failback' },
  { do: 'run', plan: 'failback' },
  { do: 'run', plan: 'pay' },
  { do: 'revert', of: 'shop' },
  { do: 'revertAll', of: 'shop' },
  { do: 'retention' },
);
const later = weighted<Command>(
  [6, changeCommand],
  [6, routine],
  [3, drill],
  [2, attempt(30)],
  [1, constantFrom({ do: 'cleanUp' }, { do: 'skipAll', of: 'shop' }, { do: 'revert', of: 'pay' })],
);
const failover = constant<Command>({ do: 'run', plan: 'failover' });
const upTo = <T>(maxLength: number, item: fc.Arbitrary<T>) => fc.array(item, { maxLength });

const commands = weighted<(Command | Command[] | undefined)[]>(
  [11, fc.tuple(maybe(50, weighted([3, changeCommand], [2, drill])), attempt(25), upTo(3, later))],
  // A second attempt, before which someone may act, and after which retention may remove the first.
  [
    4,
    fc.tuple(
      attempt(100),
      maybe(50, betweenAttempts),
      attempt(10),
      maybe(50, constant({ do: 'retention' })),
      upTo(1, later),
    ),
  ],
  // No interference, in which every warning is a false alarm.
  [3, fc.tuple(failover, upTo(2, weighted([3, routine], [1, failover])))],
).map((parts) => parts.flat().filter(Boolean));

export const listChanges = ({ commands: all }: Pick<History, 'commands'>): Change[] =>
  all.flatMap((one) => (one.do === 'change' ? one.what : one.do === 'run' ? (one.during ?? []) : []));

export const listSteps = ({ steps }: Pick<History, 'steps'>): Step[] =>
  STEPS.filter((step) => step === 'start' || step === 'up' || steps.includes(step));

export const hasFault = ({ commands: all }: History, fault: RunCommand['fault']): boolean =>
  all.some((one) => one.do === 'run' && one.fault === fault);

/** Plans stay small: they have the steps that the commands touch, and at most two more. */
function addTouchedSteps(history: History): History {
  const sharesNamespace = history.commands.some((one) => one.do === 'run' && one.plan === 'pay');
  const touched = [...listChanges(history).map((one) => CHANGES[one]), sharesNamespace && 'standby'];
  const steps = STEPS.filter(
    (step) => step !== 'start' && (history.steps.includes(step) || touched.includes(step)),
  );
  return { ...history, steps };
}

const histories = record<History>({
  steps: upTo(
    2,
    weighted<Step>(
      [2, constantFrom('stop', 'stop', 'route', 'route', 'claim', 'owner', 'point', 'rotate', 'entry')],
      [1, constantFrom('ledger', 'disk', 'store')],
    ),
  ),
  gateBefore: constantFrom('start', 'up', 'up', 'route', undefined),
  onFailure: constantFrom(undefined, undefined, 'Pause', 'Pause', 'Rollback'),
  hasCustomRollback: maybe(40, constant(true)),
  consents: maybe(40, constant(true)),
  commands,
}).map(addTouchedSteps);

/** A larger count only appends histories. */
export const generateHistories = (seed: number, count: number): History[] =>
  fc.sample(histories, { seed, numRuns: count, unbiased: true });

/** Returns the histories that lack one part of this one. */
export function listSmallerHistories(history: History): History[] {
  const without = <T extends object>(whole: T, keys: string[]): T[] =>
    keys.filter((key) => whole[key] !== undefined).map((key) => ({ ...whole, [key]: undefined }));
  const { commands: all, steps } = history;
  return [
    ...all.map((_, n) => ({ ...history, commands: all.toSpliced(n, 1) })),
    ...all.flatMap((command, n) =>
      without(command, ['fault', 'during', 'holds']).map((one) => ({
        ...history,
        commands: all.with(n, one),
      })),
    ),
    ...steps.map((_, n) => ({ ...history, steps: steps.toSpliced(n, 1) })),
    ...without(history, ['onFailure', 'hasCustomRollback', 'consents']),
  ];
}
