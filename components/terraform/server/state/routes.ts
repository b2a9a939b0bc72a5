/**
 * The routes under `/state/v1/<workspace>`: the engines' `http` backend, plus additional routes for the CLI (T9.2,
 * T9.3).
 */
import { MAX_STATE_BYTES } from '../../../../api/terraform/bounds.js';
import type { VersionRow } from '../../store/rows.js';
import { requirePurpose } from '../auth/callers.js';
import { requireWorkspaceUser } from '../auth/users.js';
import type { ServerContext } from '../context.js';
import { parseBody, readWholeBody, streamBody, readJsonBody, verifyMd5 } from '../http/bodies.js';
import { RequestRefused } from '../http/refusal.js';
import { jsonResponse, type RouteResponse, type Route } from '../http/route.js';
import { recordInventory } from '../inventory/record.js';
import { addressesBody, freeBody, workspaceBody } from '../runs/bodies.js';
import { readPinnedRun } from '../runs/plans.js';
import { buildSlotView } from '../runs/routes.js';
import { decideSlotEnd } from '../runs/slot-end.js';
import { storeCompleteState, scanStoredState, replaceSerial } from '../state-reading.js';
import { describeLockHolder, lockBody } from './lock-info.js';
import { createWorkspaceRouter, type WorkspaceRequest } from './workspace-route.js';
import { adoptKeptVariables, keptVariableRoutes, recordKeptVariables } from './kept-variables.js';
import { adoptSecrets } from '../review/secrets.js';
import { readStateResources } from '../../../../api/terraform/state/resources.js';
import { shortenAddress } from '../../../../api/terraform/plans/facts.js';

const MAX_SMALL_BYTES = 64 * 1024;

export function stateRoutes(context: ServerContext): Route[] {
  const { store } = context;
  const { slots, versions } = store;
  const route = createWorkspaceRouter(context);

  return [
    ...keptVariableRoutes(context),
    route('POST', 'contains', (call) => findAddresses(context, call)),
    route('GET', '', async ({ workspace, row, caller }) => {
      if (caller.purpose !== 'worker') await authorizeUser(context, { caller, workspace, row }, 'get');
      return stateResponse(context, workspace, await versions.newest(workspace));
    }),
    route('POST', '', (call) => postState(context, call)),
    route('DELETE', '', () =>
      Promise.resolve(
        jsonResponse({ error: { reason: 'BadRequest', message: 'a state cannot be deleted' } }, 405),
      ),
    ),
    route('LOCK', '', (call) => lock(context, call)),
    route('UNLOCK', '', (call) => unlock(context, call)),
    route('GET', 'versions', async ({ workspace, row, caller }) => {
      await authorizeUser(context, { caller, workspace, row }, 'get');
      return jsonResponse({ versions: (await versions.list(workspace)).map(versionView) });
    }),
    route('GET', 'versions/(\\d{1,10})', async ({ workspace, row, caller, parts }) => {
      await authorizeUser(context, { caller, workspace, row }, 'get');
      return stateResponse(context, workspace, await readVersion(context, workspace, Number(parts[0])));
    }),
    route('POST', 'rollback', (call) => rollBack(context, call)),
    route('GET', 'slot', async ({ workspace, row, caller }) => {
      if (caller.purpose !== 'worker' && caller.purpose !== 'bridge')
        await authorizeUser(context, { caller, workspace, row }, 'get');
      return jsonResponse(await buildSlotView(context, workspace, row));
    }),
    route('PUT', 'workspace', async ({ workspace, caller, request }) => {
      requirePurpose(caller, 'bridge');
      const { namespace, name, locked, hasSecrets, namespaceCreated } = await readJsonBody(request, {
        schema: workspaceBody,
        maxBytes: MAX_SMALL_BYTES,
      });
      await store.namesakes.note(workspace, { namespace, name });
      const row = await slots.describe(workspace, {
        object: { namespace, name },
        hasSecrets,
        namespaceCreated,
        ...(locked !== undefined && { locked }),
      });
      return jsonResponse(await buildSlotView(context, workspace, row));
    }),
    route('POST', 'start-empty', async ({ workspace, caller }) => {
      requirePurpose(caller, 'bridge');
      return jsonResponse(await buildSlotView(context, workspace, await slots.startEmpty(workspace)));
    }),
    route('POST', 'free', async ({ workspace, row: { held, lastApply }, caller, request }) => {
      requirePurpose(caller, 'bridge');
      const { turn } = await readJsonBody(request, { schema: freeBody, maxBytes: MAX_SMALL_BYTES });
      if (held?.kind === 'run' && held.holder === lastApply) {
        const { pin } = await readPinnedRun(store, lastApply);
        await recordInventory(context, pin);
        await recordKeptVariables(store, pin);
      }
      return jsonResponse(
        await buildSlotView(context, workspace, await slots.free(workspace, { turn, decide: decideSlotEnd })),
      );
    }),
  ];
}

