/**
 * Polls the runs many times per second. When a run reaches a new moment, kills the process named by the next matching
 * cell.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { TASK_STAGES } from '../../../api/terraform/schema/common.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Random } from '../random.js';
import { formatCell, type Cell, type Moment } from './cells.js';
import { isRunFinished } from './scenario.js';
import { kill, type ObservedOperation, type TerraformFaultEnv } from './environment.js';

export interface InjectedTerraformFault {
  cell: Cell;
  run: string;
}

/** Injects faults until the signal aborts. */
export interface TerraformFaultInjector {
  readonly injected: readonly InjectedTerraformFault[];
  readonly pending: readonly Cell[];
  run(signal: AbortSignal): Promise<void>;
}

const POLL_MS = 30;
/** Roughly how long it takes for a step to be reported to other components. */
const MOMENT_LATER_MS = 250;
/** Pause between faults, so that the effects of one are observed before the next. */
const PAUSE_MS = 500;

/** @param options.cells in order of preference; each is injected once */
export function createTerraformFaultInjector(options: {
  env: TerraformFaultEnv;
  runs: () => readonly TerraformRun[];
  cells: readonly Cell[];
  random: Random;
  log: (line: string) => void;
}): TerraformFaultInjector {
  const { env, runs, random, log } = options;
  const pending = [...options.cells];
  const injected: InjectedTerraformFault[] = [];
  const seen = new Set<string>();

  /** Returns the moments that a run has reached since the last poll. */
  function newMoments(run: TerraformRun, operations: readonly ObservedOperation[]): Moment[] {
    const uid = run.metadata.uid ?? '';
    return momentsOf(run, operations).filter((moment) => {
      const name = `${uid} ${moment}`;
      if (seen.has(name)) return false;
      seen.add(name);
      return true;
    });
  }

  async function injectFault(
    cell: Cell,
    run: TerraformRun,
    operations: readonly ObservedOperation[],
  ): Promise<boolean> {
    if (cell.side === 'a moment later') await sleep(random.int(MOMENT_LATER_MS));
    const { victim } = cell;
    if (victim !== 'runner' && victim !== 'engine') return env.kill(victim);
    const uid = run.metadata.uid ?? '';
    const alive = operations.filter(({ id, hasResult }) => id.startsWith(uid) && !hasResult).at(-1);
    const pid = alive?.[victim];
    return pid !== undefined && kill(pid);
  }

  return {
    injected,
    pending,
    async run(signal) {
      while (!signal.aborted && pending.length > 0) {
        await sleep(POLL_MS);
        const operations = await env.operations();
        const reached = runs().flatMap((run) =>
          newMoments(run, operations).map((moment) => ({ run, moment })),
        );
        const hit = reached
          .map(({ run, moment }) => ({ run, index: pending.findIndex((cell) => cell.moment === moment) }))
          .find(({ index }) => index >= 0);
        if (hit === undefined) continue;
        const [cell] = pending.splice(hit.index, 1) as [Cell];
        if (await injectFault(cell, hit.run, operations)) {
          injected.push({ cell, run: hit.run.metadata.name });
          log(`injected ${formatCell(cell)} into ${hit.run.metadata.name}; ${pending.length} remaining`);
          await env.heal().catch((error: unknown) => log(`restart failed: ${String(error)}`));
          await sleep(PAUSE_MS);
        } else pending.push(cell);
      }
    },
  };
}

function momentsOf(run: TerraformRun, operations: readonly ObservedOperation[]): Moment[] {
  if (isRunFinished(run)) return [];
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
  return moments.flatMap(([moment, isReached]) => (isReached ? [moment] : []));
}
