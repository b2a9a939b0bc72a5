import type { MutationGuard, Mutation } from './mutation.js';

const SURFACE: readonly MutationGuard[] = [{ kind: 'built', files: ['test/compat/surface.test.ts'] }];
const REPLAY: readonly MutationGuard[] = [{ kind: 'built', files: ['test/compat/histories.test.ts'] }];

/** Changes that would break a release's runs in progress. */
export const COMPATIBILITY_MUTATIONS: readonly Mutation[] = [
  {
    name: 'renamed-signal',
    breaks: 'a signal that stored histories contain is renamed',
    edits: [{ file: 'workflows/plan/contract.ts', from: "abort: 'abort'", to: "abort: 'giveUp'" }],
    guards: SURFACE,
  },
  {
    name: 'order-plan',
    breaks: 'an action runs before its prior state is captured',
    edits: [
      {
        file: 'workflows/plan/action/action.ts',
        from: "const captured = await recordPrior(series);\n    if ('ended' in captured) return captured.ended;\n    prior = captured.prior;",
        to: 'const outcome = await runActionActivity({ ...series, input: { ...input, capture: false } });\n    await recordPrior(series);\n    return outcome;',
      },
    ],
    guards: REPLAY,
  },
  {
    name: 'order-terraform',
    breaks: 'a run fires its triggers before it releases the state',
    edits: [
      { file: 'workflows/terraform/run/ending.ts', from: '  await fireTriggers(run, end);\n', to: '' },
      {
        file: 'workflows/terraform/run/ending.ts',
        from: '  if (state.turn !== undefined) {\n',
        to: '  await fireTriggers(run, end);\n  if (state.turn !== undefined) {\n',
      },
    ],
    guards: REPLAY,
  },
  {
    name: 'order-task-flow',
    breaks: 'a flow schedules its observation before its task',
    edits: [
      {
        file: 'workflows/task-flow/scheduling.ts',
        from: '...planWork(state, now),\n    ...planObservation(state),',
        to: '...planObservation(state), ...planWork(state, now),',
      },
    ],
    guards: REPLAY,
  },
  {
    name: 'order-placement',
    breaks: 'a deleted placement releases its finalizer before it removes its objects',
    edits: [
      { file: 'workflows/placement/retire.ts', from: '  await effects.release();\n', to: '' },
      {
        file: 'workflows/placement/retire.ts',
        from: 'await cleanUp(placement, [a, b]);',
        to: '    await effects.release();\n    await cleanUp(placement, [a, b]);\n',
      },
    ],
    guards: REPLAY,
  },
  {
    name: 'order-migration',
    breaks: 'a migration releases the copies before it removes the shared objects',
    edits: [
      {
        file: 'workflows/migration/cleaning.ts',
        from: 'const leftovers = await removeSharedObjects(run, deadline);',
        to: '',
      },
      {
        file: 'workflows/migration/cleaning.ts',
        from: "  ledger.set(released.done, 'Migrated');\n",
        to: "  const leftovers = await removeSharedObjects(run, deadline);\n  ledger.set(released.done, 'Migrated');\n",
      },
    ],
    guards: REPLAY,
  },
];
