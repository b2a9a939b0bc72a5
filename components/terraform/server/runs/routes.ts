/**
 * The routes under `/runs/v1/<run>/…` (T2.6, T3.3, T3.4, T5.1, T6.5). The protocol is defined in
 * `api/terraform/run-pin.ts`.
 */
import {
  RUNS_PATH,
  type RunPin,
  type RunSnapshot,
  type SlotView,
} from '../../../../api/terraform/run-pin.js';
import { parseArtefactName, readArtefact, storeArtefact } from '../artefacts.js';
import { requirePurpose, requireWorker, type ServerCaller } from '../auth/callers.js';
import type { ServerContext } from '../context.js';
import { readJsonBody } from '../http/bodies.js';
import { RequestRefused } from '../http/refusal.js';
import { jsonResponse, type RouteResponse, type Route, type RouteRequest } from '../http/route.js';
import { recordInventory } from '../inventory/record.js';
import type { WorkspaceRow } from '../../store/rows.js';
import { grantBody, permitBody, pinBody, releaseBody, snapshotBody } from './bodies.js';
import { readRemoteOutputs, readRemoteSecrets } from './remote-outputs.js';
import { decideSlotEnd } from './slot-end.js';
import { mandatoryTaskGates } from '../tasks/pinned-tasks.js';
import { findRunArtefact, findStoredPlan, readPinnedRun, readRunSnapshot, type PinnedRun } from './plans.js';
import { findFormerWorkspace } from '../state/former-workspace.js';
import { describeEarlierRuns, recordReachedCommit } from './earlier-runs.js';
import { readPlanExcerpt } from '../review/plan-text.js';
import { recordKeptVariables } from '../state/kept-variables.js';
import { rememberSecrets } from '../review/secrets.js';

const MAX_PIN_BYTES = 4 * 1024 ** 2;
const MAX_SMALL_BYTES = 256 * 1024;
const FETCHED_ARTEFACTS = ['archive', 'variables'] as const;

/** A request about a pinned run. */
interface RunRequest extends RouteRequest, PinnedRun {
  run: string;
}

