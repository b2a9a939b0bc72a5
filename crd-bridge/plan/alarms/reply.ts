/** The response to an alarm (O8.3). Alertmanager repeats a request after a 5xx, and logs the body of any other error. */
export interface AlarmReply {
  status: 200 | 202 | 400 | 401 | 403 | 404 | 405 | 413 | 429 | 503;
  /** Stable CamelCase cause. */
  reason: string;
  message: string;
  /** The proposal that the response is about. */
  execution?: string;
}
