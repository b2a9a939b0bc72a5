import type { Mutation } from './mutation.js';

export const TERRAFORM_MUTATIONS: readonly Mutation[] = [
  {
    name: 'tf-fence',
    breaks: 'an operation starts with any nonce',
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
    breaks: 'a run keeps its slot although the turn has changed',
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
    breaks: 'a permit is accepted for any plan',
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
    breaks: 'a body is stored regardless of its declared digest',
    edits: [
      {
        file: 'components/terraform/server/http/bodies.ts',
        from: "if (found !== declared)\n      throw new RequestRefused('DigestMismatch', `the body has digest",
        to: "if (found === '') throw new RequestRefused('DigestMismatch', `the body has digest",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/terraform/server.test.ts'] }],
  },
  {
    name: 'tf-mirror',
    breaks: 'the state is stored only after the engine has exited',
    edits: [
      {
        file: 'shared/terraform/operation/state-mirror.ts',
        from: 'if (last === undefined || last.isStored) return;',
        to: "if (last === undefined || last.isStored || file !== '') return;",
      },
    ],
    guards: [
      { kind: 'tests', files: ['shared/terraform/operation/state-mirror.test.ts'] },
      { kind: 'servers', files: ['test/terraform/apply.test.ts'] },
    ],
  },
  {
    name: 'tf-interrupt',
    breaks: 'a second SIGINT is forwarded to the engine',
    edits: [
      {
        file: 'shared/terraform/operation/interruption.ts',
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