export function runRoutes(context: ServerContext): Route[] {
  const { store } = context;
  const { runs, slots } = store;

  const route = (
    method: string,
    path: string,
    handle: (call: RunRequest) => Promise<RouteResponse>,
  ): Route => ({
    method,
    name: `run ${method} ${path.replace(/\/.*/, '')}`,
    pattern: runRoutePattern(path),
    async handle(request) {
      const [run = '', ...parts] = request.parts;
      return handle({ ...request, parts, run, ...(await readPinnedRun(store, run)) });
    },
  });

  return [
    {
      method: 'PUT',
      name: 'run PUT pin',
      pattern: runRoutePattern('pin'),
      handle: (call) => putPin(context, call),
    },
    route('GET', 'pin', ({ caller, pin }) => {
      requireRunReader(caller, pin);
      return Promise.resolve(jsonResponse(pin));
    }),
    route('PUT', 'artefact/([^/]+)', async ({ run, workspace, caller, pin, parts, request }) => {
      // Pools do not fetch inputs. A worker on the main task queue does that, as the workspace's service account.
      requirePurpose(caller, 'worker');
      const name = parseArtefactName(parts[0] ?? '', FETCHED_ARTEFACTS);
      if (
        (await readRunSnapshot(store, pin.run)) !== undefined &&
        (await findRunArtefact(store, run, name)) === undefined
      )
        throw new RequestRefused('OtherDigest', `run ${run} already has a snapshot, which has no ${name}`);
      return jsonResponse(await storeArtefact(store, { run, workspace, name, request }));
    }),
    route('GET', 'artefact/([^/]+)', ({ run, workspace, caller, pin, parts }) => {
      requireRunReader(caller, pin);
      return readArtefact(store, { run, workspace, name: parseArtefactName(parts[0] ?? '') });
    }),
    route('GET', 'remote/([^/]+)', ({ caller, pin, parts }) => {
      requirePurpose(caller, 'worker');
      return readRemoteOutputs(store, pin, parts[0] ?? '');
    }),
    route('GET', 'remote-secrets/([^/]+)', async ({ caller, pin, parts }) => {
      requirePurpose(caller, 'worker');
      return jsonResponse({ secrets: await readRemoteSecrets(store, pin, parts[0] ?? '') });
    }),
    route('GET', 'earlier', async ({ caller, pin }) => {
      requirePurpose(caller, 'worker');
      return jsonResponse(await describeEarlierRuns(store, pin));
    }),
    route('POST', 'snapshot', (call) => postSnapshot(context, call)),
    route('GET', 'snapshot', async ({ run, caller, pin }) => {
      requireRunReader(caller, pin);
      return jsonResponse(await orNotStored(readRunSnapshot(store, run), `run ${run} has no snapshot`));
    }),
    route('GET', 'plan', async ({ run, caller, pin }) => {
      requireRunReader(caller, pin);
      const { digest, facts } = await orNotStored(findStoredPlan(store, run), `run ${run} has no plan`);
      return jsonResponse({ planDigest: digest, plan: facts });
    }),
    route('GET', 'plan-excerpt', async (call) => {
      requirePurpose(call.caller, 'worker');
      return jsonResponse(await readPlanExcerpt(store, call));
    }),
    route('PUT', 'permit', async ({ run, caller, pin, request }) => {
      requirePurpose(caller, 'bridge');
      const permit = await readJsonBody(request, { schema: permitBody, maxBytes: MAX_SMALL_BYTES });
      return jsonResponse(
        await runs.putOnce(run, 'permit', permit, mandatoryTaskGates(pin, ['pre_plan', 'post_plan'])),
      );
    }),
    route('GET', 'permit', async ({ run, caller, pin }) => {
      requireRunReader(caller, pin);
      return jsonResponse(await orNotStored(runs.once(run, 'permit'), `run ${run} has no permit`));
    }),
    route('GET', 'slot', async ({ workspace, caller, pin }) => {
      requireRunReader(caller, pin);
      return jsonResponse(await buildSlotView(context, workspace));
    }),
    route('POST', 'slot', async ({ run, workspace, caller, pin, request }) => {
      requirePurpose(caller, 'worker');
      const { turn } = await readJsonBody(request, { schema: grantBody, maxBytes: MAX_SMALL_BYTES });
      if (pin.type !== 'plan_and_apply')
        throw new RequestRefused('BadRequest', `a ${pin.type} run needs no slot, because it changes nothing`);
      return jsonResponse(
        await buildSlotView(
          context,
          workspace,
          await slots.grant(workspace, { run, turn, reconcile: pin.isReconcile }),
        ),
      );
    }),
    route('POST', 'release', async ({ run, workspace, caller, pin, request }) => {
      requirePurpose(caller, 'worker');
      const { turn } = await readJsonBody(request, { schema: releaseBody, maxBytes: MAX_SMALL_BYTES });
      await recordInventory(context, pin);
      await recordReachedCommit(store, pin);
      await recordKeptVariables(store, pin);
      const row = await slots.release(workspace, { run, turn, decide: decideSlotEnd });
      return jsonResponse(await buildSlotView(context, workspace, row));
    }),
    route('POST', 'finish', async ({ run, caller }) => {
      requirePurpose(caller, 'bridge');
      await runs.finish(run);
      return jsonResponse({});
    }),
  ];
}

/** Builds the pattern for a path under a run. */
export const runRoutePattern = (path: string): RegExp =>
  new RegExp(`^${RUNS_PATH}/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})/${path}$`);

/** @throws RequestRefused `Forbidden` unless the caller is the bridge, a worker or the run's agent pool */
export function requireRunReader(caller: ServerCaller, pin: RunPin): void {
  if (caller.purpose !== 'bridge') requireWorker(caller, pin);
}

export async function orNotStored<T>(found: Promise<T | undefined>, message: string): Promise<T> {
  const value = await found;
  if (value === undefined) throw new RequestRefused('NotStored', message);
  return value;
}