/** The RBAC verbs for users. `get` and `update` apply to `workspaces/state`, and `unlock` to the workspace itself. */
type UserVerb = 'get' | 'update' | 'unlock';

/** Authorizes a Kubernetes user. @returns the user name */
const authorizeUser = (
  context: ServerContext,
  call: Pick<WorkspaceRequest, 'caller' | 'workspace' | 'row'>,
  verb: UserVerb,
): Promise<string> =>
  requireWorkspaceUser(context, call, { verb, ...(verb !== 'unlock' && { subresource: 'state' }) });

/** Checks an optional permission without rejecting the request. */
const isUserAllowed = (context: ServerContext, call: WorkspaceRequest, verb: UserVerb): Promise<boolean> =>
  authorizeUser(context, call, verb).then(
    () => true,
    (error: unknown) => {
      if (error instanceof RequestRefused) return false;
      throw error;
    },
  );

function stateResponse(
  { store }: ServerContext,
  workspace: string,
  version: VersionRow | undefined,
): Promise<RouteResponse> {
  if (version === undefined) return Promise.resolve({ kind: 'nothing' });
  const { digest, bytes } = version.content;
  const source = store.versions.read(workspace, version);
  return Promise.resolve({ kind: 'bytes', source, digest, bytes, type: 'application/json' });
}

async function readVersion({ store }: ServerContext, workspace: string, n: number): Promise<VersionRow> {
  const version = await store.versions.version(workspace, n);
  if (version === undefined) throw new RequestRefused('NotStored', `there is no version ${n}`);
  return version;
}

/** Converts a version to its entry in the version list. */
const versionView = ({ n, kind, content, facts, resourceCount, at, turn, by, rollbackOf }: VersionRow) => ({
  version: n,
  kind,
  digest: content.digest,
  sizeBytes: content.bytes,
  ...facts,
  resourceCount,
  at,
  turn,
  by,
  ...(rollbackOf !== undefined && { rollbackOf }),
});

async function postState(
  context: ServerContext,
  { workspace, row, caller, query, request }: WorkspaceRequest,
): Promise<RouteResponse> {
  const user = await authorizeUser(context, { caller, workspace, row }, 'update');
  const lockId = requireLockId(query);
  const from = query.get('adopt');
  if (from !== null) await adopt(context, { workspace, row, caller }, { from, lockId });
  const md5 = request.headers['content-md5'];
  const source = verifyMd5(streamBody(request, MAX_STATE_BYTES), typeof md5 === 'string' ? md5 : undefined);
  const state = await storeCompleteState(context.store.contents, workspace, source).catch(
    (error: unknown) => {
      // Engines understand only one kind of rejected state, a conflict.
      const isBodyError =
        error instanceof RequestRefused && ['NotWhole', 'DigestMismatch'].includes(error.reason);
      throw isBodyError ? new RequestRefused('StateRefused', error.message) : error;
    },
  );
  const version = await context.store.versions.addByUser(
    workspace,
    { lock: lockId, user, replacesLineage: query.has('replaceLineage') },
    state,
  );
  context.log.info(
    { workspace, user, version: version.n, serial: version.facts.serial },
    'a user stored a state',
  );
  return jsonResponse({});
}

