import { defineQuery, setCurrentDetails, setHandler } from '@temporalio/workflow';
import { isGoodEnd } from '../../api/terraform/run-ends.js';
import { bridgeActivities } from '../core/bridge-activities.js';
import type { MirrorEnvelope, SharedBridgeActivities } from '../core/contract.js';
import { startMirror } from '../core/mirror.js';
import { now } from '../core/outcome.js';
import { PROGRESS_QUERY } from './contract.js';
import type { TfRunInput, Waiting } from './contract.js';
import type { TfRunUpdate } from './contract-updates.js';
import { endAt, enter, FIRST } from './phases.js';
import type { Place, RunEnd, Stage } from './phases.js';

/** Query `progress`: the run as it sees itself. */
const progressQuery = defineQuery<TfRunUpdate>(PROGRESS_QUERY);

type Progress = NonNullable<TfRunUpdate['progress']>;
type Section = Exclude<keyof TfRunUpdate, 'progress' | 'events'>;
/** Something that is told once, by its key. */
export type RunNote = NonNullable<TfRunUpdate['events']>[number];

/** Events that wait to be told; older ones give way. */
const MAX_NOTES = 50;

/** What a run shows of itself, on its way into status. */
export interface RunStatus {
  place: () => Place;
  /** Enters a stage; one that lies behind changes nothing. */
  enter: (stage: Stage) => void;
  /** Says what it waits for: nothing goes on until somebody or something else acts. */
  waits: (waiting: Waiting | undefined) => void;
  /** Reason of what it waits for. */
  waitsFor: () => string | undefined;
  /** Adds to what is said of the run as a whole. */
  progress: (part: Partial<Progress>) => void;
  get: <S extends Section>(section: S) => TfRunUpdate[S];
  set: <S extends Section>(section: S, value: NonNullable<TfRunUpdate[S]>) => void;
  note: (note: RunNote) => void;
  /** Does something while nothing is being told. */
  alone: <T>(work: () => Promise<T>) => Promise<T>;
  /** Writes the end, with everything that status may not have yet. The last word of a run. */
  finish: (end: RunEnd) => Promise<void>;
  /** Shows who was told of the end, where that is news. */
  tellLast: () => Promise<void>;
}

/** Opens the status of a run. Call it before the first await, in a scope that is not cancelled. */
export function openStatus(input: TfRunInput): RunStatus {
  const { object } = input;
  const bridge = bridgeActivities<
    SharedBridgeActivities<MirrorEnvelope<TfRunUpdate>, MirrorEnvelope<TfRunUpdate>>
  >(input, 'status');
  let place = FIRST;
  const whole: TfRunUpdate & { progress: Progress } = { progress: { ...place, startTime: now() } };
  const changed = new Set<Section | 'progress'>(['progress']);
  let notes: RunNote[] = [];
  let sequence = 0;
  const envelope = (update: TfRunUpdate): MirrorEnvelope<TfRunUpdate> => {
    // By the clock, so that a run which was reset speaks with numbers that its status has not seen.
    sequence = Math.max(sequence + 1, Date.now());
    return { kind: 'TerraformRun', object, epoch: 1, speaker: 'run', sequence, update };
  };
  const mirror = startMirror<TfRunUpdate>({
    options: input.mirror,
    collect: () => {
      if (changed.size === 0 && notes.length === 0) return undefined;
      const update = {
        ...Object.fromEntries([...changed].map((section) => [section, whole[section]])),
        ...(notes.length > 0 && { events: notes }),
      };
      changed.clear();
      return update;
    },
    send: (update) => bridge.mirror(envelope(update)),
    sent: ({ events = [] }) => {
      notes = notes.filter((note) => !events.includes(note));
    },
  });
  mirror.touch();
  setHandler(progressQuery, () => whole);

  const touch = (section: Section | 'progress'): void => {
    changed.add(section);
    mirror.touch();
  };
  function progress(part: Partial<Progress>): void {
    whole.progress = { ...whole.progress, ...part };
    setCurrentDetails(describe(whole.progress));
    touch('progress');
  }
  const note = (next: RunNote): void => {
    if (notes.some(({ key }) => key === next.key)) return;
    notes = [...notes, next].slice(-MAX_NOTES);
    mirror.touch();
  };

  return {
    place: () => place,
    enter: (stage) => {
      const next = enter(place, stage);
      if (next === place) return;
      const isNews = next.phase !== place.phase;
      place = next;
      progress(place);
      if (isNews)
        note({
          key: `phase-${place.phase}-${stage}`,
          type: 'Normal',
          reason: reasonOf(place),
          message: `the run is ${place.phase} (${stage})`,
        });
    },
    waits: (waiting) => {
      const { waiting: known, ...rest } = whole.progress;
      if (waiting === undefined) {
        if (known === undefined) return;
        whole.progress = rest;
        progress({});
        return;
      }
      if (known?.reason === waiting.reason && known.message === waiting.message) return;
      const since = known?.reason === waiting.reason ? known.since : now();
      const { reason, message } = waiting;
      progress({ waiting: { reason, message, since } });
    },
    waitsFor: () => whole.progress.waiting?.reason,
    progress,
    get: (section) => whole[section],
    set: (section, value) => {
      Object.assign(whole, { [section]: value });
      touch(section);
    },
    note,
    alone: mirror.alone,
    finish: async (end) => {
      const { phase, reason, message, isPartial } = end;
      mirror.close();
      place = endAt(place, end);
      const { waiting: _, ...rest } = whole.progress;
      whole.progress = {
        ...rest,
        ...place,
        reason,
        message,
        completionTime: now(),
        ...(isPartial === true && { partial: true }),
      };
      setCurrentDetails(describe(whole.progress));
      note({ key: `end-${phase}`, type: isGoodEnd(phase) ? 'Normal' : 'Warning', reason, message });
      changed.clear();
      await bridge.finish(envelope({ ...whole, events: notes }));
    },
    tellLast: async () => {
      const { notifications } = whole;
      if (notifications !== undefined && changed.has('notifications'))
        await bridge.mirror(envelope({ notifications }));
    },
  };
}

/** Of a phase, as the reason of an Event. */
const reasonOf = ({ phase }: Place): string =>
  phase === 'pending' ? 'Pending' : phase === 'apply_pending' ? 'ApplyPending' : 'Running';

/** What the Web UI shows of a run. Costs no history. */
const describe = ({ phase, stage, waiting, message }: Progress): string =>
  [
    `**${phase}**, ${stage}`,
    waiting === undefined ? '' : `${waiting.reason}: ${waiting.message}`,
    message ?? '',
  ]
    .filter((line) => line !== '')
    .join('\n\n');
