/** The routes for a workspace's inventory (T31). The protocol is defined in `api/terraform/state/inventory.ts`. */
import { z } from 'zod';
import type {
  InventoryAttempt,
  InventoryOutbox,
  InventorySettings,
  WorkspaceInventory,
} from '../../../../api/terraform/state/inventory.js';
import type { InventoryState } from '../../store/inventory.js';
import { requirePurpose } from '../auth/callers.js';
import { requireWorkspaceUser } from '../auth/users.js';
import type { ServerContext } from '../context.js';
import { readJsonBody } from '../http/bodies.js';
import { RequestRefused } from '../http/refusal.js';
import { jsonResponse, type Route } from '../http/route.js';
import { pinnedTargetBody } from '../runs/bodies.js';
import { createWorkspaceRouter } from '../state/workspace-route.js';
import { readInventoryEntries } from './entries.js';

const MAX_BODY_BYTES = 256 * 1024;
const ENTRY = 'outbox/(\\d{1,10})';

const settingsBody: z.ZodType<InventorySettings> = z.object({
  attributes: z.array(z.string()),
  target: pinnedTargetBody.optional(),
});

const attemptBody: z.ZodType<InventoryAttempt> = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('delivered') }),
  z.object({ kind: z.literal('failed'), message: z.string() }),
]);

export function inventoryRoutes(context: ServerContext): Route[] {
  const { store } = context;
  const route = createWorkspaceRouter(context);
  return [
    route('GET', 'inventory', async (call) => {
      await requireWorkspaceUser(context, call, { verb: 'get', subresource: 'inventory' });
      const { workspace, row } = call;
      // The caller cannot choose attributes, because that would amount to reading the state.
      const chosen = settingsOf(await store.inventory.read(workspace))?.attributes ?? [];
      const entries = await readInventoryEntries(store, workspace, { run: row.lastApply, chosen });
      return jsonResponse({
        resources: entries.map(({ resource }) => resource),
      } satisfies WorkspaceInventory);
    }),
    route('PUT', 'outbox', async ({ workspace, caller, request }) => {
      requirePurpose(caller, 'bridge');
      const settings = await readJsonBody(request, { schema: settingsBody, maxBytes: MAX_BODY_BYTES });
      return jsonResponse(toOutboxView(await store.inventory.configure(workspace, settings)));
    }),
    route('GET', 'outbox', async ({ workspace, caller }) => {
      requirePurpose(caller, 'worker');
      return jsonResponse(toOutboxView(await store.inventory.read(workspace)));
    }),
    route('GET', ENTRY, async ({ workspace, caller, parts }) => {
      requirePurpose(caller, 'worker');
      const { next } = await store.inventory.read(workspace);
      if (next?.sequence !== Number(parts[0]))
        throw new RequestRefused('NotStored', `inventory ${parts[0]} is not the next one to deliver`);
      const { digest, bytes } = next.body;
      const source = store.contents.read(workspace, next.body);
      return { kind: 'bytes', source, digest, bytes, type: 'application/json' };
    }),
    route('POST', ENTRY, async ({ workspace, caller, parts, request }) => {
      requirePurpose(caller, 'worker');
      const attempt = await readJsonBody(request, { schema: attemptBody, maxBytes: MAX_BODY_BYTES });
      await store.inventory.recordAttempt(workspace, {
        sequence: Number(parts[0]),
        ...(attempt.kind === 'failed' && { failure: attempt.message }),
      });
      return jsonResponse({});
    }),
  ];
}

const settingsOf = ({ settings }: InventoryState): InventorySettings | undefined =>
  settings as InventorySettings | undefined;

function toOutboxView(state: InventoryState): InventoryOutbox {
  const { latest, delivered, next, unrecorded } = state;
  return {
    target: settingsOf(state)?.target,
    pending: (latest?.sequence ?? 0) - (delivered?.sequence ?? 0),
    next: next && {
      id: next.id,
      sequence: next.sequence,
      runName: next.runName,
      at: next.at,
      failure: next.failure,
    },
    delivered,
    unrecorded,
  };
}
