/** The routes with which users review runs (T30). The protocol is defined in `api/terraform/review.ts`. */
import type { RunTaskOutcomes, TaskOutcome, WorkspaceOutputs } from '../../../../api/terraform/review.js';
import { readStateOutputs } from '../../../../api/terraform/state/outputs.js';
import type { StateStore } from '../../store/state-store.js';
import type { ReviewUser } from '../auth/callers.js';
import { createLogReviewer, requireLogReader, requireWorkspaceUser } from '../auth/users.js';
import type { ServerContext } from '../context.js';
import { RequestRefused } from '../http/refusal.js';
import { jsonResponse, type Route, type RouteResponse } from '../http/route.js';
import { readJsonContent } from '../json-contents.js';
import { readPinnedRun } from '../runs/plans.js';
import { runRoutePattern } from '../runs/routes.js';
import { createWorkspaceRouter } from '../state/workspace-route.js';
import { readPlanText } from './plan-text.js';
import { areSecretsUnknown, readSecretLists } from './secrets.js';

interface RunOfWorkspace {
  run: string;
  workspace: string;
}

export function reviewRoutes(context: ServerContext): Route[] {
  const { store, reviewUser } = context;

  const logReaderRoute = (
    path: string,
    review: ReviewUser,
    read: (store: StateStore, of: RunOfWorkspace) => Promise<RouteResponse>,
  ): Route => ({
    method: 'GET',
    name: `run GET ${path}`,
    pattern: runRoutePattern(path),
    async handle({ caller, parts: [run = ''] }) {
      const { pin, workspace } = await readPinnedRun(store, run);
      await requireLogReader(review, caller, pin);
      return read(store, { run, workspace });
    },
  });

  return [
    logReaderRoute('plan-text', createLogReviewer(context), readPlanText),
    logReaderRoute('task-outcomes', reviewUser, readTaskOutcomes),
    createWorkspaceRouter(context)('GET', 'outputs', async (call) => {
      await requireWorkspaceUser(context, call, { verb: 'get', subresource: 'outputs' });
      const { workspace } = call;
      const newest = await store.versions.newest(workspace);
      if (newest === undefined) throw new RequestRefused('NotStored', 'the workspace has no state');
      const outputs = await readStateOutputs(
        store.versions.read(workspace, newest),
        await readSecretLists(store, workspace),
      );
      if (await areSecretsUnknown(store, workspace))
        return jsonResponse({
          outputs: outputs.map((one) => ('json' in one ? { name: one.name, withheld: 'NotChecked' } : one)),
        } satisfies WorkspaceOutputs);
      return jsonResponse({ outputs } satisfies WorkspaceOutputs);
    }),
  ];
}

/** An outcome as the callback handler stores it. */
interface StoredOutcome {
  'outcome-id': string;
  description: string;
  url?: string | null;
  tags?: Record<string, { label: string }[]> | null;
}

async function readTaskOutcomes(
  store: StateStore,
  { run, workspace }: RunOfWorkspace,
): Promise<RouteResponse> {
  const tasks: RunTaskOutcomes['tasks'] = [];
  for (const { task, stage, outcomes } of await store.tasks.ofRun(run)) {
    if (outcomes === undefined) continue;
    const stored = await readJsonContent<StoredOutcome[]>(store.contents, workspace, outcomes);
    tasks.push({ name: task, stage, outcomes: stored.map(toTaskOutcome) });
  }
  return jsonResponse({ tasks } satisfies RunTaskOutcomes);
}

const toTaskOutcome = ({ 'outcome-id': id, description, url, tags }: StoredOutcome): TaskOutcome => ({
  id,
  description,
  ...(typeof url === 'string' && url !== '' && { url }),
  tags: Object.entries(tags ?? {}).flatMap(([name, labels]) =>
    labels.map(({ label }) => `${name}: ${label}`),
  ),
});
