/** Limits of Exec actions. Workflow code imports this file. */

/** An Exec that reaches more pods records none. */
export const MAX_RECORDED_PODS = 256;

/** A pipe holds this much, so it reaches the container at once. */
export const MAX_SAFE_DIRECT_STDIN_BYTES = 64 * 1024;
