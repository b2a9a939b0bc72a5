/**
 * Finds changes that no watch reports: idle objects whose peer has changed. The sweep only reads and sends refresh
 * signals, so it needs no workflow (F2.5).
 */
import { isDeepStrictEqual } from 'node:util';
import { isTerminating } from '../../api/task-flow/context.js';
import type { Definition } from '../../api/task-flow/definition.js';
import type { FlowObject, Resource, ResourceType } from '../../api/task-flow/kind.js';
import { definitionOf } from '../../api/task-flow/operator.js';
import { parseFlowSpec } from '../../api/task-flow/read-spec.js';
import { forEachWithLimit } from '../../runtime/concurrency.js';
import { READ_TIMEOUT_MS } from '../../workflows/task-flow/contract.js';
import type { FlowReply } from '../../workflows/task-flow/contract.js';
import { withBoundedSignal } from '../core/bounded-signal.js';
import type { FlowActivityOptions } from './activity.js';
import { createReadContext, listAllPages, createLiveReader } from './contexts.js';
import type { NamespaceReader } from './contexts.js';
import { decideNextStep } from './decide.js';
import { errorToFlowReply } from './errors.js';
import { findBlockingReason } from './standing.js';

const CONCURRENCY = 16;

export interface SweepOptions extends FlowActivityOptions {
  sendRefresh: (object: FlowObject) => Promise<unknown>;
}

/** Runs one sweep: lists each kind and its children, then calls `observe` and `select` for every idle object. */
export async function sweepIdleObjects(options: SweepOptions, signal: AbortSignal): Promise<void> {
  if ((await options.guard.checkReplacedController()) !== undefined) return;
  const round = createSweepCache(options, signal);
  for (const definition of options.operator.definitions) {
    const check = async (object: FlowObject): Promise<void> => {
      if (signal.aborted) return;
      const reader = round.reader(definition, object.metadata.namespace ?? '');
      const isDue = await withBoundedSignal(signal, READ_TIMEOUT_MS, (bounded) =>
        needsRefresh(options, definition, { object, reader, signal: bounded }),
      );
      if (isDue) await options.sendRefresh(object);
    };
    await forEachWithLimit(await round.all(definition.kind), CONCURRENCY, check, 'continue');
  }
}

async function needsRefresh(
  options: SweepOptions,
  definition: Definition,
  { object, reader, signal }: { object: FlowObject; reader: NamespaceReader; signal: AbortSignal },
): Promise<boolean> {
  const { status = '', conditions } = object.status ?? {};
  if (!definition.idle.includes(status) || isTerminating(object)) return false;
  const { spec, problems } = parseFlowSpec(definition, object);
  if (findBlockingReason(definition.kind, object, problems) !== undefined) return false;
  const context = createReadContext(options, reader, {
    definition,
    object,
    spec,
    status,
    signal,
    inherited: false,
  });
  const timedOut = new Promise<FlowReply>((resolve) =>
    signal.addEventListener('abort', () => resolve({ kind: 'lost' })),
  );
  const reply = await Promise.race([
    decideNextStep(definition, context, options.timing).catch(errorToFlowReply),
    timedOut,
  ]);
  const ready = conditions?.find(({ type }) => type === 'Ready');
  // A workflow that already reports the problem retries on its own.
  if (reply.kind !== 'decided') return ready === undefined || ready.status === 'True';
  if (reply.decision.next !== 'idle') return true;
  const { unready } = reply.decision;
  if (ready !== undefined && (ready.status === 'True' ? undefined : ready.reason) !== unready?.reason)
    return true;
  // A CRD that prunes the conditions may prune any other field too, which no refresh would bring back.
  const shown = Object.entries(reply.shown ?? {}).filter(
    ([field]) => conditions !== undefined || field in (object.status ?? {}),
  );
  const expected = { ...object.status, ...Object.fromEntries(shown) };
  return !isDeepStrictEqual(JSON.parse(JSON.stringify(expected)), object.status);
}

/** Creates the read cache for one sweep, so that each distinct read happens only once. */
function createSweepCache({ kube, operator, ownerLabel }: SweepOptions, signal: AbortSignal) {
  const results = new Map<string, Promise<unknown>>();
  function once<T>(key: unknown[], load: () => Promise<T>): Promise<T> {
    const id = JSON.stringify(key);
    const answer = (results.get(id) as Promise<T> | undefined) ?? load();
    results.set(id, answer);
    return answer;
  }
  const isOwn = (type: ResourceType): boolean =>
    definitionOf(operator, type.kind)?.kind.apiVersion === type.apiVersion;
  const all = <T extends Resource>(type: ResourceType<T>): Promise<T[]> =>
    once(['all', type.apiVersion, type.kind], () =>
      listAllPages(kube, type, { signal, labelSelector: isOwn(type) ? undefined : ownerLabel }),
    );

  function reader({ owns = [] }: Definition, namespace: string): NamespaceReader {
    const live = createLiveReader(kube, namespace, signal);
    const listed = <T extends Resource>(type: ResourceType<T>): Promise<T[]> =>
      once(['in', namespace, type.apiVersion, type.kind], async () =>
        (await all(type)).filter(({ metadata }) => metadata.namespace === namespace),
      );
    return {
      async get(type, name) {
        const known =
          isOwn(type) || owns.includes(type)
            ? (await listed(type)).find(({ metadata }) => metadata.name === name)
            : undefined;
        return (
          known ?? once(['get', namespace, type.apiVersion, type.kind, name], () => live.get(type, name))
        );
      },
      async list(type, labels = {}) {
        if (!isOwn(type) && !(ownerLabel in labels))
          return once(['list', namespace, type.apiVersion, type.kind, labels], () => live.list(type, labels));
        const wanted = Object.entries(labels);
        return (await listed(type)).filter(({ metadata }) =>
          wanted.every(([key, value]) => metadata.labels?.[key] === value),
        );
      },
      shared: (key, load) => once(['shared', namespace, key], load),
    };
  }
  return { all, reader };
}
