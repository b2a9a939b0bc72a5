/** A stack whose worker has both real engines and the real providers, for the tests of reviews and inventories. */
import { expect } from 'vitest';
import type { TerraformRunStatus } from '../../api/terraform/schema/run.js';
import { drover } from '../support/drover.js';
import { type CliResult } from '../support/drover-in.js';
import { openStack, type Stack } from '../support/stack.js';
import { restartDeadComponents, stop } from '../support/stack-processes.js';
import { ensureRealProviders } from './support/real-providers.js';
import { createWorkspaceHelpers, type WorkspaceHelpers } from './support/workspaces.js';

export interface ReviewEnv extends WorkspaceHelpers {
  stack: Stack;
  /** Runs `drover tf` in the test's namespace. */
  tf: (...args: string[]) => Promise<CliResult>;
  /** Like `tf`, but expects success. @returns the standard output */
  out: (...args: string[]) => Promise<string>;
  /** Starts a run and expects it to be applied. */
  apply: (workspace: string, spec?: object) => Promise<TerraformRunStatus & { name: string }>;
  /** Starts a run and waits until it needs approval. @returns its name */
  plan: (workspace: string, spec?: object) => Promise<string>;
  createSecret: (name: string, stringData: Record<string, string>) => Promise<unknown>;
  createAccount: (name: string, rule: object) => Promise<void>;
}

const RBAC = 'rbac.authorization.k8s.io';

/** The ServiceAccount `infra` may read the Secrets of the namespace. */
export async function openReviewEnv(prefix: string): Promise<ReviewEnv> {
  const { workerEnv } = await ensureRealProviders();
  await stop('worker');
  await restartDeadComponents({}, workerEnv);
  const stack = await openStack(prefix);
  const { namespace } = stack;
  const helpers = createWorkspaceHelpers(stack);
  const env: ReviewEnv = {
    ...helpers,
    stack,
    tf: (...args) => drover('tf', ...args, '-n', namespace),
    async out(...args) {
      const { code, out, err } = await env.tf(...args);
      expect(code, `tf ${args.join(' ')}: ${err}`).toBe(0);
      return out;
    },
    async apply(workspace, spec) {
      const name = await helpers.start(workspace, spec);
      const status = await helpers.ended(name);
      expect(status.phase, status.message).toBe('applied');
      return { ...status, name };
    },
    async plan(workspace, spec) {
      const name = await helpers.start(workspace, { autoApply: false, ...spec });
      const status = await helpers.until(
        name,
        ({ phase = 'pending' }) => !['pending', 'running'].includes(phase),
      );
      expect(status.phase, status.message).toBe('apply_pending');
      return name;
    },
    createSecret: (name, stringData) =>
      stack.create({ apiVersion: 'v1', kind: 'Secret', metadata: { name, namespace }, stringData }),
    async createAccount(name, rule) {
      const metadata = { name, namespace };
      await stack.create({ apiVersion: 'v1', kind: 'ServiceAccount', metadata });
      await stack.create({ apiVersion: `${RBAC}/v1`, kind: 'Role', metadata, rules: [rule] });
      await stack.create({
        apiVersion: `${RBAC}/v1`,
        kind: 'RoleBinding',
        metadata,
        roleRef: { apiGroup: RBAC, kind: 'Role', name },
        subjects: [{ kind: 'ServiceAccount', ...metadata }],
      });
    },
  };
  await env.createAccount('infra', { apiGroups: [''], resources: ['secrets'], verbs: ['get'] });
  return env;
}

/** Builds the `variables` of a run or workspace. */
export const variablesOf = (values: Record<string, string | number | boolean>, sensitive = false) =>
  Object.entries(values).map(([key, value]) => ({ key, value: String(value), sensitive }));
