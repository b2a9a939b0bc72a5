import type { Mutation } from './mutation.js';

export const PLAN_MUTATIONS: readonly Mutation[] = [
  {
    name: 'idempotency',
    breaks: 'every process sends its own idempotency keys',
    edits: [
      {
        file: 'activities/plan/attempt/prepare.ts',
        from: '}),\n    round: inherited.round,\n    signal',
        to: '}) + `-${process.pid}`,\n    round: inherited.round,\n    signal',
      },
    ],
    guards: [{ kind: 'faults', args: ['--only', 'effect-http×worker', '--faults', '2', '--seconds', '240'] }],
  },
  {
    name: 'claims',
    breaks: 'a site goes on after another has taken over',
    edits: [
      {
        file: 'runtime/journal/journal.ts',
        from: 'if (newer !== undefined) fence.abort(',
        to: "if (newer === '') fence.abort(",
      },
    ],
    guards: [
      { kind: 'tests', files: ['runtime/journal/journal.test.ts'] },
      { kind: 'servers', files: ['test/continuity/standby.test.ts'] },
    ],
  },
  {
    name: 'doubt',
    breaks: 'a rejection yields a new key although an earlier attempt may have taken effect',
    edits: [
      {
        file: 'activities/plan/attempt/series.ts',
        from: 'return (progress.clearTo ?? 0) >= attempt - 1;',
        to: 'return (progress.clearTo ?? 0) >= 0;',
      },
    ],
    guards: [
      { kind: 'tests', files: ['activities/plan/attempt/attempt.test.ts'] },
      { kind: 'faults', args: ['--only', 'effect-http×worker', '--faults', '2', '--seconds', '240'] },
    ],
  },
  {
    name: 'adoption',
    breaks: 'an attempt does not adopt the objects that an earlier attempt created',
    edits: [
      {
        file: 'activities/plan/objects/marks.ts',
        from: 'return found !== undefined && withoutRound(found) === withoutRound(key);',
        to: 'return found === undefined && withoutRound(key) === "";',
      },
    ],
    guards: [{ kind: 'faults', args: ['--only', 'effect-job×worker', '--faults', '2', '--seconds', '240'] }],
  },
  {
    name: 'lock',
    breaks: "a plan's lock is granted to any execution",
    edits: [
      {
        file: 'crd-bridge/plan/lock/plan-state.ts',
        from: 'if (holdsPlanLock(status, execution)) return undefined;',
        to: 'if (holdsPlanLock(status, execution) || execution.name !== "") return undefined;',
      },
    ],
    guards: [
      { kind: 'tests', files: ['crd-bridge/plan/lock/plan-state.test.ts'] },
      {
        kind: 'faults',
        args: ['--only', 'lock×worker', '--kind', 'rivals', '--faults', '2', '--seconds', '240'],
      },
    ],
  },
  {
    name: 'redaction',
    breaks: 'secrets are not redacted from reported output',
    edits: [
      {
        file: 'api/core/redact.ts',
        from: 'clean.replaceAll(form, REDACTED)',
        to: "clean.replaceAll(form, form === '' ? REDACTED : form)",
      },
    ],
    guards: [
      {
        kind: 'tests',
        files: ['activities/plan/actions/http/http.test.ts', 'activities/plan/actions/notify/notify.test.ts'],
      },
      {
        kind: 'faults',
        args: ['--only', 'effect-http×worker', '--kind', 'short', '--faults', '2', '--seconds', '240'],
      },
    ],
  },
  {
    name: 'impersonation',
    breaks: "actions run as the controller, regardless of the plan's service account",
    // The identity check must be disabled too, or it would block every action.
    edits: [
      {
        file: 'activities/plan/attempt/run-identity.ts',
        from: 'return { ok: true, kube: management.as({ user: runIdentityName(run) }) };',
        to: 'return { ok: true, kube: management };',
      },
      { file: 'activities/core/identity.ts', from: 'if (who !== user) {', to: "if (who === '') {" },
    ],
    guards: [
      {
        kind: 'tests',
        files: ['activities/plan/attempt/attempt.test.ts', 'activities/plan/attempt/run-identity.test.ts'],
      },
      {
        kind: 'faults',
        args: ['--only', 'effect-http×worker', '--kind', 'trespass', '--faults', '2', '--seconds', '240'],
      },
    ],
  },
  {
    name: 'seal',
    breaks: 'a seal is accepted for any value',
    edits: [
      {
        file: 'api/core/seal.ts',
        from: "return isValid ? { kind: 'sealed' } : { kind: 'wrong' };",
        to: "return isValid || text !== '' ? { kind: 'sealed' } : { kind: 'wrong' };",
      },
    ],
    guards: [
      { kind: 'tests', files: ['api/core/seal.test.ts'] },
      { kind: 'tests', files: ['test/fuzz/seals.test.ts', 'activities/plan/attempt/task-verifier.test.ts'] },
    ],
  },
  {
    name: 'seal-caller',
    breaks: 'a payload sealed for one run is accepted from any workflow',
    edits: [
      {
        file: 'workflows/plan/seals/sealed.ts',
        from: 'return caller !== undefined && callers.includes(caller)',
        to: 'return callers.length > 0',
      },
    ],
    guards: [
      { kind: 'tests', files: ['test/fuzz/seals.test.ts', 'activities/plan/attempt/task-verifier.test.ts'] },
    ],
  },
  {
    name: 'pods-gone',
    breaks: 'a deleted Job counts as finished while its pods are running',
    edits: [
      {
        file: 'activities/plan/actions/job/job-pods.ts',
        from: 'const pods = found.filter(isLivePod);',
        to: 'const pods = found.filter((pod) => isLivePod(pod) && pod.metadata.deletionTimestamp === undefined);',
      },
    ],
    guards: [{ kind: 'tests', files: ['activities/plan/actions/job/job-pods.test.ts'] }],
  },
  {
    name: 'field-manager',
    breaks: 'all actions share one field manager, so one removes the fields that another has set',
    edits: [
      {
        file: 'activities/plan/attempt/prepare.ts',
        from: 'return fieldManager({ planName: task.run.plan.name, actionName: body.action.name, digest });',
        to: 'return digest === "none" ? fieldManager({ planName: "", actionName: "", digest }) : FIELD_MANAGER;',
      },
    ],
    guards: [{ kind: 'servers', files: ['test/actions/existing-objects.test.ts'] }],
  },
  {
    name: 'strict-validation',
    breaks: 'unknown fields are dropped silently',
    edits: [
      {
        file: 'activities/plan/actions/objects/object-write.ts',
        from: "direction === 'undo' ? undefined : fieldValidation",
        to: "direction === 'undo' || fieldValidation === 'Strict' ? undefined : fieldValidation",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/actions/existing-objects.test.ts'] }],
  },
  {
    name: 'missing-undo',
    breaks: 'an undo goes past an action that has none, and lifts the fence before it',
    edits: [
      {
        file: 'api/plan/undo/missing-undo.ts',
        from: '&& !isMarkedWithoutUndo(action);',
        to: "&& !isMarkedWithoutUndo(action) && action.name === '';",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/verdicts/model.test.ts'], titled: 'the examples' }],
  },
];
