/** Workspaces on the full stack whose repositories are on a local git server, with GitHub's webhooks and statuses. */
import { createHmac } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { WorkspaceSpec } from '../../../api/terraform/schema/workspace.js';
import { createGitRepository } from '../../../demo/git-server.js';
import { reservePort } from '../../../scripts/test-port.js';
import { createAccount } from '../../support/accounts.js';
import { drover } from '../../support/drover.js';
import { pollFor } from '../../support/poll.js';
import { startRecorder } from '../../support/recorder.js';
import { openStack, unique } from '../../support/stack.js';
import { repairStack, restartDeadComponents, stop } from '../../support/stack-processes.js';
import { startGitServer } from './git-server.js';
import { createWorkspaceHelpers } from './workspaces.js';

export const CONSOLE_URL = 'https://console.example.test';
const SECRET = 'secret-of-the-webhook';

export type GitSite = Awaited<ReturnType<typeof openGitSite>>;
export type GitProject = Awaited<ReturnType<typeof createGitProject>>;

/** The worker takes repositories of up to 1 MiB. */
export async function openGitSite(label: string) {
  const folder = await mkdtemp(join(tmpdir(), `drover-${label}-`));
  const [https, host, port] = await Promise.all([startGitServer(folder), startRecorder(), reservePort()]);
  await Promise.all([stop('bridge'), stop('worker')]);
  await restartDeadComponents(
    { DROVER_VCS_WEBHOOK_PORT: String(port) },
    { GIT_SSL_CAINFO: https.caFile, DROVER_CONSOLE_URL: CONSOLE_URL, DROVER_IAC_MAX_REPOSITORY_MIB: '1' },
  );
  const stack = await openStack(label);
  const { kube, namespace } = stack;
  await createAccount(kube, { namespace, name: 'git' }, [
    { apiGroups: [''], resources: ['secrets'], verbs: ['get'] },
  ]);
  await kube.create({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'git', namespace },
    stringData: { secret: SECRET },
  });
  return {
    folder,
    https,
    host,
    stack,
    tf: createWorkspaceHelpers(stack),
    cli: (...args: string[]) => drover('tf', ...args, '-n', namespace),
    async deliver(event: string, payload: object): Promise<number> {
      const body = JSON.stringify(payload);
      const signature = `sha256=${createHmac('sha256', SECRET).update(body).digest('hex')}`;
      const headers = { 'x-github-event': event, 'x-hub-signature-256': signature };
      return (await fetch(`http://127.0.0.1:${port}/vcs/v1/${namespace}`, { method: 'POST', headers, body }))
        .status;
    },
    async close() {
      await stack.close();
      await Promise.all([https.close(), host.close(), repairStack()]);
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Creates a repository and a workspace. With `spec.vcs`, it adds the webhook's settings and waits for the first check. */
export async function createGitProject(
  site: GitSite,
  files: Record<string, string>,
  spec: Partial<WorkspaceSpec> = {},
) {
  const { tf, stack, host } = site;
  const name = unique('infra');
  const url = `${site.https.origin('localhost')}/team/${name}`;
  const local = await createGitRepository(site.folder, `team/${name}`);
  const first = await local.commit(files);
  const key = { name: 'git', key: 'secret' };
  const vcs =
    spec.vcs &&
    ({
      provider: 'github',
      webhookSecretRef: key,
      statusTokenSecretRef: key,
      apiUrl: host.url,
      ...spec.vcs,
    } as const);
  await tf.workspace(
    '',
    { serviceAccountName: 'git', configuration: { git: { url, ref: 'main' } }, ...spec, vcs },
    name,
  );
  const seen = (commit: string) =>
    tf.untilWorkspace(name, ({ status }) => status?.vcs?.commit === commit && !status.vcs.pending?.length);
  if (vcs !== undefined) await seen(first);
  const deliver = (event: string, payload: object) =>
    site.deliver(event, { ...payload, repository: { clone_url: url } });
  const announce = (after: string) => deliver('push', { ref: 'refs/heads/main', after });
  const listRuns = async () => {
    const selection = { namespace: stack.namespace, fieldSelector: `spec.workspaceRef.name=${name}` };
    return (
      await stack.kube.list<TerraformRun>({ apiVersion: TERRAFORM_API, kind: 'TerraformRun' }, selection)
    ).items;
  };
  const runOf = async (commit: string) =>
    (await pollFor('a run', async () => (await listRuns()).find((run) => run.spec.vcs?.commit === commit)))
      .metadata.name;
  return {
    ...local,
    ...{ name, first, seen, deliver, announce, listRuns, runOf },
    apply: async (run = {}) => tf.ended(await tf.start(name, run)),
    /** @returns the run of the push */
    async push(changed: Record<string, string>) {
      const commit = await local.commit(changed);
      await announce(commit);
      return runOf(commit);
    },
    async lock(locked: boolean) {
      await tf.change('Workspace', name, { locked });
      await tf.untilWorkspace(
        name,
        ({ metadata, status }) => status?.observedGeneration === metadata.generation,
      );
    },
    /** Waits until the commit's latest status has this text. */
    statusOf: (commit: string, text: string) =>
      pollFor(`the status "${text}"`, () => {
        const { body = '' } = host.of(`/repos/team/${name}/statuses/${commit}`).at(-1) ?? {};
        return body.includes(text) && (JSON.parse(body) as Record<string, string>);
      }),
  };
}
