import { defineQuery, setCurrentDetails, setHandler } from '@temporalio/workflow';
import { isSuccessfulRunPhase } from '../../../api/terraform/run-ends.js';
import type { RunStage } from '../../../api/terraform/run-stages.js';
import { bridgeActivities } from '../../core/bridge-activities.js';
import type { MirrorEnvelope, SharedBridgeActivities } from '../../core/contract.js';
import { startMirror } from '../../core/mirror.js';
import { now } from '../../core/outcome.js';
import { PROGRESS_QUERY } from '../contract.js';
import type { TfRunInput, WaitingReason } from '../contract.js';
import type { TfRunUpdate } from '../contract/updates.js';
import { finalRunPosition, enterRunStage, INITIAL_RUN_POSITION } from './phases.js';
import type { RunPosition, RunEnd } from './phases.js';
import { FAILURE_EVENT } from '../../../api/core/warning.js';

/** The `progress` query, which returns the run's own view of its status. */
const progressQuery = defineQuery<TfRunUpdate>(PROGRESS_QUERY);

type Progress = NonNullable<TfRunUpdate['progress']>;
type Section = Exclude<keyof TfRunUpdate, 'progress' | 'events'>;
/** A Kubernetes Event that is emitted once per key. */
export type RunNote = NonNullable<TfRunUpdate['events']>[number];

/** The maximum number of pending Events. The oldest are dropped first. */
const MAX_NOTES = 50;

/** A run's status inside the workflow, which is mirrored into the object. */
export interface RunStatus {
  place: () => RunPosition;
  /** Enters a stage. An earlier stage is ignored. */
  enter: (stage: RunStage) => void;
  /** Sets or clears the reason why the run is blocked on a user or another system. */
  setWaiting: (waiting: WaitingReason | undefined) => void;
  waitingReason: () => string | undefined;
  /** Merges fields into the run's overall progress. */
  progress: (part: Partial<Progress>) => void;
  get: <S extends Section>(section: S) => TfRunUpdate[S];
  set: <S extends Section>(section: S, value: NonNullable<TfRunUpdate[S]>) => void;
  note: (note: RunNote) => void;
  /** Runs `work` while no status update is in flight. */
  withMirrorPaused: <T>(work: () => Promise<T>) => Promise<T>;
  /** Writes the final status, including every section that may not have been mirrored yet. */
  finish: (end: RunEnd) => Promise<void>;
  /** Mirrors the final notification deliveries, if they have changed. */
  mirrorFinalDeliveries: () => Promise<void>;
}

/** Starts mirroring a run's status. Call it before the first await, in a non-cancelable scope. */
export function openRunStatus(input: TfRunInput): RunStatus {
  const { object } = input;
  const bridge = bridgeActivities<
    SharedBridgeActivities<MirrorEnvelope<TfRunUpdate>, MirrorEnvelope<TfRunUpdate>>
  >(input, 'status');
  let place = INITIAL_RUN_POSITION;
  const fullStatus: TfRunUpdate & { progress: Progress } = { progress: { ...place, startTime: now() } };
  const changed = new Set<Section | 'progress'>(['progress']);
  let notes: RunNote[] = [];
  let sequence = 0;
  const envelope = (update: TfRunUpdate): MirrorEnvelope<TfRunUpdate> => {
    // Based on the clock, so that a run that was reset uses sequence numbers that its status has not seen.
    sequence = Math.max(sequence + 1, Date.now());
    return { kind: 'TerraformRun', object, epoch: 1, speaker: 'run', sequence, update };
  };
  const mirror = startMirror<TfRunUpdate>({
    options: input.mirror,
    collect: () => {
      if (changed.size === 0 && notes.length === 0) return undefined;
      const update = {
        ...Object.fromEntries([...changed].map((section) => [section, fullStatus[section]])),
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
  setHandler(progressQuery, () => fullStatus);

  const touch = (section: Section | 'progress'): void => {
    changed.add(section);
    mirror.touch();
  };
  function progress(part: Partial<Progress>): void {
    fullStatus.progress = { ...fullStatus.progress, ...part };
    setCurrentDetails(describe(fullStatus.progress));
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
      const next = enterRunStage(place, stage);
      if (next === place) return;
      const isNewPhase = next.phase !== place.phase;
      place = next;
      progress(place);
      if (isNewPhase)
        note({
          key: `phase-${place.phase}-${stage}`,
          type: 'Normal',
          reason: reasonOf(place),
          message: `the run is ${place.phase} (${stage})`,
        });
    },
    setWaiting: (waiting) => {
      const { waiting: known, ...rest } = fullStatus.progress;
      if (waiting === undefined) {
        if (known === undefined) return;
        fullStatus.progress = rest;
        progress({});
        return;
      }
      if (known?.reason === waiting.reason && known.message === waiting.message) return;
      const since = known?.reason === waiting.reason ? known.since : now();
      const { reason, message, until, subjects, cause } = waiting;
      progress({ waiting: { reason, message, since, until, subjects, cause } });
    },
    waitingReason: () => fullStatus.progress.waiting?.reason,
    progress,
    get: (section) => fullStatus[section],
    set: (section, value) => {
      Object.assign(fullStatus, { [section]: value });
      touch(section);
    },
    note,
    withMirrorPaused: mirror.runExclusive,
    finish: async (end) => {
      const { phase, reason, message, isPartial } = end;
      mirror.close();
      place = finalRunPosition(place, end);
      const { waiting: _, ...rest } = fullStatus.progress;
      fullStatus.progress = {
        ...rest,
        ...place,
        reason,
        message,
        completionTime: now(),
        ...(isPartial === true && { partial: true }),
      };
      setCurrentDetails(describe(fullStatus.progress));
      note({
        key: `end-${phase}`,
        type: isSuccessfulRunPhase(phase) ? 'Normal' : FAILURE_EVENT,
        reason,
        message,
      });
      changed.clear();
      await bridge.finish(envelope({ ...fullStatus, events: notes }));
    },
    mirrorFinalDeliveries: async () => {
      const { notifications } = fullStatus;
      if (notifications !== undefined && changed.has('notifications'))
        await bridge.mirror(envelope({ notifications }));
    },
  };
}

/** Returns the Event reason for a phase. */
const reasonOf = ({ phase }: RunPosition): string =>
  phase === 'pending' ? 'Pending' : phase === 'apply_pending' ? 'ApplyPending' : 'Running';

/** The run's details in the Temporal Web UI. They add nothing to the history. */
const describe = ({ phase, stage, waiting, message }: Progress): string =>
  [
    `**${phase}**, ${stage}`,
    waiting === undefined ? '' : `${waiting.reason}: ${waiting.message}`,
    message ?? '',
  ]
    .filter((line) => line !== '')
    .join('\n\n');
