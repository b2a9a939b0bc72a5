/** The reason why a request was rejected before any of it started. */
export interface Refusal<Reason extends string = string> {
  /** A stable CamelCase reason, also used in conditions, Events and metrics. */
  reason: Reason;
  message: string;
}
