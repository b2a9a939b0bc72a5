/** One attempt's reads and writes of a site, which Stop, Start and their undos share. */
import { formatTruncatedList } from '../../../../api/core/text.js';
import { renderString } from '../../../../api/plan/template/render.js';
import type { ObjectType } from '../../../../api/plan/workloads.js';
import type { Attempt, AttemptResult } from '../../attempt/handler.js';
import type { ObjectTask } from '../../objects/object-task.js';
import { timeLeftToWait } from '../../objects/object-wait.js';
import { performChecked } from '../objects/losses/writes.js';
import { FINALIZER_WAIT_MS, refusalResult } from '../objects/object-action.js';
import { performObjectTasks } from '../objects/object-perform.js';
import { executeObjectTask } from '../objects/object-write.js';
import { performOnSelected } from '../objects/selected-effect.js';
import type { Change } from './changes.js';
import { discoverCustomTypes, readSite } from './read-site.js';
import { extendRecord } from './record.js';
import type { ApplicationFacts } from './record.js';
import type { Site, SurveyScope } from './site.js';

const MAX_NAMED = 5;
/** The site is read again this often during a wait, because a watch of one kind does not show all that can change. */
const RECHECK_MS = 5_000;

export const formatNames = (names: readonly string[]): string =>
  formatTruncatedList([...new Set(names)], MAX_NAMED);

export interface Session {
  attempt: Attempt;
  scope: SurveyScope;
  facts: ApplicationFacts;
  isEmergency: boolean;
  notes: string[];
  hasWritten: boolean;
  /** The first write that was refused. Only an Emergency run goes on after one. */
  failure?: AttemptResult | undefined;
  /** @param options.isProgress false while a wait makes none, so that an emergency step's limit ends it */
  read(options?: { isProgress: boolean }): Promise<Site>;
  /**
   * Records the objects, and writes those that need it.
   *
   * @param before a further write, before that of each task
   * @returns the result, if the attempt must end
   */
  write(
    changes: readonly Change[],
    before?: (task: ObjectTask, attempt: Attempt) => Promise<void>,
  ): Promise<AttemptResult | undefined>;
  /** How long to wait before the next read. Not positive once the time is up. */
  nextWaitMs(): number;
}

export function openSession(attempt: Attempt, facts: ApplicationFacts): Session {
  const render = (text: string): string => renderString(text, attempt.scope);
  const { namespaces = [], exclude = [], gitOps, switch: switched } = attempt.action.workloads ?? {};
  let { deadline } = attempt;
  let customTypes: ObjectType[] | undefined;
  const renewLimit = (): number => (deadline = attempt.renewLimit?.() ?? deadline);
  const session: Session = {
    attempt,
    scope: {
      namespaces: namespaces.map(render),
      exclude: exclude.map(render),
      covered: facts.covered,
      hasTraffic: facts.hasTraffic,
      gitOps,
      switch: switched,
    },
    facts,
    isEmergency: attempt.task.run.runMode === 'Emergency' && attempt.task.direction === 'forward',
    notes: [],
    hasWritten: false,
    async read({ isProgress } = { isProgress: true }) {
      const reader = {
        kube: attempt.kube,
        signal: attempt.signal,
        renewLimit: isProgress ? renewLimit : undefined,
      };
      customTypes ??= await discoverCustomTypes(reader);
      return readSite(session.scope, customTypes, reader);
    },
    async write(changes, before) {
      if (changes.length === 0) return undefined;
      const problem = await extendRecord(changes, attempt);
      if (problem !== undefined) return refusalResult({ reason: problem.reason, message: problem.message });
      const tasks = changes.filter(({ isNeeded }) => isNeeded).map(({ task }) => task);
      if (tasks.length === 0) return undefined;
      const bounds = { finalizerWaitMs: FINALIZER_WAIT_MS };
      const { effects, notes, stopped } = await performObjectTasks(
        tasks,
        { ...attempt, deadline, renewLimit },
        {
          outputsOf: () => ({}),
          goesOnAfterFailure: session.isEmergency,
          async perform(task, tracked) {
            await before?.(task, tracked);
            return performChecked(task, tasks, tracked, (checked) =>
              performOnSelected(checked, tracked, (own) => executeObjectTask(own, tracked, bounds)),
            );
          },
        },
      );
      session.hasWritten ||= effects.some(({ untouched }) => untouched !== true);
      if (notes !== undefined) session.notes.push(notes);
      if (stopped?.kind !== 'failed' || !session.isEmergency) return stopped;
      session.failure ??= stopped;
      return undefined;
    },
    nextWaitMs: () => Math.min(RECHECK_MS, timeLeftToWait({ deadline })),
  };
  return session;
}
