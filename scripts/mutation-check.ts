/**
 * Breaks one promise at a time in a copy of the source, and looks whether something notices: `npm run mutation-check`.
 * `npm run mutation-check -- NAME…` breaks only those. Ends with 1 when a break goes unnoticed.
 */
import { execFileSync, spawn } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** A promise, how it is broken, and who has to notice. */
interface Mutation {
  name: string;
  breaks: string;
  /** One for each place that keeps the promise: breaking one must not leave another to keep it. */
  edits: readonly Edit[];
  guards: readonly Guard[];
}

interface Edit {
  file: string;
  /** Must stand in the file exactly once. */
  from: string;
  to: string;
}

/** Fails when it notices. */
type Guard =
  | { kind: 'tests'; files: readonly string[] }
  /** Tests on the real servers. */
  | { kind: 'servers'; files: readonly string[] }
  /** The fault harness, with these arguments. */
  | { kind: 'faults'; args: readonly string[] };

/** A break of migrations, which the chosen schedules have to notice. */
const ofMigrations = (name: string, breaks: string, edit: Edit): Mutation => ({
  name,
  breaks,
  edits: [edit],
  guards: [{ kind: 'tests', files: ['test/fuzz/migration/stages.test.ts'] }],
});

const MUTATIONS: readonly Mutation[] = [
  ofMigrations('flip', 'a cluster is flipped unprepared', {
    file: 'hub-agent/source/cluster.ts',
    from: 'if (missing === undefined) await',
    to: 'await',
  }),
  ofMigrations('revoke', 'the credential goes before its clusters are secured', {
    file: 'workflows/migration/shared-objects.ts',
    from: 'dependants.size > 0',
    to: 'dependants.size < 0',
  }),
  ofMigrations('old-proof', 'a proof of any age deletes a cluster', {
    file: 'hub-agent/source/steps.ts',
    from: 'AGE_MS = 30_000',
    to: 'AGE_MS = Infinity',
  }),
  ofMigrations('late-write', 'a write passes a later mark', {
    file: 'hub-agent/fence.ts',
    from: 'write) <= 0',
    to: 'write) <= 99',
  }),
  ofMigrations('late-arrival', 'nobody looks again after a refusal', {
    file: 'hub-agent/target/copy.ts',
    from: 'hasArrived((await welcome(context, name)).work)',
    to: 'false',
  }),
  {
    name: 'idempotency',
    breaks: 'every process sends keys of its own',
    edits: [
      {
        file: 'activities/core/prepare.ts',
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
        file: 'activities/core/series.ts',
        from: 'return (progress.clearTo ?? 0) >= attempt - 1;',
        to: 'return (progress.clearTo ?? 0) >= 0;',
      },
    ],
    guards: [
      { kind: 'tests', files: ['activities/core/attempt.test.ts'] },
      { kind: 'faults', args: ['--only', 'effect-http×worker', '--faults', '2', '--seconds', '240'] },
    ],
  },
  {
    name: 'adoption',
    breaks: 'what an attempt has made is not known to the next',
    edits: [
      {
        file: 'activities/core/marks.ts',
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
        files: ['activities/actions/http/http.test.ts', 'activities/actions/notify/notify.test.ts'],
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
      { kind: 'tests', files: ['activities/core/attempt.test.ts', 'activities/core/identity.test.ts'] },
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
      { kind: 'tests', files: ['test/fuzz/seals.test.ts', 'activities/core/vouching.test.ts'] },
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
    guards: [{ kind: 'tests', files: ['test/fuzz/seals.test.ts', 'activities/core/vouching.test.ts'] }],
  },
  {
    name: 'pods-gone',
    breaks: 'a Job that was deleted counts as ended while its pods run',
    edits: [
      {
        file: 'activities/actions/job/job-pods.ts',
        from: 'const pods = found.filter(isLive);',
        to: 'const pods = found.filter((pod) => isLive(pod) && pod.metadata.deletionTimestamp === undefined);',
      },
    ],
    guards: [{ kind: 'tests', files: ['activities/actions/job/job-pods.test.ts'] }],
  },
  {
    name: 'field-manager',
    breaks: 'all actions write under one field manager, so that one takes back what another has set',
    edits: [
      {
        file: 'activities/core/prepare.ts',
        from: 'return fieldManager({ planName: task.run.plan.name, actionName: body.action.name, digest });',
        to: 'return digest === "none" ? fieldManager({ planName: "", actionName: "", digest }) : FIELD_MANAGER;',
      },
    ],
    guards: [{ kind: 'servers', files: ['test/field/objects.test.ts'] }],
  },
  {
    name: 'strict-validation',
    breaks: 'fields that a kind does not have are dropped without a word',
    edits: [
      {
        file: 'activities/actions/objects/object-effect.ts',
        from: "direction === 'undo' ? undefined : fieldValidation",
        to: "direction === 'undo' || fieldValidation === 'Strict' ? undefined : fieldValidation",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/field/objects.test.ts'] }],
  },
  {
    name: 'tf-fence',
    breaks: 'an operation begins with whatever nonce comes',
    edits: [
      {
        file: 'store/operations.ts',
        from: 'if (nonce !== undefined && nonce !== begin.nonce)',
        to: "if (nonce === '' && nonce !== begin.nonce)",
      },
    ],
    guards: [{ kind: 'tests', files: ['store/files/file-backend.test.ts'] }],
  },
  {
    name: 'tf-turn',
    breaks: 'a run keeps its slot although the turn is another one',
    edits: [
      {
        file: 'store/slots.ts',
        from: 'held.holder === operation.run && operation.turn === turn;',
        to: "held.holder === operation.run && (operation.turn === turn || operation.run !== '');",
      },
    ],
    guards: [
      { kind: 'tests', files: ['store/files/file-backend.test.ts'] },
      { kind: 'servers', files: ['test/terraform/apply.test.ts'] },
    ],
  },
  {
    name: 'tf-permit',
    breaks: 'a permit counts for any plan',
    edits: [
      {
        file: 'store/operations.ts',
        from: 'if (begin.planDigest === undefined || permit.planDigest !== begin.planDigest)',
        to: "if (permit.planDigest === '')",
      },
    ],
    guards: [
      { kind: 'tests', files: ['store/files/file-backend.test.ts'] },
      { kind: 'servers', files: ['test/terraform/server.test.ts'] },
    ],
  },
  {
    name: 'tf-digest',
    breaks: 'bytes are stored whatever digest was said',
    edits: [
      {
        file: 'server/http/bodies.ts',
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
        file: 'runner/state-mirror.ts',
        from: 'if (last === undefined || last.isStored) return;',
        to: "if (last === undefined || last.isStored || file !== '') return;",
      },
    ],
    guards: [
      { kind: 'tests', files: ['runner/state-mirror.test.ts'] },
      { kind: 'servers', files: ['test/terraform/apply.test.ts'] },
    ],
  },
  {
    name: 'flow-round',
    breaks: 'an attempt without an answer is followed by another key',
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
    breaks: 'a start-over draws its plan again',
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
    breaks: 'a standby is promoted while the primary is silent',
    edits: [
      {
        file: 'operators/oceanbase/operation/switch-table.ts',
        from: "primary === 'STANDBY' ? 'promote' : 'wait'",
        to: "'promote'",
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/task-flow/switchover.test.ts'] }],
  },
  {
    name: 'flow-sent',
    breaks: 'a statement without an answer is taken for not sent',
    edits: [
      {
        file: 'operators/oceanbase/operation/switchover.ts',
        from: '{ ...notes.sent, ...doubt }',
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
    guards: [{ kind: 'servers', files: ['test/task-flow/kit.test.ts'] }],
  },
  {
    name: 'flow-epoch',
    breaks: 'a workflow of any epoch may act',
    edits: [
      {
        file: 'operator/guard.ts',
        from: 'recorded?.workflowId !== caller.workflowId',
        to: 'recorded === undefined',
      },
    ],
    guards: [{ kind: 'servers', files: ['test/task-flow/kit.test.ts'] }],
  },
  {
    name: 'flow-run',
    breaks: 'any run under the recorded workflow id may act',
    edits: [
      { file: 'operator/guard.ts', from: 'recorded.firstRunId === caller.runId', to: "caller.runId !== ''" },
    ],
    guards: [{ kind: 'servers', files: ['test/task-flow/kit.test.ts'] }],
  },
  {
    name: 'tf-interrupt',
    breaks: 'a second SIGINT is let through to the engine',
    edits: [
      {
        file: 'runner/interruption.ts',
        from: 'if (cause !== undefined) return;',
        to: "if (first.reason === '') return;",
      },
      {
        file: 'runner/engine-process.ts',
        from: 'if (interruption.cause() !== undefined && interruptedAt === undefined) {',
        to: 'if (interruption.cause() !== undefined) {',
      },
    ],
    guards: [{ kind: 'tests', files: ['runner/engine-process.test.ts'] }],
  },
  {
    name: 'pl-token',
    breaks: 'a manifest is overwritten with an older token',
    edits: [
      {
        file: 'activities/placement/works.ts',
        from: "> 0) return { kind: 'Superseded', token: there };\n  return undefined;",
        to: "> 1e9) return { kind: 'Superseded', token: there };\n  return undefined;",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/placement/authority.test.ts'] }],
  },
  {
    name: 'pl-decision',
    breaks: 'a decision is overwritten with an older token',
    edits: [
      {
        file: 'activities/placement/decision.ts',
        from: 'compareTokens(current, token) > 0',
        to: 'compareTokens(current, token) > 1e9',
      },
    ],
    guards: [{ kind: 'servers', files: ['test/placement/authority.test.ts'] }],
  },
  {
    name: 'pl-fresh',
    breaks: 'an old view is taken for a fresh answer',
    edits: [
      {
        file: 'activities/placement/cluster-answer.ts',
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
        file: 'workflows/placement/checks.ts',
        from: 'isOurs && isReady(answerOf(context.obs, target))',
        to: 'isOurs',
      },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/placement'] }],
  },
  {
    name: 'pl-flag',
    breaks: 'the decision is cleared before home shows the flag of the final sync',
    edits: [
      { file: 'workflows/placement/steps.ts', from: "proof: 'homeIsPrepared'", to: "proof: 'nothing'" },
      { file: 'workflows/placement/steps.ts', from: "    gate: 'bothStillThere',\n", to: '' },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/placement'] }],
  },
  {
    name: 'pl-repromote',
    breaks: 'a cluster is promoted before home is proven Secondary',
    edits: [
      { file: 'workflows/placement/steps.ts', from: "proof: 'homeIsSecondary'", to: "proof: 'nothing'" },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/placement'] }],
  },
  {
    name: 'pl-retained',
    breaks: 'the retained decision goes although the target is not Ready now',
    edits: [
      { file: 'workflows/placement/checks.ts', from: 'isReady(target) && isPrimary(target)', to: 'true' },
    ],
    guards: [{ kind: 'tests', files: ['test/fuzz/placement'] }],
  },
];

/** A copy of all that is versioned or about to be. */
function copySource(): string {
  const root = mkdtempSync(join(tmpdir(), 'drover-mutation-'));
  const files = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], {
    encoding: 'utf8',
  });
  for (const file of files.split('\n').filter((name) => name !== '')) {
    mkdirSync(join(root, dirname(file)), { recursive: true });
    cpSync(file, join(root, file));
  }
  symlinkSync(join(process.cwd(), 'node_modules'), join(root, 'node_modules'));
  return root;
}

/** Applies a mutation, and gives back by which it is undone. */
function mutate(root: string, { name, edits }: Mutation): () => void {
  const originals = new Map<string, string>();
  for (const { file, from, to } of edits) {
    const path = join(root, file);
    const source = readFileSync(path, 'utf8');
    if (!originals.has(path)) originals.set(path, source);
    if (source.split(from).length !== 2) {
      throw new Error(
        `mutation "${name}": ${file} does not have exactly one ${JSON.stringify(from)}; bring scripts/mutation-check.ts up to date`,
      );
    }
    writeFileSync(
      path,
      source.replace(from, () => to),
    );
  }
  return () => {
    for (const [path, source] of originals) writeFileSync(path, source);
  };
}

/** Runs a program; resolves to its exit code. */
function run(root: string, program: string, args: readonly string[]): Promise<number> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { cwd: root, stdio: ['ignore', 'inherit', 'inherit'] });
    child.once('error', reject);
    child.once('exit', (code) => {
      resolve(code ?? 1);
    });
  });
}

const bin = (name: string): string => join('node_modules', '.bin', name);

async function build(root: string): Promise<void> {
  if ((await run(root, bin('tsc'), ['-p', 'tsconfig.build.json'])) !== 0) {
    throw new Error('the broken source does not compile: a mutation must change what it does only');
  }
  if ((await run(root, process.execPath, ['dist/scripts/bundle.js'])) !== 0) throw new Error('no bundle');
}

async function notices(root: string, guard: Guard): Promise<boolean> {
  switch (guard.kind) {
    case 'tests':
      return (await run(root, bin('vitest'), ['run', '--bail', '1', ...guard.files])) !== 0;
    case 'servers':
      await build(root);
      return (
        (await run(root, bin('vitest'), [
          'run',
          '--config',
          'vitest.integration.config.ts',
          ...guard.files,
        ])) !== 0
      );
    case 'faults': {
      await build(root);
      if ((await run(root, bin('tsc'), ['-p', 'tsconfig.faults.json'])) !== 0) throw new Error('no harness');
      return (await run(root, process.execPath, ['dist/test/faults/main.js', ...guard.args])) === 1;
    }
  }
}

const wanted = process.argv.slice(2);
const unknown = wanted.filter((name) => !MUTATIONS.some((mutation) => mutation.name === name));
if (unknown.length > 0) {
  console.error(
    `no mutation "${unknown.join('", "')}"; there are: ${MUTATIONS.map(({ name }) => name).join(', ')}`,
  );
  process.exit(2);
}

const root = copySource();
const lines: string[] = [];
let survived = 0;
try {
  for (const mutation of MUTATIONS.filter(({ name }) => wanted.length === 0 || wanted.includes(name))) {
    const restore = mutate(root, mutation);
    for (const guard of mutation.guards) {
      const who = guard.kind === 'faults' ? `faults ${guard.args.join(' ')}` : guard.files.join(', ');
      console.log(`\n── ${mutation.name}: ${mutation.breaks}; looked for by ${who}`);
      const noticed = await notices(root, guard);
      if (!noticed) survived += 1;
      lines.push(`${noticed ? 'noticed     ' : 'NOT NOTICED '} ${mutation.name.padEnd(14)} by ${who}`);
    }
    restore();
  }
} finally {
  rmSync(root, { recursive: true, force: true });
}
console.log(`\n${lines.join('\n')}\n\n${survived} not noticed`);
process.exit(survived === 0 ? 0 : 1);
