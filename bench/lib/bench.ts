import type { Peer } from '../peers/peer.js';
import type { Figure } from './figures.js';
import type { BenchProgress } from './progress.js';
import type { Recorder } from './recorder.js';
import type { System } from './system.js';

/** The context that a scenario runs in. */
export interface Bench {
  system: System;
  peer: Peer;
  recorder: Recorder;
  progress: BenchProgress;
  /** Returns the chosen value of a size that the scenario declares. */
  size(name: string): number;
  /** Commands that kill and restart the controller of an externally managed cluster. */
  commands: { kill?: string; restart?: string };
  /** Creates an empty namespace, which is removed after the repetition. */
  namespace(): Promise<string>;
  /** Closes the system, and returns this context with a new one. Only for a `fresh` scenario. */
  withFreshSystem(): Promise<Bench>;
  /** Runs a second system beside this one. Only for a `fresh` scenario. */
  withSecondSystem<T>(use: (second: Bench) => Promise<T>): Promise<T>;
  /** Records a note next to the figures. */
  note(text: string): void;
}

/** A benchmark scenario. */
export interface Scenario {
  name: string;
  /** One line. */
  summary: string;
  /** The configurable sizes, each with its default and description. */
  sizes: Record<string, { value: number; meaning: string }>;
  /** Whether the scenario can also measure other controllers. */
  peers?: boolean;
  /**
   * What the scenario requires: the local environment, control of the processes (or commands that provide it), real containers, or
   * Temporal.
   */
  needs?: 'embedded' | 'processes' | 'temporal' | 'containers';
  /** Each repetition leaves so much data behind that the next one needs a new system. */
  fresh?: boolean;
  /** The scenario is slow, so it runs once unless more repetitions are requested. */
  once?: boolean;
  run(bench: Bench): Promise<Figure[]>;
}
