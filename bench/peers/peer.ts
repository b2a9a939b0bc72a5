import type { KubeClient, PatchKind } from '../../kube/client.js';
import type { KubeObject } from '../../kube/object.js';

/**
 * The structure of a run. Stages run in sequence, the workflows of a stage in parallel, and the HTTP calls of a
 * workflow in sequence.
 */
export interface RunShape {
  stages: number;
  /** Workflows of a stage. Default 1. */
  workflows?: number;
  /** HTTP calls of a workflow. */
  actions: number;
  /** The response delay of a call in milliseconds: a fixed value, or a range to pick from at random. */
  delay?: number | readonly [number, number];
}

/** A run that can be created. Its calls go to `/NAME/STAGE/WORKFLOW/ACTION`. */
export interface PlannedRun {
  /** Also the name of its plan, unless `plan` is set, because a plan has only one run at a time. */
  name: string;
  /** An existing plan to run again. The call paths then use this name. */
  plan?: string;
  namespace: string;
  shape: RunShape;
  /** Runs of the same variant share the objects that `shared` returns. */
  variant: number;
  /** The recorder's URL, without a trailing slash. */
  url: string;
}

export type RunPhase = 'running' | 'succeeded' | 'failed' | 'cancelled';

/** A patch to send to the API server. */
export interface PeerPatch {
  patch: unknown;
  kind: PatchKind;
  subresource?: 'status';
}

/** How a controller reports that it has accepted an object. */
export interface Acceptance {
  /** The kind of the objects to wait for. */
  type: { apiVersion: string; kind: string };
  isAccepted(object: KubeObject): boolean;
}

/** The adapter for one controller. It only builds and interprets objects. The harness makes all requests. */
export interface Peer {
  name: string;
  /** The name shown in the report. */
  title: string;
  /** The kind that represents a run. */
  runType: { apiVersion: string; kind: string };
  /** Lists missing prerequisites, one line each, with the fix. */
  missing(kube: KubeClient): Promise<string[]>;
  /** Objects that all runs of one shape and variant share. */
  shared(run: PlannedRun): KubeObject[];
  /** How the shared objects are reported as accepted. If absent, there is nothing to wait for. */
  sharedAccepted?: Acceptance;
  /** Objects that a run needs before it can be created. */
  plan(run: PlannedRun): KubeObject[];
  /** How a plan is reported as accepted. If absent, there is nothing to wait for. */
  accepted?: Acceptance;
  /** The object whose creation starts the run. */
  run(run: PlannedRun): KubeObject;
  phase(object: KubeObject): RunPhase;
  /** Returns the controller's explanation of a run's outcome. */
  explain(object: KubeObject): string;
  /** Counts the steps of a finished run that are not shown as finished. Undefined if the run shows no steps. */
  openSteps(object: KubeObject): number | undefined;
  /** Builds the patch that cancels a run. */
  cancel(object: KubeObject): PeerPatch;
}

export const callPath = (
  run: string,
  stage: number | string,
  workflow: number | string,
  action: number,
): string => `/${run}/${stage}/${workflow}/${action}`;

/** The query that makes the recorder wait. */
export function delayQuery({ delay }: RunShape): string {
  if (delay === undefined) return '';
  return `?delay=${typeof delay === 'number' ? delay : delay.join('-')}`;
}

/** Whether the API server serves a kind. */
export async function hasKind(kube: KubeClient, apiVersion: string, kind: string): Promise<boolean> {
  return kube.resolve(apiVersion, kind).then(
    () => true,
    () => false,
  );
}
