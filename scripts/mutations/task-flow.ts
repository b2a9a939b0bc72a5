import type { Mutation } from './mutation.js';

export const TASK_FLOW_MUTATIONS: readonly Mutation[] = [
  {
    name: 'flow-round',
    breaks: 'an interrupted attempt is retried with a different key',
    edits: [
      {
        file: 'workflows/task-flow/replies.ts',
        from: 'state.interrupted = true;',
        to: 'state.interrupted = true; run.round += 1;',
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/interpreter.test.ts'] }],
  },
  {
    name: 'flow-plan',
    breaks: 'a restarted flow recomputes its plan',
    edits: [
      {
        file: 'workflows/task-flow/progress.ts',
        from: 'if (run.plannedFor !== state.generation) delete',
        to: 'delete',
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/interpreter.test.ts'] }],
  },
  {
    name: 'flow-status',
    breaks: 'a flow that fails falls back to an idle status',
    edits: [
      {
        file: 'activities/task-flow/outline.ts',
        from: ' && !definition.idle.includes(failureStatus)',
        to: '',
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/interpreter.test.ts'] }],
  },
  {
    name: 'flow-prove',
    breaks: 'a standby is promoted while the primary is unresponsive',
    edits: [
      {
        file: 'components/task-flow/oceanbase/operation/switch-table.ts',
        from: "primary === 'STANDBY' ? 'promote' : 'wait'",
        to: "'promote'",
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/switchover.test.ts'] }],
  },
  {
    name: 'flow-sent',
    breaks: 'a statement without a response is treated as not sent',
    edits: [
      {
        file: 'components/task-flow/oceanbase/operation/switchover.ts',
        from: '{ ...notes.sent, ...possiblySent }',
        to: '{ ...notes.sent }',
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/switchover.test.ts'] }],
  },
  {
    name: 'flow-uid',
    breaks: 'an object is deleted by its name alone',
    edits: [
      {
        file: 'activities/task-flow/contexts.ts',
        from: '{ uid: ref.uid, propagationPolicy',
        to: '{ propagationPolicy',
      },
    ],
    guards: [{ kind: 'servers', files: ['test/task-flow/kit.test.ts'], titled: 'only the recorded run' }],
  },
  {
    name: 'flow-epoch',
    breaks: 'a workflow of any epoch may act',
    edits: [
      {
        file: 'components/task-flow/kit/guard.ts',
        from: 'recorded?.workflowId !== caller.workflowId',
        to: 'recorded === undefined',
      },
    ],
    guards: [{ kind: 'servers', files: ['test/task-flow/kit.test.ts'], titled: 'only the recorded run' }],
  },
  {
    name: 'flow-run',
    breaks: 'any run under the recorded workflow id may act',
    edits: [
      {
        file: 'components/task-flow/kit/guard.ts',
        from: 'recorded.firstRunId === caller.runId',
        to: "caller.runId !== ''",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/task-flow/kit.test.ts'], titled: 'only the recorded run' }],
  },
  {
    name: 'flow-stale',
    breaks: 'a failover succeeds on a primary that an earlier failover has left behind',
    edits: [
      {
        file: 'components/task-flow/oceanbase/operation/checks.ts',
        from: '  await requireCurrent(c, names[0]);',
        to: "  if (type === 'SWITCHOVER') await requireCurrent(c, names[0]);",
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/operations.test.ts'] }],
  },
  {
    name: 'flow-fence',
    breaks: 'a superseded primary keeps taking writes',
    edits: [
      {
        file: 'components/task-flow/oceanbase/tenant/definition.ts',
        from: "if (row.role === 'PRIMARY' && fencedBy",
        to: "if (row.role === 'RESTORE' && fencedBy",
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/operations.test.ts'] }],
  },
  {
    name: 'flow-put-back',
    breaks: 'a zone is deleted although it is in the spec again',
    edits: [
      {
        file: 'components/task-flow/oceanbase/cluster/tasks.ts',
        from: 'zone.metadata.uid === uid)))',
        to: 'zone.metadata.uid === `${uid}?`)))',
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/zones.test.ts'] }],
  },
];