/** @throws RequestRefused unless the bridge has sent a pin of the run in the path */
export async function readPinBody({ caller, parts, request }: RouteRequest): Promise<RunPin> {
  requirePurpose(caller, 'bridge');
  const [run = ''] = parts;
  const pin = await readJsonBody(request, { schema: pinBody, maxBytes: MAX_PIN_BYTES });
  if (pin.run !== run)
    throw new RequestRefused('BadRequest', `the pin belongs to run ${pin.run}, not to ${run}`);
  return pin;
}

async function putPin({ store }: ServerContext, call: RouteRequest): Promise<RouteResponse> {
  const pin = await readPinBody(call);
  const { run, workspace, namespace, workspaceName: name } = pin;
  await store.slots.locate(workspace, { namespace, name });
  return jsonResponse((await store.runs.pin(run, workspace, pin)).pin);
}

/** Records the fetched inputs, the current state and the providers of the last apply. The first snapshot wins. */
async function postSnapshot({ store }: ServerContext, call: RunRequest): Promise<RouteResponse> {
  const { run, workspace, caller, request } = call;
  requirePurpose(caller, 'worker');
  const { archive, variables, commit, commitMessage, notes } = await readJsonBody(request, {
    schema: snapshotBody,
    maxBytes: MAX_SMALL_BYTES,
  });
  const before = await readRunSnapshot(store, run);
  if (before !== undefined) return jsonResponse(before);
  for (const [name, digest] of Object.entries({ archive, variables })) {
    if ((await findRunArtefact(store, run, name))?.digest !== digest)
      throw new RequestRefused('NotStored', `run ${run} has no ${name} with digest ${digest}`);
  }
  await rememberSecrets(store, call.pin);
  const lockFile = await inheritLockFile(store, call);
  const newest = await store.versions.newest(workspace);
  const { lineage = '', serial = 0 } = newest?.facts ?? {};
  const snapshot: RunSnapshot = {
    archive,
    variables,
    lineage,
    serial,
    notes,
    at: new Date().toISOString(),
    ...(lockFile !== undefined && { lockFile }),
    ...(commit !== undefined && { commit }),
    ...(commitMessage !== undefined && { commitMessage }),
  };
  return jsonResponse(await store.runs.putOnce(run, 'snapshot', snapshot));
}

/** Copies the dependency lock file of the last apply into the run. */
async function inheritLockFile(
  store: ServerContext['store'],
  { run, workspace }: Pick<RunRequest, 'run' | 'workspace'>,
): Promise<string | undefined> {
  const { lastApply } = await store.slots.slot(workspace);
  if (lastApply === undefined || lastApply === run) return undefined;
  const row = await findRunArtefact(store, lastApply, 'planLockFile');
  if (row === undefined) return undefined;
  const copy = await store.contents.keep(workspace, store.contents.read(workspace, row));
  return (await store.runs.putArtefact(run, 'lockFile', copy)).digest;
}

/** Describes a workspace's slot and its latest state. */
export async function buildSlotView(
  { store }: Pick<ServerContext, 'store'>,
  workspace: string,
  known?: WorkspaceRow,
): Promise<SlotView> {
  const row = known ?? (await store.slots.slot(workspace));
  const { turn, held, locked } = row;
  const newest = await store.versions.newest(workspace);
  const former = newest === undefined ? await findFormerWorkspace(store, workspace, row) : undefined;
  return {
    turn,
    ...(row.object === undefined && { isUnnamed: true }),
    ...((row.late ?? 0) > (row.final ?? 0) && { late: row.late }),
    ...(former !== undefined && { former }),
    ...(held !== undefined && { held: heldView(held) }),
    ...(locked !== undefined && { locked }),
    ...(newest !== undefined && {
      state: {
        version: newest.n,
        lineage: newest.facts.lineage,
        serial: newest.facts.serial,
        turn: newest.turn,
        resourceCount: newest.resourceCount,
      },
    }),
  };
}

function heldView(held: NonNullable<WorkspaceRow['held']>): SlotView['held'] {
  const { kind, holder, since } = held;
  return { kind, holder, since, ...(held.kind === 'recovery' && { reason: held.reason }) };
}
