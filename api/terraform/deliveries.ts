/**
 * The routes for a run's notifications, under `/runs/v1/<run UID>/` (T11.4, T11.5). They work before the run is pinned.
 *
 * | Request           | Caller               | Body -> response                              |
 * | ----------------- | -------------------- | --------------------------------------------- |
 * | `PUT notice`      | bridge               | what its pin would be now, without tasks      |
 * | `GET notice`      | worker               | -> the same; 404 `NotStored`                  |
 * | `POST deliveries` | worker               | {@link DeliveryAttempt}                       |
 * | `GET deliveries`  | a reader of its logs | -> {@link DeliveryLog}                        |
 */

/** What was sent and received, without credentials. */
export interface DeliveryExchange {
  request?: { url: string; headers: Record<string, string>; body: string };
  response?: { status?: number; body: string };
}

export interface DeliveryAttempt extends DeliveryExchange {
  at: string;
  target: string;
  event: string;
  attempt: number;
  /** Absent if it was delivered. */
  error?: string | undefined;
}

export interface DeliveryLog {
  /** The latest ones, oldest first. */
  attempts: DeliveryAttempt[];
  leftOut: number;
}
