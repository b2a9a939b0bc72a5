import type { Mutation } from './mutation.js';

/** Promises of Terraform runs. */
export const OF_TERRAFORM: readonly Mutation[] = [
  {
    name: 'tf-fence',
    breaks: 'an operation begins with whatever nonce comes',
    edits: [
      {
        file: 'components/terraform/store/operations.ts',
        from: 'if (nonce !== undefined && nonce !== begin.nonce)',
        to: "if (nonce === '' && nonce !== begin.nonce)",
      },
    ],
    guards: [{ kind: 'tests', files: ['components/terraform/store/files/file-backend.test.ts'] }],
  },
  {
    name: 'tf-turn',
    breaks: 'a run keeps its slot although the turn is another one',
    edits: [
      {
        file: 'components/terraform/store/slots.ts',
        from: 'held.holder === operation.run && operation.turn === turn;',
        to: "held.holder === operation.run && (operation.turn === turn || operation.run !== '');",
      },
    ],
    guards: [
      { kind: 'tests', files: ['components/terraform/store/files/file-backend.test.ts'] },
      { kind: 'servers', files: ['test/terraform/apply.test.ts'] },
    ],
  },
  {
    name: 'tf-permit',
    breaks: 'a permit counts for any plan',
    edits: [
      {
        file: 'components/terraform/store/operations.ts',
        from: 'if (begin.planDigest === undefined || permit.planDigest !== begin.planDigest)',
        to: "if (permit.planDigest === '')",
      },
    ],
    guards: [
      { kind: 'tests', files: ['components/terraform/store/files/file-backend.test.ts'] },
      { kind: 'servers', files: ['test/terraform/server.test.ts'] },
    ],
  },
  {
    name: 'tf-digest',
    breaks: 'bytes are stored whatever digest was said',
    edits: [
      {
        file: 'components/terraform/server/http/bodies.ts',
        from: "if (found !== said) throw new Refusal('DigestMismatch', `the body has digest",
        to: "if (found === '') throw new Refusal('DigestMismatch', `the body has digest",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/terraform/server.test.ts'] }],
  },
  {
    name: 'tf-mirror',
    breaks: 'the state is stored only when the engine has ended',
    edits: [
      {
        file: 'components/terraform/runner/state-mirror.ts',
        from: 'if (last === undefined || last.isStored) return;',
        to: "if (last === undefined || last.isStored || file !== '') return;",
      },
    ],
    guards: [
      { kind: 'tests', files: ['components/terraform/runner/state-mirror.test.ts'] },
      { kind: 'servers', files: ['test/terraform/apply.test.ts'] },
    ],
  },
  {
    name: 'tf-interrupt',
    breaks: 'a second SIGINT is let through to the engine',
    edits: [
      {
        file: 'components/terraform/runner/interruption.ts',
        from: 'if (cause !== undefined) return;',
        to: "if (first.reason === '') return;",
      },
      {
        file: 'components/terraform/runner/engine-process.ts',
        from: 'if (interruption.cause() !== undefined && interruptedAt === undefined) {',
        to: 'if (interruption.cause() !== undefined) {',
      },
    ],
    guards: [{ kind: 'tests', files: ['components/terraform/runner/engine-process.test.ts'] }],
  },
];
