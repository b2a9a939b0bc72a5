import type { Mutation } from './mutation.js';

/** Promises of DR plans. */
export const OF_PLAN: readonly Mutation[] = [
  {
    name: 'idempotency',
    breaks: 'every process sends keys of its own',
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
    name: 'doubt',
    breaks: 'a refusal gives a new key although an attempt before it may have had its effect',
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
    breaks: 'what an attempt has made is not known to the next',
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
    breaks: 'a plan is given to whoever asks',
    edits: [
      {
        file: 'crd-bridge/plan/lock/plan-state.ts',
        from: 'if (holder !== undefined && !holds(holder, execution)) return undefined;',
        to: 'if (holder !== undefined && holder.name === "") return undefined;',
      },
    ],
    guards: [
      { kind: 'tests', files: ['crd-bridge/plan/lock/plan-state.test.ts'] },
      { kind: 'faults', args: ['--only', 'lock×worker', '--faults', '4', '--seconds', '240'] },
    ],
  },
  {
    name: 'redaction',
    breaks: 'secrets are not taken out of what is reported',
    edits: [
      {
        file: 'api/core/redact.ts',
        from: "clean.replaceAll(form, '[redacted]')",
        to: "clean.replaceAll(form, form === '' ? '[redacted]' : form)",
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
    breaks: 'actions act as the controller, whatever account the plan names',
    // The check of the own identity would keep every action from acting.
    edits: [
      {
        file: 'activities/core/identity.ts',
        from: 'return { ok: true, kube: home.as({ user: identityName(run) }) };',
        to: 'return { ok: true, kube: home };',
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
    breaks: 'a seal counts for any value',
    edits: [
      {
        file: 'api/core/seal.ts',
        from: "return isRight ? { kind: 'sealed' } : { kind: 'wrong' };",
        to: "return isRight || text !== '' ? { kind: 'sealed' } : { kind: 'wrong' };",
      },
    ],
    guards: [
      { kind: 'tests', files: ['api/core/seal.test.ts'] },
      { kind: 'tests', files: ['test/fuzz/seals.test.ts', 'activities/plan/attempt/vouching.test.ts'] },
    ],
  },
  {
    name: 'seal-caller',
    breaks: 'what is sealed for one run is done for any workflow that asks',
    edits: [
      {
        file: 'workflows/plan/sealed.ts',
        from: 'return caller !== undefined && callers.includes(caller)',
        to: 'return callers.length > 0',
      },
    ],
    guards: [
      { kind: 'tests', files: ['test/fuzz/seals.test.ts', 'activities/plan/attempt/vouching.test.ts'] },
    ],
  },
  {
    name: 'pods-gone',
    breaks: 'a Job that was deleted counts as ended while its pods run',
    edits: [
      {
        file: 'activities/plan/actions/job/job-pods.ts',
        from: 'const pods = found.filter(isLive);',
        to: 'const pods = found.filter((pod) => isLive(pod) && pod.metadata.deletionTimestamp === undefined);',
      },
    ],
    guards: [{ kind: 'tests', files: ['activities/plan/actions/job/job-pods.test.ts'] }],
  },
  {
    name: 'field-manager',
    breaks: 'all actions write under one field manager, so that one takes back what another has set',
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
    breaks: 'fields that a kind does not have are dropped without a word',
    edits: [
      {
        file: 'activities/plan/actions/objects/object-effect.ts',
        from: "direction === 'undo' ? undefined : fieldValidation",
        to: "direction === 'undo' || fieldValidation === 'Strict' ? undefined : fieldValidation",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/actions/existing-objects.test.ts'] }],
  },
];
