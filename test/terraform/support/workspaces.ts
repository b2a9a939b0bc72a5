/** Drives workspaces and their runs on the full stack, as a kubectl user would. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isEnd } from '../../../api/terraform/run-ends.js';
import type { TerraformRun, TerraformRunStatus } from '../../../api/terraform/schema/run.js';
import type { Workspace, WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import { dataPaths } from '../../../local/paths.js';
import { servers } from '../../support/servers.js';
import { condition, poll, unique, type Stack } from '../../support/stack.js';
import { iacObjects, type IacObjects } from './iac-objects.js';

/** Workspaces of one namespace. */
export interface Workspaces extends IacObjects {
  /** Creates a workspace with autoApply that does not block the deletion of its namespace. @returns its name */
  workspace: (text: string, spec?: Partial<WorkspaceSpec>, name?: string) => Promise<string>;
  /** Creates a run. @returns its name */
  start: (workspace: string, spec?: object) => Promise<string>;
  until: (run: string, what: (status: TerraformRunStatus) => boolean) => Promise<TerraformRunStatus>;
  ended: (run: string) => Promise<TerraformRunStatus>;
  /** Waits until the run's Progressing condition has this reason. */
  waitsFor: (run: string, reason: string) => Promise<TerraformRunStatus>;
  untilWorkspace: (name: string, what: (workspace: Workspace) => boolean) => Promise<Workspace>;
  /** Waits until the workspace's Ready condition has this reason. */
  says: (name: string, reason: string) => Promise<Workspace>;
  /** Pid of the runner or the engine of a run's apply. */
  pidOf: (run: string, file: 'runner.lock' | 'engine.json') => Promise<number>;
  /** Waits until the engine of the run's apply reports that it is stopping. */
  interrupted: (run: string) => Promise<unknown>;
  /** Deletes a workspace, and waits until it is gone. */
  remove: (name: string) => Promise<void>;
}

export function workspacesOf({ kube, namespace }: Pick<Stack, 'kube' | 'namespace'>): Workspaces {
  const objects = iacObjects(kube, namespace);
  /** Waits until a file in the directory of the run's apply contains `text`, and returns its content. */
  async function written(run: string, file: string, text: string): Promise<string> {
    const uid = (await objects.get('TerraformRun', run))?.metadata.uid ?? '';
    const path = join(dataPaths(servers.dataDir).server.work, 'ops', `${uid}-apply`, file);
    return poll(
      () => readFile(path, 'utf8').catch(() => ''),
      (read) => read.includes(text),
    );
  }
  const self: Workspaces = {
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
    until: (run, what) =>
      poll(async () => (await objects.get<TerraformRun>('TerraformRun', run))?.status ?? {}, what),
    ended: (run) => self.until(run, ({ phase }) => isEnd(phase)),
    waitsFor: (run, reason) =>
      self.until(run, (status) => condition({ status }, 'Progressing')?.reason === reason),
    untilWorkspace: (name, what) =>
      poll(async () => (await objects.get<Workspace>('Workspace', name))!, what),
    says: (name, reason) => self.untilWorkspace(name, (now) => condition(now, 'Ready')?.reason === reason),
    pidOf: async (run, file) => (JSON.parse(await written(run, file, 'pid')) as { pid: number }).pid,
    interrupted: (run) => written(run, 'out.jsonl', 'Stopping operation'),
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
