/** One mutation for each rule but `quiet` of the model test of a shared cluster. */
import type { Mutation, MutationGuard } from './mutation.js';

const guards: readonly MutationGuard[] = [
  { kind: 'servers', files: ['test/verdicts/shared-cluster.test.ts'], titled: 'the examples keep' },
];

export const EFFECT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'repaired',
    breaks: 'the revert of two attempts loses a value that was set between them',
    edits: [
      {
        file: 'activities/plan/actions/objects/undo/repeated-writes.ts',
        from: "conflictPolicyOf(attempt) === 'Overwrite' ? [] : repeated",
        to: "conflictPolicyOf(attempt) !== 'Skip' ? [] : repeated",
      },
    ],
    guards,
  },
  {
    name: 'reverted',
    breaks: 'an undo takes a retired API version for a deleted object',
    edits: [
      {
        file: 'activities/plan/objects/objects.ts',
        from: "if (!apiVersion.includes('/')) return undefined;",
        to: "if (apiVersion !== '') return undefined;",
      },
    ],
    guards,
  },
  {
    name: 'recovered',
    breaks: 'the RTO is met although another client has stopped what the run started',
    edits: [
      {
        file: 'api/plan/objectives/recovery.ts',
        from: "?.reason === 'RecoveryUndone'",
        to: "?.reason === ''",
      },
    ],
    guards,
  },
  {
    name: 'deleted',
    breaks: "an undo deletes a Namespace with another team's objects",
    edits: [
      {
        file: 'activities/plan/actions/objects/losses/check.ts',
        from: 'if (foreign.length > 0)',
        to: 'if (foreign.length < 0)',
      },
    ],
    guards,
  },
  {
    name: 'drilled',
    breaks: 'a drill ignores the real runs of other plans',
    edits: [
      {
        file: 'crd-bridge/plan/drill/other-plans.ts',
        from: 'exempt.includes(`${real.metadata.namespace}/${name}`),',
        to: 'exempt.includes(name) || name !== "",',
      },
    ],
    guards,
  },
  {
    name: 'secret',
    breaks: "a message quotes a Secret's data",
    edits: [
      {
        file: 'api/plan/quote-live-value.ts',
        from: "if (kind === 'Secret')",
        to: "if (kind === '')",
      },
    ],
    guards,
  },
  {
    name: 'data-loss',
    breaks: 'bound claims and the work of others are deleted without consent',
    edits: [
      {
        file: 'activities/plan/actions/objects/losses/check.ts',
        from: '!accepted.has(entry) &&',
        to: "!accepted.has(entry) && entry === '' &&",
      },
    ],
    guards,
  },
];