/** Copies what belongs to a former workspace's state. It comes first, so that the state is never there without it. */
async function adopt(
  context: ServerContext,
  { workspace, row, caller }: Pick<WorkspaceRequest, 'workspace' | 'row' | 'caller'>,
  { from, lockId }: { from: string; lockId: string },
): Promise<void> {
  const { store } = context;
  if (!/^[0-9a-f-]{36}$/.test(from) || row.final !== undefined || row.held?.holder !== lockId)
    throw new RequestRefused(
      'BadRequest',
      'adopt needs the UID of a workspace, the lock, and no stored state',
    );
  await authorizeUser(context, { caller, workspace: from, row: await store.slots.slot(from) }, 'get');
  await adoptSecrets(store, workspace, from);
  await adoptKeptVariables(store, workspace, from);
}

/** Returns those of the given addresses that are in the latest state (T14.6). */
async function findAddresses(
  { store: { versions } }: ServerContext,
  { workspace, caller, request }: WorkspaceRequest,
): Promise<RouteResponse> {
  requirePurpose(caller, 'bridge');
  const { addresses } = await readJsonBody(request, {
    schema: addressesBody,
    maxBytes: 64 * MAX_SMALL_BYTES,
  });
  const newest = await versions.newest(workspace);
  const found = new Set<string>();
  if (newest !== undefined)
    await readStateResources(versions.read(workspace, newest), ({ address }) =>
      found.add(shortenAddress(address)),
    );
  return jsonResponse({ addresses: addresses.filter((address) => found.has(address)) });
}

function requireLockId(query: URLSearchParams): string {
  const id = query.get('ID') ?? '';
  if (id === '')
    throw new RequestRefused('NotHolder', 'storing a state requires a lock; pass its ID as ?ID=');
  return id;
}

async function lock(context: ServerContext, call: WorkspaceRequest): Promise<RouteResponse> {
  const { workspace, row, request, caller } = call;
  const user = await authorizeUser(context, { caller, workspace, row }, 'update');
  const body = await readJsonBody(request, { schema: lockBody, maxBytes: MAX_SMALL_BYTES });
  const mayRepair = row.held?.kind === 'recovery' && (await isUserAllowed(context, call, 'unlock'));
  const taken = await context.store.slots.lock(workspace, {
    id: body.ID,
    info: JSON.stringify(body),
    user,
    mayRepair,
  });
  return taken.kind === 'locked' ? jsonResponse({}) : jsonResponse(describeLockHolder(taken.row), 423);
}

async function unlock(context: ServerContext, call: WorkspaceRequest): Promise<RouteResponse> {
  const { workspace, row, request, caller } = call;
  const user = await authorizeUser(context, { caller, workspace, row }, 'update');
  // Engines send no Content-Length when there is no body.
  const body = await readWholeBody(request, MAX_SMALL_BYTES);
  const id = body.length === 0 ? undefined : parseBody(body, lockBody).ID;
  const { held } = await context.store.slots.slot(workspace);
  const isForced = id === undefined || (held?.kind === 'user' && held.holder === id && held.user !== user);
  if (isForced) await authorizeUser(context, { caller, workspace, row }, 'unlock');
  await context.store.slots.unlock(workspace, id);
  if (isForced) context.log.info({ workspace, user, held: held?.kind }, 'a user forced an unlock');
  return jsonResponse({});
}

/** Stores an old version as the latest state. Only the digits of the serial change (T8.5, T9.3). */
async function rollBack(
  context: ServerContext,
  { workspace, row, caller, query }: WorkspaceRequest,
): Promise<RouteResponse> {
  const { versions, contents } = context.store;
  const user = await authorizeUser(context, { caller, workspace, row }, 'update');
  const lockId = requireLockId(query);
  const old = await readVersion(context, workspace, Number(query.get('version') ?? NaN));
  const newest = await versions.newest(workspace);
  if (newest === undefined) throw new RequestRefused('NotStored', 'the workspace has no state');
  const { serial } = await scanStoredState(versions.read(workspace, old));
  const bytes = replaceSerial(versions.read(workspace, old), serial, newest.facts.serial + 1);
  const state = await storeCompleteState(contents, workspace, bytes);
  const version = await versions.addByUser(
    workspace,
    { lock: lockId, user, rollbackOf: old.n, replacesLineage: query.has('replaceLineage') },
    state,
  );
  context.log.info({ workspace, user, to: old.n, version: version.n }, 'a user rolled back the state');
  return jsonResponse(versionView(version));
}
