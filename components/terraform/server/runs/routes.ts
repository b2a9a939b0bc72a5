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
import { artefactName, readArtefact, storeArtefact } from '../artefacts.js';
import { allow, allowWorker, type Caller } from '../auth/callers.js';
import type { ServerContext } from '../context.js';
import { readJson } from '../http/bodies.js';
import { Refusal } from '../http/refusal.js';
import { json, type Answer, type Route, type RouteRequest } from '../http/route.js';
import type { WorkspaceRow } from '../../store/rows.js';
import { grantBody, permitBody, pinBody, releaseBody, snapshotBody } from './bodies.js';
import { remoteOutputs } from './remote-outputs.js';
import { slotEnd } from './slot-end.js';
import { gatesOf } from '../tasks/pinned-tasks.js';
import { artefactOf, madePlan, pinnedRun, snapshotOf, type PinnedRun } from './plans.js';
import { formerOf } from '../state/former.js';

const MAX_PIN_BYTES = 4 * 1024 ** 2;
const MAX_SMALL_BYTES = 256 * 1024;
const FETCHED = ['archive', 'variables'] as const;

/** A request about a pinned run. */
interface Asked extends RouteRequest, PinnedRun {
  run: string;
}

export function runRoutes(context: ServerContext): Route[] {
  const { store } = context;
  const { runs, slots } = store;

  const route = (method: string, path: string, handle: (asked: Asked) => Promise<Answer>): Route => ({
    method,
    name: `run ${method} ${path.replace(/\/.*/, '')}`,
    pattern: patternOf(path),
    async handle(request) {
      const [run = '', ...parts] = request.parts;
      return handle({ ...request, parts, run, ...(await pinnedRun(store, run)) });
    },
  });

  return [
    {
      method: 'PUT',
      name: 'run PUT pin',
      pattern: patternOf('pin'),
      handle: (asked) => putPin(context, asked),
    },
    route('GET', 'pin', ({ caller, pin }) => {
      allowReader(caller, pin);
      return Promise.resolve(json(pin));
    }),
    route('PUT', 'artefact/([^/]+)', async ({ run, workspace, caller, pin, parts, request }) => {
      // Pools do not fetch inputs. A worker on the main task queue does that, as the workspace's service account.
      allow(caller, 'worker');
      const name = artefactName(parts[0] ?? '', FETCHED);
      if (
        (await snapshotOf(store, pin.run)) !== undefined &&
        (await artefactOf(store, run, name)) === undefined
      )
        throw new Refusal('OtherDigest', `run ${run} already has a snapshot, which has no ${name}`);
      return json(await storeArtefact(store, { run, workspace, name, request }));
    }),
    route('GET', 'artefact/([^/]+)', ({ run, workspace, caller, pin, parts }) => {
      allowReader(caller, pin);
      return readArtefact(store, { run, workspace, name: artefactName(parts[0] ?? '') });
    }),
    route('GET', 'remote/([^/]+)', ({ caller, pin, parts }) => {
      allow(caller, 'worker');
      return remoteOutputs(store, pin, parts[0] ?? '');
    }),
    route('POST', 'snapshot', (asked) => postSnapshot(context, asked)),
    route('GET', 'snapshot', async ({ run, caller, pin }) => {
      allowReader(caller, pin);
      return json(await orNotStored(snapshotOf(store, run), `run ${run} has no snapshot`));
    }),
    route('GET', 'plan', async ({ run, caller, pin }) => {
      allowReader(caller, pin);
      const { digest, facts } = await orNotStored(madePlan(store, run), `run ${run} has no plan`);
      return json({ planDigest: digest, plan: facts });
    }),
    route('PUT', 'permit', async ({ run, caller, pin, request }) => {
      allow(caller, 'bridge');
      const permit = await readJson(request, { schema: permitBody, maxBytes: MAX_SMALL_BYTES });
      return json(await runs.putOnce(run, 'permit', permit, gatesOf(pin, ['pre_plan', 'post_plan'])));
    }),
    route('GET', 'permit', async ({ run, caller, pin }) => {
      allowReader(caller, pin);
      return json(await orNotStored(runs.once(run, 'permit'), `run ${run} has no permit`));
    }),
    route('GET', 'slot', async ({ workspace, caller, pin }) => {
      allowReader(caller, pin);
      return json(await slotView(context, workspace));
    }),
    route('POST', 'slot', async ({ run, workspace, caller, pin, request }) => {
      allow(caller, 'worker');
      const { turn } = await readJson(request, { schema: grantBody, maxBytes: MAX_SMALL_BYTES });
      if (pin.type !== 'plan_and_apply')
        throw new Refusal('BadRequest', `a ${pin.type} run needs no slot, because it changes nothing`);
      return json(
        await slotView(
          context,
          workspace,
          await slots.grant(workspace, { run, turn, reconcile: pin.isReconcile }),
        ),
      );
    }),
    route('POST', 'release', async ({ run, workspace, caller, request }) => {
      allow(caller, 'worker');
      const { turn } = await readJson(request, { schema: releaseBody, maxBytes: MAX_SMALL_BYTES });
      const row = await slots.release(workspace, { run, turn, judge: slotEnd });
      return json(await slotView(context, workspace, row));
    }),
    route('POST', 'finish', async ({ run, caller }) => {
      allow(caller, 'bridge');
      await runs.finish(run);
      return json({});
    }),
  ];
}

