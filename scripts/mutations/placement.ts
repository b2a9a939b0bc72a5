import type { Mutation } from './mutation.js';

const HISTORIES = 'test/fuzz/placement/histories.test.ts';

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
  {
    name: 'pl-last-copy',
    breaks: "a deletion removes the peer's copy while the primary is silent",
    edits: [
      {
        file: 'workflows/placement/requests/deletion-gate.ts',
        from: "answer.kind !== 'Unknown' || !hasCopy",
        to: "answer.kind !== 'Unknown' || hasCopy",
      },
    ],
    guards: [{ kind: 'tests', files: [HISTORIES], titled: 'last copy' }],
  },
  {
    name: 'pl-stopped',
    breaks: 'a deletion removes the VRGs that keep the volumes of a stopped application',
    edits: [
      { file: 'workflows/placement/retire.ts', from: 'if (!leavesVrgs) {', to: 'if (state.fence > 0) {' },
    ],
    guards: [{ kind: 'tests', files: [HISTORIES], titled: 'last copy' }],
  },
  {
    name: 'pl-returned',
    breaks: 'a failback to an abandoned cluster overwrites what was written since',
    edits: [
      {
        file: 'workflows/placement/requests/copy-gate.ts',
        from: "(last?.done === 'Abandoned' ? last : undefined)",
        to: "(last?.done === 'Turned' ? last : undefined)",
      },
      {
        file: 'workflows/placement/requests/copy-gate.ts',
        from: '(record?.target ?? home)',
        to: '(home && record?.target)',
      },
    ],
    guards: [{ kind: 'tests', files: [HISTORIES], titled: 'last copy' }],
  },
  {
    name: 'pl-stranded',
    breaks: 'a deletion drops an adopted failover whose source has stopped',
    edits: [
      {
        file: 'workflows/placement/requests/requests.ts',
        from: ' && !wouldStrandSource(context, plan)',
        to: '',
      },
    ],
    guards: [{ kind: 'tests', files: [HISTORIES], titled: 'one workload' }],
  },
  {
    name: 'pl-late',
    breaks: 'a failover begins after the outage that it was requested for',
    edits: [
      {
        file: 'workflows/placement/requests/held-request.ts',
        from: 'state.heldInOutage = generation;',
        to: 'state.heldInOutage = -1;',
      },
    ],
    guards: [{ kind: 'tests', files: [HISTORIES], titled: 'VolSync claims' }],
  },
];
