/** The result of one `doctor` check. */
export interface DoctorFinding {
  subject: string;
  /** `warning` means that `up` works, but more slowly or only in part. `problem` means that `up` will fail. */
  level: 'ok' | 'warning' | 'problem';
  message: string;
  /** The fix. Present unless the level is `ok`. */
  advice?: string;
}