/** Builds the pattern for a path under a run. */
export const patternOf = (path: string): RegExp =>
  new RegExp(`^${RUNS_PATH}/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})/${path}$`);

/** @throws RequestRefused `Forbidden` unless the caller is the bridge, a worker or the run's agent pool */
export function allowReader(caller: Caller, pin: RunPin): void {
  if (caller.purpose !== 'bridge') allowWorker(caller, pin);
}

async function orNotStored<T>(found: Promise<T | undefined>, message: string): Promise<T> {
  const value = await found;
  if (value === undefined) throw new Refusal('NotStored', message);
  return value;
}

async function putPin({ store }: ServerContext, { caller, parts, request }: RouteRequest): Promise<Answer> {
  allow(caller, 'bridge');
  const [run = ''] = parts;
  const pin = await readJson(request, { schema: pinBody, maxBytes: MAX_PIN_BYTES });
  if (pin.run !== run) throw new Refusal('BadRequest', `the pin belongs to run ${pin.run}, not to ${run}`);
  const { workspace, namespace, workspaceName: name } = pin;
  await store.slots.locate(workspace, { namespace, name });
  return json((await store.runs.pin(run, workspace, pin)).pin);
}

/** Records the fetched inputs, the current state and the providers of the last apply. The first snapshot wins. */
async function postSnapshot({ store }: ServerContext, asked: Asked): Promise<Answer> {
  const { run, workspace, caller, request } = asked;
  allow(caller, 'worker');
  const { archive, variables, commit } = await readJson(request, {
    schema: snapshotBody,
    maxBytes: MAX_SMALL_BYTES,
  });
  const before = await snapshotOf(store, run);
  if (before !== undefined) return json(before);
  for (const [name, digest] of Object.entries({ archive, variables })) {
    if ((await artefactOf(store, run, name))?.digest !== digest)
      throw new Refusal('NotStored', `run ${run} has no ${name} with digest ${digest}`);
  }
  const lockFile = await takeLockFile(store, asked);
  const newest = await store.versions.newest(workspace);
  const { lineage = '', serial = 0 } = newest?.facts ?? {};
  const snapshot: RunSnapshot = {
    archive,
    variables,
    lineage,
    serial,
    at: new Date().toISOString(),
    ...(lockFile !== undefined && { lockFile }),
    ...(commit !== undefined && { commit }),
  };
  return json(await store.runs.putOnce(run, 'snapshot', snapshot));
}

/** Copies the dependency lock file of the last apply into the run. */
async function takeLockFile(
  store: ServerContext['store'],
  { run, workspace }: Pick<Asked, 'run' | 'workspace'>,
): Promise<string | undefined> {
  const { lastApply } = await store.slots.slot(workspace);
  if (lastApply === undefined || lastApply === run) return undefined;
  const row = await artefactOf(store, lastApply, 'planLockFile');
  if (row === undefined) return undefined;
  const copy = await store.contents.keep(workspace, store.contents.read(workspace, row));
  return (await store.runs.putArtefact(run, 'lockFile', copy)).digest;
}

/** Describes a workspace's slot and its latest state. */
export async function slotView(
  { store }: Pick<ServerContext, 'store'>,
  workspace: string,
  known?: WorkspaceRow,
): Promise<SlotView> {
  const row = known ?? (await store.slots.slot(workspace));
  const { turn, held, locked } = row;
  const newest = await store.versions.newest(workspace);
  const former = newest === undefined ? await formerOf(store, workspace, row) : undefined;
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
