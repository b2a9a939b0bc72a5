/** Generates a plan and what happens to it. The first value of each choice is the harmless one, to which a case shrinks. */
import fc from 'fast-check';

/** @param weight how many times more likely the harmless value is than all others together */
const mostly = <const T>(weight: number, harmless: T, ...others: T[]): fc.Arbitrary<T> =>
  fc.oneof(
    { withCrossShrink: true },
    { weight, arbitrary: fc.constant(harmless) },
    { weight: 1, arbitrary: fc.constantFrom(...others) },
  );
const record = <T>(model: { [K in keyof T]: fc.Arbitrary<T[K]> }) =>
  fc.record(model, { noNullPrototype: true });

const step = record({
  kind: mostly(1, 'request', 'write', 'write', 'write', 'approval', 'approval', 'nested', 'nested', 'dead'),
  /** In a graph: one bit for each earlier step that it depends on. */
  needs: fc.nat(7),
  when: mostly(7, 'always', 'never', 'planned'),
  /** How the target treats each request. Later ones succeed. */
  answers: fc.array(fc.constantFrom('ok', 'refused', 'refused', 'lost', 'slow', 'slow', 'silent'), {
    maxLength: 2,
  }),
  /** With `marked`, a request has no undo, and the plan states that it needs none. */
  undo: mostly(2, 'works', 'failsOnce', 'none', 'none', 'marked'),
  isTolerated: mostly(5, false, true),
  existsBefore: fc.boolean(),
});

const stage = (maxLength: number) =>
  record({
    steps: fc.array(step, { minLength: 1, maxLength }),
    /** With `hook`, the last step is a pre-install hook, and so runs first. */
    order: mostly(1, 'list', 'graph', 'graph', 'graph', 'hook'),
    failurePolicy: mostly(4, 'FailFast', 'Continue'),
    items: mostly(6, ['x'], ['x', 'y']),
    rollbackHooks: mostly(4, 'none', 'work', 'failOnce', 'failOnce'),
  });

export const cases = record({
  stages: fc.array(stage(4), { minLength: 1, maxLength: 2 }),
  nested: stage(2),
  onFailure: fc.constantFrom('Stop', 'Pause', 'Pause', 'Rollback'),
  failurePolicy: mostly(5, 'Stop', 'Continue'),
  recoveredAfter: fc.constantFrom(undefined, 0, 0, 1),
  runMode: mostly(3, 'Planned', 'Emergency'),
  /** `before` still holds its result when the real run starts. */
  drill: mostly(2, 'none', 'before', 'after'),
  drillZone: fc.constantFrom('test', 'live', 'live'),
  drillDefault: mostly(4, 'Run', 'Skip'),
  /** After these, failures are aborted and approvals are given. */
  decisions: fc.array(fc.constantFrom('retry', 'skip'), { maxLength: 4 }),
  approvals: fc.array(fc.constantFrom('approve', 'reject', 'approveTwice'), { maxLength: 3 }),
  repeatsRequests: fc.boolean(),
  /** It happens when the real run first waits for a slow target or a user. */
  accident: fc.constantFrom('none', 'none', 'pause', 'cancel', 'preempt', 'stopWorker', 'restore'),
  undoUnknown: fc.boolean(),
  /** Each continues the last real run if that is possible, with this choice for the actions in doubt. */
  continuations: fc.array(fc.constantFrom('repeat', 'skip'), { maxLength: 2 }),
  /** The second stage sends a value from the first with its requests and their rollbacks. */
  passesTicket: fc.boolean(),
  route: mostly(1, 'url', 'service', 'exec'),
  hasFinally: mostly(2, false, true),
  /** How the operator accepts the risks for which a revert is refused. */
  consent: mostly(1, 'atOnce', 'oneByOne'),
});

export type Case = typeof cases extends fc.Arbitrary<infer T> ? T : never;
export type Stage = Case['nested'];
export type Step = Stage['steps'][number] & { name: string; after: string[]; isHook: boolean };
export type NamedStage = Omit<Stage, 'steps'> & { name: string; steps: Step[] };

/** Names the steps, and resolves their order. The nested plan is used at most once, and is the last stage returned. */
export function nameStages({ stages, nested }: Case): NamedStage[] {
  const firstNested = stages
    .filter(({ items }) => items.length === 1)
    .flatMap(({ steps }) => steps)
    .find(({ kind }) => kind === 'nested');
  return [...stages, nested].map((one, index) => {
    const name = one === nested ? 'n' : `s${index}`;
    const names = one.steps.map((_, n) => `${name}a${n}`);
    const bits = one.steps.map(({ needs }, n) => names.slice(0, n).filter((_, bit) => needs & (1 << bit)));
    const order = one.order === 'graph' && bits.flat().length === 0 ? 'list' : one.order;
    const sequence = order === 'hook' ? [names.at(-1), ...names.slice(0, -1)] : names;
    const steps = one.steps.map((own, n) => ({
      ...own,
      name: names[n],
      kind: own.kind === 'nested' && own !== firstNested ? 'request' : own.kind,
      isTolerated: own.isTolerated && (own.kind === 'request' || own.kind === 'dead'),
      isHook: order === 'hook' && n === names.length - 1,
      after: order === 'graph' ? bits[n] : sequence.slice(0, sequence.indexOf(names[n])),
    }));
    return { ...one, name, order, steps };
  });
}

export const lacksRollback = ({ kind, undo }: Step): boolean =>
  (kind === 'request' || kind === 'dead') && (undo === 'none' || undo === 'marked');

export function findTicketSource(generated: Case): Step | undefined {
  const { items, steps } = nameStages(generated)[0]!;
  return generated.passesTicket && items.length === 1
    ? steps.find(({ kind }) => kind === 'request' || kind === 'approval')
    : undefined;
}
