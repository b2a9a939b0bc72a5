/** Drives workspaces and their runs on the full stack, as a kubectl user would. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun, TerraformRunStatus } from '../../../api/terraform/schema/run.js';
import type { Workspace, WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import { dataPaths } from '../../../local/data/paths.js';
import { servers } from '../../support/servers.js';
import { condition, poll, unique, type Stack } from '../../support/stack.js';
import { iacObjects, type IacObjects } from './iac-objects.js';

/** Workspaces of one namespace. */
export interface WorkspaceHelpers extends IacObjects {
  /** Creates a workspace with autoApply that does not block the deletion of its namespace. @returns its name */
  workspace: (text: string, spec?: Partial<WorkspaceSpec>, name?: string) => Promise<string>;
  /** Creates a run. @returns its name */
  start: (workspace: string, spec?: object) => Promise<string>;
  until: (run: string, predicate: (status: TerraformRunStatus) => boolean) => Promise<TerraformRunStatus>;
  ended: (run: string) => Promise<TerraformRunStatus>;
  /** Waits until the run's Progressing condition has this reason. */
  waitForProgressReason: (run: string, reason: string) => Promise<TerraformRunStatus>;
  untilWorkspace: (name: string, predicate: (workspace: Workspace) => boolean) => Promise<Workspace>;
  /** Waits until the workspace's Ready condition has this reason. */
  waitForReadyReason: (name: string, reason: string) => Promise<Workspace>;
  /** Pid of the runner or the engine of a run's apply. */
  pidOf: (run: string, file: 'runner.lock' | 'engine.json') => Promise<number>;
  /** Waits until the engine of the run's apply reports that it is stopping. */
  interrupted: (run: string) => Promise<unknown>;
  /** Deletes a workspace, and waits until it is gone. */
  remove: (name: string) => Promise<void>;
}

export function createWorkspaceHelpers({
  kube,
  namespace,
}: Pick<Stack, 'kube' | 'namespace'>): WorkspaceHelpers {
  const objects = iacObjects(kube, namespace);
  /** Waits until a file in the directory of the run's apply contains `text`, and returns its content. */
  async function waitForFileText(run: string, file: string, text: string): Promise<string> {
    const uid = (await objects.get('TerraformRun', run))?.metadata.uid ?? '';
    const path = join(dataPaths(servers.dataDir).server.work, 'ops', `${uid}-apply`, file);
    return poll(
      () => readFile(path, 'utf8').catch(() => ''),
      (read) => read.includes(text),
    );
  }
  const self: WorkspaceHelpers = {
    ...objects,
    async workspace(text, spec = {}, name = unique('ws')) {
      await objects.create('Workspace', name, {
        serviceAccountName: 'default',
        driftCheckEnabled: false,
        autoApply: true,
        deletionPolicy: 'Orphan',
        configuration: { files: { 'main.tf': text } },
        ...spec,
      });
      return name;
    },
    async start(workspace, spec = {}) {
      const name = unique('run');
      await objects.create('TerraformRun', name, { workspaceRef: { name: workspace }, ...spec });
      return name;
    },
    until: (run, predicate) =>
      poll(async () => (await objects.get<TerraformRun>('TerraformRun', run))?.status ?? {}, predicate, {
        isFinal: ({ phase }) => isTerminalRunPhase(phase),
      }),
    ended: (run) => self.until(run, ({ phase }) => isTerminalRunPhase(phase)),
    waitForProgressReason: (run, reason) =>
      self.until(run, (status) => condition({ status }, 'Progressing')?.reason === reason),
    untilWorkspace: (name, predicate) =>
      poll(async () => (await objects.get<Workspace>('Workspace', name))!, predicate),
    waitForReadyReason: (name, reason) =>
      self.untilWorkspace(name, (now) => condition(now, 'Ready')?.reason === reason),
    pidOf: async (run, file) => (JSON.parse(await waitForFileText(run, file, 'pid')) as { pid: number }).pid,
    interrupted: (run) => waitForFileText(run, 'out.jsonl', 'Stopping operation'),
    async remove(name) {
      await objects.delete('Workspace', name);
      await poll(
        () => objects.get('Workspace', name),
        (found) => found === undefined,
      );
    },
  };
  return self;
}
