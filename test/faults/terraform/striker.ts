/**
 * Polls the runs many times per second. When a run reaches a new moment, kills the process named by the next matching
 * cell.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { TASK_STAGES } from '../../../api/terraform/schema/common.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Random } from '../random.js';
import { nameOf, type Cell, type Moment } from './cells.js';
import { isOver } from './journey.js';
import { kill, type OperationSeen, type Site } from './site.js';

export interface Struck {
  cell: Cell;
  run: string;
}

/** Injects faults until the signal aborts. */
export interface Striker {
  readonly struck: readonly Struck[];
  readonly pending: readonly Cell[];
  run(signal: AbortSignal): Promise<void>;
}

const LOOK_MS = 30;
/** Roughly how long it takes for a step to be reported to other components. */
const MOMENT_LATER_MS = 250;
/** Pause between faults, so that the effects of one are observed before the next. */
const REST_MS = 500;

/** @param options.cells in order of preference; each is injected once */
export function createStriker(options: {
  site: Site;
  runs: () => readonly TerraformRun[];
  cells: readonly Cell[];
  random: Random;
  log: (line: string) => void;
}): Striker {
  const { site, runs, random, log } = options;
  const pending = [...options.cells];
  const struck: Struck[] = [];
  const seen = new Set<string>();

  /** Returns the moments that a run has reached since the last poll. */
  function news(run: TerraformRun, operations: readonly OperationSeen[]): Moment[] {
    const uid = run.metadata.uid ?? '';
    return momentsOf(run, operations).filter((moment) => {
      const name = `${uid} ${moment}`;
      if (seen.has(name)) return false;
      seen.add(name);
      return true;
    });
  }

  async function strike(
    cell: Cell,
    run: TerraformRun,
    operations: readonly OperationSeen[],
  ): Promise<boolean> {
    if (cell.side === 'a moment later') await sleep(random.int(MOMENT_LATER_MS));
    const { victim } = cell;
    if (victim !== 'runner' && victim !== 'engine') return site.kill(victim);
    const uid = run.metadata.uid ?? '';
    const alive = operations.filter(({ id, hasResult }) => id.startsWith(uid) && !hasResult).at(-1);
    const pid = alive?.[victim];
    return pid !== undefined && kill(pid);
  }

  return {
    struck,
    pending,
    async run(signal) {
      while (!signal.aborted && pending.length > 0) {
        await sleep(LOOK_MS);
        const operations = await site.operations();
        const reached = runs().flatMap((run) => news(run, operations).map((moment) => ({ run, moment })));
        const hit = reached
          .map(({ run, moment }) => ({ run, index: pending.findIndex((cell) => cell.moment === moment) }))
          .find(({ index }) => index >= 0);
        if (hit === undefined) continue;
        const [cell] = pending.splice(hit.index, 1) as [Cell];
        if (await strike(cell, hit.run, operations)) {
          struck.push({ cell, run: hit.run.metadata.name });
          log(`injected ${nameOf(cell)} into ${hit.run.metadata.name}; ${pending.length} remaining`);
          await site.heal().catch((error: unknown) => log(`restart failed: ${String(error)}`));
          await sleep(REST_MS);
        } else pending.push(cell);
      }
    },
  };
}

function momentsOf(run: TerraformRun, operations: readonly OperationSeen[]): Moment[] {
  if (isOver(run)) return [];
  const uid = run.metadata.uid ?? '';
  const { phase = '', stage = '' } = run.status ?? {};
  const plan = operations.find(({ id }) => id.startsWith(`${uid}-plan-`));
  const apply = operations.find(({ id }) => id === `${uid}-apply`);
  const isHalf = run.status?.resources?.some(({ applyStatus }) => applyStatus === 'completed') === true;
  const moments: [Moment, boolean][] = [
    ['created', stage === '' || stage === 'pending'],
    ...TASK_STAGES.map((task): [Moment, boolean] => [`${task}_run_tasks`, stage === `${task}_run_tasks`]),
    ['fetching', stage === 'fetching'],
    ['plan-runner', plan?.runner !== undefined && !plan.hasResult],
    ['plan-result', plan?.hasResult === true && phase !== 'apply_pending' && apply === undefined],
    ['apply_pending', phase === 'apply_pending'],
    ['apply-runner', apply?.runner !== undefined && !apply.hasResult],
    ['begin', apply?.hasBegun === true && !apply.hasResult],
    ['applying', apply?.engine !== undefined && !apply.hasResult],
    ['half-applied', apply !== undefined && !apply.hasResult && isHalf],
    ['apply-result', apply?.hasResult === true],
    ['saving_state', stage === 'saving_state'],
  ];
  return moments.flatMap(([moment, isThere]) => (isThere ? [moment] : []));
}
