import { isGrpcServiceError } from '@temporalio/client';
import type { Client } from '@temporalio/client';
import { stageWorkflowId } from '../../workflows/plan/contract.js';
import type { Bench } from './bench.js';
import type { Figure } from './figures.js';
import { forEachConcurrently } from './load.js';
import { median } from './statistics.js';

/** The size of one run's histories in Temporal. */
export interface RunHistory {
  workflows: number;
  events: number;
  bytes: number;
  /** The event count of its largest workflow. */
  largest: number;
}

/** The gRPC status code. */
const NOT_FOUND = 5;
/** The number of runs to sample. All runs of one shape have the same history. */
const SAMPLE = 3;

function listWorkflowIds(object: object): string[] {
  const { status } = object as { status?: { temporal?: { workflowId?: string }; stageStatuses?: unknown[] } };
  const id = status?.temporal?.workflowId;
  return id === undefined
    ? []
    : [id, ...(status?.stageStatuses ?? []).map((_, index) => stageWorkflowId(id, index))];
}

/** Counts the workflow tasks that timed out in these runs and their stages, none of which may be skipped. */
export async function countTaskTimeouts(bench: Bench, objects: readonly object[]): Promise<number> {
  let count = 0;
  await forEachConcurrently(objects.flatMap(listWorkflowIds), async (id) => {
    const history = await bench.system.temporal?.client.workflow.getHandle(id).fetchHistory();
    count +=
      history?.events?.filter((event) => event.workflowTaskTimedOutEventAttributes).length ?? Number.NaN;
  });
  return count;
}

/**
 * Reads the history sizes of a run and its stages from Temporal. Returns undefined if the workflow ID or Temporal is
 * not available.
 */
export async function readRunHistory(bench: Bench, object: object): Promise<RunHistory | undefined> {
  const ids = listWorkflowIds(object);
  const client = bench.system.temporal?.client;
  if (ids.length === 0 || client === undefined) return undefined;
  const history: RunHistory = { workflows: 0, events: 0, bytes: 0, largest: 0 };
  for (const workflowId of ids) {
    const found = await readHistorySize(client, workflowId);
    if (found === undefined) continue;
    history.workflows += 1;
    history.events += found.events;
    history.bytes += found.bytes;
    history.largest = Math.max(history.largest, found.events);
  }
  return history;
}

/**
 * Calls the service directly, because a workflow handle would decode the memo, which needs keys if payloads are
 * encrypted.
 */
async function readHistorySize(
  client: Client,
  workflowId: string,
): Promise<{ events: number; bytes: number } | undefined> {
  try {
    const { workflowExecutionInfo: info } = await client.workflowService.describeWorkflowExecution({
      namespace: client.options.namespace,
      execution: { workflowId },
    });
    return { events: Number(info?.historyLength ?? 0), bytes: Number(info?.historySizeBytes ?? 0) };
  } catch (error) {
    // A stage that was skipped has no workflow.
    if (isGrpcServiceError(error) && Number(error.code) === NOT_FOUND) return undefined;
    throw error;
  }
}

/** Returns the history sizes of a sample of the runs as figures. */
export async function historyFigures(
  bench: Bench,
  prefix: string,
  objects: readonly object[],
): Promise<Figure[]> {
  const found: RunHistory[] = [];
  for (const object of objects.slice(0, SAMPLE)) {
    const history = await readRunHistory(bench, object);
    if (history !== undefined) found.push(history);
  }
  if (found.length === 0) return [];
  const name = (text: string): string => (prefix === '' ? text : `${prefix} ${text}`);
  const of = (key: keyof RunHistory): number => median(found.map((history) => history[key]));
  return [
    { name: name('history per run'), value: of('events'), unit: 'events', better: 'lower' },
    { name: name('history bytes per run'), value: of('bytes') / 1024, unit: 'KiB', better: 'lower' },
    {
      name: name('history of the largest workflow'),
      value: of('largest'),
      unit: 'events',
      better: 'lower',
      detail: true,
    },
    { name: name('workflows per run'), value: of('workflows'), unit: '', detail: true },
  ];
}
