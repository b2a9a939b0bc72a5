/** A look at a workspace before its workflow is looked after: what the server knows of it, and whether it can be used. */
import { errorMessage } from '../../../api/core/errors.js';
import { describeProblems } from '../../../api/core/problem.js';
import type { Refusal } from '../../../api/core/refusal.js';
import type { SlotView, WorkspaceFacts } from '../../../api/terraform/run-pin.js';
import type { Workspace, WorkspaceStatus } from '../../../api/terraform/schema/workspace.js';
import { workspaceProblems } from '../../../api/terraform/validate/spec-problems.js';
import { keyOf, refOf } from '../../core/object-ref.js';
import { isEnd } from '../../../api/terraform/run-ends.js';
import { workspaceState } from '../status/workspace-state.js';
import type { IacServer } from '../server.js';
import { NO_SERVER } from '../types.js';
import type { CachedRun, IacDeps, RunIndex } from '../types.js';
import { checkAccount } from './account.js';
import { withReady } from './ready.js';
import { lockReason } from './workspace.js';

/** What is known of workspaces between two looks. Losing it costs a request. */
export interface WorkspaceLooks {
  /**
   * Tells the server where the workspace is and whether it is locked, and shows what the server says.
   *
   * @returns after how many milliseconds to look again, where that is sooner than usual
   */
  look(workspace: Workspace): Promise<number | undefined>;
  /** Whether a workspace that is being deleted has to stay for now. */
  isBlocked(workspace: Workspace): boolean;
  forget(uid: string): void;
}

const RETRY_MS = 5_000;

interface Memory {
  /** Facts that the server has been told. */
  told?: string;
  blocked?: Refusal;
  /** The late version that people have been told of. */
  late?: number;
  /** Whether it was found that it may go. */
  mayGo?: true;
}

/** What a look found. */
interface Found {
  slot?: SlotView;
  unready?: Refusal;
}

/** Looks at workspaces. */
export function createWorkspaceLooks(deps: IacDeps): WorkspaceLooks {
  const memories = new Map<string, Memory>();
  const memoryOf = ({ metadata: { uid = '' } }: Workspace): Memory => {
    const memory = memories.get(uid) ?? {};
    memories.set(uid, memory);
    return memory;
  };

  /** Says what is new first: the server has the last word on a lock. */
  async function ask(workspace: Workspace): Promise<Found> {
    const { server } = deps;
    if (server === undefined) return { unready: NO_SERVER };
    const { uid = '' } = workspace.metadata;
    const memory = memoryOf(workspace);
    const facts = factsOf(workspace);
    const text = JSON.stringify(facts);
    try {
      const slot = await (memory.told === text ? slotOf(server, workspace) : server.describe(uid, facts));
      memory.told = text;
      return { slot };
    } catch (error) {
      const message = errorMessage(error);
      return {
        unready: { reason: 'StateUnavailable', message: `drover-server does not answer: ${message}` },
      };
    }
  }

  return {
    async look(workspace) {
      const found = await ask(workspace);
      const memory = memoryOf(workspace);
      const blocked =
        workspace.metadata.deletionTimestamp === undefined ? undefined : mayNotGo(deps, workspace, found);
      delete memory.blocked;
      delete memory.mayGo;
      if (blocked !== undefined) memory.blocked = blocked;
      else if (workspace.metadata.deletionTimestamp !== undefined) memory.mayGo = true;
      await show(deps, workspace, { ...found, blocked });
      if (found.slot?.late !== memory.late) tellOfLateState(deps, workspace, found.slot?.late);
      memory.late = found.slot?.late;
      if (found.slot === undefined) return deps.server === undefined ? undefined : RETRY_MS;
      // What a person does about it happens at the server, which wakes nobody.
      return checkState(workspace, found.slot) === undefined ? undefined : RETRY_MS;
    },
    isBlocked: (workspace) => memories.get(workspace.metadata.uid ?? '')?.mayGo !== true,
    forget: (uid) => {
      memories.delete(uid);
    },
  };
}

function tellOfLateState({ events }: IacDeps, workspace: Workspace, version: number | undefined): void {
  if (version === undefined) return;
  const message = `a runner that was given up has brought a state after all. It is kept aside for 30 days, and may have resources that the newest state lacks: drover tf state pull ${workspace.metadata.name} --at ${version}`;
  events.record(workspace, { type: 'Warning', reason: 'LateState', action: 'Look', message, key: message });
}

function factsOf({ metadata, spec }: Workspace): WorkspaceFacts {
  const { namespace = '', name } = metadata;
  return { namespace, name, ...(spec.locked === true && { locked: { reason: lockReason(spec) } }) };
}

/** Why a workspace that is being deleted stays (T3.7); undefined where it may go. */
export function mayNotGo(
  { runIndex }: Pick<IacDeps, 'runIndex'>,
  workspace: Workspace,
  { slot, unready }: Found,
): Refusal | undefined {
  const [run] = liveRuns(runIndex, workspace);
  if (run !== undefined) {
    return {
      reason: 'DeletionBlocked',
      message: `run "${run.metadata.name}" has not ended; wait for it, or cancel it`,
    };
  }
  if (workspace.spec.deletionPolicy === 'Orphan') return undefined;
  if (slot === undefined)
    return {
      reason: 'DeletionBlocked',
      message: `it is not known whether its state has resources: ${unready?.message ?? ''}`,
    };
  const resources = slot.state?.resourceCount ?? 0;
  return resources === 0
    ? undefined
    : {
        reason: 'DeletionBlocked',
        message: `its state has ${resources} resources; take them down by a run with isDestroy: true, or set spec.deletionPolicy: Orphan, which leaves them and keeps the state`,
      };
}

