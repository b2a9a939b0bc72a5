import type { Mutation } from './mutation.js';

export const PLACEMENT_MUTATIONS: readonly Mutation[] = [
  {
    name: 'pl-token',
    breaks: 'a manifest is overwritten with an older token',
    edits: [
      {
        file: 'activities/placement/works.ts',
        from: "> 0)\n    return { kind: 'Superseded', token: existingToken };\n  return undefined;",
        to: "> 1e9) return { kind: 'Superseded', token: existingToken };\n  return undefined;",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/placement/authority.test.ts'], titled: 'an old token' }],
  },
  {
    name: 'pl-decision',
    breaks: 'a decision is overwritten with an older token',
    edits: [
      {
        file: 'activities/placement/decision.ts',
        from: 'compareFencingTokens(current, token) > 0',
        to: 'compareFencingTokens(current, token) > 1e9',
      },
    ],
    guards: [{ kind: 'servers', files: ['test/placement/authority.test.ts'], titled: 'an old token' }],
  },
  {
    name: 'pl-fresh',
    breaks: 'a stale view is treated as fresh',
    edits: [
      {
        file: 'activities/placement/observe/cluster-answer.ts',
        from: 'fresh: options.isNew || isAwaited',
        to: 'fresh: true',
      },
    ],
    guards: [{ kind: 'tests', files: ['activities/placement'] }],
  },
  {
    name: 'pl-ready',
    breaks: 'the workload is placed before its target is Ready',
    edits: [
      {
        file: 'workflows/placement/moves/proofs.ts',
        from: 'isOurs && isVrgReady(clusterAnswerOf(context.obs, target))',
        to: 'isOurs',
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/placement'] }],
  },
  {
    name: 'pl-flag',
    breaks: 'the decision is cleared before the primary cluster reports the final sync flag',
    edits: [
      { file: 'workflows/placement/moves/steps.ts', from: "proof: 'homeIsPrepared'", to: "proof: 'nothing'" },
      { file: 'workflows/placement/moves/steps.ts', from: "    gate: 'bothStillThere',\n", to: '' },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/placement'] }],
  },
  {
    name: 'pl-repromote',
    breaks: 'a cluster is promoted before the former primary is proven Secondary',
    edits: [
      {
        file: 'workflows/placement/moves/steps.ts',
        from: "proof: 'homeIsSecondary'",
        to: "proof: 'nothing'",
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/placement'] }],
  },
  {
    name: 'pl-rdspec',
    breaks: 'a promotion drops rdSpec, so VolSync claims are not restored from their snapshots',
    edits: [
      {
        file: 'activities/placement/vrg/volsync-spec.ts',
        from: '    ...kept,\n',
        to: "    ...kept,\n    ...(want.replicationState === 'primary' && { rdSpec: undefined }),\n",
      },
    ],
    guards: [{ kind: 'faults', args: '--kind placement --volsync 100 --faults 40 --journeys 8'.split(' ') }],
  },
  {
    name: 'pl-retained',
    breaks: 'the retained decision is removed although the target is not currently Ready',
    edits: [
      {
        file: 'workflows/placement/moves/gates.ts',
        from: 'isVrgReady(target, without) && isVrgPrimary(target)',
        to: 'true',
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/placement'] }],
  },
];
