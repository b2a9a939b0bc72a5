/** The stored output of a failed command, which workers write and `drover logs` reads (S11.15). */

export const MAX_STORED_STREAM_BYTES = 16 * 1024;
/** With `select: All`, the output of further pods is not stored. */
export const MAX_STORED_PODS = 8;

/** The names of the Secrets start with this. */
export const STREAMS_SECRET_PREFIX = 'drover-streams-';

export interface PodStreams {
  pod: string;
  stdout: string;
  stderr: string;
}

export interface FailureStreams {
  action: string;
  /** RFC 3339. */
  time: string;
  pods: PodStreams[];
}