/** Runs of a workspace that have not ended. */
export const liveRuns = (runs: RunIndex, { metadata }: Pick<Workspace, 'metadata'>): CachedRun[] =>
  runs.of(metadata.namespace, metadata.name).filter(({ status }) => !isEnd(status?.phase));

async function show(
  deps: IacDeps,
  workspace: Workspace,
  { slot, unready, blocked }: Found & { blocked: Refusal | undefined },
): Promise<void> {
  const now = deps.now().toISOString();
  const written = await deps.writer.status(deps.caches.workspaces, refOf(workspace), (current) => {
    const before = current.status;
    const back = slot === undefined ? undefined : wentBack(before, slot);
    const why =
      blocked ??
      checkSpec(deps, current) ??
      unready ??
      (slot && checkState(current, slot)) ??
      lastFound(deps, current);
    const { namespace, name } = current.metadata;
    const state = workspaceState(deps.runIndex.of(namespace, name), slot?.held);
    const seen =
      slot === undefined ? before : { ...withSlot(before, slot, { isBack: back !== undefined }), state };
    const status = withReady({ ...current, ...(seen !== undefined && { status: seen }) }, why, now);
    const observed = before?.observedGeneration;
    // The generation that the workflow has observed is the workflow's word.
    const next = status ?? seen;
    if (next === undefined) return undefined;
    const { observedGeneration: _, ...rest } = next;
    return { ...rest, ...(observed !== undefined && { observedGeneration: observed }) };
  });
  if (written.kind !== 'written') return;
  const ready = written.object.status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready !== undefined && ['StateWentBack', 'FormerState', 'DeletionBlocked'].includes(ready.reason)) {
    const { reason, message } = ready;
    deps.events.record(written.object, { type: 'Warning', reason, action: 'Look', message, key: message });
    deps.log.warn({ workspace: keyOf(workspace), reason }, message);
  }
}

function checkSpec({ settings }: IacDeps, { spec }: Workspace): Refusal | undefined {
  const problems = workspaceProblems(spec);
  return problems.length > 0
    ? { reason: 'InvalidSpec', message: describeProblems(problems) }
    : checkAccount(spec, settings);
}

/** A store that was restored knows less than the status (T9.5). */
export function wentBack(status: WorkspaceStatus | undefined, slot: SlotView): Refusal | undefined {
  const seen = status?.stateVersion;
  if (seen === undefined) return undefined;
  const { turn } = slot;
  const { serial = 0, lineage = '' } = slot.state ?? {};
  const isLower =
    turn < seen.turn ||
    (lineage !== '' && lineage === seen.lineage ? serial < seen.serial : lineage === '' && seen.serial > 0);
  return isLower
    ? {
        reason: 'StateWentBack',
        message: `the store has serial ${serial} in turn ${turn}, and had serial ${seen.serial} in turn ${seen.turn}: it was restored from an older copy; compare the state with what exists, mend it, then annotate the workspace iac.drover.dev/resolve with what was found`,
      }
    : undefined;
}

/** A workspace that was created anew would create all that its predecessor has left a second time (T9.6). */
function formerState({ metadata: { name } }: Workspace, slot: SlotView): Refusal | undefined {
  if (slot.former === undefined) return undefined;
  const { uid, resourceCount } = slot.former;
  const left = resourceCount === 0 ? 'an apply whose outcome is not known' : `${resourceCount} resources`;
  return {
    reason: 'FormerState',
    message: `it has no state, but a former workspace of this name (uid ${uid}) has left ${left}; take that state over with "drover tf adopt ${name}", or start without it with "drover tf resolve ${name} --reason ..."`,
  };
}

/** Why no run may work from the state that the store has; undefined where runs may. */
export const checkState = (workspace: Workspace, slot: SlotView): Refusal | undefined =>
  // A workspace that was restored with its status has both, and adopting mends both.
  formerState(workspace, slot) ?? wentBack(workspace.status, slot);

/** The slot of a workspace. A server that has not heard of it is told its name, by which a former one is found. */
export async function slotOf(server: IacServer, workspace: Workspace): Promise<SlotView> {
  const { uid = '' } = workspace.metadata;
  const slot = await server.slot(uid);
  return slot.isUnnamed === true ? server.describe(uid, factsOf(workspace)) : slot;
}

/** What a store says; a version that went back stays as it was seen. */
export function withSlot(
  status: WorkspaceStatus | undefined,
  slot: SlotView,
  { isBack }: { isBack: boolean },
): WorkspaceStatus {
  const { lock: _, stateVersion: seen, ...rest } = status ?? {};
  const { held, state, turn } = slot;
  const version =
    state === undefined
      ? undefined
      : { serial: state.serial, lineage: state.lineage, turn, resourceCount: state.resourceCount };
  const shown = isBack ? seen : version;
  return {
    ...rest,
    ...(held !== undefined && { lock: { ...held, holder: held.holder.slice(0, 512) } }),
    ...(shown !== undefined && { stateVersion: shown }),
  };
}

/** The newest run has found that no run of the workspace can be carried out. */
function lastFound({ runIndex }: IacDeps, { metadata }: Workspace): Refusal | undefined {
  const own = runIndex
    .of(metadata.namespace, metadata.name)
    .filter(({ status }) => status?.completionTime !== undefined);
  const newest = own.reduce<CachedRun | undefined>(
    (best, run) => ((best?.status?.completionTime ?? '') < (run.status?.completionTime ?? '') ? run : best),
    undefined,
  );
  const { reason = '' } = newest?.status ?? {};
  return reason === 'EngineNotFound'
    ? { reason, message: `run "${newest?.metadata.name ?? ''}" has found so: see its message` }
    : undefined;
}
